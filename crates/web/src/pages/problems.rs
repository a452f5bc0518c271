//! The banners for an account's problems.

use ourspace_node::api::AccountProblem;

use super::request::PageRequest;

/// The key of a text, and the page that solves the problem.
pub(super) type Banner = (&'static str, &'static str);

impl PageRequest {
    /// Reading works without a device key too, so an error shows no banner.
    pub(super) fn problems(&self) -> Vec<Banner> {
        let problems = self.node().account_problems().unwrap_or_default();
        problems.into_iter().filter_map(banner).collect()
    }
}

fn banner(problem: AccountProblem) -> Option<Banner> {
    Some(match problem {
        AccountProblem::Revoked => ("problem-revoked", "/devices"),
        AccountProblem::Expired => ("problem-expired", "/devices"),
        AccountProblem::Expiring => ("problem-expiring", "/devices"),
        AccountProblem::PendingDevice => ("problem-new-device", "/devices"),
        AccountProblem::DeniedDevice => ("problem-denied-device", "/settings/recovery#recover"),
        AccountProblem::EarlierSuccessor => ("problem-successor", "/devices"),
        AccountProblem::UnprovenRecovery => ("move-own-waiting", "/moves"),
        AccountProblem::ServiceDown => ("problem-service", "/network"),
        AccountProblem::BackupFailed => ("backups-failed", "/settings/recovery"),
        AccountProblem::PendingPhrases => ("problem-phrases", "/phrases"),
        AccountProblem::Copied => ("problem-copied", "/held"),
        AccountProblem::RestoredKey => ("problem-restored-key", "/held"),
        AccountProblem::Restored => ("problem-restored", "/held"),
        AccountProblem::GroupsWaiting => ("problem-groups", "/held"),
        AccountProblem::CopyInUse => ("problem-copy-in-use", "/devices"),
        AccountProblem::ScheduleFailed => ("problem-schedule", "/articles"),
        AccountProblem::HeldItems => ("problem-held", "/held"),
        AccountProblem::Damaged => ("problem-damaged", "/settings/recovery"),
        AccountProblem::NoVault => ("problem-no-vault", "/settings/recovery#vault"),
        AccountProblem::VaultLocked => ("problem-vault-locked", "/devices"),
        AccountProblem::NoFriendKeys => ("friends-no-keys", "/friends"),
        AccountProblem::StaleFriends => ("friends-stale", "/friends"),
        AccountProblem::UnconfirmedFriends => ("friend-unconfirmed-text", "/friends"),
        AccountProblem::SignedAhead => ("problem-signed-ahead", "/settings/recovery"),
        AccountProblem::Moved => ("problem-moved", "/moves"),
        AccountProblem::ContactMoved => ("problem-contact-moved", "/moves"),
        AccountProblem::OrphanedPosts => ("problem-orphaned-posts", "/devices"),
        _ => return None,
    })
}
