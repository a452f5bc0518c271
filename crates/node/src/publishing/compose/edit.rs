//! New versions of items.

use ourspace_protocol::{
    account::Account,
    event::{self, Event},
    feed::{
        model::{Item, ItemId, Kind, canonical},
        set::Changes,
        state::FeedState,
    },
    time::{Millis, rfc3339},
};
use ourspace_text::short_text::Syntax;

use super::{
    draft::{Edit, Posted},
    fit, inline,
};
use crate::{
    home::Home,
    identity::IdentityError,
    publishing::{
        polls::{self, Poll},
        publish::{PublishError, publish},
        reply_policy::{self, ReplyPolicy},
    },
};

/// What an edit needs besides the changed fields.
#[derive(Debug, Default)]
pub struct EditOptions {
    /// The accounts that the old text mentions by name.
    pub(crate) old_mentions: Vec<Account>,
    /// The accounts that the new text mentions by name.
    pub(crate) new_mentions: Vec<Account>,
    /// The new time, place and state of an event.
    pub(crate) event: Option<Event>,
}

/// Publishes a new version of a public post, unless nothing changes.
pub fn edit(
    home: &Home,
    now: Millis,
    id: ItemId,
    edit: Edit,
    options: &EditOptions,
) -> Result<Posted, PublishError> {
    let account = home.account().map_err(IdentityError::from)?;
    let published = publish(home, now, |feed| {
        let new = edited(&newest(feed, id)?, edit, options, now)?;
        new.iter().try_for_each(|new| fit::notice(account, new))?;
        Ok(Changes {
            items: Vec::from_iter(new),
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
    options: &EditOptions,
    now: Millis,
) -> Result<Option<Item>, PublishError> {
    let replies = edit.replies;
    let mut new = apply(old.clone(), edit, options)?;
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
    if let Some(before) = Event::of(old) {
        if new.title.is_none() {
            return Err(PublishError::refused("an event needs a title"));
        }
        if let Some(after) = options.event.as_ref().filter(|after| **after != before) {
            new.text = fit::text(&after.with_summary(before.strip(&new.text)))?;
            new.more.insert(event::FIELD.to_owned(), canonical(after));
        }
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

fn apply(mut item: Item, edit: Edit, options: &EditOptions) -> Result<Item, PublishError> {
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
        item.text = fit::text(&markdown(&item, &text, edit.syntax))?;
        let mentions = &mut item.labels.mentions;
        mentions
            .retain(|account| !old.contains(account) && !options.old_mentions.contains(account));
        for account in inline::mentions(&item.text)?
            .into_iter()
            .chain(options.new_mentions.iter().copied())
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

/// The Markdown for an item's new text, with the summary of its event or the options of its poll.
fn markdown(item: &Item, text: &str, syntax: Syntax) -> String {
    if let Some(event) = Event::of(item) {
        return event
            .with_summary(&syntax.prepare_edit(event.strip(&item.text), event.strip(text)));
    }
    if let Some(poll) = Poll::of(item) {
        return poll.with_options(&syntax.prepare_edit(polls::question(item), poll.strip(text)));
    }
    match item.more.contains_key(ourspace_import::article::FIELD) {
        true => Syntax::Markdown.prepare(text),
        false => syntax.prepare_edit(&item.text, text),
    }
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
