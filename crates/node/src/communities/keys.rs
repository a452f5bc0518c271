//! Signs the entries that publish, share and replace the keys of a private community (spec 19.10).

use std::collections::BTreeSet;

use ourspace_e2ee::{
    Key,
    community::{Body, Content, Entry, KeyGraph, KeyId, PublicKey, public_key},
    post::FileKeys,
};
use ourspace_protocol::{host::community::STATE_BUCKET, time::Millis};
use ourspace_store::{EntryKind, Selection};

use super::{CommunityError, editor::Editor};
use crate::publishing::{attach, clearance::Heard};

type Result<T> = std::result::Result<T, CommunityError>;

/// The most heads that moderators leave as they are.
const MAX_HEADS: usize = 4;
/// Minimum time between automatic rotations, per recipient. That bounds the traffic of rotations.
const AGE_PER_RECIPIENT: Millis = 1_000;
/// How long a moderator waits for a key before replacing it.
const KEY_TIMEOUT: Millis = 3_600_000;

/// When to replace a key that someone has who is no longer a recipient.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rotation {
    /// This device may not know all members.
    Never,
    WhenDue,
    Now,
}

/// The public keys that may have slots.
struct Recipients {
    /// Those of the open links, and of the members who did not join by one of those.
    needed: BTreeSet<PublicKey>,
    /// Those of the other members, who open their link's slot.
    optional: BTreeSet<PublicKey>,
}

impl Editor<'_, '_> {
    /// `None` in a public community.
    pub(super) fn graph(&self) -> Option<&KeyGraph> {
        self.ledger.state.as_ref()?.keys.as_ref()
    }

    fn psk(&self) -> Result<&Key> {
        self.membership()?
            .shared
            .psk
            .as_ref()
            .ok_or(CommunityError::NoKey)
    }

    /// In a private community, encrypts an item or a setting. Other entries lose the user's name.
    pub(super) fn seal(&self, mut content: Content, files: &FileKeys) -> Result<Content> {
        let Some(graph) = self.graph() else {
            return Ok(content);
        };
        let keyring = &self.membership()?.keys.keyring;
        let is_sealed = match &content.body {
            Body::MemberKey { .. } => keyring.has_heads(graph),
            body => body.is_item() || body.is_setting(),
        };
        if !is_sealed {
            (content.name, content.avatar) = (None, None);
            return Ok(content);
        } else if !matches!(content.body, Body::MemberKey { .. }) {
            self.need(Heard::Removals);
        }
        let sealed = keyring.seal(graph, self.own, content, files, &mut attach::rng()?);
        sealed.ok_or(CommunityError::NoKey)
    }

