//! Stores a community's history on a mirror that is stopped.

use std::{path::Path, sync::Arc};

use anyhow::{Context as _, Result, bail};
use ourspace_bench::place::Clock;
use ourspace_e2ee::{community::Entry, group::GroupId, invitation::Invitation};
use ourspace_node::{Home, api::Node};
use ourspace_protocol::host::{Blob, call::Reply, community::Action};
use ourspace_testkit::crowd::Crowd;
use ourspace_wallet::SecretKey;

use super::Size;

pub(super) fn run(mirror: &Path, link: &str, size: Size) -> Result<GroupId> {
    let invitation = Invitation::find(link).context("no link")?;
    let id = invitation.group.as_ref().context("no community")?.0;
    let node = Node::new(Arc::new(Home::open(mirror)?), Arc::new(Clock))?;
    let call = |action| match serde_json::from_slice(&node.communities().serve("", id.0, &action))?
    {
        Reply::Community(response) if response.rejection.is_none() => Ok(response.entries),
        reply => bail!("{reply:?}"),
    };
    let state = call(Action::Log {
        after: 0,
        only_state: true,
    })?;
    let state: Vec<_> = state
        .iter()
        .map(|one| Entry::verify(&one.0))
        .collect::<Result<_, _>>()?;
    let link_key = SecretKey::from_bytes(&invitation.ticket.link_key().0)?;
    let crowd = Crowd::new(&invitation, &link_key, &state, size.members);
    for page in Vec::from_iter(crowd.history(size.posts, node.now()).map(Blob)).chunks(200) {
        call(Action::Put(page.to_vec()))?;
    }
    Ok(id)
}
