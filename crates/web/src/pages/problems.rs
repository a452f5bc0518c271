//! The banners for an account's problems.

use ourspace_node::{api::AccountProblem, identity::orphaned_posts::left_out};

use super::request::PageRequest;

/// A text, and the page that solves the problem.
type Banner = (String, &'static str);

impl PageRequest {
    /// The banners to show. An error gives none, because reading must also work without a device key.
    pub(super) fn problems(&self) -> Vec<Banner> {
        let problems = self.node().account_problems().unwrap_or_default();
        let banner = |problem| {
            let (key, page) = banner(problem)?;
            Some((self.words.x(key, &self.subjects(problem).join(", ")), page))
        };
        problems.into_iter().filter_map(banner).collect()
    }

    /// The people or the folders that a problem's text names.
    fn subjects(&self, problem: AccountProblem) -> Vec<String> {
        match problem {
            AccountProblem::WaitingMessages => self.node().waiting_senders().unwrap_or_default(),
            AccountProblem::OrphanedPosts => {
                let folders = left_out(self.home()).into_iter();
                folders.map(|folder| folder.display().to_string()).collect()
            }
            _ => Vec::new(),
        }
    }
}

/// The key of a problem's text, and its page.
fn banner(problem: AccountProblem) -> Option<(&'static str, &'static str)> {
    Some(match problem {
        AccountProblem::Revoked => ("problem-revoked", "/devices"),
        AccountProblem::Expired => ("problem-expired", "/devices"),
        AccountProblem::Expiring => ("problem-expiring", "/devices"),
        AccountProblem::PendingDevice => ("problem-new-device", "/devices"),
        AccountProblem::DeniedDevice => ("problem-denied-device", "/settings/recovery#recover"),
        AccountProblem::EarlierDevice => ("problem-earlier-device", "/devices"),
        AccountProblem::EarlierSuccessor => ("problem-successor", "/devices"),
        AccountProblem::UnprovenRecovery => ("move-own-waiting", "/moves"),
        AccountProblem::ServiceDown => ("problem-service", "/network"),
        AccountProblem::BackupFailed => ("backups-failed", "/settings/recovery"),
        AccountProblem::PendingPhrases => ("problem-phrases", "/phrases"),
        AccountProblem::Copied => ("problem-copied", "/held"),
        AccountProblem::RestoredKey => ("problem-restored-key", "/held"),
        AccountProblem::Restored => ("problem-restored", "/held"),

        AccountProblem::CopyInUse => ("problem-copy-in-use", "/devices"),
        AccountProblem::ScheduleFailed => ("problem-schedule", "/articles"),
        AccountProblem::HeldItems => ("problem-held", "/held"),
        AccountProblem::WaitingPosts => ("problem-waiting-posts", "/held"),
        AccountProblem::WaitingMessages => ("problem-waiting-messages", "/messages"),
        AccountProblem::HiddenWithoutMirror => ("problem-mirror-gone-hidden", "/settings/mirror"),
        AccountProblem::MirrorGone => ("problem-mirror-gone", "/settings/mirror"),
        AccountProblem::Damaged => ("problem-damaged", "/settings/recovery"),
        AccountProblem::NoVault => ("problem-no-vault", "/settings/recovery#vault"),
        AccountProblem::VaultLocked => ("problem-vault-locked", "/devices"),
        AccountProblem::NoFriendKeys => ("friends-no-keys", "/friends"),
        AccountProblem::StaleFriends => ("friends-stale", "/friends"),
        AccountProblem::UnconfirmedFriends => ("friend-unconfirmed-text", "/friends"),
        AccountProblem::SignedAhead => ("problem-signed-ahead", "/settings/recovery"),
        AccountProblem::Moved => ("problem-moved", "/moves"),
        AccountProblem::ContactMoved => ("problem-contact-moved", "/moves"),
        AccountProblem::UnreviewedImport => ("problem-unreviewed", "/moves"),
        AccountProblem::OrphanedPosts => ("problem-orphaned-posts", "/devices"),
    })
}
