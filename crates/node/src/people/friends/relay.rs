//! Republishes friends' replies and likes to the audience of the user's threads.
//!
//! Members of an audience need not know each other, and only the user knows who they are. Files are
//! encrypted again, because a CID in two feeds would show observers that their owners are friends.

use ourspace_e2ee::{
    file::Decryptor,
    file::FileKey,
    post::{self, FileKeys, MAX_PLAINTEXT, Post},
};
use ourspace_protocol::{feed::state::FeedState as _, time::Millis};
use ourspace_store::{PrivateFile, PrivateItem, Reader, Stage, StoreError};

use super::{
    FriendError, items, posts,
    roster::Roster,
    session::{self, Session},
    share::{self, To},
};
use crate::{
    home::Home,
    publishing::{
        attach,
        clearance::{Clearance, Heard},
    },
};

/// Publishes the relays that are due, each as a change of its own. True if there were any.
pub(crate) fn publish_due(
    home: &Home,
    signing_time: impl Fn() -> Millis,
    clearance: Clearance,
) -> Result<bool, FriendError> {
    clearance.require(Heard::Removals)?;
    let due = home.store().read()?.private()?.relays_due()?;
    let mut published =
        has_old_proofs(home)? && posts::renew_proofs(home, signing_time(), clearance)?;
    for row in due {
        let reader = home.store().read()?;
        if !has_news(&reader, &row)? {
            continue;
        }
        let (mut files, new) = files(&reader, &row)?;
        let mut stage = home.store().stage()?;
        for file in new {
            files.extend(encrypt_again(&reader, &file, &mut stage)?.map(|key| (file.path, key)));
        }
        drop(reader);
        let relayed = session::run(home, signing_time(), Some(stage), |session| {
            relay(session, &row, files)
        })?;
        published |= relayed.1.is_some();
    }
    Ok(published)
}

/// The keys of the files that are relayed already, and the stored files that are not.
fn files(
    reader: &Reader<'_>,
    row: &PrivateItem,
) -> Result<(FileKeys, Vec<PrivateFile>), StoreError> {
    let all = reader.private()?.files((row.author, row.item.id))?;
    let (relayed, direct): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|file| file.feed == row.root.0);
    let relayed = relayed.into_iter().map(|file| {
        (
            file.path,
            FileKey {
                cid: file.cid,
                key: file.cipher.key,
            },
        )
    });
    let mut relayed: FileKeys = relayed.collect();
    relayed.retain(|path, _| row.item.files().any(|file| file.path == *path));
    let mut new = Vec::new();
    for file in direct {
        if !relayed.contains_key(&file.path) && reader.has_file(file.cid)? {
            new.push(file);
        }
    }
    Ok((relayed, new))
}

/// `None` if the ciphertext fails authentication.
fn encrypt_again(
    reader: &Reader<'_>,
    file: &PrivateFile,
    stage: &mut Stage<'_>,
) -> Result<Option<FileKey>, FriendError> {
    let Some(stored) = reader.file(file.cid)? else {
        return Ok(None);
    };
    let mut plaintext = Decryptor::new(stored, file.cipher.clone(), 0);
    match attach::encrypt(stage, &mut plaintext) {
        Ok((key, _)) => Ok(Some(key)),
        Err(StoreError::Input(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn relay(
    session: &mut Session<'_>,
    seen: &PrivateItem,
    files: FileKeys,
) -> Result<(), FriendError> {
    let private = session.private;
    let id = (seen.author, seen.item.id);
    let (Some(row), Some(root)) = (
        private.item(id)?.filter(|row| row == seen),
        private.item(seen.root)?,
    ) else {
        return Ok(());
    };
    // Receiving the relay marks it as due again if files are still missing.
    private.put_item(&PrivateItem {
        relay_due: false,
        ..row.clone()
    })?;
    let is_current = row
        .relay
        .is_some_and(|relay| relay.written >= row.item.written());
    let had = private
        .files(id)?
        .iter()
        .filter(|file| file.feed == session.own)
        .count();
    let is_member = Roster::load(private, session.own)?.reads(row.author, root.audience);
    if !is_member || is_current && files.len() <= had || items::is_relayed(private, &row)? {
        return Ok(());
    }
    let post = Post {
        item: row.item,
        files,
        proof: row.proof,
    };
    if post.size() > MAX_PLAINTEXT {
        return Ok(());
    }
    let current = share::current_key(session, To::Audience(root.audience))?;
    let place = (session.own, post::relay_id(&root.key, id));
    let earliest = session.now.max(post.item.date).max(post.item.written());
    let times = match private.carrier(place)? {
        Some(old) => (old.date, earliest.max(old.written() + 1)),
        None => (earliest, earliest),
    };
    let carrier = post.seal(place, times, [&current, &root.key], &mut session.rng)?;
    session.changes.items.push(carrier);
    Ok(())
}

/// Whether [`publish_due`] would publish anything.
pub(crate) fn is_due(home: &Home) -> Result<bool, FriendError> {
    let reader = home.store().read()?;
    for row in reader.private()?.relays_due()? {
        if has_news(&reader, &row)? {
            return Ok(true);
        }
    }
    drop(reader);
    has_old_proofs(home)
}

/// Whether the user's own replies have to be signed again, with a new name or image.
fn has_old_proofs(home: &Home) -> Result<bool, FriendError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let name = reader.feed(own)?.profile()?.display_name;
    Ok(!posts::with_old_profile(reader.private()?, own, &name)?.is_empty())
}

/// Whether a confirmed friend's item has a version or a file that its relay lacks.
fn has_news(reader: &Reader<'_>, row: &PrivateItem) -> Result<bool, FriendError> {
    let is_current = row
        .relay
        .is_some_and(|relay| relay.written >= row.item.written());
    Ok((!is_current || !files(reader, row)?.1.is_empty())
        && !Roster::load(reader.private()?, row.root.0)?.is_unconfirmed(row.author))
}
