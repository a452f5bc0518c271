//! Turns a draft into an item, or into a new version of one.

use std::io::Cursor;

use ourspace_import::article;
use ourspace_protocol::{
    account::Account,
    feed::{
        check, clean,
        markdown::is_safe_link,
        model::{Attachment, Item, ItemId, Labels, canonical},
        set::Changes,
        state::FeedState as _,
    },
    limits,
    time::Millis,
};
use ourspace_store::{Reader, Stage, Writer};
use ourspace_text::{formulas, markdown_source};

use super::{
    drafts::{self, ArticleDraft, Content},
    error::{ArticleError, Result},
    fields::{Article, FIELD, SUMMARY_BYTES, slugify},
};
use crate::{
    home::Home,
    identity::Identity,
    publishing::{
        attach::Attacher,
        compose::{self, Draft, Posted, Syntax},
        publish::{PublishError, When, publish_as},
        reply_policy::{self, ReplyPolicy},
    },
};

/// The slug that an article gets when it is first published.
pub(super) fn slug_of(content: &Content) -> String {
    let slugs = [&content.fields.slug, &content.title].map(|text| slugify(text));
    slugs
        .into_iter()
        .find(|slug| !slug.is_empty())
        .unwrap_or_else(|| "article".to_owned())
}

/// The published or scheduled article with a slug, other than `except`.
pub(super) fn with_slug(
    reader: &Reader<'_>,
    own: Account,
    slug: &str,
    except: Option<ItemId>,
) -> Result<Option<ArticleDraft>> {
    let is_match =
        |draft: &ArticleDraft| Some(draft.id) != except && slug_of(&draft.content) == slug;
    let mut before = None;
    loop {
        let page = reader.timeline(own, before, 256)?;
        if let Some(found) = page.iter().filter_map(ArticleDraft::of).find(is_match) {
            return Ok(Some(found));
        }
        let Some(last) = page.last() else { break };
        before = Some(last.key());
    }
    for id in drafts::schedule(reader.private()?)?.into_keys() {
        if let Some(found) = drafts::get(reader.private()?, id)?.filter(is_match) {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

/// The item for a content, without an ID. `attach` turns an image's name into an attachment.
pub(crate) fn build(
    content: &Content,
    date: Millis,
    mut attach: impl FnMut(&str) -> Result<Attachment>,
) -> Result<Item> {
    let mut attachments = Vec::<Attachment>::new();
    let mut paths = Vec::<(String, String)>::new();
    let mut path_of = |name: &str, alt: &str| {
        if let Some((_, path)) = paths.iter().find(|(known, _)| known == name) {
            return Ok(path.clone());
        }
        if paths.len() == limits::ATTACHMENTS {
            return Err(drafts::too_many_images());
        }
        let attachment = Attachment {
            alt: clean::text(alt.trim()),
            ..attach(name)?
        };
        let path = attachment.file.path.clone();
        if paths.iter().all(|(_, known)| *known != path) {
            attachments.push(attachment);
        }
        paths.push((name.to_owned(), path.clone()));
        Ok(path)
    };
    let fields = Article {
        slug: slug_of(content),
        summary: clean::line(&content.fields.summary, usize::MAX).unwrap_or_default(),
        cover: match content.fields.cover.as_str() {
            "" => String::new(),
            name => path_of(name, &content.cover_alt)?,
        },
    };
    if fields.summary.len() > SUMMARY_BYTES {
        return Err(ArticleError::Invalid(format!(
            "the summary is too long (limit {SUMMARY_BYTES} bytes); shorten it"
        )));
    }
    let mut failure = Ok(());
    let text = formulas::protect(&markdown_source::without_comments(&clean::text(
        &content.text,
    )));
    let text = markdown_source::map_images(&text, |name, alt| {
        match failure.is_err() || is_safe_link(name) {
            true => None,
            false => path_of(name, alt)
                .map_err(|error| failure = Err(error))
                .ok(),
        }
    });
    failure?;
    let draft = Draft {
        text: Syntax::Markdown.prepare(&markdown_source::keep_footnotes(&text)),
        attachments,
        ..metadata(content, &fields)
    };
    Ok(compose::new_item(date, draft, None)?)
}

fn metadata(content: &Content, fields: &Article) -> Draft {
    let tags = content.tags.iter().map(|tag| {
        tag.trim_start_matches('#')
            .replace('#', "sharp")
            .split_whitespace()
            .collect::<Vec<_>>()
            .join("-")
    });
    let replies = (content.replies != ReplyPolicy::Everyone).then(|| {
        (
            reply_policy::FIELD.to_owned(),
            content.replies.name().to_owned(),
        )
    });
    Draft {
        title: Some(content.title.clone()),
        labels: Labels {
            language: Some(content.language.clone()).filter(|language| !language.is_empty()),
            tags: tags.filter(|tag| !tag.is_empty()).collect(),
            ..Labels::default()
        },
        more: [(FIELD.to_owned(), canonical(fields))]
            .into_iter()
            .chain(replies)
            .collect(),
        ..Draft::default()
    }
}

/// A valid article with its images staged.
pub(crate) struct Prepared<'h> {
    pub(crate) item: Item,
    old: Option<Item>,
    stage: Stage<'h>,
}

/// Checks a draft and stages its images, which `image` reads by name. A new article gets this `date`.
pub(crate) fn prepare<'h>(
    home: &'h Home,
    own: Account,
    draft: &ArticleDraft,
    date: Millis,
    image: impl Fn(&str) -> Result<Option<Vec<u8>>>,
) -> Result<Prepared<'h>> {
    let reader = home.store().read()?;
    let mut content = draft.content.clone();
    clean::line(&content.title, usize::MAX).ok_or(ArticleError::Untitled)?;
    let old = reader.item(own, draft.id)?;
    let old_slug = old
        .as_ref()
        .and_then(Article::of)
        .map(|old| old.slug)
        .unwrap_or_default();
    if slugify(&content.fields.slug).is_empty() {
        content.fields.slug.clone_from(&old_slug);
    }
    let slug = slug_of(&content);
    if slug != old_slug
        && let Some(other) = with_slug(&reader, own, &slug, Some(draft.id))?
    {
        return Err(ArticleError::SlugTaken(slug, other.id));
    }
    let language = reader.feed(own)?.profile()?.language.value;
    drop(reader);
    let date = old.as_ref().map_or(date, |old| old.date);
    let mut attacher = Attacher::new(home, date)?;
    let mut item = build(&content, date, |name| {
        if let Some(kept) = old
            .iter()
            .flat_map(|old| &old.attachments)
            .find(|one| one.file.path == name)
        {
            return Ok(kept.clone());
        }
        let bytes = image(name)?.ok_or_else(|| ArticleError::MissingImage(name.to_owned()))?;
        Ok(attacher.add(Cursor::new(bytes), "", false)?)
    })?;
    (item.id, item.labels.language) = (draft.id, item.labels.language.or(language));
    if let Some(old) = old.clone() {
        inherit(&mut item, old);
    }
    check::item(&item).map_err(PublishError::from)?;
    if old
        .as_ref()
        .is_some_and(|old| *old != item && Some(old.written()) != draft.base)
    {
        return Err(ArticleError::Conflict);
    }
    Ok(Prepared {
        item,
        old,
        stage: attacher.finish(),
    })
}

