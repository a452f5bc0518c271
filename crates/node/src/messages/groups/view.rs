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
    reading::read::{self, ReadError},
};

/// A group chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ChatView {
    /// Its ID, which also names its conversation.
    pub id: Peer,
    /// Its name.
    pub name: String,
    /// The community that it is in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community: Option<Peer>,
    /// That community's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community_name: Option<String>,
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
    /// Whether they have to upgrade OurSpace before they get messages.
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
        let private = reader.private()?;
        let moved = successors::all(private)?.into_iter().filter(|one| {
            one.is_suspended()
                && (group.members.contains_key(&one.account)
                    || group.retired.contains(&one.account))
                && one
                    .successor
                    .is_none_or(|new| !group.members.contains_key(&new))
        });
        let mut members = Vec::new();
        for (&account, one) in group
            .members
            .iter()
            .filter(|(account, _)| !group.leaving.contains(account))
        {
            members.push(ChatMember {
                account,
                display_name: read::name(reader, account)?,
                admin: one.is_admin,
                joined: one.has_joined,
                needs_update: account != own
                    && one.awaited.is_some()
                    && (one.has_joined || readers::is_outdated(private, account, now)?),
            });
        }
        let parent = group.parent.map_or(Ok(None), |id| private.community(id))?;
        let inviter = group.invitation.as_ref().map(|one| one.from);
        Ok(Self {
            id: group.id.peer(),
            name: group.name.clone(),
            community: group.parent.map(|id| id.peer()),
            community_name: parent.map(|row| row.name),
            description: clean::text(&group.description),
            state: group.state(own),
            owner: group.owner,
            invited_by: group
                .members
                .get(&own)
                .and_then(|one| one.by)
                .or(inviter)
                .filter(|by| *by != own),
            picture: !group.picture.0.is_empty(),
            members,
            moved: moved
                .map(|one| MovedMember {
                    account: one.account,
                    successor: one.successor,
                })
                .collect(),
            other_handover: group.rival,
            awaits_approval: group.awaits_approval,
            refusal: group.refusal,
        })
    }
}
