//! New versions of items.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, ItemId, Kind},
        set::Changes,
        state::FeedState,
    },
    time::{Millis, rfc3339},
};

use super::{
    draft::{Edit, Posted},
    fit, inline,
};
use crate::{
    home::Home,
    identity::IdentityError,
    publishing::{
        polls::Poll,
        publish::{PublishError, publish},
        reply_policy::{self, ReplyPolicy},
    },
};

/// Publishes a new version of one of the user's items and keeps the older ones. Publishes nothing
/// if the item is unchanged.
///
/// Tags and mentions from the old text are replaced by those in the new text.
///
/// # Errors
/// [`PublishError`]; nothing is changed.
pub fn edit(home: &Home, now: Millis, id: ItemId, edit: Edit) -> Result<Posted, PublishError> {
    edit_mentioning(home, now, id, edit, &NamedMentions::default(), None)
}

/// The accounts that a post's old and new text mention by name.
#[derive(Debug, Default)]
pub(crate) struct NamedMentions {
    pub(crate) old: Vec<Account>,
    pub(crate) new: Vec<Account>,
}

/// Like [`edit`], for a caller that has resolved the names in both texts.
pub(crate) fn edit_mentioning(
    home: &Home,
    now: Millis,
    id: ItemId,
    edit: Edit,
    named: &NamedMentions,
    replies: Option<ReplyPolicy>,
) -> Result<Posted, PublishError> {
    let account = home.account().map_err(IdentityError::from)?;
    let published = publish(home, now, |feed| {
        Ok(Changes {
            items: Vec::from_iter(edited(&newest(feed, id)?, edit, named, replies, now)?),
            ..Changes::default()
        })
    })?;
    Ok(Posted {
        account,
        id,
        published,
    })
}

/// The next version of an item; `None` if the edit changes nothing.
pub(crate) fn edited(
    old: &Item,
    edit: Edit,
    named: &NamedMentions,
    replies: Option<ReplyPolicy>,
    now: Millis,
) -> Result<Option<Item>, PublishError> {
    let mut new = apply(old.clone(), edit, named)?;
    if let Some(policy) = replies {
        if !matches!(new.kind, Kind::Post | Kind::Quote) {
            return Err(PublishError::refused(
                "only the first post of a thread can limit replies",
            ));
        }
        match policy {
            ReplyPolicy::Everyone => new.more.remove(reply_policy::FIELD),
            _ => new
                .more
                .insert(reply_policy::FIELD.to_owned(), policy.name().to_owned()),
        };
    }
    if new == *old {
        return Ok(None);
    }
    new.edits = old.edits.saturating_add(1);
    let written = fit::after(old.written(), now);
    new.written = (written != new.date).then_some(written);
    Ok(Some(new))
}

/// The newest version of an item. Fails if it is unknown or deleted.
pub(super) fn newest(feed: &dyn FeedState, id: ItemId) -> Result<Item, PublishError> {
    if let Some(item) = feed.versions(id)?.into_iter().next() {
        return Ok(item);
    }
    Err(PublishError::refused(match feed.tombstone(id)? {
        Some(tombstone) => format!("{id} was deleted on {}", rfc3339(tombstone.date)),
        None => format!("{id} was not found in your feed"),
    }))
}

fn apply(mut item: Item, edit: Edit, named: &NamedMentions) -> Result<Item, PublishError> {
    if let Some(title) = edit.title {
        item.title = fit::line("title", &title)?;
    }
    let old_tags = inline::tags(&item.text);
    let mut tags = edit.tags.unwrap_or_else(|| {
        let of_text = |tag: &String| old_tags.iter().any(|old| old == tag);
        item.labels
            .tags
            .iter()
            .filter(|tag| !of_text(tag))
            .cloned()
            .collect()
    });
    if let Some(text) = edit.text {
        // An address that was mistyped in the old text was never a mention.
        let old = inline::mentions(&item.text).unwrap_or_default();
        item.text = fit::text(
            &Poll::of(&item).map_or_else(|| text.clone(), |poll| poll.with_options(&text)),
        )?;
        let mentions = &mut item.labels.mentions;
        mentions.retain(|account| !old.contains(account) && !named.old.contains(account));
        for account in inline::mentions(&item.text)?
            .into_iter()
            .chain(named.new.iter().copied())
        {
            if !mentions.contains(&account) {
                mentions.push(account);
            }
        }
    }
    tags.extend(inline::tags(&item.text));
    let tags = fit::tags(tags)?;
    if !same_set(&tags, &item.labels.tags) {
        item.labels.tags = tags;
    }
    if let Some(language) = edit.language {
        item.labels.language = Some(language).filter(|language| !language.is_empty());
    }
    if let Some(warning) = edit.warning {
        item.labels.warning = fit::line("content warning", &warning)?;
    }
    for (place, alt) in edit.alts {
        describe(&mut item, place, &alt)?;
    }
    fit::content(&item)?;
    Ok(item)
}

/// Whether two tag lists differ only in order, which does not warrant a new version.
fn same_set(a: &[String], b: &[String]) -> bool {
    a.len() == b.len() && a.iter().all(|tag| b.contains(tag))
}

fn describe(item: &mut Item, position: usize, alt: &str) -> Result<(), PublishError> {
    let count = item.attachments.len();
    let attachment = position
        .checked_sub(1)
        .and_then(|at| item.attachments.get_mut(at))
        .ok_or_else(|| match count {
            0 => PublishError::refused("the post has no attachment to add alt text to"),
            _ => PublishError::refused(format!(
                "there is no attachment {position}; choose a number from 1 to {count}"
            )),
        })?;
    attachment.alt = ourspace_protocol::feed::clean::text(alt.trim());
    Ok(())
}

/// A published text without its escapes, if publishing that gives the same text again.
#[must_use]
pub fn as_typed(text: &str) -> String {
    let typed =
        crate::publishing::markdown_source::replace_outside_code(text, &['\\'], |_, rest| {
            rest.chars()
                .nth(1)
                .filter(char::is_ascii_punctuation)
                .map(|mark| (2, mark.to_string()))
        });
    match fit::text(&typed).is_ok_and(|again| again == text) {
        true => typed,
        false => text.to_owned(),
    }
}
