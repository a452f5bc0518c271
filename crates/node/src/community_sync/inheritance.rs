//! A successor finds the logs of its old account (spec 19.13).

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{
    host::{
        Blob,
        community::{Action, PAGE_BYTES, Response},
    },
    succession::SignedSuccession,
};
use ourspace_store::StoreError;

use super::{Result, peers::Holder};
use crate::{
    communities::{
        CommunityError,
        readers::Caller,
        succession::{self, Inheritance, Kept},
    },
    handle::Communities,
    home::mirrors,
    hosting::{HostCall, client, client::link_client::CALL_TIMEOUT},
    identity::{Identity, successors::Claim},
};

/// The most calls to one peer. An account has at most 300 logs.
const MAX_PAGES: usize = 30;

impl Communities<'_> {
    /// A holder's answer. Only the successor gets one.
    pub(super) fn list_inheritance(
        self,
        caller: &Caller,
        statement: &[u8],
        skip: u64,
    ) -> std::result::Result<Response, StoreError> {
        let mut response = Response::default();
        let Some(statement) = SignedSuccession::from_bytes(statement)
            .ok()
            .filter(|statement| {
                caller
                    .grant
                    .as_ref()
                    .is_some_and(|grant| grant.account == statement.succession.successor)
                    && Claim::new(statement, None).is_some()
            })
        else {
            return Ok(response);
        };
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut bytes = 0;
        for (row, at) in private.communities()?.iter().zip(0..) {
            if at < skip || !row.is_served {
                continue;
            }
            if let Some(found) = succession::inheritance(private, row, &statement)? {
                let json = serde_json::to_vec(&found).unwrap_or_default();
                bytes += json.len();
                if bytes > PAGE_BYTES && !response.entries.is_empty() {
                    response.next = at;
                    break;
                }
                response.entries.push(Blob(json));
            }
        }
        Ok(response)
    }

    fn adopt(
        self,
        statement: &SignedSuccession,
        found: Inheritance,
        kept: Kept,
        peer: Option<&str>,
    ) -> Result<()> {
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        match self.write(|writer| found.adopt(writer, &identity, statement, kept, peer, now)) {
            Err(error @ (CommunityError::TooMany | CommunityError::Chat(_))) => {
                tracing::warn!(%error, "could not continue a membership of the old account");
                Ok(())
            }
            result => result,
        }
    }

    /// Continues the memberships that the old data directory had.
    pub(crate) fn inherit_from_old_home(self, statement: &SignedSuccession) -> Result<()> {
        let all = succession::carried_over(self.0.home().store().read()?.private()?)?;
        if all.is_empty() {
            return Ok(());
        }
        for (found, kept) in all {
            self.adopt(statement, found, kept, None)?;
        }
        self.write(|writer| Ok(succession::clear_carried_over(writer)?))
    }

    /// The peers that may be told who the user is: a hidden node's mirrors, or else all that are connected.
    pub(crate) fn peers_to_ask(self) -> Result<Vec<String>> {
        let mut all = self.connected_peers();
        if mirrors::is_hidden(self.0.home())? {
            let hosts = client::hosts(&self.0.home().store().read()?)?;
            all.retain(|peer| hosts.iter().any(|host| host.peer == *peer));
        }
        Ok(all)
    }

    /// Continues the memberships that a connected peer knows of. Returns whether it has answered.
    pub(crate) async fn inherit_from(
        self,
        statement: &SignedSuccession,
        peer: &str,
    ) -> Result<bool> {
        let mut holder = Holder::new(peer);
        holder.private.insert(GroupId::default());
        let mut skip = 0;
        for _ in 0..MAX_PAGES {
            let action = Action::Inheritance {
                succession: Blob(statement.to_bytes()),
                skip,
            };
            let Ok(call) = self.call_for(&holder, GroupId::default(), action) else {
                return Ok(false);
            };
            let call = HostCall::CallHolders {
                holders: vec![(holder.address.clone(), call, CALL_TIMEOUT)],
                timeout: CALL_TIMEOUT,
            };
            let responses: Vec<Option<Response>> =
                self.0.host_request(call).await.unwrap_or_default();
            let Some(response) = responses.into_iter().flatten().next() else {
                return Ok(false);
            };
            for found in response
                .entries
                .iter()
                .filter_map(|json| serde_json::from_slice(&json.0).ok())
            {
                self.adopt(statement, found, Kept::default(), Some(peer))?;
            }
            if response.next <= skip {
                break;
            }
            skip = response.next;
        }
        Ok(true)
    }
}
