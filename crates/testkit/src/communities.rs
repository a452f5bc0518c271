//! Random histories of a community, with concurrent bans, revoked links, wrong clocks and revoked devices.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

use ourspace_e2ee::{
    chat::MessageId,
    community::{
        Body, Community, Content, Entry, FOUNDER, Posting, Presence, community_id, group_id,
        member_tag, private_community_id,
    },
    group::{GroupId, LinkTerms, Pass},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId},
};

use crate::{
    random::Random,
    signing::{NOW, TestKey, grant, sign_grant},
};

/// How many people take part.
pub const PEOPLE: usize = 6;
/// The salt of the community's ID and of its members' tags.
pub const SALT: MessageId = MessageId([5; 16]);

/// Keys by number, so that a history can be signed. Deriving them for each entry would take most of the time.
#[derive(Debug)]
pub struct Cast {
    /// The community, which the first person founds.
    pub id: GroupId,
    /// The people's accounts.
    pub accounts: Vec<Account>,
    /// Whether its newcomers get no earlier keys.
    pub no_history: bool,
    psk: Option<MessageId>,
    /// Each account has two devices.
    devices: Vec<[Account; 2]>,
    /// The passes of each account for each of three links.
    passes: Vec<[Pass; 3]>,
}

/// The key of a person's account.
#[must_use]
pub fn wallet(person: usize) -> TestKey {
    TestKey::named(&format!("person {person}"))
}

fn device(person: usize, number: usize) -> TestKey {
    TestKey::named(&format!("device {number} of person {person}"))
}

/// An entry before it is signed.
#[derive(Clone, Debug)]
pub struct Draft {
    /// The author's number.
    pub person: usize,
    /// Which of the author's two devices signs it.
    pub device: usize,
    /// The epoch of that device's grant.
    pub epoch: u64,
    /// The date that the device claims.
    pub date: u64,
    /// What the device signs.
    pub content: Content,
}

impl Draft {
    /// The entry's payload.
    #[must_use]
    pub fn sign(&self) -> Vec<u8> {
        let [wallet, device] = [wallet(self.person), device(self.person, self.device)];
        let mut grant = grant(&wallet, &device);
        grant.epoch = self.epoch;
        self.content
            .sign(self.date, &sign_grant(grant, &wallet), &device)
            .unwrap()
    }
}

impl Default for Cast {
    fn default() -> Self {
        Self::new(None)
    }
}

impl Cast {
    /// With the check value of a pre-shared key, the community is private.
    #[must_use]
    pub fn new(psk: Option<MessageId>) -> Self {
        Self::with(psk, false)
    }

    /// The same people in a group.
    #[must_use]
    pub fn of_group() -> Self {
        Self::with(None, true)
    }

    fn with(psk: Option<MessageId>, no_history: bool) -> Self {
        let accounts = Vec::from_iter((0..PEOPLE).map(|person| wallet(person).address()));
        let id = match psk {
            Some(psk) => private_community_id(accounts[0], SALT, psk),
            None if no_history => group_id(accounts[0], SALT),
            None => community_id(accounts[0], SALT),
        };
        let pass = |account, link| Pass::new(&TestKey::named(link), id, account, 0).unwrap();
        Self {
            id,
            devices: (0..PEOPLE)
                .map(|person| [0, 1].map(|number| device(person, number).address()))
                .collect(),
            passes: accounts
                .iter()
                .map(|account| ["a", "b", "c"].map(|link| pass(*account, link)))
                .collect(),
            accounts,
            no_history,
            psk,
        }
    }

    /// The founder's first entry.
    #[must_use]
    pub fn creation(&self) -> Draft {
        self.draft(
            0,
            Body::Create {
                salt: SALT,
                psk: self.psk,
                no_history: self.no_history,
            },
        )
    }

    /// An entry of a person's first device, dated now.
    #[must_use]
    pub fn draft(&self, person: usize, body: Body) -> Draft {
        Draft {
            person,
            device: 0,
            epoch: 0,
            date: NOW,
            content: Content::new(self.id, body),
        }
    }

    /// A person's pass for one of the three links.
    #[must_use]
    pub fn pass(&self, person: usize, link: usize) -> Pass {
        self.passes[person][link]
    }

    /// The address of one of a person's devices.
    #[must_use]
    pub fn device(&self, person: usize, number: usize) -> Account {
        self.devices[person][number]
    }

