//! What a history has promised, and whether that was kept.

use std::collections::{BTreeMap, BTreeSet};

pub(super) type Texts = BTreeSet<String>;

/// The result of a history.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    pub(crate) violations: Vec<String>,
    /// How often a removed friend could not read a post, and how often a friend could.
    pub(crate) withheld: usize,
    pub(crate) delivered: usize,
    /// How many messages, drafts and posts that were called safe came back.
    pub(crate) restored: usize,
    /// How often a link admitted a friend at once.
    pub(crate) joined: usize,
    /// How often a banned friend could not read a post in the community.
    pub(crate) kept_from_banned: usize,
}

pub(super) struct Removal {
    pub(super) friend: usize,
    /// The address of the device that made it.
    pub(super) device: String,
    /// A public post that follows it.
    pub(super) marker: String,
}

#[derive(Default)]
pub(super) struct Checks {
    pub(super) removals: Vec<Removal>,
    /// The removed friends whom the user has confirmed again.
    confirmed: BTreeSet<usize>,
    /// The friends-only posts, and who must not read them.
    secrets: BTreeMap<String, BTreeSet<usize>>,
    /// What each device had whenever it said "safe". An old copy of it must not take that back.
    safe: BTreeMap<String, Texts>,
    /// The public posts that the mirror had when a device was revoked.
    pub(super) acknowledged: Texts,
    pub(super) outcome: Outcome,
}

impl Checks {
    pub(super) fn removals(&self) -> usize {
        self.removals.len()
    }

    pub(super) fn is_removed(&self, friend: usize) -> bool {
        self.removals.iter().any(|one| one.friend == friend)
    }

    pub(super) fn removed(&mut self, friend: usize, device: String, marker: String) {
        self.removals.push(Removal {
            friend,
            device,
            marker,
        });
    }

    pub(super) fn confirmed(&mut self, friend: usize) {
        if self.is_removed(friend) {
            self.confirmed.insert(friend);
        }
    }

    /// A scheduled post may be encrypted at any of several starts, so only those count who were barred at each.
    pub(super) fn may_be_encrypted(&mut self, post: String, barred: &BTreeSet<usize>) {
        let known = self.secrets.entry(post).or_insert_with(|| barred.clone());
        known.retain(|friend| barred.contains(friend));
    }

    pub(super) fn read(&mut self, friend: usize, texts: &Texts) {
        for (post, barred) in &self.secrets {
            let is_barred = barred.contains(&friend) && !self.confirmed.contains(&friend);
            match (is_barred, texts.contains(post)) {
                (true, true) => {
                    let violation = format!("the removed friend {friend} reads {post}");
                    self.outcome.violations.push(violation);
                }
                (true, false) => self.outcome.withheld += 1,
                (false, is_read) => self.outcome.delivered += usize::from(is_read),
            }
        }
    }

    pub(super) fn called_safe(&mut self, device: String, contents: Texts) {
        self.safe.entry(device).or_default().extend(contents);
    }

    /// The operator has destroyed what the mirror had.
    pub(super) fn backups_destroyed(&mut self) {
        self.safe.clear();
    }

    /// What a device called safe, and is not among `contents`.
    pub(super) fn lost(&self, device: &str, contents: &Texts) -> Vec<String> {
        let safe = self.safe.get(device).into_iter().flatten();
        safe.filter(|one| !contents.contains(*one))
            .cloned()
            .collect()
    }

    /// A restore redeems the promise. The mirror may then drop that backup for those of the new device.
    pub(super) fn restored(&mut self, device: &str, contents: &Texts) {
        match self.lost(device, contents) {
            lost if lost.is_empty() => {
                self.outcome.restored += self.safe.remove(device).map_or(0, |safe| safe.len());
            }
            lost => self
                .outcome
                .violations
                .push(format!("the restore lacks {lost:?}")),
        }
    }

    pub(super) fn not_restored(&mut self, device: &str, error: &str) {
        if self.safe.contains_key(device) {
            let violation = format!("the restore failed: {error}");
            self.outcome.violations.push(violation);
        }
    }
}
