//! The requests that lead an account to a group's log (spec 16.3).

use ourspace_e2ee::{
    chat::MessageId,
    group::{GroupId, MAX_NAME, Pass},
    request::Request,
};
use ourspace_protocol::{
    account::Account, feed::clean, hash::sha256, host::addresses_of, link::is_peer, time::Millis,
};
use ourspace_store::{Private, StoreError};

use super::{ChatState, Group, Invitation, state::Asker};

/// The most unanswered invitations, in all and from one account.
const MAX_INVITATIONS: (usize, usize) = (20, 5);
/// The most holders that are taken from one request, and that wait to be tried.
pub(crate) const MAX_HOLDERS: usize = 3;
const MAX_OFFERED: usize = 16;
/// The most people outside a group who are told its holders at a time.
const MAX_ASKERS: usize = 8;

fn peer_of(address: &str) -> &str {
    address.rsplit('/').next().unwrap_or_default()
}

/// The invitations of all groups, each with its recipient and a name that changes with what it offers.
pub(in crate::messages) fn all(
    private: Private<'_>,
    own: Account,
) -> Result<Vec<(Account, String, Request)>, StoreError> {
    let mut all = Vec::new();
    for group in Group::all(private)? {
        let Some(holders) = &group.holders else {
            continue;
        };
        let peers = String::from_iter(holders.iter().map(|one| peer_of(one)));
        for (to, salt) in group.recipients(own) {
            let version = sha256(&[peers.as_bytes(), &salt.0].concat());
            let name = format!(
                "{}/{}",
                group.id.peer(),
                data_encoding::HEXLOWER.encode(&version[..8])
            );
            let is_member = group.members.contains_key(&to);
            let request = Request::Invitation {
                group: group.id,
                name: if is_member {
                    group.name.clone()
                } else {
                    String::new()
                },
                salt,
                holders: holders.clone(),
                pass: group.pass.filter(|_| !group.has_log),
                parent: group.parent,
            };
            all.push((to, name, request));
        }
    }
    Ok(all)
}

/// A received invitation.
pub(in crate::messages) struct Received {
    pub(in crate::messages) id: GroupId,
    pub(in crate::messages) name: String,
    pub(in crate::messages) from: Account,
    pub(in crate::messages) salt: MessageId,
    pub(in crate::messages) holders: Vec<String>,
    pub(in crate::messages) pass: Option<Pass>,
    pub(in crate::messages) parent: Option<GroupId>,
}

impl Received {
    /// Stores it, unless it is answered. False if it is over the limits.
    pub(in crate::messages) fn store(
        self,
        private: Private<'_>,
        own: Account,
        now: Millis,
    ) -> Result<bool, StoreError> {
        let Self { id, from, salt, .. } = self;
        if Group::is_taken(private, id)? {
            return Ok(false);
        }
        let name = clean::line(&self.name, MAX_NAME).unwrap_or_default();
        let mut group =
            Group::load(private, id.peer())?.unwrap_or(Group::new(id, &name, ChatState::Left));
        let is_valid = |address: &String| {
            let peer = peer_of(address);
            is_peer(peer)
                && (*address == format!("/p2p/{peer}")
                    || !addresses_of(peer, vec![address.clone()]).is_empty())
        };
        let holders = self.holders.into_iter().filter(is_valid).take(MAX_HOLDERS);
        let sender = group.members.get(&from).copied();
        let is_answered = group.ended.contains(&salt);
        match group.state {
            ChatState::Left | ChatState::Removed if is_answered || name.is_empty() => {
                return Ok(true);
            }
            ChatState::Left | ChatState::Removed if !has_room(private, from)? => return Ok(false),
            ChatState::Left | ChatState::Removed => {
                group.state = ChatState::Invited;
                group.name = name;
                group.refusal = None;
                group.parent = self.parent;
                group.invitation = Some(Invitation { from, salt });
            }
            // Only those whom the group knows can change what the user has, or lead them to other holders.
            _ if sender.is_none()
                && group.invitation.as_ref().is_none_or(|old| old.from != from) =>
            {
                if let Some(pass) = self.pass.filter(|pass| pass.is_for(id, from, 0))
                    && group.members.get(&own).is_some_and(|one| one.is_admin)
                {
                    let asker = Asker {
                        account: from,
                        salt,
                        link: pass.link,
                        holders: holders.collect(),
                    };
                    group.askers.retain(|one| one.account != from);
                    group.askers.insert(0, asker);
                    group.askers.truncate(MAX_ASKERS);
                }
                return group.save(private, own, now).map(|()| true);
            }
            _ if !is_answered && !name.is_empty() && sender.is_none_or(|one| one.is_admin) => {
                group.invitation = Some(Invitation { from, salt })
            }
            _ => {}
        }
        group.offered.retain(|(other, _)| *other != from);
        group.offered.splice(..0, holders.map(|one| (from, one)));
        group.offered.truncate(MAX_OFFERED);
        group.save(private, own, now).map(|()| true)
    }
}

/// Whether another invitation from an account is within the limits.
fn has_room(private: Private<'_>, from: Account) -> Result<bool, StoreError> {
    let mut open = Group::all(private)?;
    open.retain(|one| one.state == ChatState::Invited);
    let theirs = open
        .iter()
        .flat_map(|one| &one.invitation)
        .filter(|one| one.from == from);
    Ok(open.len() < MAX_INVITATIONS.0 && theirs.count() < MAX_INVITATIONS.1)
}
