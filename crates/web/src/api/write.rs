//! Endpoints that change state.

use std::io::{Cursor, Read, Seek};

use data_encoding::BASE64;
use ourspace_node::{
    Home,
    api::{Composer, FollowTarget, FollowsError, PostDetails, PostOptions},
    foreign::Network,
    payments::warning::Warning,
    publishing::when,
    publishing::{
        attach::Attacher,
        compose::{self, Edit, Key, Relation},
        polls::Poll,
        reply_policy::ReplyPolicy,
    },
};
use ourspace_platform::task::block_on;
use ourspace_protocol::{
    account::Account,
    feed::model::{Attachment, ItemId, Labels, Target},
    link::unwrap_url,
};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, de::DeserializeOwned};

use super::{
    ApiCall,
    answer::{Answer, Problem},
    follow_options::SentOptions,
};
use crate::uploads::Upload;

/// The header that identifies a retried request.
const KEY: &str = "idempotency-key";

/// An item to publish.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Draft {
    /// Markdown.
    text: String,
    title: Option<String>,
    /// BCP 47.
    language: Option<String>,
    /// Content warning.
    warning: Option<String>,
    tags: Vec<String>,
    #[serde(flatten)]
    targets: Targets,
    files: Vec<File>,
    /// `public`, `friends` or the name of a group. A reply or like has the audience of its target;
    /// a post or quote has that of `GET /settings` by default.
    audience: Option<String>,
    /// Cross-post a public post to these networks.
    also: Vec<Network>,
    /// Give the copy on Bluesky no link card.
    no_card: bool,
    /// A poll.
    poll: Option<NewPoll>,
    /// Who may reply, besides the author.
    replies: ReplyPolicy,
    /// The texts of up to 24 further posts, each a reply to the one before.
    thread: Vec<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Scheduled {
    /// When to publish it (RFC 3339).
    at: String,
    post: Draft,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewPoll {
    /// 2 to 8 options.
    options: Vec<String>,
    /// How long it lasts; a day by default.
    seconds: Option<u64>,
}

/// The item that a draft refers to. At most one may be given.
#[derive(Debug, Default, Deserialize, JsonSchema)]
struct Targets {
    reply_to: Option<Target>,
    quote: Option<Target>,
    repost: Option<Target>,
    like: Option<Target>,
}

/// An image, audio or video file, either inline or previously uploaded.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct File {
    /// An image, audio or video file in base64.
    data: Option<String>,
    /// The id of an upload.
    upload: Option<String>,
    /// Alt text.
    pub(super) alt: String,
}

/// A seekable source of file content.
pub(super) trait ReadSeek: Read + Seek {}
impl<T: Read + Seek> ReadSeek for T {}

#[derive(Serialize, JsonSchema)]
pub(super) struct Published {
    #[serde(flatten)]
    pub(super) item: PostDetails,
    /// Only in the answer to a new post: why readers may not see one of its files as its author
    /// does.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) warnings: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Followed {
    account: Account,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<Warning>,
}

impl File {
    /// Opens the file. An upload is added to `uploads`, for removal after publishing.
    pub(super) fn open(
        &self,
        home: &Home,
        uploads: &mut Vec<Upload>,
    ) -> Result<Box<dyn ReadSeek>, Problem> {
        match (&self.data, &self.upload) {
            (Some(data), None) => {
                let bytes = BASE64.decode(data.as_bytes());
                let wrong = |error| Problem::unreadable(format!("`data`: {error}"));
                Ok(Box::new(Cursor::new(bytes.map_err(wrong)?)))
            }
            (None, Some(id)) => {
                let upload = Upload::find(home.path(), id)?;
                let file = upload.open()?;
                uploads.push(upload);
                Ok(Box::new(file))
            }
            _ => {
                let why = "a file needs exactly one of `data` and `upload` (an upload ID)";
                Err(Problem::unreadable(why))
            }
        }
    }
}

/// An edit to a post.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Change {
    text: Option<String>,
    #[serde(deserialize_with = "removing")]
    title: Option<String>,
    #[serde(deserialize_with = "removing")]
    warning: Option<String>,
    tags: Option<Vec<String>>,
    /// Who may reply. It applies to earlier replies too.
    replies: Option<ReplyPolicy>,
}

/// Deserializes `null` as an empty string, which clears the field.
pub(super) fn removing<'de, D: Deserializer<'de>>(sent: D) -> Result<Option<String>, D::Error> {
    let text: Option<String> = Option::deserialize(sent)?;
    Ok(Some(text.unwrap_or_default()))
}

/// A follow request: the target as a user would type it, and the options.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(extend("required" = ["whom"]))]
pub(super) struct Named {
    /// An address, a name, an `ourspace:` link, or the URL of a website or web feed.
    whom: String,
    #[serde(flatten)]
    how: SentOptions,
}

