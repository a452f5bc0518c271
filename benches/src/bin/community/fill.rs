//! Stores a community's history on a mirror that is stopped.

use std::{path::Path, sync::Arc};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::place::Clock;
use ourspace_e2ee::{group::GroupId, invitation::Invitation};
use ourspace_node::{Home, api::Node};
use ourspace_protocol::host::{
    Blob,
    community::{Action, Call},
};
use ourspace_testkit::crowd::Crowd;
use ourspace_wallet::SecretKey;

use super::Size;

pub(super) fn run(mirror: &Path, link: &str, size: Size) -> Result<GroupId> {
    let invitation = Invitation::find(link).context("no link")?;
    let id = invitation.group.as_ref().context("no community")?.0;
    let node = Node::new(Arc::new(Home::open(mirror)?), Arc::new(Clock))?;
    let reader = node.home().store().read()?;
    let private = reader.private()?;
    let row = private.community(id)?.context("not stored")?;
    let state = private.community_entries(&row, &ourspace_store::Selection::State, usize::MAX)?;
    let state = Vec::from_iter(state.into_iter().map(|one| one.entry));
    drop(reader);
    let link_key = SecretKey::from_bytes(&invitation.ticket.link_key().0)?;
    let crowd = Crowd::new(&invitation, &link_key, &state, size.members);
    let proof = Some(crowd.proof());
    let all = Vec::from_iter(crowd.history(size.posts, node.now()).map(Blob));
    let (first, rest) = all.split_at(1);
    for page in [first].into_iter().chain(rest.chunks(200)) {
        let call = Call {
            id: id.0,
            proof: proof.clone(),
            action: Action::Put(page.to_vec()),
        };
        let response = node
            .communities()
            .serve(("", ""), &call)
            .context("no response")?;
        ensure!(response.rejection.is_none(), "{response:?}");
    }
    Ok(id)
}
