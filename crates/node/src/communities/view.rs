//! Communities as the CLI and the API show them (`spec/schemas`).

use std::collections::BTreeMap;

use ourspace_e2ee::{
    community::{Body, ChatLink, Community, Entry, Posting, Presence},
    group::GroupId,
};
use ourspace_protocol::{
    account::Account,
    feed::model::Target,
    host::{community::Rejection, invitation::Denial},
    time::{MAX_MILLIS, Millis},
    tox::Peer,
};
use ourspace_store::{CommunityRow, EntryKind, Private, Reader, Selection, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    items, ledger,
    membership::{Membership, NotificationLevel},
    page, parents,
    progress::HolderState,
};
use crate::{
    messages::{ChatState, groups::Group},
    reading::read::{self, ReadError},
};

/// Which members may post.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum PostingMode {
    /// All of them.
    #[default]
    Members,
    /// All, but a newcomer's posts are held until a moderator has approved them once.
    Approved,
    /// Only moderators. The others reply, like and vote.
    Moderators,
}

impl From<PostingMode> for Posting {
    fn from(mode: PostingMode) -> Self {
        match mode {
            PostingMode::Members => Self::Members,
            PostingMode::Approved => Self::Approved,
            PostingMode::Moderators => Self::Moderators,
        }
    }
}

/// The user's standing in a community.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MemberState {
    /// This device has yet to reach a node that keeps the community, or a moderator has yet to let you in.
    Joining,
    /// The link has not admitted them.
    Refused,
    Member,
    Moderator,
    /// Their link was revoked before a moderator saw them join. They can read a public community.
    NotAdmitted,
    /// They can only read, and in a private community nothing new.
    Banned,
}

/// A group chat that a community lists.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChatEntry {
    /// Its name.
    pub name: String,
    /// An invitation to it.
    pub link: String,
}

ourspace_store::redacted_debug!(ChatEntry);

/// A chat inside a community.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ChildChat {
    /// Its ID.
    pub id: Peer,
    /// Its name.
    pub name: String,
    /// Whether you are in it.
    pub joined: bool,
    /// Whether any member can find and join it.
    pub listed: bool,
}

/// A community that the user is in.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct CommunityView {
    /// Its ID.
    pub id: Peer,
    /// Its name.
    pub name: String,
    /// Whether it is end-to-end encrypted.
    pub private: bool,
    /// Whether this device lacks the key of some posts. It gets that when another member is online.
    pub awaits_key: bool,
    /// Whether a moderator has yet to let you in.
    pub awaits_approval: bool,
    /// Its description and rules, as plain text; may be empty.
    pub rules: String,
    /// Whether it has a picture.
    pub picture: bool,
    /// Which members may post.
    pub posting: PostingMode,
    /// Its moderators, the most senior first.
    pub moderators: Vec<Account>,
    /// The banned accounts.
    pub banned: Vec<Account>,
    /// Its pinned posts.
    pub pins: Vec<Target>,
    /// The group chats that it lists.
    pub chats: Vec<ChatEntry>,
    /// The chats inside it that you are in or can join, by name.
    pub child_chats: Vec<ChildChat>,
    /// Its web page on your mirror.
    pub page: Option<String>,
    /// Whether its web pages have a Join button whose link still admits people.
    pub join_button: bool,
    /// Your standing.
    pub state: MemberState,
    /// Why your link has not admitted you.
    pub refusal: Option<Denial>,
    /// Whether its posts are in your home timeline.
    pub in_home: bool,
    /// What you are notified of.
    pub notifications: NotificationLevel,
    /// Whether you have chosen to be in its list of members.
    pub shown: bool,
    /// Whether this device has fetched its whole history.
    pub has_history: bool,
    /// How many other nodes and mirrors this device has reached for it, as of its last attempts.
    pub holders: usize,
    /// How many entries of this device's no other node has yet.
    pub unsent: usize,
    /// Why a holder has not stored the last of those.
    pub rejection: Option<Rejection>,
    /// For a moderator: how many posts and replies are held, and members who have only liked or voted.
    pub held: usize,
    /// For a moderator: how many people ask to join.
    pub requests: usize,
}

