//! The rules by which a mirror alerts for this device (spec 15.6).

use ourspace_e2ee::community::hint_key;
use ourspace_protocol::{
    account::Account,
    hash::sha256,
    host::{
        Blob, MESSAGE_BYTES,
        alerts::{CommunityRule, MAX_SENDER_KEYS, Mute, Rules},
        community::MAX_GROUPS,
    },
    tox::Peer,
};
use ourspace_store::{Muted, Reader, StoreError};
use serde::Serialize;

use super::web_push;
use crate::{
    communities::membership::{Membership, NotificationLevel},
    hosting::alerts::TOPIC,
    identity::Identity,
    messages::{conversation::Conversation, hints},
    people::moderation::block_lists::{self, Subject},
};

/// The setting with the kinds of notification that are turned off.
pub(crate) const HIDDEN_REASONS: &str = "web.alerts";
/// Leaves room for the rest of a request.
const MAX_BYTES: usize = MESSAGE_BYTES - 2_048;
const MAX_BLOCKS: usize = 2_000;

/// The part of the rules that is quick to read, and enough to tell whether they have changed.
pub(crate) struct Outline {
    rules: Rules,
    /// The conversations that are not muted.
    conversations: Vec<Peer>,
}

fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).unwrap_or_default()
}

impl Outline {
    /// `None` while alerts are off.
    pub(crate) fn read(
        reader: &Reader<'_>,
        own: Account,
        with_messages: bool,
    ) -> Result<Option<Self>, StoreError> {
        let private = reader.private()?;
        let topic: Option<String> = reader.setting(TOPIC)?;
        let mut rules = Rules {
            browsers: web_push::all(private)?,
            ..Rules::default()
        };
        if topic.is_none() && rules.browsers.is_empty() {
            return Ok(None);
        }
        let reasons: Vec<String> = reader.setting(HIDDEN_REASONS)?.unwrap_or_default();
        rules.mutes.extend(
            reasons
                .into_iter()
                .map(|reason| (Mute::Reason(reason), None)),
        );
        rules.mutes.extend(
            reader
                .denied_accounts(MAX_BLOCKS)?
                .into_iter()
                .map(|account| (Mute::Block(account), None)),
        );
        for (muted, ends) in reader.muted(0)? {
            let mute = match muted {
                Muted::Account(account) => Mute::Account(account),
                Muted::Word(word) => Mute::Word(word),
                Muted::Thread(account, id) => Mute::Thread(account, id),
                Muted::Item(account, id) => Mute::Post(account, id),
            };
            rules.mutes.push((mute, ends));
        }
        let memberships = Membership::all(private)?;
        for one in memberships.iter().filter(|one| !one.shared.is_group) {
            let level = one.shared.notifications;
            rules
                .communities
                .extend((level != NotificationLevel::Off).then(|| CommunityRule {
                    id: Blob(one.id.0.into()),
                    key: Blob(hint_key(one.id, one.shared.psk.as_ref(), own).0.into()),
                    all: level == NotificationLevel::All,
                }));
        }
        let mut conversations = Vec::new();
        if with_messages {
            conversations.extend(
                private
                    .contacts()?
                    .iter()
                    .filter(|one| one.state.is_active() && one.peer.account().is_some())
                    .map(|one| one.peer),
            );
            conversations.extend(
                memberships
                    .iter()
                    .filter(|one| one.shared.is_group)
                    .map(|one| one.id.peer()),
            );
            for muted in Conversation::all(private)?
                .iter()
                .filter(|one| one.shared.muted.1)
            {
                conversations.retain(|peer| *peer != muted.peer);
            }
        }
        let mut lists = Vec::new();
        for author in block_lists::subscribed(reader)? {
            lists.extend(reader.root(author)?.map(|root| *root.cid.digest()));
        }
        // The generation changes with anyone's devices.
        rules.version = Blob(
            sha256(&json(&(
                &rules,
                topic,
                &conversations,
                lists,
                private.generation()?,
            )))[..12]
                .into(),
        );
        Ok(Some(Self {
            rules,
            conversations,
        }))
    }

    pub(super) fn version(self) -> Blob {
        self.rules.version
    }

    /// Adds the keys and the block lists, and drops the mutes that do not fit.
    pub(crate) fn complete(
        self,
        reader: &Reader<'_>,
        identity: &Identity,
    ) -> Result<Rules, StoreError> {
        let mut rules = self.rules;
        let mut left = MAX_SENDER_KEYS;
        for peer in self.conversations {
            let keys = hints::keys(reader.private()?, &identity.device, peer, identity.account)?
                .into_iter()
                .map(|key| Blob(key.0.into()));
            match peer {
                Peer::Account(account) if (1..=left).contains(&keys.len()) => {
                    left -= keys.len();
                    rules.senders.insert(account, keys.collect());
                }
                Peer::Account(_) | Peer::Tox(_) => {}
                Peer::Group(id) => rules.groups.push(Blob(id.into())),
            }
        }
        rules.groups.truncate(MAX_GROUPS);
        let listed = block_lists::Cache::default()
            .load(reader)?
            .all()
            .into_iter()
            .map(|(subject, _)| match subject {
                Subject::Account(account) => (Mute::Account(account), None),
                Subject::Item(account, id) => (Mute::Post(account, id), None),
            });
        let mutes = std::mem::take(&mut rules.mutes).into_iter().chain(listed);
        let mut bytes = json(&rules).len();
        rules.mutes.extend(mutes.take_while(|mute| {
            bytes += json(mute).len() + 1;
            bytes <= MAX_BYTES
        }));
        Ok(rules)
    }
}
