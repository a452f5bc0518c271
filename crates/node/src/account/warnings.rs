//! Formats the account's [problems] as warnings for a terminal.

use ourspace_protocol::{
    account::Account,
    grant::Grant,
    time::{Millis, rfc3339},
};

use super::{
    problems::{self, AccountProblem},
    way_to_renew,
};
use crate::{
    home::Home,
    identity::{
        IdentityError, device_key_of, device_trust::DeviceApproval, grant_of,
        orphaned_posts::left_out, recover,
    },
    messages::waiting,
    people::friends::roster,
};

/// One-sentence warnings that need the user's attention soon. Usually empty.
///
/// # Errors
/// [`IdentityError`] if the data directory cannot be read.
pub fn warnings(home: &Home, now: Millis) -> Result<Vec<String>, IdentityError> {
    let mut all = Vec::new();
    for problem in problems::of(home, now)? {
        match fixed_text(problem) {
            Some(text) => all.push(text.to_owned()),
            None => {
                let grant = grant_of(home, home.account()?, device_key_of(home)?.address())?;
                let grant = grant.ok_or(IdentityError::NoGrant)?;
                all.extend(with_details(problem, home, &grant.get().grant, now)?);
            }
        }
    }
    Ok(all)
}

/// The text of a problem that needs no details.
fn fixed_text(problem: AccountProblem) -> Option<&'static str> {
    Some(match problem {
        AccountProblem::RestoredKey => {
            "this data directory was restored from a backup, so publishing is paused until your \
             node has checked for newer posts; leave it running (`ourspace`). If you are sure \
             there are none, run `ourspace held resume` or `ourspace publish --as-here`"
        }
        AccountProblem::Restored => {
            "this data directory was restored from a backup, so friends-only posts and messages are \
             paused until your node has checked for later changes; leave it running (`ourspace`), or \
             run `ourspace held resume`"
        }
        AccountProblem::Copied => {
            "this data directory was copied or restored, and may lack your latest posts and removals. New \
             posts stay on this computer until your node has caught up; leave it running (`ourspace`). If \
             you are sure that nothing is missing, run `ourspace held resume`"
        }
        AccountProblem::VaultLocked => {
            "a device was revoked after this data directory was saved, so it cannot read your later friends, \
             groups and friends-only posts yet; run `ourspace device renew`"
        }
        AccountProblem::CopyInUse => {
            "another copy of this data directory is in use, so messages may reach only one of them. Stop \
             one; to use two computers, link the second with `ourspace device join`"
        }
        AccountProblem::HeldItems => {
            "some items were waiting to be sent when this data directory was saved, and you may have \
             canceled them since; review them with `ourspace held`"
        }
        AccountProblem::WaitingPosts => "something is waiting to be sent; see `ourspace held`",
        AccountProblem::Damaged => {
            "the last backup found damaged data, which it may contain too; run `ourspace repair`, then back up again"
        }
        AccountProblem::NoFriendKeys => {
            "this device does not have your friend list or the keys to your friends-only posts; \
             start another of your devices, restore a backup, or add your friends again"
        }
        AccountProblem::EarlierDevice => {
            "a device from before this one still gets your messages; if it is lost, run `ourspace device revoke`, \
             and otherwise `ourspace device approve`"
        }
        AccountProblem::EarlierSuccessor => {
            "this account already had a successor phrase, and only that one can recover it; ignore the one \
             that this device showed, and run `ourspace device renew`"
        }
        AccountProblem::Moved => {
            "this account was recovered with a successor phrase, and its followers have moved on; see \
             `ourspace moves`"
        }
        AccountProblem::MirrorGone => {
            "your mirror has not responded for a day; if it is gone for good, run `ourspace backup`, and move \
             to another with `ourspace host move`"
        }
        AccountProblem::HiddenWithoutMirror => {
            "your mirror has not responded for a day; if it is gone for good, run `ourspace backup`, and move \
             to another with `ourspace host move`, or let strangers reach this computer with \
             `ourspace host direct on`"
        }
        AccountProblem::BackupFailed => {
            "the last automatic backup failed; check that the folder's disk is connected and has space"
        }
        AccountProblem::ScheduleFailed => {
            "a scheduled post or article could not be published; see `ourspace drafts`"
        }
        AccountProblem::PendingPhrases => {
            "you have not written down your recovery phrase yet; run `ourspace phrases`"
        }
        AccountProblem::NoVault => {
            "your recovery phrase would not bring back your friends; run `ourspace vault on`, or \
             `ourspace vault off` to keep it so"
        }
        _ => return None,
    })
}

