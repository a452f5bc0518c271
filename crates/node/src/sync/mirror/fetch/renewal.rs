//! Replaces a feed that a revocation has outdated.

use std::mem;

use ourspace_protocol::{record::SignedRecord, seams::Session, verify::Verified};

use super::{super::error::MirrorError, Fetcher, Progress};
use crate::home::Home;

/// Fetches every block of a replacement tree before clearing the outdated feed, so this node always
/// has a copy.
pub(super) async fn replace(
    home: &Home,
    record: &Verified<SignedRecord>,
    session: &mut dyn Session,
    watch: &mut (dyn FnMut(Progress) + Send),
) -> Result<(), MirrorError> {
    let Some(mut fetcher) = Fetcher::begin(home, record)? else {
        return Ok(());
    };
    let account = record.record().account;
    loop {
        let next = fetcher.next(session).await;
        if next.is_err() {
            fetcher.rescue()?;
        }
        let Some(mut batch) = fetcher.judged(next)? else {
            break;
        };
        let blocks = mem::take(&mut batch.nodes);
        home.store().write(|writer| {
            // Store nothing if the account was unfollowed meanwhile.
            match writer.follow(account)?.is_some() {
                true => writer.put_fetched(account, &blocks, &[]),
                false => Ok(()),
            }
        })?;
        fetcher.stands()?;
        fetcher.committed();
        watch(fetcher.progress());
    }
    home.store().write(|writer| {
        if record.record().epoch < writer.heads(account)?.epoch() {
            return Err(MirrorError::Outdated(account));
        }
        match writer.outdated(account)?.is_some() && writer.follow(account)?.is_some() {
            true => Ok(writer.renew_feed(account)?),
            false => Ok(()),
        }
    })
}
