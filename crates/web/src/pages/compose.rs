//! The composer for posts, replies and quotes.

use std::collections::BTreeMap;

use askama::Template;
use axum::{
    Form as Fields,
    body::Body,
    extract::{Multipart, Query},
    response::{Html, IntoResponse as _, Response},
};
use ourspace_node::{
    Home,
    api::{Composer, Intent, PostOptions, Sent},
    communities,
    foreign::{CopyPreview, Network},
    publishing::{
        attach::Attacher,
        compose::{self, Draft, Key, Relation},
        polls::Poll,
    },
    sync::webfeeds::{CARD, Card, Linked},
};
use ourspace_protocol::{
    feed::model::{Attachment, File, Labels, Target},
    limits,
    tox::Peer,
    web_links,
};
use serde::Deserialize;

use super::{
    composer_state::Typed,
    error::{PageError, PageResult},
    request::{PageRequest, Shell, html, item},
    upload::Form,
};
use crate::{i18n::Locale, uploads::Upload, view::Post};

use ourspace_node::people::friends::FriendError;

/// The post to reply to or quote, as `ACCOUNT/ID`.
#[derive(Debug, Deserialize)]
pub(super) struct About {
    reply: Option<String>,
    quote: Option<String>,
}

#[derive(Template)]
#[template(path = "write.html")]
struct Page {
    shell: Shell,
    about: Option<Post>,
    /// `reply` or `quote`, and the target.
    relation: Option<(&'static str, String)>,
    /// Why it could not be published.
    error: Option<String>,
}

/// The composer alone, for a reply in place.
#[derive(Template)]
#[template(path = "composer.html")]
struct Inline {
    shell: Shell,
    relation: Option<(&'static str, String)>,
}

/// Renders the Markdown in the request body as it would be published.
pub(super) async fn preview(request: PageRequest, text: String) -> Response {
    request
        .answer(move |request| {
            let item = compose::preview(text, request.node().now())?;
            let body = request
                .view(&request.snapshot()?)?
                .body(request.own(), &item)?;
            Ok(Html(body.html).into_response())
        })
        .await
}

/// Renders the composer.
pub(super) fn page(request: &PageRequest, Query(about): Query<About>) -> PageResult {
    let relation = match (about.reply, about.quote) {
        (Some(name), _) => Some(("reply", name)),
        (None, Some(name)) => Some(("quote", name)),
        (None, None) => None,
    };
    match sheet(request, relation)? {
        Page {
            shell, relation, ..
        } if request.swaps => html(&Inline { shell, relation }),
        page => html(&page),
    }
}

fn sheet(
    request: &PageRequest,
    relation: Option<(&'static str, String)>,
) -> Result<Page, PageError> {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut post = None;
    if let Some((kind, name)) = &relation {
        let (account, id) = item(name)?;
        let known = snapshot.item(account, id)?;
        if *kind == "quote" && snapshot.audience(account, id)?.is_some() {
            return Err(FriendError::NotShareable.into());
        }
        post = Some(view.post(account, &known.ok_or_else(PageError::absent)?)?);
    }
    let title = match &relation {
        Some(("reply", _)) => request.words.t("reply"),
        Some(_) => request.words.t("quote"),
        None => request.words.t("write"),
    };
    let mut shell = request.shell(&view, "write", title)?;
    shell.typed.thread = post.as_ref().and_then(|post| post.audience.clone());
    let within = post.as_ref().and_then(|post| post.community.clone());
    shell.typed.community = within.map(|one| one.place);
    Ok(Page {
        shell,
        about: post,
        relation,
        error: None,
    })
}

/// Renders the composer again with the rejected text and the error.
fn again(request: &PageRequest, form: &Form, error: PageError) -> PageResult {
    let about = ["reply", "quote"]
        .into_iter()
        .find_map(|kind| Some((kind, form.given(kind)?.to_owned())));
    let mut page = sheet(request, about)?;
    // A rejected post for a community must not come back as one for the feed.
    if let Some(id) = community(form)? {
        page.shell.typed.community = Some(request.snapshot()?.community(id)?.place());
    }
    let (status, why) = error.said(request.words);
    page.error = Some(why);
    page.shell.typed = Typed {
        text: form.text("text").to_owned(),
        warning: form.text("warning").to_owned(),
        audience: form
            .given("audience")
            .unwrap_or(&page.shell.typed.audience)
            .to_owned(),
        poll: poll_options(form),
        replies: form.text("replies").to_owned(),
        ..page.shell.typed
    };
    Ok((status, html(&page)?).into_response())
}

/// The first link in the request body, which gets the card. A bare domain at the end may be
/// incomplete, and name another host.
pub(super) async fn first_link(text: String) -> String {
    web_links::find(&text)
        .first()
        .filter(|link| link.range.end < text.len() || link.text.contains('/'))
        .map(|link| link.url())
        .unwrap_or_default()
}

/// A URL to preview.
#[derive(Debug, Deserialize)]
pub(super) struct Link {
    url: String,
}

#[derive(Template)]
#[template(path = "card.html")]
struct Shown {
    words: Locale,
    card: Card,
    /// Upload ID of the preview image.
    picture: Option<String>,
}

/// Renders a link preview for a draft. The author's node fetches the page, so readers need not.
pub(super) async fn card(request: PageRequest, Fields(link): Fields<Link>) -> Response {
    let found = request.node().daemon().link_preview(&link.url).await;
    let Some(Linked { card, picture }) = found else {
        // The browser app cannot fetch pages at all.
        let notice = |request: &PageRequest| match crate::ON_DESKTOP {
            true => format!(
                "<p class=\"small\" role=\"status\">{}</p>",
                request.words.t("write-no-card")
            ),
            false => String::new(),
        };
        return request
            .answer(move |request| Ok(Html(notice(request)).into_response()))
            .await;
    };
    let picture = match picture {
        Some(bytes) => keep(&request, bytes).await,
        None => None,
    };
    request
        .answer(|request| {
            html(&Shown {
                words: request.words,
                card,
                picture,
            })
        })
        .await
}

/// Stores a preview image as an upload. `None` if there is no space for it.
async fn keep(request: &PageRequest, bytes: Vec<u8>) -> Option<String> {
    let now = request.node().now();
    let upload = Upload::begin(request.home().path(), bytes.len() as u64, now).ok()?;
    upload.append(0, Body::from(bytes)).await.ok()?;
    Some(upload.id().to_owned())
}

/// Builds the link preview field and adds its image to the post's attachments.
fn linked(
    home: &Home,
    form: &Form,
    attacher: &mut Attacher<'_>,
    attachments: &mut Vec<Attachment>,
) -> BTreeMap<String, String> {
    let Some(mut card) = form.given(CARD).and_then(Card::read) else {
        return BTreeMap::new();
    };
    card.picture = None;
    let upload = form.given("card-picture");
    let upload = upload.and_then(|id| Upload::find(home.path(), id).ok());
    if let Some(upload) = upload
        && attachments.len() < limits::ATTACHMENTS
    {
        // Silently drop an invalid image: the user did not choose it.
        let added = upload
            .open()
            .map(|file| attacher.add_remote(file, &card.title));
        if let Ok(Ok(attachment)) = added {
            card.picture = Some(attachment.file.path.clone());
            attachments.push(attachment);
        }
        upload.forget();
    }
    BTreeMap::from([(CARD.to_owned(), card.written())])
}

/// Publishes the submitted post.
pub(super) async fn publish(request: PageRequest, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    let now = form.as_ref().ok().filter(|form| form.given("at").is_none());
    let intent =
        now.and_then(|form| Some(Intent::Post(audience(form).ok()?, relation(form).ok()?)));
    request
        .ask(intent)
        .await
        .answer(move |request| {
            let form = form?;
            match post(request, &form) {
                // With JavaScript, the form keeps its input.
                Err(error) if !request.swaps => again(request, &form, error),
                done => done,
            }
        })
        .await
}

fn post(request: &PageRequest, form: &Form) -> PageResult {
    let typed = typed(request, form)?;
    let text = &typed.text;
    if text.trim().is_empty() && form.files.is_empty() {
        return Err(PageError::known("write-nothing"));
    }
    if text.len() > limits::TEXT_BYTES {
        return Err(PageError::known("write-long"));
    }
    let mut composer = composer(request, form)?;
    if form.given("at").is_some() {
        return schedule(request, form, composer);
    }
    let mut attachments = Vec::new();
    let mut warning = None;
    for (file, alt) in &form.files {
        attachments.push(composer.attacher().add(file, alt, false)?);
        warning = warning.or(composer.attacher().warning());
    }
    let more = linked(request.home(), form, composer.attacher(), &mut attachments);
    let once = form.given("once");
    let draft = Draft {
        // Different text from the same form counts as a new post.
        key: once.map(|once| Key::new(format!("{once} {text}").as_bytes(), &[])),
        attachments,
        more,
        ..typed
    };
    let sent = composer.publish(draft)?;
    form.done();
    let Sent::Done(posted) = sent else {
        return Ok(request.lead("/held"));
    };
    // Undo would delete only the first post.
    if form.thread.iter().any(|text| !text.trim().is_empty()) {
        return Ok(request.lead(&format!("/at/{}/{}", posted.account, posted.id)));
    }
    let back = form.given("back").unwrap_or("/");
    let more = if back.contains('?') { '&' } else { '?' };
    let note = warning.map(|warning| format!("note={}&", warning.number()));
    let note = note.unwrap_or_default();
    Ok(request.lead(&format!("{back}{more}{note}posted={}", posted.id)))
}

fn schedule(request: &PageRequest, form: &Form, composer: Composer<'_>) -> PageResult {
    let card = form.given(CARD).and_then(Card::read).map(|mut card| {
        card.picture = None;
        (CARD.to_owned(), card.written())
    });
    let draft = Draft {
        more: card.into_iter().collect(),
        ..typed(request, form)?
    };
    let files = Vec::from_iter(form.files.iter().map(|(file, alt)| (file, alt.clone())));
    composer.schedule(draft, files, form.time()?)?;
    form.done();
    Ok(request.lead("/articles"))
}

fn audience(form: &Form) -> Result<Option<String>, PageError> {
    let community = community(form)?.map(communities::audience);
    Ok(community.or(form.given("audience").map(str::to_owned)))
}

fn composer<'r>(request: &'r PageRequest, form: &Form) -> Result<Composer<'r>, PageError> {
    let node = request.node();
    let composer = node.composer(audience(form)?.as_deref(), relation(form)?, node.now())?;
    // The switches are hidden, but still sent, while the audience is not public.
    let is_on = |network: &Network| {
        composer.is_for_feed() && form.given(&format!("also-{}", network.key())).is_some()
    };
    let options = PostOptions {
        also: Network::all().filter(is_on).collect(),
        no_card: form.given("no-card").is_some(),
        poll: poll(form, node.now())?,
        replies: form.text("replies").parse().unwrap_or_default(),
        thread: form.thread.clone(),
    };
    composer.with_options(options)
}

#[derive(Template)]
#[template(path = "copies.html")]
struct Copies {
    words: Locale,
    copies: Vec<CopyPreview>,
}

/// What the browser knows of a chosen file. Processing it for each preview would take too long.
#[derive(Deserialize)]
struct Chosen {
    mime: String,
    size: u64,
    alt: String,
    duration: Option<u64>,
}

impl From<Chosen> for Attachment {
    fn from(chosen: Chosen) -> Self {
        // Images are scaled down to fit.
        let size = if chosen.mime.starts_with("image/") {
            0
        } else {
            chosen.size
        };
        let file = File {
            path: String::new(),
            size,
            mime: chosen.mime,
            pixels: None,
        };
        Self {
            duration: chosen.duration,
            ..Self::new(file, chosen.alt)
        }
    }
}

/// Renders what each other network would get of the post in the form.
pub(super) async fn copies(request: PageRequest, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    request
        .answer(move |request| {
            let form = form?;
            let files: Vec<Chosen> = serde_json::from_str(form.text("files")).unwrap_or_default();
            let draft = Draft {
                attachments: files.into_iter().map(Attachment::from).collect(),
                ..typed(request, &form)?
            };
            html(&Copies {
                words: request.words,
                copies: composer(request, &form)?.preview_copies(draft)?,
            })
        })
        .await
}

fn typed(request: &PageRequest, form: &Form) -> Result<Draft, PageError> {
    Ok(Draft {
        text: form.text("text").replace("\r\n", "\n"),
        title: form.given("title").map(str::to_owned),
        labels: Labels {
            warning: form.given("warning").map(str::to_owned),
            language: request.post_language()?,
            ..Labels::default()
        },
        ..Draft::default()
    })
}

fn poll_options(form: &Form) -> Vec<String> {
    (1..=8)
        .filter_map(|number| form.given(&format!("poll-{number}")).map(str::to_owned))
        .collect()
}

fn poll(form: &Form, now: u64) -> Result<Option<Poll>, PageError> {
    let options = poll_options(form);
    let seconds = form.text("poll-seconds").parse().ok();
    Ok((!options.is_empty())
        .then(|| Poll::new(&options, seconds, now))
        .transpose()?)
}

/// Every emoji that common fonts have, one per line with its search terms.
pub(super) async fn emoji() -> String {
    let common = emojis::iter().filter(|emoji| emoji.unicode_version().major() <= 14);
    common
        .map(|emoji| {
            format!(
                "{emoji}\t{}\t{}\n",
                emoji.name(),
                emoji.shortcode().unwrap_or_default()
            )
        })
        .collect()
}

fn community(form: &Form) -> Result<Option<Peer>, PageError> {
    let id = form.given("community").map(str::parse).transpose();
    id.map_err(|_| PageError::absent())
}

fn relation(form: &Form) -> Result<Relation, PageError> {
    let target = |name| -> Result<Option<Target>, PageError> {
        let named = form.given(name).map(item).transpose()?;
        Ok(named.map(|(account, id)| Target::Item(account, id)))
    };
    Ok(match (target("reply")?, target("quote")?) {
        (Some(target), _) => Relation::Reply(target),
        (None, Some(target)) => Relation::Quote(target),
        (None, None) => Relation::Post,
    })
}
