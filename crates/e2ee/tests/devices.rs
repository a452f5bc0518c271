//! A member's device in a private community: its own part of the log, its secrets, and what it signs.

use ourspace_e2ee::{
    Key, Rng,
    chat::MessageId,
    community::{
        Body, Community, Content, Entry, FOUNDER, KeyGraph, KeyId, Keyring, Plan, Prekey,
        Recipient, Secret, Verdict, check_value, group_psk, member_tag, public_key, share,
    },
    post::FileKeys,
};
use ourspace_protocol::feed::model::{Item, ItemId};
use ourspace_testkit::{
    communities::{Cast, Draft},
    random::Random,
    signing::NOW,
};

pub(crate) const PSK: Key = Key([7; 32]);

pub(crate) fn link_secret(link: usize) -> Secret {
    Secret {
        key: Key([100 + link as u8; 32]),
        serial: None,
    }
}

/// What all devices of a history share.
pub(crate) struct Stage {
    pub(crate) cast: Cast,
    pub(crate) random: Random,
    pub(crate) rng: Rng,
    /// Every entry that was ever signed.
    pub(crate) all: Vec<Entry>,
    /// Their payloads, if the history needs real signatures.
    pub(crate) payloads: Option<Vec<Vec<u8>>>,
    /// Whether the next key has a slot that does not open.
    pub(crate) spoils_slot: bool,
    /// Whether the next message disappears.
    pub(crate) is_timed: bool,
}

impl Stage {
    pub(crate) fn new(seed: u64, has_history: bool) -> Self {
        let cast = if has_history {
            Cast::new(Some(check_value(&PSK)))
        } else {
            Cast::of_group()
        };
        let mut key = [1; 32];
        key[..8].copy_from_slice(&seed.to_be_bytes());
        Self {
            cast,
            random: Random::new(seed),
            rng: Rng::new(key),
            all: Vec::new(),
            payloads: None,
            spoils_slot: false,
            is_timed: false,
        }
    }

    pub(crate) fn psk(&self) -> Key {
        if self.cast.no_history {
            group_psk(self.cast.id)
        } else {
            PSK
        }
    }

    /// The texts that some secrets and keys decrypt, given every entry.
    pub(crate) fn decrypt(&self, mut keyring: Keyring, secrets: &[Secret]) -> Vec<String> {
        let state = Community::of(self.cast.id, &self.all).unwrap();
        keyring.learn(state.keys.as_ref().unwrap(), &self.psk(), secrets);
        texts(&keyring, &self.all)
    }
}

pub(crate) fn texts(keyring: &Keyring, log: &[Entry]) -> Vec<String> {
    let text = |entry: &Entry| match keyring.open(entry.clone()).ok()??.entry.content.body {
        Body::Item { item } => Some(item.text),
        _ => None,
    };
    log.iter().filter_map(text).collect()
}

#[derive(Clone, Default)]
pub(crate) struct Device {
    pub(crate) person: usize,
    pub(crate) number: usize,
    pub(crate) epoch: u64,
    /// How far its clock is ahead.
    pub(crate) skew: u64,
    pub(crate) link: usize,
    pub(crate) log: Vec<Entry>,
    pub(crate) keyring: Keyring,
    /// Its own, the newest last.
    pub(crate) secrets: Vec<Secret>,
    /// The serial of its newest prekey.
    pub(crate) serial: u64,
}

impl Device {
    pub(crate) fn new(person: usize, number: usize) -> Self {
        Self {
            person,
            number,
            ..Self::default()
        }
    }

    /// The founder's first device, with a key.
    pub(crate) fn founder(stage: &mut Stage) -> Self {
        let mut founder = Self::new(0, 0);
        founder.write(stage, stage.cast.creation().content.body);
        founder.publish(stage);
        founder.key(stage);
        founder
    }

    pub(crate) fn state(&self, stage: &Stage) -> Community {
        Community::of(stage.cast.id, &self.log).unwrap()
    }

    pub(crate) fn graph(&self, stage: &Stage) -> KeyGraph {
        self.state(stage).keys.unwrap()
    }

    pub(crate) fn content(&self, stage: &Stage, body: Body) -> Content {
        let state = Community::of(stage.cast.id, &self.log);
        let account = stage.cast.accounts[self.person];
        let under = state.and_then(|state| Some(state.appointment_of(account)?.0));
        Content {
            under: under
                .or((self.person == 0).then_some(FOUNDER))
                .filter(|_| body.is_state() && !body.is_key_material()),
            pass: (self.person > 0).then(|| stage.cast.pass(self.person, self.link)),
            ..Content::new(stage.cast.id, body)
        }
    }

