//! Applies incoming gossip announcements to the store and measures their cost for rate limiting.

use std::{sync::Arc, time::Duration};

use ourspace_protocol::announcement::Announcement;
use rustix::time::{ClockId, clock_gettime};

use crate::{
    home::Home,
    mirror::{self, Applied, MirrorError, Taken},
};

/// Work for one piece that costs its account a tenth only: several times that for an ordinary post, of
/// which none must be held, for its author may be gone before it is fetched.
const ORDINARY: Duration = Duration::from_millis(10);
/// What a piece is taken to cost that shows nothing, and asks for a fetch.
const FETCH: Duration = Duration::from_millis(50);

/// What became of a piece of news.
#[derive(Debug)]
pub(super) struct Outcome {
    pub(super) news: Arc<Announcement>,
    pub(super) applied: Result<Applied, MirrorError>,
    /// What its account is charged for it.
    pub(super) cost: Duration,
}

/// Whether two pieces are taken in one change: those without deltas are, for whoever comes back
/// after a while hears of hundreds at once.
pub(super) fn go_together(one: &Arc<Announcement>, next: &Arc<Announcement>) -> bool {
    one.delta().is_none() && next.delta().is_none()
}

/// Takes pieces that [`go_together`]: what cannot be computed is to be fetched.
pub(super) fn apply(home: &Home, news: Vec<Arc<Announcement>>) -> Vec<Outcome> {
    let begin = worked();
    let records: Vec<_> = news.iter().map(|news| news.record().clone()).collect();
    let applied: Vec<_> = match (news.len() > 1).then(|| mirror::take(home, &records)) {
        Some(Ok(taken)) => taken.into_iter().map(|taken| Ok(bare(taken))).collect(),
        // Each by itself, also where something is wrong with one of them.
        _ => news.iter().map(|news| one(home, news)).collect(),
    };
    let pieces = u32::try_from(news.len().max(1)).unwrap_or(u32::MAX);
    let each = worked().saturating_sub(begin) / pieces;
    let each = each.saturating_sub(ORDINARY).max(each / 10);
    let outcome = |(news, applied): (_, Result<_, _>)| Outcome {
        news,
        cost: match &applied {
            Ok(Applied::Fetch { early }) if early.is_empty() => each + FETCH,
            Ok(Applied::Fetch { .. } | Applied::Whole { .. }) => each,
            // Anybody can send an old record again.
            Ok(Applied::Nothing(_)) | Err(_) => Duration::ZERO,
        },
        applied,
    };
    news.into_iter().zip(applied).map(outcome).collect()
}

/// How long this thread has worked: to wait for the disk or another writer is nobody's fault.
fn worked() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime)
        .try_into()
        .unwrap_or_default()
}

fn one(home: &Home, news: &Announcement) -> Result<Applied, MirrorError> {
    if let Some(delta) = news.delta() {
        return mirror::apply(home, news.record(), delta);
    }
    let taken = mirror::take(home, std::slice::from_ref(news.record()))?;
    let taken = taken.first().copied();
    Ok(taken.map_or(Applied::Fetch { early: Vec::new() }, bare))
}

/// What is to be done about a record that came without its delta.
fn bare(taken: Taken) -> Applied {
    match taken.is_new() {
        true => Applied::Fetch { early: Vec::new() },
        false => Applied::Nothing(taken),
    }
}
