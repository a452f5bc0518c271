//! Applies what the user has muted on Bluesky and Nostr. Muted posts are kept out of the cache.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::{model::Item, state::FeedState as _},
    foreign::{Network, PostRef},
    seams::social::{Query, SocialError},
    time::Millis,
};
use ourspace_store::{Searchable, Writer};

use super::{
    cache,
    connection::{Client, Connection},
    error::{ForeignError, Result},
    people,
};
use crate::sync::webfeeds::{CARD, Card};

/// The topic of the warning that the mutes could not be read.
pub(crate) const TOPIC: &str = "mutes";

/// Whether the connected account mutes a post.
pub(super) fn hide(
    writer: &Writer<'_>,
    connection: &Connection,
    author: Account,
    item: &Item,
    reference: &PostRef,
    now: Millis,
) -> Result<bool> {
    let mutes = &connection.session.mutes;
    if author == connection.account() {
        return Ok(false);
    }
    let ids = [
        Some(reference.id.as_str()),
        reference.data["author"].as_str(),
        reference.data["root"].as_str(),
    ];
    if ids.into_iter().flatten().any(|id| mutes.ids.contains(id)) {
        return Ok(true);
    }
    let card = item
        .more
        .get(CARD)
        .filter(|_| !mutes.words.is_empty())
        .and_then(|card| Card::read(card));
    let card =
        card.map(|card| Item::new(item.id, 0, format!("{}\n{}", card.title, card.description)));
    let texts: Vec<_> = card.iter().chain([item]).map(Searchable::new).collect();
    for word in mutes
        .words
        .iter()
        .filter(|word| word.expires.is_none_or(|end| end > now))
    {
        if texts.iter().any(|text| text.has(&word.text))
            && !(word.except_followed && people::is_followed(writer, author)?)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Reads the account's preferences, and removes the cached posts that it now mutes. If they cannot be
/// read, the last ones apply and the status says so.
pub(crate) fn refresh(client: &mut Client<'_>) -> Result<()> {
    let before = client.session.mutes.clone();
    let problem = match client.read(Query::Preferences) {
        Err(ForeignError::Remote(_, error)) if error != SocialError::SignedOut => {
            Some(format!("your mutes could not be read: {error}"))
        }
        result => result.map(|_| None)?,
    };
    client.update(|stored| {
        stored.session.warnings.remove(TOPIC);
        stored
            .session
            .warnings
            .extend(problem.map(|text| (TOPIC.to_owned(), text)));
    })?;
    if client.session.mutes == before {
        return Ok(());
    }
    client.online.home.write(|writer| {
        let private = writer.private();
        let connection = Connection::required(private, client.network)?;
        let is_ours = |post: &PostId| Network::of(post.0) == Some(client.network);
        for post in private
            .evictable_foreign_posts(u32::MAX)?
            .into_iter()
            .filter(is_ours)
        {
            let item = writer.feed(post.0)?.versions(post.1)?.pop();
            if let Some((item, reference)) =
                item.zip(private.foreign_post(post)?.and_then(|row| row.reference))
                && hide(
                    writer,
                    &connection,
                    post.0,
                    &item,
                    &reference,
                    client.online.now,
                )?
            {
                cache::remove(writer, post)?;
            }
        }
        Ok(())
    })
}