    pub(crate) fn sign(&self, stage: &mut Stage, content: Content) -> Entry {
        let draft = Draft {
            person: self.person,
            device: self.number,
            epoch: self.epoch,
            date: NOW + self.skew,
            content,
        };
        let entry = match &mut stage.payloads {
            Some(payloads) => {
                payloads.push(draft.sign());
                Entry::verify(&draft.sign()).unwrap()
            }
            None => stage.cast.unsigned(&draft, &mut stage.random),
        };
        stage.all.push(entry.clone());
        entry
    }

    pub(crate) fn write(&mut self, stage: &mut Stage, body: Body) -> MessageId {
        let entry = self.sign(stage, self.content(stage, body));
        self.log.push(entry.clone());
        entry.id
    }

    /// Stores the entries that count, deletes the slots that no longer do, and learns keys.
    pub(crate) fn receive(&mut self, stage: &Stage, entries: &[Entry]) {
        let known = self.log.len();
        let new = entries
            .iter()
            .filter(|new| self.log.iter().all(|old| old.id != new.id));
        self.log.extend(Vec::from_iter(new.cloned()));
        let Some(state) = Community::of(stage.cast.id, &self.log) else {
            return self.log.truncate(known);
        };
        let mut index = 0;
        self.log.retain(|one| {
            index += 1;
            state.weigh(one) != Verdict::Refused
                || index <= known && !matches!(one.content.body, Body::Slots { .. })
        });
        self.learn(stage, &[]);
    }

    /// The entries that it passes on.
    pub(crate) fn counting(&self, stage: &Stage) -> Vec<Entry> {
        let state = Community::of(stage.cast.id, &self.log);
        let counts = |one: &&Entry| {
            state
                .as_ref()
                .is_some_and(|state| state.weigh(one) != Verdict::Refused)
        };
        self.log.iter().filter(counts).cloned().collect()
    }

    pub(crate) fn learn(&mut self, stage: &Stage, more: &[Secret]) {
        self.keyring.learn(
            &self.graph(stage),
            &stage.psk(),
            &[&self.secrets, more].concat(),
        );
    }

    /// Publishes a new member key, which without history is its next prekey.
    pub(crate) fn publish(&mut self, stage: &mut Stage) {
        let key = stage.rng.key();
        self.serial += 1;
        let serial = stage.cast.no_history.then_some(self.serial);
        let public = Recipient::of(&key, serial.is_some()).unwrap();
        let prekey = serial.zip(public.xwing).map(|(serial, xwing)| Prekey {
            serial,
            xwing,
            first: self.secrets.is_empty(),
        });
        self.secrets.push(Secret { key, serial });
        self.write(
            stage,
            Body::MemberKey {
                key: public.key,
                withdrawn: false,
                prekey,
            },
        );
    }

    pub(crate) fn plan(&self, stage: &Stage) -> Plan {
        self.keyring.plan(&self.graph(stage), &self.roster(stage))
    }

    pub(crate) fn roster(&self, stage: &Stage) -> ourspace_e2ee::community::Roster {
        let own = Recipient::of(&self.secrets.last().unwrap().key, stage.cast.no_history).unwrap();
        self.state(stage).roster(&self.log, &own, stage.is_timed)
    }

    fn give(&mut self, stage: &mut Stage, id: KeyId, key: &Key, recipients: &[Recipient]) {
        for mut body in share(id, key, &stage.psk(), recipients, &mut stage.rng) {
            let own = public_key(&self.secrets.last().unwrap().key).tag();
            if let Body::Slots { slots, xwing, .. } = &mut body
                && let Some(slot) = slots
                    .chunks_mut(if *xwing { 1_176 } else { 88 })
                    .find(|slot| !slot.starts_with(&own))
                && std::mem::take(&mut stage.spoils_slot)
            {
                slot[50] ^= 1;
            }
            self.write(stage, body);
        }
    }

