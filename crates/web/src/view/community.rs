//! The view model for a post's place in a community.

use std::rc::Rc;

use ourspace_node::{
    communities::{CommunityView, InCommunity, MemberState},
    reading::read::ReadError,
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};

use super::{View, cached};

/// The community that a post is in, and what the user can do with the post there.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Within {
    pub(crate) place: InCommunity,
    pub(crate) is_moderated_by_user: bool,
    pub(crate) is_by_moderator: bool,
    pub(crate) is_pinned: bool,
    pub(crate) shut_out: Option<&'static str>,
}

/// The message key that says why the user is no longer a member, if they are not.
pub(crate) fn shut_out(community: &CommunityView) -> Option<&'static str> {
    match community.state {
        MemberState::Banned if community.private => Some("community-banned-private"),
        MemberState::Banned => Some("community-banned"),
        MemberState::NotAdmitted => Some("community-not-admitted"),
        _ => None,
    }
}

impl View<'_> {
    pub(crate) fn within(&self, account: Account, id: ItemId) -> Result<Option<Within>, ReadError> {
        let Some(place) = self.snapshot.community_of((account, id))? else {
            return Ok(None);
        };
        let load = || Ok(self.snapshot.community(place.id).ok().map(Rc::new));
        let community = cached(&self.communities, place.id, load)?;
        Ok(Some(Within {
            is_moderated_by_user: community
                .iter()
                .any(|one| one.state == MemberState::Moderator),
            is_by_moderator: community
                .iter()
                .any(|one| one.moderators.contains(&account)),
            is_pinned: community
                .iter()
                .any(|one| one.pins.contains(&Target::Item(account, id))),
            shut_out: community.as_deref().and_then(shut_out),
            place,
        }))
    }
}