    /// The user's `member_key` entries.
    fn own_keys(&self) -> Result<Vec<(u64, PublicKey)>> {
        let all = self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::MemberKey))?;
        let key = |entry: &Entry| match entry.content.body {
            Body::MemberKey { key, .. } => Some((entry.epoch, key)),
            _ => None,
        };
        Ok(all.iter().filter_map(|one| key(&one.entry)).collect())
    }

    /// The public key of this device's slots, which is new after a restore or a revocation.
    fn device_key(&mut self) -> Result<PublicKey> {
        let grant = &self.identity.grant.get().grant;
        let owner = (grant.device, grant.epoch);
        let stored = self
            .membership()?
            .keys
            .own
            .as_ref()
            .filter(|(old, _)| *old == owner);
        if let Some((_, secret)) = stored {
            return Ok(public_key(secret));
        }
        let secret = attach::rng()?.key();
        self.ledger.change_membership(|one| {
            one.shared.add_secrets(vec![secret.clone()]);
            one.keys.own = Some((owner, secret.clone()));
        })?;
        Ok(public_key(&secret))
    }

    /// Publishes this device's key, and again with the user's name once it can encrypt that.
    pub(crate) fn publish_key(&mut self) -> Result<()> {
        let Some(graph) = self.graph() else {
            return Ok(());
        };
        let can_seal = self.membership()?.keys.keyring.has_heads(graph);
        let body = Body::MemberKey {
            key: self.device_key()?,
            withdrawn: false,
        };
        let own = self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::MemberKey))?;
        let is_published = |one: &Content| one.body == body && (one.sealed.is_some() || !can_seal);
        match own.iter().any(|one| is_published(&one.entry.content)) {
            true => Ok(()),
            false => self.write(body, None),
        }
    }

    /// The entry that publishes this device's key. A newcomer signs one before it may read the state, and gets it back with the log.
    pub(crate) fn introduction(&mut self) -> Result<Vec<u8>> {
        let body = Body::MemberKey {
            key: self.device_key()?,
            withdrawn: false,
        };
        let own = self.ledger.select(&Selection::KeysOf(self.own))?;
        let content = self.membership()?.content(body);
        let is_same = |one: &Content| one.body == content.body && one.pass == content.pass;
        if let Some(stored) = own.into_iter().find(|one| is_same(&one.entry.content)) {
            return Ok(stored.payload);
        }
        // With a fixed date, each holder gets the same entry.
        let date = self.membership()?.since;
        Ok(content.sign(date, self.identity.grant.get(), &self.identity.device)?)
    }

    /// Ends the user's part in the next keys.
    pub(crate) fn withdraw_keys(&mut self) -> Result<()> {
        let keys = BTreeSet::from_iter(self.own_keys()?.into_iter().map(|(_, key)| key));
        keys.into_iter().try_for_each(|key| {
            self.write(
                Body::MemberKey {
                    key,
                    withdrawn: true,
                },
                None,
            )
        })
    }

    pub(super) fn member_key_entries(&self) -> Result<Vec<Entry>> {
        let all = self.ledger.select(&Selection::MemberKeys)?;
        Ok(all.into_iter().map(|one| one.entry).collect())
    }

    fn recipients(&self) -> Result<Recipients> {
        let state = self.state()?;
        let entries = self.member_key_entries()?;
        let mut optional = BTreeSet::new();
        for entry in &entries {
            let link = entry
                .content
                .pass
                .filter(|pass| state.links.contains_key(&pass.link));
            if let (Body::MemberKey { key, .. }, Some(_)) = (&entry.content.body, link) {
                optional.insert((entry.author, *key));
            }
        }
        let members = state.member_keys(&entries).into_iter();
        let members =
            members.flat_map(|(account, keys)| keys.into_iter().map(move |key| (account, key)));
        let (optional, needed): (Vec<_>, Vec<_>) = members.partition(|one| optional.contains(one));
        let links = self.graph().into_iter().flat_map(|graph| &graph.links);
        let links = links.filter(|(key, _)| state.links.contains_key(key));
        Ok(Recipients {
            needed: needed
                .iter()
                .map(|(_, key)| *key)
                .chain(links.map(|(_, link)| link.key))
                .collect(),
            optional: optional.iter().map(|(_, key)| *key).collect(),
        })
    }

    /// Encrypts each current key to the recipients that lack it.
    pub(super) fn grant(&mut self, recipients: &BTreeSet<PublicKey>) -> Result<()> {
        let keyring = &self.membership()?.keys.keyring;
        let graph = self.graph().ok_or(CommunityError::NoKey)?;
        let mut rng = attach::rng()?;
        let mut all = Vec::new();
        for &head in graph.heads.keys().filter(|id| keyring.contains(**id)) {
            let given = graph.recipients(head);
            let lacking = Vec::from_iter(
                recipients
                    .iter()
                    .filter(|key| !given.contains(&key.tag()))
                    .copied(),
            );
            all.extend(keyring.share(head, self.psk()?, &lacking, &mut rng));
        }
        match all.is_empty() {
            true => Ok(()),
            false => self.decide_all(all),
        }
    }

    /// A moderator who lacks an entry may take a banned member for a recipient.
    pub(super) fn require_keys(&self) -> Result<()> {
        match self.graph() {
            Some(graph) if !graph.is_complete => Err(CommunityError::NoHistory),
            Some(_) => self.psk().map(drop),
            None => Ok(()),
        }
    }

    /// The keys of this device that a newcomer would not get, and that an entry can still name.
    fn stranded(&self, graph: &KeyGraph) -> Result<Vec<KeyId>> {
        let mut all = Vec::new();
        for id in self.membership()?.keys.keyring.unreachable(graph) {
            let stored = self.ledger.select(&Selection::Id(id.0))?.pop();
            let parents = stored
                .and_then(|one| one.entry.content.new_key)
                .map(|key| key.parents);
            // Naming a key brings back its entry, which must not leave a gap in the graph.
            let is_whole =
                parents.is_some_and(|all| all.iter().all(|(parent, _)| graph.contains(*parent)));
            all.extend(is_whole.then_some(id));
        }
        Ok(all)
    }

    /// Signs decisions. In a private community each brings a new key, and the last is shared with those who are
    /// recipients afterwards.
    pub(super) fn sign_with_new_keys(&mut self, all: Vec<Content>) -> Result<()> {
        let Some(graph) = self.graph() else {
            return self.sign(all);
        };
        self.require_keys()?;
        let mut rng = attach::rng()?;
        let mut keyring = self.membership()?.keys.keyring.clone();
        let mut parents = Vec::from_iter(graph.heads.keys().copied().chain(self.stranded(graph)?));
        let mut batch = Vec::new();
        for mut content in all {
            let key = rng.key();
            content.new_key = Some(keyring.successor(&key, &parents)?);
            let signed = self.signed(content, &FileKeys::new())?;
            keyring.insert(signed.entry.id, key);
            parents = vec![signed.entry.id];
            batch.push(signed);
        }
        self.ledger
            .change_membership(|one| one.keys.keyring = keyring)?;
        self.store(batch)?;
        self.grant(&self.recipients()?.needed)
    }

    pub(super) fn rotate(&mut self) -> Result<()> {
        self.sign_with_new_keys(self.decisions(vec![Body::Rotate {}])?)
    }

    /// Changes whenever the keys or their recipients may have.
    fn fingerprint(&self) -> Result<(u64, usize)> {
        let sums = self
            .ledger
            .writer
            .private()
            .community_sums(&self.ledger.row)?;
        let state = sums.get(usize::from(STATE_BUCKET)).copied().unwrap_or(0);
        Ok((state, self.ledger.count(&Selection::MemberKeys)?))
    }

    /// As a moderator, gives the heads to the recipients who lack them, or replaces them.
    pub(crate) fn share_keys(&mut self, rotation: Rotation) -> Result<()> {
        let membership = self.membership()?;
        if self.graph().is_none()
            || !self.state()?.is_moderator(self.own)
            || membership.backfill.is_some()
            || self.require_keys().is_err()
            || membership.keys.checked == Some(self.fingerprint()?)
        {
            return Ok(());
        }
        // Such a ban would take effect without a new key when the moderator resigns.
        for account in self.state()?.overruled.clone() {
            self.decide(Body::Unban { account })?;
        }
        let recipients = self.recipients()?;
        let wait = self.wait_for_rotation(&recipients)?;
        match (rotation, wait) {
            (Rotation::Now, Some(_)) | (Rotation::WhenDue, Some(0)) => return self.rotate(),
            _ => self.grant(&recipients.needed)?,
        }
        if wait.is_none() {
            let checked = Some(self.fingerprint()?);
            self.ledger
                .change_membership(|one| one.keys.checked = checked)?;
        }
        Ok(())
    }

    /// How long until the heads are to be replaced; `None` if there is no reason.
    fn wait_for_rotation(&self, recipients: &Recipients) -> Result<Option<Millis>> {
        let graph = self.graph().ok_or(CommunityError::NoKey)?;
        let allowed = BTreeSet::from_iter(
            recipients
                .needed
                .union(&recipients.optional)
                .map(|key| key.tag()),
        );
        let ages = graph
            .heads
            .values()
            .map(|date| date.abs_diff(self.ledger.now));
        let age = ages.min().unwrap_or(Millis::MAX);
        if !self.membership()?.keys.keyring.has_heads(graph) {
            return Ok(Some(KEY_TIMEOUT.saturating_sub(age)));
        }
        let is_due = graph.heads.len() > MAX_HEADS
            || graph
                .heads
                .keys()
                .any(|head| !graph.recipients(*head).is_subset(&allowed))
            || !self.stranded(graph)?.is_empty();
        Ok(
            is_due
                .then(|| (AGE_PER_RECIPIENT * recipients.needed.len() as u64).saturating_sub(age)),
        )
    }
}