    /// The decision that authorizes one of the three links.
    #[must_use]
    pub fn link(&self, link: usize, approve: bool) -> Body {
        let key = self.pass(0, link).link;
        Body::Link(LinkTerms {
            key,
            id: [6; 32],
            uses: None,
            expires: NOW,
            approve,
            mirror: None,
        })
    }

    /// The entry with a random ID in place of a signature's.
    pub fn unsigned(&self, draft: &Draft, random: &mut Random) -> Entry {
        Entry {
            id: MessageId((u128::from(random.number()) << 64 | 1).to_be_bytes()),
            author: self.accounts[draft.person],
            device: self.device(draft.person, draft.device),
            epoch: draft.epoch,
            date: draft.date,
            content: draft.content.clone(),
        }
    }

    /// Something that a person does after seeing some entries, whether or not they may.
    pub fn act(&self, random: &mut Random, person: usize, seen: &[Entry]) -> Draft {
        let state = Community::of(self.id, seen).unwrap();
        let other = random.below(PEOPLE);
        let account = self.accounts[other];
        let item = ItemId([random.below(3) as u8; 10]);
        let some_of = |account: Account, random: &mut Random| {
            let theirs = seen
                .iter()
                .filter(|one| one.author == account && !random.once_in(5));
            Vec::from_iter(theirs.map(|one| one.id))
        };
        let appointment_of = |account| {
            state
                .appointments
                .iter()
                .find(|(_, one)| one.account == account)
                .map(|(id, _)| *id)
        };
        let date = NOW + 1_000 * random.below(4) as u64;
        let body = match random.below(25) {
            0 | 1 => Body::Appoint { account },
            2 | 3 => Body::Dismiss {
                appointment: appointment_of(account).unwrap_or(SALT),
                keep: some_of(account, random),
            },
            4 | 5 => self.link(random.below(3), random.once_in(4)),
            6 => Body::Revoke {
                link: self.pass(0, random.below(3)).link,
            },
            7 => Body::Admit {
                members: vec![member_tag(
                    self.id,
                    account,
                    random.once_in(2).then_some(SALT),
                )],
            },
            8 => Body::Approve {
                accounts: vec![account],
            },
            9 => Body::Ban {
                ends: Vec::new(),
                account,
                keep: some_of(account, random),
            },
            10 => Body::Unban { account },
            11 => Body::Remove { account, item },
            12 => Body::Name {
                name: format!("Name {}", seen.len()),
            },
            13 => Body::Posting {
                mode: [Posting::Members, Posting::Approved, Posting::Moderators][random.below(3)],
                from: date,
            },
            14 => Body::Delete { item },
            15 => Body::Member {
                name: format!("Name {}", seen.len()),
                presence: [Presence::Shown, Presence::Quiet, Presence::Left][random.below(3)],
            },
            16 => Body::RevokeDevices {
                devices: vec![self.device(person, random.below(2))],
                keep: some_of(self.accounts[person], random),
            },
            22 => Body::Holder {
                peer: "a".repeat(52),
                addresses: Vec::new(),
            },
            23 => Body::Use { tag: SALT },
            _ => Body::Item {
                item: Box::new(Item::new(item, date, "Text")),
            },
        };
        Draft {
            person,
            device: random.below(2),
            epoch: random.below(3) as u64,
            date,
            content: Content {
                under: appointment_of(self.accounts[person])
                    .or(random.once_in(3).then_some(FOUNDER)),
                pass: (!random.once_in(4)).then(|| self.pass(person, random.below(3))),
                salt: random.once_in(2).then_some(SALT),
                round: random.below(3) as u32,
                ..Content::new(self.id, body)
            },
        }
    }

    /// Everyone acts on an earlier state, with few distinct dates and rounds.
    pub fn history(
        &self,
        random: &mut Random,
        length: usize,
        mut finish: impl FnMut(&Draft, &mut Random) -> Entry,
    ) -> Vec<Entry> {
        let mut log = vec![finish(&self.creation(), random)];
        while log.len() < length {
            let seen = log.len() - random.below(log.len().min(10));
            let person = random.below(PEOPLE + 2).saturating_sub(2);
            let draft = self.act(random, person, &log[..seen]);
            log.push(finish(&draft, random));
        }
        log
    }
}
