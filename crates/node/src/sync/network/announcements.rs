//! Applies incoming gossip announcements to the store and measures their cost for rate limiting.

use std::{sync::Arc, time::Duration};

use ourspace_protocol::announcement::Announcement;

use crate::{
    home::Home,
    sync::mirror::{self, Applied, MirrorError, Taken},
};

/// CPU time per announcement that is charged at only 10%. This is several times the cost of an
/// ordinary post, which must never be held: its author may go offline before it is fetched.
const ORDINARY: Duration = Duration::from_millis(10);
/// Extra charge for an announcement that shows nothing and triggers a fetch.
const FETCH: Duration = Duration::from_millis(50);

/// The result of applying an announcement.
#[derive(Debug)]
pub(super) struct Outcome {
    pub(super) announcement: Arc<Announcement>,
    pub(super) applied: Result<Applied, MirrorError>,
    /// The cost charged to its account.
    pub(super) cost: Duration,
}

/// Whether two announcements can share a transaction. Those without deltas can, because a node that
/// comes back online receives hundreds at once.
pub(super) fn go_together(one: &Arc<Announcement>, next: &Arc<Announcement>) -> bool {
    one.delta().is_none() && next.delta().is_none()
}

/// Applies announcements that [`go_together`]. Trees that cannot be computed must be fetched.
pub(super) fn apply(home: &Home, announcement: Vec<Arc<Announcement>>) -> Vec<Outcome> {
    let begin = worked();
    let records: Vec<_> = announcement
        .iter()
        .map(|announcement| announcement.record().clone())
        .collect();
    let applied: Vec<_> = match (announcement.len() > 1).then(|| mirror::take(home, &records)) {
        Some(Ok(taken)) => taken.into_iter().map(|taken| Ok(bare(taken))).collect(),
        // Apply them individually, including when the batch failed.
        _ => announcement
            .iter()
            .map(|announcement| one(home, announcement))
            .collect(),
    };
    let pieces = u32::try_from(announcement.len().max(1)).unwrap_or(u32::MAX);
    let each = worked().saturating_sub(begin) / pieces;
    let each = each.saturating_sub(ORDINARY).max(each / 10);
    let outcome = |(announcement, applied): (_, Result<_, _>)| Outcome {
        announcement,
        cost: match &applied {
            Ok(Applied::Fetch { early }) if early.is_empty() => each + FETCH,
            Ok(Applied::Fetch { .. } | Applied::Whole { .. }) => each,
            // Not charged, because any peer can replay an old record.
            Ok(Applied::Nothing(_)) | Err(_) => Duration::ZERO,
        },
        applied,
    };
    announcement.into_iter().zip(applied).map(outcome).collect()
}

/// This thread's CPU time, so that waiting for the disk or another writer is not charged.
fn worked() -> Duration {
    ourspace_platform::process::thread_time()
}

fn one(home: &Home, announcement: &Announcement) -> Result<Applied, MirrorError> {
    if let Some(delta) = announcement.delta() {
        return mirror::apply(home, announcement.record(), delta);
    }
    let taken = mirror::take(home, std::slice::from_ref(announcement.record()))?;
    let taken = taken.first().copied();
    Ok(taken.map_or(Applied::Fetch { early: Vec::new() }, bare))
}

/// The outcome for a record that arrived without its delta.
fn bare(taken: Taken) -> Applied {
    match taken.is_new() {
        true => Applied::Fetch { early: Vec::new() },
        false => Applied::Nothing(taken),
    }
}