impl ApiCall {
    /// A time in a request. One without an offset is on the node's clock.
    pub(super) fn instant(
        &self,
        text: &str,
    ) -> Result<ourspace_protocol::time::Millis, when::WhenError> {
        when::Reader::new(when::system_zone(), self.app.node.now()).instant(text)
    }

    /// Parses the body as a JSON object. An empty body yields the default value.
    pub(super) fn sent<T: DeserializeOwned + Default>(&self) -> Result<T, Problem> {
        match self.body.trim_ascii_start().first() {
            None => Ok(T::default()),
            Some(b'{') => serde_json::from_slice(&self.body).map_err(Problem::unreadable),
            Some(_) => Err(Problem::unreadable(
                "the request body must be a JSON object",
            )),
        }
    }

    /// Parses the body as a required JSON object.
    pub(super) fn object<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        match self.body.trim_ascii_start().first() {
            Some(b'{') => serde_json::from_slice(&self.body).map_err(Problem::unreadable),
            _ => Err(Problem::unreadable(
                "the request body must be a JSON object",
            )),
        }
    }

    /// The ID in the path, which must name an existing item in the user's feed.
    pub(super) fn own_id(&self) -> Result<ItemId, Problem> {
        let id = self.id()?;
        let own = self.snapshot()?.author_of(id)?;
        if self.account()? != own {
            return Err(Problem::forbidden("this item belongs to another account"));
        }
        let is_unreadable = || {
            Ok::<_, Problem>(
                self.access.friends
                    && self
                        .snapshot()?
                        .unreadable_posts()?
                        .iter()
                        .any(|one| one.id == id),
            )
        };
        match self.view(own, id) {
            Err(_) if is_unreadable()? => Ok(id),
            found => found.map(|_| id),
        }
    }

    pub(super) fn posted(&self, posted: &compose::Posted) -> Result<Answer, Problem> {
        Answer::of(&self.view(posted.account, posted.id)?)
    }

    fn shown(&self, id: ItemId) -> Result<Answer, Problem> {
        Answer::of(&self.view(self.snapshot()?.author_of(id)?, id)?)
    }

    /// The caller's idempotency key, if any, bound to the request body.
    pub(super) fn key(&self) -> Option<Key> {
        let name = self.headers.get(KEY)?;
        Some(Key::new(name.as_bytes(), &self.body))
    }
}

impl Targets {
    fn relation(&self) -> Result<Relation, Problem> {
        let given = [&self.reply_to, &self.quote, &self.repost, &self.like];
        if given.iter().filter(|target| target.is_some()).count() > 1 {
            return Err(Problem::refused(
                "an item can have only one target: reply, quote, repost or like",
            ));
        }
        let unwrapped = |target: &Target| {
            unwrap_url(&target.to_string())
                .parse()
                .unwrap_or_else(|_| target.clone())
        };
        Ok(match self {
            Self {
                reply_to: Some(target),
                ..
            } => Relation::Reply(unwrapped(target)),
            Self {
                quote: Some(target),
                ..
            } => Relation::Quote(unwrapped(target)),
            Self {
                repost: Some(target),
                ..
            } => Relation::Repost(unwrapped(target)),
            Self {
                like: Some(target), ..
            } => Relation::Like(unwrapped(target), None),
            _ => Relation::Post,
        })
    }
}

impl Draft {
    fn options(&self, now: u64) -> Result<PostOptions, Problem> {
        let poll = self
            .poll
            .as_ref()
            .map(|poll| Poll::new(&poll.options, poll.seconds, now));
        Ok(PostOptions {
            also: self.also.clone(),
            no_card: self.no_card,
            poll: poll.transpose().map_err(Problem::refused)?,
            replies: self.replies,
            thread: self.thread.clone(),
        })
    }

    /// Attaches the draft's files. Also returns the uploads to remove after publishing.
    fn attach(
        &self,
        home: &Home,
        attacher: &mut Attacher<'_>,
        warnings: &mut Vec<String>,
    ) -> Result<(Vec<Attachment>, Vec<Upload>), Problem> {
        let mut attachments = Vec::new();
        let mut uploads = Vec::new();
        for file in &self.files {
            let attachment = attacher.add(file.open(home, &mut uploads)?, &file.alt, false)?;
            attachments.push(attachment);
            let warning = attacher.warning();
            warnings.extend(warning.map(|text| format!("file {}: {text}", attachments.len())));
        }
        Ok((attachments, uploads))
    }
}

/// A post with its files staged.
struct Prepared<'n> {
    composer: Composer<'n>,
    draft: compose::Draft,
    uploads: Vec<Upload>,
    warnings: Vec<String>,
}

