//! The state of a community, as a function of the set of its entries (spec 19.4, 19.5).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, Kind},
    grant::Grant,
    time::Millis,
};

use super::{
    body::{Body, ChatLink, Posting, Presence},
    entry::{Entry, member_tag},
    key_graph::KeyGraph,
    keys::PublicKey,
    moderators::{Appointment, appointments},
    revocations::Revocations,
};
use crate::{
    chat::MessageId,
    group::{GroupId, LinkTerms},
    post::PostId,
};

/// The most keys of one member that get slots.
const MEMBER_KEYS: usize = 16;

/// What becomes of a member's entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Shown,
    /// Only moderators and its author see it, until the author is approved.
    Held,
    /// It is neither shown nor stored.
    Refused,
}

/// What a community's entries other than its items say. Each item is judged against this alone, so a device needs
/// only the items that it shows.
#[derive(Clone, PartialEq, Eq)]
pub struct Community {
    pub id: GroupId,
    pub founder: Account,
    pub appointments: BTreeMap<MessageId, Appointment>,
    pub name: String,
    pub rules: String,
    pub picture: Vec<u8>,
    pub pins: Vec<PostId>,
    pub chats: Vec<ChatLink>,
    /// The key and the URL of the link on its web page. That link may have ended.
    pub join_button: Option<(Account, String)>,
    /// The links that are not revoked, by their keys. They may have expired.
    pub links: BTreeMap<Account, LinkTerms>,
    /// The newest `holder` entry of each account about each peer.
    pub holders: BTreeMap<(Account, String), Holder>,
    /// The banned accounts, each with its entries that still show.
    pub bans: BTreeMap<Account, BTreeSet<MessageId>>,
    /// The moderators whose last round has a ban, which would count after their dismissal.
    pub overruled: BTreeSet<Account>,
    /// `None` in a public community.
    pub keys: Option<KeyGraph>,
    /// The accounts that have ever had an appointment, and those that have an active one.
    appointed: BTreeSet<Account>,
    moderators: BTreeSet<Account>,
    admitted: BTreeSet<MessageId>,
    approved: BTreeSet<Account>,
    /// The items that were removed or deleted.
    erased: BTreeSet<PostId>,
    /// Each mode with the date from which it applies, in ascending order of version.
    posting: Vec<(Millis, Posting)>,
    revocations: Revocations,
}

/// A mirror or a node that a member has announced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    pub entry: MessageId,
    pub addresses: Vec<String>,
}

impl std::fmt::Debug for Community {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Community").finish_non_exhaustive()
    }
}

/// The entries of one account's greatest round of bans. A ban beats a concurrent `unban`.
#[derive(Default)]
struct BanRound {
    round: u32,
    keep: Option<BTreeSet<MessageId>>,
}

impl BanRound {
    /// Notes a ban, or without `keep` an `unban`. They come in ascending order of their rounds.
    fn note(&mut self, round: u32, keep: Option<&Vec<MessageId>>) {
        if round > self.round {
            *self = Self { round, keep: None };
        }
        if let Some(keep) = keep {
            self.keep.get_or_insert_default().extend(keep);
        }
    }
}

impl Community {
    /// Computes the state. Order and duplicates make no difference. `None` until the `create` is among the entries.
    pub fn of(id: GroupId, entries: &[Entry]) -> Option<Self> {
        let is_relevant = |one: &&Entry| one.content.community == id && !one.content.body.is_item();
        let mut entries = Vec::from_iter(entries.iter().filter(is_relevant));
        entries.sort_by_key(|one| one.version());
        entries.dedup_by_key(|one| one.id);
        let (create, psk) = entries.iter().find_map(|one| match one.content.body {
            Body::Create { psk, .. } => Some((*one, psk)),
            _ => None,
        })?;
        entries.retain(|one| one.content.fits(psk.is_some()));
        let revocations = Revocations::of(&entries);
        let appointments = appointments(create.author, &entries, &revocations);
        let active = appointments.values().filter(|one| one.is_active());
        let mut community = Self {
            id,
            founder: create.author,
            moderators: active.map(|one| one.account).collect(),
            appointed: appointments.values().map(|one| one.account).collect(),
            appointments,
            name: String::new(),
            rules: String::new(),
            picture: Vec::new(),
            pins: Vec::new(),
            chats: Vec::new(),
            join_button: None,
            links: BTreeMap::new(),
            holders: BTreeMap::new(),
            bans: BTreeMap::new(),
            overruled: BTreeSet::new(),
            keys: None,
            admitted: BTreeSet::new(),
            approved: BTreeSet::new(),
            erased: BTreeSet::new(),
            posting: Vec::new(),
            revocations,
        };
        let mut decisions = entries.clone();
        decisions.retain(|one| community.authorizes(one));
        community.apply(&decisions);
        if let Some(psk) = psk {
            let keys = KeyGraph::of(psk, &entries, &decisions);
            community.links.retain(|key, _| !keys.predates_a_ban(*key));
            community.keys = Some(keys);
        }
        // Holders do not keep the others. Every appointed account is a member, so the decisions stay as they are.
        entries.retain(|one| community.proves_membership(one));
        community.apply_members(&entries);
        Some(community)
    }

