//! What a successor can inherit, and how it takes that (spec 19.13).

use ourspace_e2ee::{
    Key,
    community::{Body, Community, Entry, INHERITED, Keyring, Presence, Recipient},
    group::GroupId,
};
use ourspace_protocol::{
    account::Account,
    host::Blob,
    succession::{self, SignedSuccession, successor_hash},
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{
    CommunityRow, EntryKind, Private, Selection, StoreError, StoredEntry, Writer,
};
use serde::{Deserialize, Serialize};

use super::{
    CommunityError,
    editor::{Editor, lists},
    holders, ledger,
    membership::Membership,
};
use crate::{identity::Identity, messages::groups::Group};

type Result<T> = std::result::Result<T, StoreError>;

/// The setting with what the old data directory had, and that with the logs that have been taken.
const FROM_OLD_HOME: &str = "succession.logs";
const ADOPTED: &str = "succession.adopted";
/// The most holders that are named for one log.
const NAMED_HOLDERS: usize = 3;

/// A log in which an account that has moved is a member.
#[derive(Serialize, Deserialize)]
pub(crate) struct Inheritance {
    /// An entry that the account has signed there, so that no holder can make up a membership.
    pub(crate) entry: Blob,
    is_group: bool,
    is_private: bool,
    /// The multiaddrs of some holders, each with the member who has announced it.
    holders: Vec<(Account, String)>,
}

/// What only the old data directory can add.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Kept {
    name: String,
    psk: Option<Key>,
    keyring: Keyring,
}

fn commitment_in(stored: &StoredEntry) -> Option<[u8; 32]> {
    Some(Entry::grant_of(&stored.payload).ok()?.grant.successor_hash)
}

fn commitment_of(statement: &SignedSuccession) -> [u8; 32] {
    successor_hash(&statement.succession.successor, &statement.succession.salt)
}

/// What a node can say of a succession.
pub(crate) enum Finding {
    /// It has no entry of the account.
    Unknown,
    /// The account has first shown another commitment, so this one may be a thief's.
    Rival,
    NoMember,
    /// An entry of the membership, whose grant proves the succession.
    Member(Box<StoredEntry>),
}

/// Checks a succession against the commitment in the first entry that this node has stored of its account.
pub(crate) fn check(
    private: Private<'_>,
    row: &CommunityRow,
    state: &Community,
    statement: &SignedSuccession,
) -> Result<Finding> {
    let account = statement.succession.account;
    let commitment = commitment_of(statement);
    let mut all =
        private.community_entries(row, &Selection::Author(account, 0..=MAX_MILLIS), usize::MAX)?;
    let Some(first) = all.iter().min_by_key(|stored| stored.position) else {
        return Ok(Finding::Unknown);
    };
    if commitment_in(first) != Some(commitment)
        && private
            .commitment(account)?
            .is_none_or(|pin| pin.hash != commitment)
    {
        return Ok(Finding::Rival);
    }
    let stated = all
        .iter()
        .map(|stored| &stored.entry)
        .filter(|entry| EntryKind::of(entry) == EntryKind::Member);
    let has_left = stated
        .max_by_key(|entry| entry.version())
        .is_some_and(|entry| {
            matches!(
                entry.content.body,
                Body::Member {
                    presence: Presence::Left,
                    ..
                }
            )
        });
    all.retain(|stored| {
        (!state.is_private() || EntryKind::of(&stored.entry) == EntryKind::MemberKey)
            && state.can_be_inherited(&stored.entry)
    });
    all.sort_by_key(|stored| stored.payload.len());
    let found = all
        .into_iter()
        .find(|stored| !has_left && commitment_in(stored) == Some(commitment));
    Ok(found.map_or(Finding::NoMember, |stored| {
        Finding::Member(Box::new(stored))
    }))
}

/// The same for a `succeed` entry; `None` for any other.
pub(crate) fn check_entry(
    private: Private<'_>,
    row: &CommunityRow,
    state: &Community,
    entry: &Entry,
) -> Result<Option<Finding>> {
    let Body::Succeed { proof, .. } = &entry.content.body else {
        return Ok(None);
    };
    let statement = succession::read_claim(proof).ok();
    statement
        .map(|(statement, _)| check(private, row, state, &statement))
        .transpose()
}

/// What a successor can inherit of one log.
pub(crate) fn inheritance(
    private: Private<'_>,
    row: &CommunityRow,
    statement: &SignedSuccession,
) -> Result<Option<Inheritance>> {
    let written = Selection::Author(statement.succession.account, 0..=MAX_MILLIS);
    if private.community_entries(row, &written, 1)?.is_empty() {
        return Ok(None);
    }
    let Some(state) = ledger::state(private, row)? else {
        return Ok(None);
    };
    let Finding::Member(stored) = check(private, row, &state, statement)? else {
        return Ok(None);
    };
    let mut named = holders::announced(&state);
    // The old account's own computers are gone.
    named.retain(|holder| {
        holder.account != statement.succession.account || !holder.addresses.is_empty()
    });
    Ok(Some(Inheritance {
        entry: Blob(stored.payload),
        is_group: state.is_group(),
        is_private: state.is_private(),
        holders: named
            .iter()
            .take(NAMED_HOLDERS)
            .map(|holder| (holder.account, holder.address()))
            .collect(),
    }))
}

