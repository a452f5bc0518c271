//! Learns the keys of a private community, and shows what has waited for them (spec 19.10).

use std::collections::BTreeSet;

use ourspace_e2ee::community::{Community, Entry, KeyId, Secret, group_psk};
use ourspace_store::Selection;

use super::{BATCH, Ledger, Result, state};
use crate::communities::{items::Reader, membership::Membership};

impl Ledger<'_, '_> {
    /// Shows all that the keys decrypt, when they may be newer than the rest of the store.
    pub(super) fn unlock_all(&mut self) -> Result<()> {
        // A group's keys are in no backup.
        if self.is_group() {
            return Ok(());
        }
        self.change_membership(|one| one.keys.locked_after = None)?;
        match self.state.as_deref().is_some_and(Community::is_private) {
            true => self.show_unlocked(0, |_| true),
            false => Ok(()),
        }
    }

    /// Opens the slots that are for the user or their link.
    pub(crate) fn unlock(&mut self) -> Result<()> {
        let Some((reader, community)) = self.reader.as_ref().zip(self.state.as_ref()) else {
            return Ok(());
        };
        if reader.secrets.is_some() {
            return self.unlock_group();
        }
        let mut shared = reader.membership.shared.clone();
        let mut keyring = reader.membership.keys.keyring.clone();
        let mut new = BTreeSet::new();
        shared.is_private = community.is_private();
        if let Some(graph) = &community.keys {
            let link = shared.link_secret.as_ref();
            let inherited = || {
                shared
                    .secrets
                    .iter()
                    .find_map(|secret| graph.inherited_psk(secret, &group_psk(community.id)))
            };
            shared.psk = shared
                .psk
                .clone()
                .or_else(|| graph.psk(link?))
                .or_else(inherited);
            let own = reader.membership.keys.own.iter().map(|(_, secret)| secret);
            let secrets = shared.secrets.iter().chain(link).chain(own);
            let secrets = Vec::from_iter(secrets.map(|key| Secret {
                key: key.clone(),
                serial: None,
            }));
            new.extend(
                shared
                    .psk
                    .iter()
                    .flat_map(|psk| keyring.learn(graph, psk, &secrets)),
            );
        }
        if new.is_empty() && shared == reader.membership.shared {
            return Ok(());
        }
        let mut locked_after = None;
        self.change_membership(|one| {
            one.shared.is_private = shared.is_private;
            one.shared.psk = shared.psk;
            one.keys.keyring = keyring;
            locked_after = one.keys.locked_after.take();
        })?;
        self.state = state(self.writer.private(), &self.row)?;
        self.describe()?;
        locked_after.map_or(Ok(()), |after| {
            self.show_unlocked(after, |id| new.contains(&id))
        })
    }

    /// The same in a group, where only the keys that newcomers get go into the membership.
    fn unlock_group(&mut self) -> Result<()> {
        let private = self.writer.private();
        let graph = self.state.as_ref().and_then(|state| state.keys.as_ref());
        let Some((
            Reader {
                membership,
                secrets: Some(secrets),
                ..
            },
            graph,
        )) = self.reader.as_mut().zip(graph)
        else {
            return Ok(());
        };
        let link = membership.shared.link_secret.iter().map(|key| Secret {
            key: key.clone(),
            serial: None,
        });
        let openers = Vec::from_iter(secrets.openers().chain(link));
        let old = BTreeSet::from_iter(secrets.keyring.ids());
        secrets.keyring.add_lasting(graph, &membership.keys.keyring);
        secrets
            .keyring
            .learn(graph, &group_psk(self.row.id), &openers);
        let new = Vec::from_iter(secrets.keyring.ids().filter(|id| !old.contains(id)));
        if new.is_empty() {
            return Ok(());
        }
        private.put_document(secrets)?;
        let mut lasting = membership.keys.keyring.clone();
        lasting.add_lasting(graph, &secrets.keyring);
        let locked_after = membership.keys.locked_after;
        if lasting != membership.keys.keyring {
            self.change_membership(|one| one.keys.keyring = lasting)?;
            self.state = state(private, &self.row)?;
            self.describe()?;
        }
        let mut unlocked = Vec::new();
        for selection in locked_after.into_iter().flat_map(|after| {
            new.iter()
                .map(move |key| Selection::MessagesWith(after, *key))
        }) {
            unlocked.extend(self.select(&selection)?);
        }
        unlocked.sort_by_key(|one| one.entry.date);
        unlocked
            .iter()
            .try_for_each(|one| self.show_message(&one.entry))
    }

    /// Shows the items after a position in the log that some new keys decrypt.
    fn show_unlocked(&self, mut after: u64, is_new: impl Fn(KeyId) -> bool) -> Result<()> {
        let private = self.writer.private();
        let mut first_locked = None;
        loop {
            let some = private.community_entries(&self.row, &Selection::Log(after), BATCH)?;
            if some.is_empty() {
                return first_locked.map_or(Ok(()), |after| self.note_locked_after(after));
            }
            for one in some {
                let mut keys = one.entry.content.sealed.iter().flat_map(|one| &one.keys);
                if self.is_locked(&one.entry) {
                    first_locked = first_locked.or(Some(after));
                } else if keys.any(|id| is_new(*id)) {
                    match one.entry.post() {
                        Some(post) => self.refresh(post)?,
                        None => self.note_author(&one.entry)?,
                    }
                }
                after = one.position;
            }
        }
    }

    fn is_locked(&self, entry: &Entry) -> bool {
        let reader = self
            .reader
            .as_ref()
            .filter(|_| !entry.content.body.is_state());
        reader.is_some_and(|reader| !reader.keyring().can_open(entry))
    }

    /// Remembers an entry that this transaction has added to the log, if one of its keys is missing.
    pub(super) fn note_if_locked(&self, entry: &Entry) -> Result<()> {
        match self.is_locked(entry) {
            true => self.note_locked_after(self.row.last),
            false => Ok(()),
        }
    }

    fn note_locked_after(&self, position: u64) -> Result<()> {
        Membership::update(self.writer.private(), self.row.id, |one| {
            let old = one.keys.locked_after.unwrap_or(position);
            one.keys.locked_after = Some(old.min(position));
        })
    }
}