    /// Applies the decisions, in ascending order of version.
    fn apply(&mut self, entries: &[&Entry]) {
        let mut revoked = BTreeSet::new();
        let mut bans: BTreeMap<Account, BanRound> = BTreeMap::new();
        for one in entries {
            let round = one.content.round;
            match &one.content.body {
                Body::Link(terms) => self.links.extend([(terms.key, terms.clone())]),
                Body::Revoke { link } => revoked.extend([*link]),
                Body::Admit { members } => self.admitted.extend(members),
                Body::Approve { accounts } => self.approved.extend(accounts),
                Body::Ban { account, keep } => {
                    bans.entry(*account).or_default().note(round, Some(keep))
                }
                Body::Unban { account } => bans.entry(*account).or_default().note(round, None),
                Body::Remove { account, item } => self.erased.extend([(*account, *item)]),
                Body::Name { name } => self.name.clone_from(name),
                Body::Rules { text } => self.rules.clone_from(text),
                Body::Picture { webp } => self.picture.clone_from(webp),
                Body::Pins { items } => self.pins.clone_from(items),
                Body::Chats { chats } => self.chats.clone_from(chats),
                Body::JoinButton { link, url } => self.join_button = Some((*link, url.clone())),
                Body::Posting { mode, from } => self.posting.push((*from, *mode)),
                _ => {}
            }
        }
        self.links.retain(|key, _| !revoked.contains(key));
        // A moderator has to be dismissed first, which takes a senior one.
        let banned = |(account, last): (Account, BanRound)| Some((account, last.keep?));
        self.bans = bans.into_iter().filter_map(banned).collect();
        let overruled = self
            .bans
            .extract_if(.., |account, _| self.moderators.contains(account));
        self.overruled = overruled.map(|(account, _)| account).collect();
    }

    /// Applies the entries that prove membership, in ascending order of version.
    fn apply_members(&mut self, entries: &[&Entry]) {
        self.revocations = Revocations::of(entries);
        for one in entries {
            match &one.content.body {
                Body::Delete { item } if !self.revocations.voids(one) => {
                    self.erased.insert((one.author, *item));
                }
                Body::Holder { peer, addresses } if self.is_in_good_standing(one) => {
                    let holder = Holder {
                        entry: one.id,
                        addresses: addresses.clone(),
                    };
                    self.holders.insert((one.author, peer.clone()), holder);
                }
                _ => {}
            }
        }
    }

    pub fn is_moderator(&self, account: Account) -> bool {
        self.moderators.contains(&account)
    }

    pub fn is_private(&self) -> bool {
        self.keys.is_some()
    }

    /// Whether the account has revoked the device of a grant.
    pub fn is_revoked(&self, grant: &Grant) -> bool {
        self.revocations
            .has(grant.account, grant.device, grant.epoch)
    }

    fn is_meant(&self, entry: &Entry) -> bool {
        entry.content.community == self.id && entry.content.fits(self.is_private())
    }

    /// Whether an entry counts as a moderator's.
    pub fn authorizes(&self, entry: &Entry) -> bool {
        let appointment = entry
            .content
            .under
            .and_then(|id| self.appointments.get(&id));
        appointment.is_some_and(|one| one.authorizes(entry, &self.revocations))
    }

    /// The posting mode for an item with this date.
    pub fn posting(&self, date: Millis) -> Posting {
        let last = self.posting.iter().rfind(|(from, _)| *from <= date);
        last.map(|(_, mode)| *mode).unwrap_or_default()
    }