impl CommunityView {
    /// What a new post's view would say of it.
    #[must_use]
    pub fn place(&self) -> InCommunity {
        InCommunity {
            id: self.id,
            name: self.name.clone(),
            private: self.private,
            held: false,
        }
    }

    /// Whether the user may start a thread.
    #[must_use]
    pub fn may_post(&self) -> bool {
        self.state == MemberState::Moderator
            || self.state == MemberState::Member && self.posting != PostingMode::Moderators
    }
}

/// A listed member of a community.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct CommunityMember {
    /// Their account.
    pub account: Account,
    /// Their name, which may be empty.
    pub display_name: String,
    /// Whether they are a moderator.
    pub moderator: bool,
}

/// The community that an item is in.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub struct InCommunity {
    /// Its ID.
    pub id: Peer,
    /// Its name.
    pub name: String,
    /// Present if it is end-to-end encrypted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub private: bool,
    /// Present while the item waits for a moderator's approval.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub held: bool,
}

pub(crate) fn standing(
    state: Option<&Community>,
    membership: &Membership,
    own: Account,
) -> MemberState {
    let probe = membership.probe(own);
    match state {
        _ if membership.denial.is_some() => MemberState::Refused,
        Some(state) if state.is_moderator(own) => MemberState::Moderator,
        Some(state) if state.bans.contains_key(&own) => MemberState::Banned,
        Some(state) if membership.joining.is_none() => match state.proves_membership(&probe) {
            true => MemberState::Member,
            false if state.awaits_approval(&probe) => MemberState::Joining,
            false => MemberState::NotAdmitted,
        },
        _ => MemberState::Joining,
    }
}

fn moderators(state: &Community) -> Vec<Account> {
    let mut all = Vec::from_iter(state.appointments.values().filter(|one| one.is_active()));
    all.sort_by_key(|one| one.rank);
    let mut accounts = Vec::new();
    for one in all {
        accounts.extend((!accounts.contains(&one.account)).then_some(one.account));
    }
    accounts
}

fn child_chats(
    private: Private<'_>,
    own: Account,
    state: &Community,
) -> Result<Vec<ChildChat>, StoreError> {
    let chat = |id: GroupId, name: &str, joined| {
        (
            id,
            ChildChat {
                id: id.peer(),
                listed: state.listed.contains_key(&id),
                name: name.to_owned(),
                joined,
            },
        )
    };
    let mut all = BTreeMap::from_iter(
        state
            .listed
            .iter()
            .map(|(id, listing)| chat(*id, &listing.name, false)),
    );
    for group in Group::all(private)?
        .iter()
        .filter(|group| group.parent == Some(state.id))
    {
        if let state @ (ChatState::Joined | ChatState::Invited) = group.state(own) {
            all.extend([chat(group.id, &group.name, state == ChatState::Joined)]);
        }
    }
    let mut all = Vec::from_iter(all.into_values());
    all.sort_by_cached_key(|chat| chat.name.to_lowercase());
    Ok(all)
}