fn prepare(call: &ApiCall, draft: Draft) -> Result<Prepared<'_>, Problem> {
    let home = call.app.node.home();

    let now = call.app.node.now();
    let audience = draft.audience.as_deref();
    if audience.is_some_and(|audience| audience != "public") {
        call.needs_friends()?;
    }
    // A token cannot respond to a post that it cannot read.
    if let Some(&Target::Item(account, id)) = draft.targets.relation()?.target()
        && Network::of(account).is_some()
    {
        call.view(account, id)?;
    }
    let composer = call
        .app
        .node
        .composer(audience, draft.targets.relation()?, now)?;
    if !composer.is_for_feed() {
        call.needs_friends()?;
    }
    let mut composer = composer.with_options::<Problem>(draft.options(now)?)?;
    let mut warnings = Vec::new();
    let (attachments, uploads) = draft.attach(home, composer.attacher(), &mut warnings)?;
    let draft = compose::Draft {
        title: draft.title,
        text: draft.text,
        labels: Labels {
            language: draft.language,
            tags: draft.tags,
            warning: draft.warning,
            mentions: Vec::new(),
        },
        attachments,
        key: call.key(),
        ..compose::Draft::default()
    };
    Ok(Prepared {
        composer,
        draft,
        uploads,
        warnings,
    })
}

pub(super) fn schedule(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    let Scheduled { at, mut post } = call.object()?;
    let at = call
        .instant(&at)
        .map_err(|error| Problem::refused(format!("`at`: {error}")))?;
    let mut uploads = Vec::new();
    let mut files = Vec::new();
    for file in std::mem::take(&mut post.files) {
        files.push((file.open(call.app.node.home(), &mut uploads)?, file.alt));
    }
    let Prepared {
        composer, draft, ..
    } = prepare(call, post)?;
    let scheduled = composer.schedule(draft, files, at)?;
    uploads.iter().for_each(Upload::forget);
    Ok(Answer::of(&scheduled)?.made())
}

pub(super) fn preview_copies(call: &ApiCall) -> Result<Answer, Problem> {
    let post = prepare(call, call.sent()?)?;
    Answer::of(&post.composer.preview_copies(post.draft)?)
}

pub(super) fn publish(call: &ApiCall) -> Result<Answer, Problem> {
    let home = call.app.node.home();
    let key = call.key();
    // Check for a retry first: the original request's uploads may be gone.
    if let Some(id) = compose::published(home, key)? {
        let sent = Draft {
            files: Vec::new(),
            ..call.sent()?
        };
        if !sent.thread.is_empty() {
            let post = prepare(call, sent)?;
            post.composer.complete_thread(&post.draft.labels, id)?;
        }
        let waiting = call.app.node.held().get(id)?;
        return waiting.map_or_else(|| call.shown(id), |item| Answer::waiting(&item));
    }
    let Prepared {
        composer,
        draft,
        uploads,
        warnings,
    } = prepare(call, call.sent()?)?;
    let sent = composer.publish(draft)?;
    uploads.iter().for_each(Upload::forget);
    Answer::sent(sent, |posted| {
        let item = call.view(call.snapshot()?.author_of(posted.id)?, posted.id)?;
        let item = Answer::of(&Published { item, warnings })?;
        Ok(match posted.published.changed {
            true => item.made(),
            false => item,
        })
    })
}

pub(super) fn edit(call: &ApiCall) -> Result<Answer, Problem> {
    let id = call.own_id()?;
    let change: Change = call.sent()?;
    let edit = Edit {
        text: change.text,
        title: change.title,
        warning: change.warning,
        tags: change.tags,
        replies: change.replies,
        ..Edit::default()
    };
    Answer::sent(call.app.node.edit(id, edit)?, |posted| call.posted(&posted))
}

pub(super) fn delete(call: &ApiCall) -> Result<Answer, Problem> {
    let id = call.own_id()?;
    call.app.node.delete(&[id])?;
    Ok(Answer::done())
}

pub(super) fn follow(call: &ApiCall) -> Result<Answer, Problem> {
    let target = FollowTarget::Account(call.account()?);
    let options: SentOptions = call.sent()?;
    call.app.node.follow(&target, &options.into())?;
    Ok(Answer::done())
}

pub(super) fn follow_named(call: &ApiCall) -> Result<Answer, Problem> {
    let Named { whom, how } = call.sent()?;
    let node = &call.app.node;
    let options = how.into();
    let foreign = node
        .find_foreign(&whom, &options)?
        .map(FollowTarget::Account);
    let located = block_on(node.directory().locate(&whom))?;
    let followed = node.follow(
        &located.or(foreign).map_or_else(|| whom.parse(), Ok)?,
        &options,
    )?;
    Ok(Answer::of(&Followed {
        account: followed.account,
        warnings: followed.warnings,
    })?
    .made())
}

pub(super) fn unfollow(call: &ApiCall) -> Result<Answer, Problem> {
    let target = FollowTarget::Account(call.account()?);
    match call.app.node.unfollow(&target) {
        Err(FollowsError::IsFriend(_)) if !call.access.friends => Err(Problem::forbidden(
            "this API token cannot end this follow; use the app",
        )),
        result => Ok(result.map(|_| Answer::done())?),
    }
}

pub(super) fn retry_follow(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.retry_follow(call.account()?)?;
    Ok(Answer::done())
}

pub(super) fn read_notifications(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.mark_notifications_read(None)?;
    Ok(Answer::done())
}
