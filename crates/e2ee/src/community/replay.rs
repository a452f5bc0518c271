//! Computes the state of a community or a group from its entries (spec 19.4).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::account::Account;

use super::{
    Body, Community, Entry, FOUNDER, Holder, KeyGraph, Listing, Parent, check_value, conversion,
    group_psk,
    key_graph::Settings,
    moderators::appointments,
    revocations::Revocations,
    successions::Successions,
    terms::{Invitation, MAX_TERMS, Term, follow_handovers},
};
use crate::{
    chat::MessageId,
    group::{GroupId, Roster},
};

/// What a log begins with.
struct Origin {
    id: GroupId,
    first: Term,
    /// The check value of the pre-shared key; `None` in a public community.
    psk: Option<MessageId>,
    is_group: bool,
    converted: Option<Roster>,
    parent: Option<Parent>,
}

impl Origin {
    fn of(id: GroupId, entries: &[&Entry]) -> Option<Self> {
        let converted = conversion::roster(entries);
        let created = entries.iter().find_map(|one| match one.content.body {
            Body::Create {
                psk, no_history, ..
            } => Some((
                Term {
                    appointment: FOUNDER,
                    account: one.author,
                    salt: one.content.salt,
                },
                psk,
                no_history,
            )),
            _ => None,
        });
        let (first, psk, is_group) = created.or_else(|| {
            Some((
                conversion::first_term(converted.as_ref()?.owner?),
                None,
                true,
            ))
        })?;
        let psk = psk.or_else(|| is_group.then(|| check_value(&group_psk(id))));
        Some(Self {
            id,
            first,
            psk,
            is_group,
            converted,
            parent: entries
                .iter()
                .find(|entry| matches!(entry.content.body, Body::Create { .. }))
                .and_then(|entry| entry.content.parent.as_deref().copied()),
        })
    }

    /// The appointments at depth 0: the latest owner's first.
    fn roots(&self, terms: &[Term]) -> Vec<(MessageId, Account)> {
        let mut all = Vec::from_iter(
            terms
                .iter()
                .rev()
                .map(|term| (term.appointment, term.account)),
        );
        if let Some(roster) = &self.converted {
            all.pop_if(|_| roster.is_ownerless());
            all.extend(conversion::admins(roster));
        }
        all
    }
}

/// The entries of one account's greatest round of bans. A ban beats a concurrent `unban`.
#[derive(Default)]
struct BanRound {
    round: Option<u32>,
    keep: Option<BTreeSet<MessageId>>,
}

