//! Groups as the CLI and the API show them (`spec/schemas/chat.json`).

use ourspace_protocol::{
    account::Account, feed::clean, host::invitation::Denial, limits, time::Millis, tox::Peer,
    web_links,
};
use ourspace_store::Reader;
use ourspace_text::fold::{fold, is_unspaced};
use schemars::JsonSchema;
use serde::Serialize;

use super::state::{ChatState, Group};
use crate::{
    identity::successors,
    messages::readers,
    people::links::AcceptedLink,
    reading::read::{self, ReadError},
};

/// A group chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ChatView {
    /// Its ID, which also names its conversation.
    pub id: Peer,
    /// Its name.
    pub name: String,
    /// What its admins say about it, as plain text; may be empty.
    pub description: String,
    /// The user's place in it.
    pub state: ChatState,
    /// Its owner, once that is known.
    pub owner: Option<Account>,
    /// The account that added the user.
    pub invited_by: Option<Account>,
    /// Whether it has a picture.
    pub picture: bool,
    /// Its members by address, including those who are invited. Empty until the list has arrived.
    pub members: Vec<ChatMember>,
    /// The members who have moved to a successor that is not in the group yet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub moved: Vec<MovedMember>,
    /// An admin whom the previous owner also handed the group to. Of two handovers, the earlier counts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_handover: Option<Account>,
    /// Whether the user has used a link, and an admin has yet to approve that.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaits_approval: bool,
    /// Why the link that the user has used lately did not admit them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<Denial>,
}

/// A member whose key was reported lost or stolen, and who gets no more messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MovedMember {
    /// The old account.
    pub account: Account,
    /// The new one, once the move is verified.
    pub successor: Option<Account>,
}

/// A member of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ChatMember {
    /// The account.
    pub account: Account,
    /// Its name; may be empty.
    pub display_name: String,
    /// Whether they can change the group.
    pub admin: bool,
    /// False while they are only invited.
    pub joined: bool,
    /// Whether they have to upgrade OurSpace before they can join.
    pub needs_update: bool,
}

/// Whether a character beside a name would make it part of a longer word.
fn continues_word(c: char) -> bool {
    unicode_ident::is_xid_continue(c) && c != '_' && !is_unspaced(c)
}

/// The length in `text` and the folded form of the longest of some folded names that it starts with.
fn longest_name(text: &str, names: &[String]) -> Option<(usize, String)> {
    let mut longest = None;
    for (at, c) in text.char_indices().take(limits::LINE_BYTES) {
        let (start, rest) = text.split_at(at + c.len_utf8());
        let start = fold(start);
        if start.is_empty() || !names.iter().any(|name| name.starts_with(&start)) {
            break;
        }
        if names.contains(&start) && !rest.starts_with(continues_word) {
            longest = Some((text.len() - rest.len(), start));
        }
    }
    longest
}

impl ChatView {
    /// Each `@Name` of a member outside the links of a text, whatever its case and accents. The longest
    /// name counts, and equal ones share a range.
    #[must_use]
    pub fn mentions(&self, text: &str) -> Vec<(std::ops::Range<usize>, Account)> {
        const MAX_MENTIONS: usize = 100;
        let mut all = Vec::new();
        if !text.contains('@') {
            return all;
        }
        let names = Vec::from_iter(self.members.iter().map(|one| fold(&one.display_name)));
        let links = web_links::find(text);
        for (at, _) in text.match_indices('@').take(MAX_MENTIONS) {
            let is_linked = links.iter().any(|link| link.range.contains(&at));
            if is_linked || text[..at].ends_with(continues_word) {
                continue;
            }
            let Some((length, name)) = longest_name(&text[at + 1..], &names) else {
                continue;
            };
            let named = self.members.iter().zip(&names);
            let named = named.filter(|(_, other)| **other == name);
            all.extend(named.map(|(one, _)| (at..at + 1 + length, one.account)));
        }
        all
    }

    pub(crate) fn new(
        reader: &Reader<'_>,
        own: Account,
        now: Millis,
        group: &Group,
    ) -> Result<Self, ReadError> {
        let roster = &group.roster;
        // The heir of an ownerless group is shown as its owner, even before their device has signed the claim.
        let owner = roster
            .heir()
            .filter(|_| roster.is_ownerless())
            .or(roster.owner);
        let moved = successors::all(reader.private()?)?
            .into_iter()
            .filter(|one| {
                one.is_suspended()
                    && (group.has(one.account) || roster.retired.contains(&one.account))
                    && one.successor.is_none_or(|new| !roster.known.contains(&new))
            });
        let mut members = Vec::new();
        for (&account, one) in &roster.members {
            members.push(ChatMember {
                account,
                display_name: read::name(reader, account)?,
                admin: roster.is_admin(account) || owner == Some(account),
                joined: one.joined,
                needs_update: !one.joined && readers::is_outdated(reader.private()?, account, now)?,
            });
        }
        let link = match group.has(own) {
            true => None,
            false => AcceptedLink::of_group(reader.private()?, group.id)?,
        };
        Ok(Self {
            description: clean::text(group.description()),
            awaits_approval: group.state(own) == ChatState::Joined
                && link.as_ref().is_some_and(|link| link.awaits_approval),
            refusal: link.and_then(|link| link.denial),
            id: group.id.peer(),
            name: group.name().to_owned(),
            state: group.state(own),
            owner,
            moved: moved
                .map(|one| MovedMember {
                    account: one.account,
                    successor: one.successor,
                })
                .collect(),
            other_handover: roster.rival.filter(|one| roster.is_admin(*one)),
            invited_by: group.inviter(own).filter(|by| *by != own),
            picture: roster.picture.is_some_and(|(_, is_set)| is_set),
            members,
        })
    }
}