/// Notes the memberships of an account's data directory in that of its successor.
pub(crate) fn carry_over(
    old: Private<'_>,
    new: &Writer<'_>,
    statement: &SignedSuccession,
) -> Result<()> {
    let mut all = Vec::new();
    for Membership {
        id, shared, keys, ..
    } in Membership::all(old)?
    {
        let found = old
            .community(id)?
            .map_or(Ok(None), |row| inheritance(old, &row, statement))?;
        let name = Group::load(old, id.peer())?.map_or(shared.name, |group| group.name);
        all.extend(found.map(|found| {
            (
                found,
                Kept {
                    name,
                    psk: shared.psk,
                    keyring: keys.keyring,
                },
            )
        }));
    }
    new.put_setting(FROM_OLD_HOME, &all)
}

pub(crate) fn carried_over(private: Private<'_>) -> Result<Vec<(Inheritance, Kept)>> {
    Ok(private.setting(FROM_OLD_HOME)?.unwrap_or_default())
}

pub(crate) fn clear_carried_over(writer: &Writer<'_>) -> Result<()> {
    writer.remove_setting(FROM_OLD_HOME).map(drop)
}

impl Inheritance {
    /// Begins the successor's membership, unless it has had one. `peer` has named the log.
    pub(crate) fn adopt(
        self,
        writer: &Writer<'_>,
        identity: &Identity,
        statement: &SignedSuccession,
        kept: Kept,
        peer: Option<&str>,
        now: Millis,
    ) -> std::result::Result<(), CommunityError> {
        let Entry {
            author, content, ..
        } = Entry::verify(&self.entry.0)?;
        let grant = Entry::grant_of(&self.entry.0)?;
        let id = content.community;
        let mut adopted: Vec<GroupId> = writer.setting(ADOPTED)?.unwrap_or_default();
        if author != statement.succession.account
            || grant.grant.successor_hash != commitment_of(statement)
            || adopted.contains(&id)
            || Membership::load(writer.private(), id)?.is_some()
        {
            return Ok(());
        }
        adopted.push(id);
        writer.put_setting(ADOPTED, &adopted)?;

        let mut new = match self.is_group {
            true => Membership::of_group(id, &kept.name, now),
            false => Membership::new(id, &kept.name, now),
        };
        new.shared.is_private = self.is_private;
        new.shared.salt = Some(INHERITED);
        new.shared.parent = content.parent.map(|parent| parent.id);
        new.shared.psk = new.shared.psk.or(kept.psk);
        new.keys.keyring = kept.keyring;
        new.keys.owes_key = true;
        let (nodes, mirrors): (Vec<_>, Vec<_>) = self
            .holders
            .into_iter()
            .partition(|(_, address)| address.starts_with("/p2p/"));
        let mut addresses = Vec::from_iter(mirrors.into_iter().map(|(_, address)| address));
        let is_named = |peer: &&str| addresses.iter().any(|address| address.ends_with(peer));
        addresses.extend(
            peer.filter(|peer| !is_named(peer))
                .map(|peer| format!("/p2p/{peer}")),
        );
        new.set_addresses(addresses);
        new.offer(nodes);
        new.begin(writer.private())?;

        let mut editor = Editor::open(writer, identity, id, now)?;
        let public = match self.is_private && new.shared.psk.is_none() {
            true => Some(Recipient::of(&editor.device_secret()?, true)?),
            false => None,
        };
        let succeed = new.content(Body::Succeed {
            account: author,
            proof: succession::claim(statement, Some(&grant)),
            pass: content.pass,
            salt: content.salt,
            public,
        });
        let payload = succeed.sign(now, identity.grant.get(), &identity.device)?;
        editor
            .ledger
            .change_membership(|membership| membership.joining = Some(Blob(payload)))?;
        Ok(editor.ledger.describe_group()?)
    }
}

impl Editor<'_, '_> {
    /// Shuts out the account that the user has succeeded, unless they have. The device has all that a holder has.
    pub(crate) fn retire_predecessor(&mut self) -> std::result::Result<(), CommunityError> {
        if self.membership()?.shared.salt != Some(INHERITED) {
            return Ok(());
        }
        let own = self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::State))?;
        for stored in &own {
            if let Body::Succeed { account: old, proof, .. } = &stored.entry.content.body
                && !own.iter().any(|other| matches!(other.entry.content.body, Body::Retire { account, .. } if account == *old))
            {
                return self.retire(*old, proof);
            }
        }
        Ok(())
    }

    /// Shuts out an account that has moved. Its entries so far stay, and so do the claims of a group's heirs.
    pub(super) fn retire(
        &mut self,
        account: Account,
        proof: &[u8],
    ) -> std::result::Result<(), CommunityError> {
        let kept = self
            .ledger
            .select(&Selection::Author(account, 0..=MAX_MILLIS))?;
        let mut keep = Vec::from_iter(kept.iter().map(|stored| stored.entry.id));
        let state = ledger::state_entries(self.ledger.writer.private(), &self.ledger.row)?;
        let retired_before = self.state()?.retired.contains(&account);
        let claims = state
            .iter()
            .filter(|entry| retired_before && entry.content.body == Body::Claim {});
        keep.extend(claims.map(|entry| entry.id));
        let membership = self.membership()?;
        let content = |keep| {
            membership.content(Body::Retire {
                account,
                proof: proof.to_vec(),
                keep,
            })
        };
        self.sign(lists(&keep).into_iter().map(content).collect())
    }
}