impl BanRound {
    /// Notes a ban, or without `keep` an `unban`. They come in ascending order of their rounds.
    fn note(&mut self, round: u32, keep: Option<&Vec<MessageId>>) {
        if Some(round) > self.round {
            *self = Self {
                round: Some(round),
                keep: None,
            };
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
        let origin = Origin::of(id, &entries)?;
        entries.retain(|one| one.content.fits(origin.psk.is_some(), origin.is_group));
        let revocations = Revocations::of(&entries, Successions::of(&entries, origin.is_group));
        let mut terms = vec![origin.first];
        loop {
            follow_handovers(&mut terms, &entries, &revocations);
            let state = Self::with_terms(&origin, &terms, &entries, revocations.clone());
            match state
                .claimed_term(&entries)
                .or_else(|| state.inherited_term(&entries))
                .filter(|_| terms.len() < MAX_TERMS)
            {
                Some(term) => terms.push(term),
                None => return Some(state),
            }
        }
    }

    fn with_terms(
        origin: &Origin,
        terms: &[Term],
        entries: &[&Entry],
        revocations: Revocations,
    ) -> Self {
        let owners = origin.is_group.then_some(terms);
        let appointments = appointments(&origin.roots(terms), owners, entries, &revocations);
        let active = appointments.values().filter(|one| one.is_active());
        let mut community = Self {
            id: origin.id,
            founder: origin.first.account,
            moderators: active.map(|one| one.account).collect(),
            appointed: appointments.values().map(|one| one.account).collect(),
            appointments,
            terms: terms.to_vec(),
            converted: origin.converted.clone(),
            parent: origin.parent,
            revocations,
            ..Self::empty()
        };
        origin
            .converted
            .iter()
            .for_each(|roster| community.begin_with(roster));
        let mut decisions = entries.to_vec();
        decisions.retain(|one| community.authorizes(one));
        let settings = community.apply(&decisions);
        community.apply_bans(&decisions);
        community.invite_successors(entries);
        let Some(psk) = origin.psk else {
            community.apply_members(entries);
            return community;
        };
        // Who is a member depends on the links, and those on the bans that the keys name.
        let graph = |community: &Self| {
            let judged = Vec::from_iter(entries.iter().map(|one| (*one, community.standing(one))));
            KeyGraph::of(psk, !origin.is_group || origin.parent.is_some(), &judged)
        };
        if !community.links.is_empty()
            && decisions
                .iter()
                .any(|one| matches!(one.content.body, Body::Ban { .. }))
        {
            let keys = graph(&community);
            for (key, terms) in &mut community.links {
                terms.approve |= keys.predates_a_ban(*key);
            }
        }
        community.apply_members(entries);
        let mut keys = graph(&community);
        keys.settings = settings;
        community.keys = Some(keys);
        community
    }

    fn empty() -> Self {
        Self {
            id: GroupId::default(),
            founder: Account([0; 20]),
            appointments: BTreeMap::new(),
            name: String::new(),
            rules: String::new(),
            picture: Vec::new(),
            pins: Vec::new(),
            chats: Vec::new(),
            join_button: None,
            links: BTreeMap::new(),
            holders: BTreeMap::new(),
            bans: BTreeMap::new(),
            keys: None,
            terms: Vec::new(),
            timer: 0,
            retired: BTreeSet::new(),
            converted: None,
            parent: None,
            listed: BTreeMap::new(),
            unlisted: BTreeSet::new(),
            ousted: BTreeSet::new(),
            claimants: BTreeSet::new(),
            successor_keys: BTreeMap::new(),
            invitations: BTreeMap::new(),
            appointed: BTreeSet::new(),
            moderators: BTreeSet::new(),
            admitted: BTreeSet::new(),
            declined: BTreeSet::new(),
            link_keys: BTreeSet::new(),
            left: BTreeSet::new(),
            approved: BTreeSet::new(),
            erased: BTreeSet::new(),
            posting: Vec::new(),
            revocations: Revocations::default(),
        }
    }

    /// Applies the decisions, in ascending order of version. Returns those that give the name, rules and picture.
    fn apply(&mut self, entries: &[&Entry]) -> Settings {
        let mut revoked = BTreeSet::new();
        let mut settings = Settings::default();
        for one in entries {
            match &one.content.body {
                Body::Link(terms) => self.links.extend([(terms.key, terms.clone())]),
                Body::Revoke { link } => revoked.extend([*link]),
                Body::Admit { members } => self.admitted.extend(members),
                Body::Decline { members } => self.declined.extend(members),
                Body::Approve { accounts } => self.approved.extend(accounts),
                Body::Add { accounts, salt } => {
                    let invitation = Invitation {
                        by: one.author,
                        date: one.date,
                    };
                    accounts
                        .iter()
                        .for_each(|account| self.invite(*account, *salt, invitation));
                }
                Body::Remove { account, item } => self.erased.extend([(*account, *item)]),
                Body::Name { name } => {
                    self.name.clone_from(name);
                    settings.name = Some(one.id);
                }
                Body::Rules { text } => {
                    self.rules.clone_from(text);
                    settings.rules = Some(one.id);
                }
                Body::Picture { webp } => {
                    self.picture.clone_from(webp);
                    settings.picture = Some(one.id);
                }
                Body::Timer { seconds } => self.timer = *seconds,
                Body::Pins { items } => self.pins.clone_from(items),
                Body::Chats { chats } => self.chats.clone_from(chats),
                Body::Chat { id, name, .. } if name.is_empty() => {
                    self.listed.remove(id);
                    self.unlisted.insert(*id);
                }
                Body::Chat { id, name, everyone } => self.listed.extend([(
                    *id,
                    Listing {
                        name: name.clone(),
                        everyone: *everyone,
                    },
                )]),
                Body::JoinButton { link, url } => self.join_button = Some((*link, url.clone())),
                Body::Posting { mode, from } => self.posting.push((*from, *mode)),
                _ => {}
            }
        }
        self.link_keys.extend(self.links.keys());
        self.links.retain(|key, _| !revoked.contains(key));
        settings
    }

    fn apply_bans(&mut self, decisions: &[&Entry]) {
        let mut bans: BTreeMap<Account, BanRound> = BTreeMap::new();
        for account in self.converted.iter().flat_map(|old| &old.banned) {
            bans.entry(*account).or_default().keep = Some([MessageId([0; 16])].into());
        }
        for one in decisions {
            let round = one.content.round;
            match &one.content.body {
                Body::Ban {
                    account,
                    keep,
                    ends,
                } => {
                    bans.entry(*account).or_default().note(round, Some(keep));
                    if !self.moderators.contains(account) {
                        self.left
                            .extend(ends.iter().map(|salt| (*account, Some(*salt))));
                    }
                }
                Body::Unban { account } => bans.entry(*account).or_default().note(round, None),
                _ => {}
            }
        }
        let banned = |(account, last): (Account, BanRound)| Some((account, last.keep?));
        self.bans = bans.into_iter().filter_map(banned).collect();
        // A moderator has to be dismissed first, which takes a senior one.
        self.bans
            .retain(|account, _| !self.moderators.contains(account));
        self.retired
            .extend(self.converted.iter().flat_map(|old| &old.retired));
        self.ousted = self.bans.keys().copied().collect();
        for (account, keep) in &self.revocations.successions.retired {
            self.retired.insert(*account);
            // A ban that keeps nothing would erase what a later `retire` may keep.
            let keep = || keep.iter().copied().chain([MessageId([0; 16])]).collect();
            self.bans.entry(*account).or_insert_with(keep);
        }
    }

    /// Applies the members' entries, in ascending order of version.
    fn apply_members(&mut self, all: &[&Entry]) {
        self.admit_successors(all);
        // Holders do not keep the others. Every appointed account is a member, so the decisions stay as they are.
        let entries = Vec::from_iter(
            all.iter()
                .copied()
                .filter(|one| self.proves_membership(one)),
        );
        self.revocations = Revocations::of(&entries, self.revocations.successions.clone());
        self.apply_departures(all);
        for one in entries {
            match &one.content.body {
                Body::Delete { item } if !self.revocations.voids(one) => {
                    self.erased.insert((one.author, *item));
                }
                Body::Holder { peer, addresses }
                    if self.is_in_good_standing(one) && !self.has_left(one) =>
                {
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
}