    /// The key to write with, as a node gets it.
    pub(crate) fn key(&mut self, stage: &mut Stage) -> KeyId {
        for (id, recipients) in self.keyring.owed(&self.graph(stage), &self.roster(stage)) {
            self.give(
                stage,
                id,
                &self.keyring.get(id).unwrap().clone(),
                &recipients,
            );
        }
        for _ in 0..8 {
            match self.plan(stage) {
                Plan::Use(id) => {
                    for body in self.keyring.history(&self.graph(stage), id).unwrap() {
                        self.write(stage, body);
                    }
                    return id;
                }
                Plan::Share(id, recipients) => self.give(
                    stage,
                    id,
                    &self.keyring.get(id).unwrap().clone(),
                    &recipients,
                ),
                Plan::Replace(recipients) => {
                    let key = stage.rng.key();
                    let id = self.write(
                        stage,
                        self.graph(stage)
                            .new_key(&key, &self.roster(stage), &recipients)
                            .unwrap(),
                    );
                    self.give(stage, id, &key, &recipients);
                    self.learn(stage, &[]);
                }
            }
        }
        unreachable!("person {} gets no key", self.person)
    }

    pub(crate) fn seal(&mut self, stage: &mut Stage, body: Body) {
        let key = self.key(stage);
        let content = self.content(stage, body);
        let author = stage.cast.accounts[self.person];
        let sealed = self
            .keyring
            .seal(&[key], author, content, &FileKeys::new(), &mut stage.rng);
        let entry = self.sign(stage, sealed.unwrap());
        self.log.push(entry);
    }

    pub(crate) fn post(&mut self, stage: &mut Stage, text: &str) {
        let id = ItemId(
            *(stage.all.len() as u128)
                .to_le_bytes()
                .first_chunk()
                .unwrap(),
        );
        self.seal(
            stage,
            Body::Item {
                item: Box::new(Item::new(id, NOW + self.skew, text)),
            },
        );
    }

    /// Authorizes a link, which with history gets a slot.
    pub(crate) fn make_link(&mut self, stage: &mut Stage, link: usize) {
        let id = self.key(stage);
        let access = KeyGraph::access(&link_secret(link).key, &stage.psk(), id).unwrap();
        let recipient = Recipient {
            key: access.key,
            xwing: None,
        };
        let content = Content {
            access: Some(access),
            ..self.content(stage, stage.cast.link(link, false))
        };
        let entry = self.sign(stage, content);
        self.log.push(entry);
        if !stage.cast.no_history {
            self.give(
                stage,
                id,
                &self.keyring.get(id).unwrap().clone(),
                &[recipient],
            );
        }
    }

    /// Joins with its link, after reading some entries.
    pub(crate) fn join(&mut self, stage: &mut Stage, entries: &[Entry]) {
        self.receive(stage, entries);
        self.publish(stage);
        self.learn(stage, &[link_secret(self.link)]);
    }

    /// Admits the members whom it knows, as a moderator does before a ban or a revocation.
    pub(crate) fn admit_members(&mut self, stage: &mut Stage) {
        let members = self.state(stage).member_keys(&self.log).into_keys();
        let members = members
            .map(|account| member_tag(stage.cast.id, account, None))
            .collect();
        self.write(stage, Body::Admit { members });
    }

    pub(crate) fn ban(&mut self, stage: &mut Stage, person: usize) {
        self.admit_members(stage);
        let account = stage.cast.accounts[person];
        let keep = self
            .log
            .iter()
            .filter(|one| one.author == account && !one.content.body.is_state());
        self.write(
            stage,
            Body::Ban {
                ends: Vec::new(),
                account,
                keep: keep.map(|one| one.id).chain([FOUNDER]).collect(),
            },
        );
    }

    /// Whether the entries in `log` give its newest key a slot.
    pub(crate) fn is_recipient(&self, stage: &Stage, log: &[Entry]) -> bool {
        let keys = Community::of(stage.cast.id, log)
            .map(|state| state.member_keys(log))
            .unwrap_or_default();
        let own = self.secrets.last().map(|one| public_key(&one.key));
        own.zip(keys.get(&stage.cast.accounts[self.person]))
            .is_some_and(|(own, all)| all.contains(&own))
    }
}

/// The founder and those who have joined by the first link, all with the same entries.
pub(crate) fn club<const N: usize>(has_history: bool) -> (Stage, [Device; N]) {
    let mut stage = Stage::new(0, has_history);
    let mut all = std::array::from_fn(|person| Device::new(person, 0));
    all[0] = Device::founder(&mut stage);
    all[0].make_link(&mut stage, 0);
    for device in &mut all[1..] {
        let log = stage.all.clone();
        device.join(&mut stage, &log);
        device.key(&mut stage);
    }
    all.iter_mut()
        .for_each(|one| one.receive(&stage, &stage.all));
    (stage, all)
}