    /// Whether a moderator has made an entry's author a member, so that they need no link.
    pub fn is_admitted(&self, entry: &Entry) -> bool {
        let has_tag = |salt| {
            self.admitted
                .contains(&member_tag(self.id, entry.author, salt))
        };
        self.appointed.contains(&entry.author) || has_tag(entry.content.salt) || has_tag(None)
    }

    /// Whether an entry proves that its author is a member.
    pub fn proves_membership(&self, entry: &Entry) -> bool {
        let link = entry
            .content
            .pass
            .and_then(|pass| self.links.get(&pass.link));
        link.is_some_and(|link| !link.approve) || self.is_admitted(entry)
    }

    fn is_in_good_standing(&self, entry: &Entry) -> bool {
        self.proves_membership(entry)
            && !self.revocations.voids(entry)
            && !self.bans.contains_key(&entry.author)
    }

    /// An account's most senior active appointment.
    pub fn appointment_of(&self, account: Account) -> Option<(MessageId, &Appointment)> {
        let all = self.appointments.iter().map(|(id, one)| (*id, one));
        all.filter(|(_, one)| one.account == account && one.is_active())
            .min_by_key(|(_, one)| one.rank)
    }

    /// Judges any entry (spec 19.6). The entries that are not refused give the same state as all of them.
    pub fn weigh(&self, entry: &Entry) -> Verdict {
        let is_intact = !self.revocations.voids(entry);
        let counts = match &entry.content.body {
            _ if !self.is_meant(entry) => false,
            Body::Item { .. }
            | Body::SealedItem(_)
            | Body::Member { .. }
            | Body::MemberKey { .. } => return self.judge(entry),
            Body::Create { .. } => true,
            // Later keys need it, even if it no longer counts as a decision.
            _ if self
                .keys
                .as_ref()
                .is_some_and(|keys| keys.contains(entry.id)) =>
            {
                true
            }
            Body::Slots { key, .. }
                if self
                    .keys
                    .as_ref()
                    .is_some_and(|keys| keys.is_replaced(*key)) =>
            {
                false
            }
            Body::Dismiss { appointment, .. } if entry.content.under == Some(*appointment) => {
                let own = self.appointments.get(appointment);
                is_intact && own.is_some_and(|one| one.account == entry.author)
            }
            Body::Delete { .. } | Body::RevokeDevices { .. } => {
                is_intact && self.proves_membership(entry)
            }
            Body::Holder { peer, .. } => {
                let newest = self.holders.get(&(entry.author, peer.clone()));
                newest.is_some_and(|one| one.entry == entry.id)
            }
            Body::Use { .. } => {
                let pass = entry.content.pass;
                pass.is_some_and(|pass| self.links.contains_key(&pass.link))
            }
            Body::Unknown => self.is_in_good_standing(entry),
            _ => self.authorizes(entry),
        };
        match counts {
            true => Verdict::Shown,
            false => Verdict::Refused,
        }
    }

    /// The authors of the entries that an older state shows and this one may not. `None` stands for everyone.
    pub fn affected_since(&self, old: &Self) -> Option<BTreeSet<Account>> {
        let keeps_link = |(key, old): (&Account, &LinkTerms)| {
            self.links
                .get(key)
                .is_some_and(|new| new.approve == old.approve)
        };
        let keeps_members = old.links.iter().all(keeps_link)
            && old.admitted.is_subset(&self.admitted)
            && old.approved.is_subset(&self.approved)
            && old.posting == self.posting;
        let mut all = BTreeSet::from_iter(self.revocations.changed_since(&old.revocations));
        for (id, one) in &old.appointments {
            all.extend((self.appointments.get(id) != Some(one)).then_some(one.account));
        }
        for (account, keep) in &self.bans {
            all.extend((old.bans.get(account) != Some(keep)).then_some(*account));
        }
        keeps_members.then_some(all)
    }