/// The texts of a problem with details: one for each device, account or folder that it concerns.
fn with_details(
    problem: AccountProblem,
    home: &Home,
    grant: &Grant,
    now: Millis,
) -> Result<Vec<String>, IdentityError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let own = grant.account;
    let ends = rfc3339(grant.expires_at);
    let way = way_to_renew(home, grant.device)?;
    let each = |all: Vec<Account>, text: fn(Account) -> String| all.into_iter().map(text).collect();
    Ok(match problem {
        AccountProblem::Expired => vec![format!(
            "this device's authorization expired on {ends}; what it already published stays \
             valid. To publish again, {way}"
        )],
        AccountProblem::Expiring => vec![format!(
            "this device's authorization expires in {}, on {ends}; {way}",
            left(grant.expires_at.saturating_sub(now))
        )],
        AccountProblem::Revoked => vec![format!(
            "a device on this account was revoked. If it was not this one, publishing resumes once \
             your node has synced; otherwise {way}. Posts that exist only on this device stay \
             here, and while there are any, it does not sync from your other devices"
        )],
        AccountProblem::StaleFriends => vec![format!(
            "your friend list may lack recent removals, so {} of your friends cannot read your new \
             friends-only posts yet; review `ourspace friend list`, then run `ourspace friend confirm`",
            roster::unconfirmed(private, own)?
        )],
        AccountProblem::UnconfirmedFriends => vec![format!(
            "a revoked device added or removed {} of your friends or group members, who cannot read your \
             new friends-only posts until you confirm them; review `ourspace friend list`, then run \
             `ourspace friend confirm`",
            roster::unconfirmed(private, own)?
        )],
        AccountProblem::SignedAhead => vec![format!(
            "this device last signed on {}, which is ahead of the clock, so it publishes nothing. \
             If the clock is right now, run `ourspace repair --clock`",
            rfc3339(problems::last_signed_ahead(private, grant, now)?.unwrap_or(now))
        )],
        AccountProblem::PendingDevice => each(
            problems::devices_in(private, own, DeviceApproval::Pending)?,
            |device| {
                format!(
                    "a new device has joined your account. If it is yours, run `ourspace device \
                     approve {device}`. If not, run `ourspace device deny {device}` and `ourspace \
                     recover`: someone has your recovery phrase"
                )
            },
        ),
        AccountProblem::DeniedDevice => each(
            problems::devices_in(private, own, DeviceApproval::Denied)?,
            |device| {
                format!(
                    "the denied device {device} can still publish and read new messages; revoke it, \
                     and see `ourspace recover`"
                )
            },
        ),
        AccountProblem::ContactMoved => each(problems::moved_contacts(private, own)?, |account| {
            format!("{account} has moved, and gets no friends-only posts or messages; see `ourspace moves`")
        }),
        AccountProblem::UnprovenRecovery => {
            let old = recover::kept_in(&reader)?.map(|one| one.succession.account);
            each(Vec::from_iter(old), |account| {
                format!(
                    "no known record of {account} names this account as its successor; leave your node \
                     running, and check the address and the successor phrase that you recovered with"
                )
            })
        }
        AccountProblem::UnreviewedImport => vec![
            "some of your old account's posts or follows could be a thief's; see `ourspace moves review`".to_owned(),
        ],
        AccountProblem::WaitingMessages => {
            let names = waiting::senders(home, own, now)?.into_iter();
            Vec::from_iter(names.map(|name| {
                format!("{name} sent messages before your restore, which will arrive when they are next online")
            }))
        }
        AccountProblem::OrphanedPosts => Vec::from_iter(left_out(home).iter().map(|folder| {
            let folder = folder.display();
            format!(
                "some posts were removed from your feed when a device was revoked. They are saved in \
                 {folder}; run `ourspace import {folder}` to restore them. Delete the folder \
                 afterward, or if they are not yours"
            )
        })),
        _ => Vec::new(),
    })
}

/// Formats a remaining time in its largest whole unit: days, hours or minutes.
fn left(time: Millis) -> String {
    let minutes = time / 60_000;
    let (number, unit) = match (minutes / (24 * 60), minutes / 60) {
        (0, 0) => (minutes, "minute"),
        (0, hours) => (hours, "hour"),
        (days, _) => (days, "day"),
    };
    let plural = if number == 1 { "" } else { "s" };
    format!("{number} {unit}{plural}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_left_is_formatted_in_days_hours_or_minutes() {
        const HOUR: Millis = 3_600_000;
        assert_eq!(left(30 * 24 * HOUR), "30 days");
        assert_eq!(left(47 * HOUR), "1 day");
        assert_eq!(left(24 * HOUR - 1), "23 hours");
        assert_eq!(left(HOUR), "1 hour");
        assert_eq!(left(HOUR - 1), "59 minutes");
        assert_eq!(left(0), "0 minutes");
    }
}