/// Keeps what a draft does not cover, and remembers a replaced slug.
fn inherit(item: &mut Item, mut old: Item) {
    let [before, after] = [&old, &*item].map(|item| Article::of(item).unwrap_or_default().slug);
    if before != after && !before.is_empty() {
        article::add_alias(&mut old, &before);
    }
    (item.edits, item.written, item.origin, item.labels.warning) =
        (old.edits, old.written, old.origin, old.labels.warning);
    item.more.extend(
        old.more
            .into_iter()
            .filter(|(name, _)| name != FIELD && name != reply_policy::FIELD),
    );
}

impl Prepared<'_> {
    /// Publishes it, in one transaction with `first`.
    pub(crate) fn commit(
        self,
        home: &Home,
        now: Millis,
        first: impl FnOnce(&Writer<'_>) -> Result<()>,
    ) -> Result<Posted> {
        let Self {
            mut item,
            old,
            stage,
        } = self;
        let identity = Identity::load(home).map_err(PublishError::from)?;
        let account = identity.account;
        let id = item.id;
        let is_changed = old.as_ref() != Some(&item);
        if let Some(old) = &old {
            (item.edits, item.written) = (
                old.edits.saturating_add(1),
                Some(compose::after(old.written(), now)),
            );
        }
        home.store().write(|writer| {
            if writer.feed(account)?.tombstone(id)?.is_some() {
                return Err(ArticleError::Invalid(
                    "this article was deleted; save the draft again to publish it as a new one"
                        .to_owned(),
                ));
            }
            if writer.feed(account)?.versions(id)?.first() != old.as_ref() {
                return Err(ArticleError::Conflict);
            }
            first(writer)?;
            let changes = Changes {
                items: Vec::from_iter(is_changed.then_some(item)),
                ..Changes::default()
            };
            let published = publish_as(
                writer,
                &identity,
                When::at(now),
                is_changed.then_some(stage),
                |_| Ok(changes),
            )?;
            Ok(Posted {
                account,
                id,
                published,
            })
        })
    }
}
