//! Friends and audiences as the CLI and the API show them (`spec/schemas`).

use crate::home::catch_up::CatchUp;
use crate::reading::item_ref;
use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::feed::model::ItemId;
use ourspace_protocol::{account::Account, time::rfc3339};
use ourspace_store::{CarrierState, Private, PrivateItem, Reader, StoreError};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    FriendState, pending,
    receive::REQUESTS_DROPPED,
    roster::{self, Roster},
};
use crate::{
    identity::successors,
    reading::read::{self, ReadError},
};

/// A friend, or a request in either direction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FriendView {
    /// The other account.
    pub account: Account,
    /// The state of the friendship.
    pub state: FriendState,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// When the user added them (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub since: Option<String>,
    /// Whether they may read your posts for friends from before that.
    pub history: bool,
    /// Whether no other node has taken the user's request yet.
    pub waiting: bool,
    /// Whether a revoked device added them, to friends or to a group, or a restored list has them. They
    /// get no new keys for that audience until the user confirms them.
    pub unconfirmed: bool,
    /// Present and true if the account has moved, and so gets no new keys.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub moved: bool,
}

/// An audience that the user can post to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AudienceView {
    /// `friends`, or the name of a group.
    pub name: String,
    /// Its members, including friends who have yet to accept.
    pub members: Vec<Account>,
}

/// Counts of encrypted data that was not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FriendStats {
    /// Encrypted items in your and your friends' feeds that are malformed, forged or failed
    /// authentication.
    pub invalid: u64,
    /// Carriers of friends that are for other readers, or whose key has not arrived.
    pub locked: u64,
    /// Friend requests that were invalid, from blocked accounts, or over the limit.
    pub dropped_requests: u64,
}

/// The audience of an encrypted item, as far as the user knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Audience {
    /// All friends of the thread's author.
    Friends,
    /// Some of them. Only the user's own groups have a name.
    Group(Option<String>),
}

impl Audience {
    /// The value in JSON: `friends`, the name of the user's group, or `group`.
    #[must_use]
    pub fn label(&self) -> &str {
        match self {
            Self::Friends => "friends",
            Self::Group(name) => name.as_deref().unwrap_or("group"),
        }
    }
}

pub(crate) fn audience_of(
    private: Private<'_>,
    own: Account,
    row: &PrivateItem,
) -> Result<Audience, StoreError> {
    let audience = match row.root == (row.author, row.item.id) {
        true => row.audience,
        false => private
            .item(row.root)?
            .map_or(row.audience, |root| root.audience),
    };
    if audience == AudienceId::FRIENDS {
        return Ok(Audience::Friends);
    }
    let mut groups = roster::groups(private)?
        .into_iter()
        .chain(private.groups()?);
    let group = groups.find(|group| row.root.0 == own && group.id == audience);
    Ok(Audience::Group(group.map(|group| group.name)))
}

/// Friends and requests, by state and name; `only` restricts it to one account.
pub(crate) fn friends(
    reader: &Reader<'_>,
    own: Account,
    only: Option<Account>,
) -> Result<Vec<FriendView>, ReadError> {
    let private = reader.private()?;
    let roster = Roster::load(private, own)?;
    let mut all = Vec::new();
    for (account, state) in roster.accounts() {
        if only.is_some_and(|only| only != account) || reader.denies_account(account)? {
            continue;
        }
        let mine = roster.membership(account, AudienceId::FRIENDS);
        all.push(FriendView {
            account,
            state,
            display_name: read::name(reader, account)?,
            since: mine.map(|mine| rfc3339(mine.since)),
            history: mine.is_some_and(|mine| mine.history),
            waiting: state == FriendState::Requested && is_waiting(private, account)?,
            unconfirmed: roster.is_unconfirmed(account),
            moved: successors::suspension(private, account)?.is_some(),
        });
    }
    all.sort_by_cached_key(|one| (one.state, one.display_name.to_lowercase()));
    Ok(all)
}

fn is_waiting(private: Private<'_>, account: Account) -> Result<bool, StoreError> {
    // Without an entry, another of the user's devices sends the request.
    Ok(
        match pending::get(private, account)?.map(|entry| entry.request) {
            Some(Some(sent)) => !private.is_request_held(account, sent.sender)?,
            Some(None) => true,
            None => false,
        },
    )
}

/// The audience of all friends, then the groups.
pub(crate) fn audiences(
    private: Private<'_>,
    own: Account,
) -> Result<Vec<AudienceView>, StoreError> {
    let roster = Roster::load(private, own)?;
    let groups = roster::groups(private)?
        .into_iter()
        .map(|group| (group.id, group.name));
    let all = [(AudienceId::FRIENDS, "friends".to_owned())]
        .into_iter()
        .chain(groups);
    let view = |(id, name)| AudienceView {
        name,
        members: roster.members(id).map(|one| one.account).collect(),
    };
    Ok(all.map(view).collect())
}

pub(crate) fn stats(private: Private<'_>) -> Result<FriendStats, StoreError> {
    Ok(FriendStats {
        invalid: private.count_carriers(CarrierState::Invalid)?,
        locked: private.count_carriers(CarrierState::Locked)?,
        dropped_requests: private.setting(REQUESTS_DROPPED)?.unwrap_or(0),
    })
}

/// Whether the user's feed has encrypted data, but this device has neither its keys nor the friend list.
pub(crate) fn lacks_keys(private: Private<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(private.has_carrier(own, CarrierState::Locked)?
        && private.memberships()?.is_empty()
        && CatchUp::of(private).complete_epoch()?.is_none()
        && private.count_posts(own)? == 0)
}

/// An encrypted post of the user's that this device cannot read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct UnreadablePost {
    /// Its ID, by which it can be deleted.
    pub id: ItemId,
    /// When it was published (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
}

/// The user's encrypted posts, replies and likes that this device has no key for, newest first.
pub(crate) fn unreadable(
    private: Private<'_>,
    own: Account,
) -> Result<Vec<UnreadablePost>, StoreError> {
    let mut all = Vec::new();
    for id in private.carriers_of(own, CarrierState::Locked)? {
        let item = private
            .carrier((own, id))?
            .filter(item_ref::is_encrypted_post);
        all.extend(item.map(|item| UnreadablePost {
            id,
            date: rfc3339(item.date),
        }));
    }
    Ok(all)
}