pub(crate) fn community(
    reader: &Reader<'_>,
    own: Account,
    membership: &Membership,
    row: &CommunityRow,
    now: Millis,
) -> Result<CommunityView, StoreError> {
    let private = reader.private()?;
    let state = ledger::state(private, row)?;
    let stated = Selection::AuthorKind(own, EntryKind::Member);
    let stated = private.community_entries(row, &stated, usize::MAX)?;
    let stated = stated
        .into_iter()
        .map(|one| one.entry)
        .max_by_key(Entry::version);
    let mut holders = private.documents::<HolderState>()?;
    holders.retain(|one| one.is_reachable && one.progress.contains_key(&row.id));
    let rejection = |one: &HolderState| one.progress.get(&row.id)?.rejection;
    let is_dropped = |one: &mut HolderState| rejection(one) == Some(Rejection::Dropped);
    let was_dropped = holders.extract_if(.., is_dropped).count() > 0 && holders.is_empty();
    let mut view = CommunityView {
        id: row.id.peer(),
        name: membership.shared.name.clone(),
        private: membership.shared.is_private,
        awaits_key: false,
        awaits_approval: membership.awaits_approval,
        rules: String::new(),
        picture: false,
        posting: PostingMode::Members,
        moderators: Vec::new(),
        banned: Vec::new(),
        pins: Vec::new(),
        chats: Vec::new(),
        child_chats: Vec::new(),
        page: None,
        join_button: false,
        state: standing(state.as_deref(), membership, own),
        refusal: membership.denial,
        in_home: membership.shared.in_home,
        notifications: membership.shared.notifications,
        shown: matches!(
            stated.map(|one| one.content.body),
            Some(Body::Member {
                presence: Presence::Shown,
                ..
            })
        ),
        has_history: membership.backfill.is_none(),
        holders: holders.len(),
        unsent: private.count_community_entries(row, &Selection::Local(row.delivered))?,
        rejection: (holders.iter().find_map(rejection))
            .or(was_dropped.then_some(Rejection::Dropped)),
        held: 0,
        requests: 0,
    };
    let Some(state) = state else {
        return Ok(view);
    };
    view.private = state.is_private();
    view.awaits_key = membership.keys.locked_after.is_some()
        && matches!(view.state, MemberState::Member | MemberState::Moderator);
    if state.is_moderator(own) {
        view.held = items::held(private, row)?.len();
        let requests = requests(private, row, &state)?;
        view.requests =
            std::collections::BTreeSet::from_iter(requests.iter().map(|entry| entry.author)).len();
    }
    view.posting = match state.posting(MAX_MILLIS) {
        Posting::Members => PostingMode::Members,
        Posting::Approved => PostingMode::Approved,
        Posting::Moderators => PostingMode::Moderators,
    };
    view.join_button = page::join_link(private, row, &state, now)?.is_some();
    view.moderators = moderators(&state);
    view.banned = state.bans.keys().copied().collect();
    view.banned.retain(|account| state.is_ousted(*account));
    view.picture = !state.picture.is_empty();
    for &(account, id) in &state.pins {
        let is_shown = private
            .item((account, id))?
            .is_some_and(|one| one.community() == Some(row.id));
        view.pins
            .extend(is_shown.then_some(Target::Item(account, id)));
    }
    let chat = |one: ChatLink| ChatEntry {
        name: one.name,
        link: one.link,
    };
    view.chats = state.chats.iter().cloned().map(chat).collect();
    if matches!(view.state, MemberState::Member | MemberState::Moderator) {
        view.child_chats = child_chats(private, own, &state)?;
    }
    view.rules.clone_from(&state.rules);
    if !state.name.is_empty() {
        view.name.clone_from(&state.name);
    }
    Ok(view)
}

/// The listed members: moderators first, then by name.
pub(crate) fn members(
    reader: &Reader<'_>,
    row: &CommunityRow,
) -> Result<Vec<CommunityMember>, ReadError> {
    let private = reader.private()?;
    let mut entries = ledger::state_entries(private, row)?;
    let Some(state) = Community::of(row.id, &entries) else {
        return Ok(Vec::new());
    };
    for selection in [Selection::Members, Selection::MemberKeys] {
        let stored = private.community_entries(row, &selection, usize::MAX)?;
        entries.extend(stored.into_iter().map(|one| one.entry));
    }
    let mut entries = items::decrypted(private, row, entries)?;
    entries.sort_by_key(|one| one.date);
    let signed = entries
        .iter()
        .filter_map(|one| Some((one.author, one.content.name.as_ref()?)));
    let signed = BTreeMap::from_iter(signed);
    let mut all = Vec::new();
    for (account, stated) in state.members(&entries) {
        let known = Some(read::name(reader, account)?).filter(|name| !name.is_empty());
        all.push(CommunityMember {
            account,
            display_name: known
                .or(signed.get(&account).copied().cloned())
                .unwrap_or(stated),
            moderator: state.is_moderator(account),
        });
    }
    all.sort_by_cached_key(|one| (!one.moderator, one.display_name.to_lowercase()));
    Ok(all)
}

/// The requests to join that wait for approval, without those of people whom another link has admitted since.
pub(crate) fn requests(
    private: Private<'_>,
    row: &CommunityRow,
    state: &Community,
) -> Result<Vec<Entry>, StoreError> {
    let mut all = Vec::new();
    for stored in private.community_entries(row, &Selection::Requests, usize::MAX)? {
        if !parents::is_listed(private, row, state, stored.entry.author)? {
            all.push(stored.entry);
        }
    }
    Ok(all)
}
