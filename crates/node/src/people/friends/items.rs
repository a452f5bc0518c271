//! Stores and deletes decrypted posts, replies and likes.

use ourspace_e2ee::{
    Invalid,
    file::Cipher,
    post::{self, FileKeys, Opened, PostId},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind, Target},
    notice::Reason,
    time::Millis,
};
use ourspace_store::{
    CarrierState, Private, PrivateFile, PrivateItem, PrivateNotice, Relay, StoreError, Writer,
};

/// Decrypts and stores the item in a carrier of `feed`. If a new version cannot be decrypted, the
/// old one stays.
pub(super) fn receive(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    feed: Account,
    carrier: &Item,
) -> Result<Result<CarrierState, Invalid>, StoreError> {
    let private = writer.private();
    let keys = private.audience_keys(feed)?;
    let opened = match post::open(feed, carrier, &keys) {
        Ok(Some(opened)) => opened,
        other => return Ok(other.map(|_| CarrierState::Locked)),
    };
    let author = opened.author;
    let root = opened.root;
    let id = (author, opened.post.item.id);
    let old = private.item(id)?;
    // A reply in someone else's thread counts only once its author has relayed it.
    if ![feed, own].contains(&root.0) && feed != own
        || old
            .as_ref()
            .is_some_and(|old| old.root != root || old.community().is_some())
    {
        return Ok(Err(Invalid::Content));
    }
    if author != feed && writer.is_dead(author, id.1)? {
        return Ok(Ok(if feed == own {
            CarrierState::Obsolete
        } else {
            CarrierState::Done
        }));
    }
    if writer.denies_account(author)? {
        return Ok(Ok(CarrierState::Done));
    }
    private.put_files(
        id,
        feed,
        &files(&opened.post.item, &opened.post.files, feed),
    )?;
    let mut row = merge(old, opened, (feed, carrier.id));
    row.relay_due = root.0 == own && author != own && row.direct && !is_relayed(private, &row)?;
    private.put_item(&row)?;
    if author != own {
        if let Some(proof) = row.proof.as_ref().filter(|proof| !proof.name.is_empty()) {
            writer.tell_name(author, &proof.name, row.item.written())?;
        }
        if let Some(avatar) = row.proof.as_ref().and_then(post::Proof::avatar) {
            private.put_avatar(author, &avatar.0, row.item.written())?;
        }
        if let Some((reason, about)) = reason(&row, own) {
            let reason = reason.name().to_owned();
            let date = row.item.date;
            private.put_notice(
                own,
                &PrivateNotice {
                    key: id,
                    reason,
                    about,
                    date,
                    came: now,
                },
            )?;
        }
    }
    Ok(Ok(CarrierState::Done))
}

/// The rows of an item's encrypted files.
pub(crate) fn files(item: &Item, keys: &FileKeys, feed: Account) -> Vec<PrivateFile> {
    let files = item.files().filter_map(|file| {
        let key = keys.get(&file.path)?;
        Some(PrivateFile {
            path: file.path.clone(),
            feed,
            cid: key.cid,
            cipher: Cipher {
                key: key.key.clone(),
                size: file.size,
            },
        })
    });
    files.collect()
}

/// Combines the copy in a carrier with what other carriers had of the same item.
fn merge(old: Option<PrivateItem>, new: Opened<'_>, (feed, carrier): PostId) -> PrivateItem {
    let direct = new.author == feed;
    let written = new.post.item.written();
    let mut row = PrivateItem {
        author: new.author,
        item: new.post.item,
        root: new.root,
        audience: new.key.audience,
        key: new.key.key.clone(),
        direct,
        relay: (!direct).then_some(Relay {
            id: carrier,
            written,
        }),
        relay_due: false,
        proof: new.post.proof,
    };
    if let Some(old) = old {
        row.direct |= old.direct;
        row.relay = row.relay.or(old.relay);
        if old.item.written() > written {
            (row.item, row.proof) = (old.item, old.proof);
        }
    }
    row
}

/// Whether the thread's author has relayed this version with all of its files.
pub(super) fn is_relayed(private: Private<'_>, row: &PrivateItem) -> Result<bool, StoreError> {
    let mut relayed = private.files((row.author, row.item.id))?;
    relayed.retain(|file| file.feed == row.root.0);
    Ok(row
        .relay
        .is_some_and(|relay| relay.written >= row.item.written())
        && row
            .item
            .files()
            .all(|file| relayed.iter().any(|one| one.path == file.path)))
}

/// The reason to notify the user of an item, and the user's item that it is about.
pub(crate) fn reason(row: &PrivateItem, own: Account) -> Option<(Reason, Option<ItemId>)> {
    let target = match row.item.about.as_ref().map(|about| &about.target) {
        Some(Target::Item(account, id)) if *account == own => Some(*id),
        _ => None,
    };
    match row.item.kind {
        Kind::Reply if target.is_some() => Some((Reason::Reply, target)),
        Kind::Like
            if target.is_some() && row.item.more.contains_key(crate::publishing::polls::VOTE) =>
        {
            Some((Reason::Vote, target))
        }
        Kind::Like if target.is_some() => Some((Reason::Like, target)),
        Kind::Quote if target.is_some() => Some((Reason::Quote, target)),
        Kind::Reply if row.root.0 == own => Some((Reason::Thread, Some(row.root.1))),
        _ => row
            .item
            .labels
            .mentions
            .contains(&own)
            .then_some((Reason::Mention, None)),
    }
}

/// Applies the deletion of a carrier.
pub(super) fn delete(
    private: Private<'_>,
    own: Account,
    carrier: PostId,
) -> Result<(), StoreError> {
    if let Some(row) = private
        .item(carrier)?
        .filter(|row| row.community().is_none())
    {
        if let Some(relay) = row.relay.filter(|_| row.root.0 == own) {
            private.set_state((own, relay.id), Some(CarrierState::Obsolete))?;
        }
        private.delete_item(carrier)?;
        private.delete_notice(carrier)?;
    } else if let Some(row) = private.relayed_by(carrier)? {
        private.withdraw(row, carrier.0)?;
    }
    Ok(())
}
