//! The state of a community, as a function of the set of its entries (spec 19.4, 19.5).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, Kind},
    time::Millis,
};

use super::{
    body::{Body, ChatLink, Posting, Presence},
    entry::Entry,
    key_graph::{KeyGraph, Standing},
    keys::{KeyId, Recipient},
    moderators::Appointment,
    parents::{Listing, Parent},
    revocations::Revocations,
    terms::{Invitation, Term},
};
use crate::{
    chat::MessageId,
    group,
    group::{GroupId, LinkTerms},
    post::PostId,
};

/// What becomes of a member's entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Shown,
    /// Only moderators and its author see it, until the author is approved. For a `member_key`, that is a request to join.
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
    /// `None` in a public community.
    pub keys: Option<KeyGraph>,
    /// In a group: its owners so far, the seconds after which messages disappear, and the accounts that have moved.
    pub terms: Vec<Term>,
    pub timer: u32,
    pub retired: BTreeSet<Account>,
    /// The roster that a group had in version 0.5.
    pub converted: Option<group::Roster>,
    /// In a chat inside a community: that community. In a community: the chats that its members can join.
    pub parent: Option<Parent>,
    pub listed: BTreeMap<GroupId, Listing>,
    /// The chats whose listing has been ended.
    pub unlisted: BTreeSet<GroupId>,
    /// The banned accounts, without those that are only retired.
    pub(super) ousted: BTreeSet<Account>,
    /// The accounts that claim to continue one that was ever let in.
    pub(super) claimants: BTreeSet<Account>,
    /// What each admitted successor wants the pre-shared key encrypted to.
    pub(super) successor_keys: BTreeMap<Account, Recipient>,
    /// The memberships that a group's admins have added, by their salts.
    pub(super) invitations: BTreeMap<(Account, MessageId), Invitation>,
    /// The accounts that have ever had an appointment, and those that have an active one.
    pub(super) appointed: BTreeSet<Account>,
    pub(super) moderators: BTreeSet<Account>,
    /// The tags of those whom a moderator has let in, or turned down.
    pub(super) admitted: BTreeSet<MessageId>,
    pub(super) declined: BTreeSet<MessageId>,
    /// The keys of all links that were ever authorized.
    pub(super) link_keys: BTreeSet<Account>,
    /// The memberships that have ended, by their salts.
    pub(super) left: BTreeSet<(Account, Option<MessageId>)>,
    pub(super) approved: BTreeSet<Account>,
    /// The items that were removed or deleted.
    pub(super) erased: BTreeSet<PostId>,
    /// Each mode with the date from which it applies, in ascending order of version.
    pub(super) posting: Vec<(Millis, Posting)>,
    pub(super) revocations: Revocations,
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

impl Community {
    pub fn is_moderator(&self, account: Account) -> bool {
        self.moderators.contains(&account)
    }

    /// Whether an account has had an appointment, and has no active one.
    pub fn was_dismissed(&self, account: Account) -> bool {
        self.appointed.contains(&account) && !self.is_moderator(account)
    }

    pub fn is_private(&self) -> bool {
        self.keys.is_some()
    }

    pub(super) fn is_meant(&self, entry: &Entry) -> bool {
        entry.content.community == self.id && entry.content.fits(self.is_private(), self.is_group())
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
            Body::Member { .. } | Body::MemberKey { .. } => return self.judge(entry),
            body if body.is_item() => return self.judge(entry),
            Body::Create { .. } => true,
            Body::Handover { .. } if self.appointments.contains_key(&entry.id) => true,
            Body::Claim {} => is_intact && self.was_invited(entry),
            Body::Succeed { .. } => self.claimants.contains(&entry.author),
            // A later key needs it, even if it no longer counts by itself.
            body if (body.is_removal() || matches!(body, Body::Key { .. } | Body::Rotate {}))
                && self.keys.as_ref().is_some_and(|keys| keys.names(entry.id)) =>
            {
                true
            }
            Body::Slots { key, slots, .. } if self.are_superfluous(*key, slots) => false,
            body if body.is_removal() || body.is_key_material() => {
                self.standing(entry) >= Standing::Past
            }
            Body::Delete { .. } => is_intact && self.proves_membership(entry),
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

    /// Whether a current key leads to the key of some slots, and the first is not an open link's.
    fn are_superfluous(&self, key: KeyId, slots: &[u8]) -> bool {
        self.keys.as_ref().is_some_and(|keys| {
            let mut open = keys
                .links
                .iter()
                .filter(|(link, _)| self.links.contains_key(link));
            keys.is_replaced(key) && !open.any(|(_, link)| slots.starts_with(&link.key.tag()))
        })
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
        if self.is_meant(entry)
            && matches!(entry.content.body, Body::MemberKey { .. })
            && self.awaits_approval(entry)
        {
            return Verdict::Held;
        } else if !self.is_meant(entry)
            || !is_moderators && self.revocations.voids(entry)
            || !self.proves_membership(entry)
            || ban.is_some_and(|keep| !keep.contains(&entry.id))
        {
            return Verdict::Refused;
        }
        let item = match (entry.content.body.header(), &entry.content.body) {
            (Some(header), _) if !self.erased.contains(&(entry.author, header.item)) => header,
            (_, Body::Member { .. } | Body::MemberKey { .. }) => return Verdict::Shown,
            (_, Body::SealedMessage(header))
                if !self.erased.contains(&(entry.author, header.item)) =>
            {
                return Verdict::Shown;
            }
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

    /// The listed members and their names: the moderators, and those who have posted or chosen to show. A private
    /// community lists all who get its keys.
    pub fn members(&self, entries: &[Entry]) -> BTreeMap<Account, String> {
        if let Some(keys) = &self.keys {
            let all = self
                .member_keys(entries)
                .into_keys()
                .chain(keys.makers())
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