    /// Judges an item, a `member` or a `member_key` entry.
    pub fn judge(&self, entry: &Entry) -> Verdict {
        let is_moderators = self.authorizes(entry);
        let ban = self.bans.get(&entry.author);
        if !self.is_meant(entry)
            || !is_moderators && self.revocations.voids(entry)
            || !self.proves_membership(entry)
            || ban.is_some_and(|keep| !keep.contains(&entry.id))
        {
            return Verdict::Refused;
        }
        let item = match (entry.content.body.header(), &entry.content.body) {
            (Some(header), _) if !self.erased.contains(&(entry.author, header.item)) => header,
            (_, Body::Member { .. } | Body::MemberKey { .. }) => return Verdict::Shown,
            _ => return Verdict::Refused,
        };
        let is_approved =
            self.approved.contains(&entry.author) || self.appointed.contains(&entry.author);
        match self.posting(item.date) {
            Posting::Approved if !is_approved => Verdict::Held,
            Posting::Moderators
                if !is_moderators && matches!(item.kind, Kind::Post | Kind::Quote) =>
            {
                Verdict::Refused
            }
            _ => Verdict::Shown,
        }
    }

    /// The newest version of each item that is not refused.
    pub fn items<'e>(
        &self,
        entries: &'e [Entry],
    ) -> BTreeMap<PostId, (&'e Entry, &'e Item, Verdict)> {
        let mut all = BTreeMap::new();
        for entry in by_version(entries) {
            if let Body::Item { item } = &entry.content.body
                && let verdict @ (Verdict::Shown | Verdict::Held) = self.judge(entry)
            {
                all.insert((entry.author, item.id), (entry, &**item, verdict));
            }
        }
        all
    }

    /// The keys of the members of a private community who may read it: those of each account's greatest epoch.
    pub fn member_keys(&self, entries: &[Entry]) -> BTreeMap<Account, BTreeSet<PublicKey>> {
        let mut published: BTreeMap<Account, Vec<_>> = BTreeMap::new();
        let mut withdrawals = BTreeSet::new();
        for entry in entries {
            if let Body::MemberKey { key, withdrawn } = entry.content.body
                && self.is_meant(entry)
                && self.is_in_good_standing(entry)
            {
                published
                    .entry(entry.author)
                    .or_default()
                    .push((entry.epoch, entry.date, key));
                withdrawals.extend(withdrawn.then_some((entry.author, key)));
            }
        }
        let mut all = BTreeMap::new();
        for (account, mut keys) in published {
            keys.sort_unstable();
            keys.dedup();
            let newest = keys.last().map(|(epoch, ..)| *epoch);
            keys.retain(|(epoch, _, key)| {
                Some(*epoch) == newest && !withdrawals.contains(&(account, *key))
            });
            if !keys.is_empty() {
                let keys = keys.iter().rev().take(MEMBER_KEYS);
                all.insert(account, keys.map(|(.., key)| *key).collect());
            }
        }
        all
    }

    /// The listed members and their names: the moderators, and those who have posted or chosen to show. A private
    /// community lists all who get its keys.
    pub fn members(&self, entries: &[Entry]) -> BTreeMap<Account, String> {
        if self.is_private() {
            let all = self
                .member_keys(entries)
                .into_keys()
                .chain(self.moderators.iter().copied());
            return all.map(|account| (account, String::new())).collect();
        }
        let mut stated = BTreeMap::new();
        for entry in by_version(entries) {
            if let Body::Member { name, presence } = &entry.content.body
                && self.judge(entry) == Verdict::Shown
            {
                stated.insert(entry.author, (name, *presence));
            }
        }
        let presence = |account: &Account| stated.get(account).map(|(_, presence)| *presence);
        let posts = self.items(entries).into_values();
        let posts =
            posts.filter(|(_, item, verdict)| item.kind.is_post() && *verdict == Verdict::Shown);
        let mut listed = BTreeSet::from_iter(posts.map(|(entry, ..)| entry.author));
        listed.retain(|account| presence(account) != Some(Presence::Left));
        listed.extend(
            stated
                .keys()
                .filter(|account| presence(account) == Some(Presence::Shown)),
        );
        listed.extend(&self.moderators);
        listed.retain(|account| !self.bans.contains_key(account));
        let name = |account| {
            stated
                .get(&account)
                .map(|(name, _)| (*name).clone())
                .unwrap_or_default()
        };
        listed
            .into_iter()
            .map(|account| (account, name(account)))
            .collect()
    }
}

fn by_version(entries: &[Entry]) -> Vec<&Entry> {
    let mut sorted = Vec::from_iter(entries);
    sorted.sort_by_key(|one| one.version());
    sorted
}
