//! Access control for reads of a log (spec 19.7).

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    community::{Body, CONVERTED, Community, Entry},
};
use ourspace_protocol::{
    grant::Grant,
    host::{
        community::{Access, Proof, Response},
        invitation::Denial,
    },
};
use ourspace_store::{CommunityRow, Private, Selection, StoreError, StoredEntry};

use super::{
    ledger,
    paging::{page, payloads},
    parents::is_listed,
};

type Result<T> = std::result::Result<T, StoreError>;

/// The appointment that an entry is under.
fn appointment_of(entry: &Entry) -> Option<MessageId> {
    match &entry.content.body {
        Body::Converted(signed) => signed.under,
        _ => entry.content.under,
    }
}

/// A peer that calls or subscribes.
pub(crate) struct Caller {
    pub(crate) peer: String,
    /// The grant of its device, if it has sent a valid proof.
    pub(crate) grant: Option<Grant>,
}

impl Caller {
    /// `peers` are the IDs of the caller and of this node.
    pub(crate) fn new(peers: (&str, &str), proof: Option<&Proof>) -> Self {
        Self {
            peer: peers.0.to_owned(),
            grant: proof.and_then(|proof| proof.verify(peers)),
        }
    }

    /// `state` is the log's. Until a holder has that, it has nothing to hide.
    pub(crate) fn access(
        &self,
        private: Private<'_>,
        row: &CommunityRow,
        state: Option<&Community>,
    ) -> Result<Access> {
        if !row.is_served
            && private
                .device_peers()?
                .iter()
                .all(|(_, own)| *own != self.peer)
        {
            return Ok(Access::NotFound);
        }
        let Some(state) = state.filter(|state| state.is_private()) else {
            return Ok(Access::Granted);
        };
        let device = self.grant.iter().filter(|grant| !state.is_revoked(grant));
        // A mirror has no account, and reads for the member who has announced it.
        let announcers = state
            .holders
            .iter()
            .filter(|((_, peer), one)| *peer == self.peer && !one.addresses.is_empty());
        for account in device
            .map(|grant| grant.account)
            .chain(announcers.map(|((account, _), _)| *account))
        {
            if is_listed(private, row, state, account)? {
                return Ok(Access::Granted);
            }
        }
        let requests = self.keys(private, row)?;
        Ok(
            match requests.iter().any(|one| state.awaits_approval(&one.entry)) {
                true => Access::Pending,
                false => Access::Refused,
            },
        )
    }

    /// The `member_key` entries of the caller's account, whether or not they count.
    fn keys(&self, private: Private<'_>, row: &CommunityRow) -> Result<Vec<StoredEntry>> {
        let select = |grant: &Grant| {
            private.community_entries(row, &Selection::KeysOf(grant.account), usize::MAX)
        };
        self.grant.as_ref().map_or(Ok(Vec::new()), select)
    }

    /// Adds the decision that has shut the caller out, and the appointments that it needs. So it does not have to trust the holder.
    pub(crate) fn explain(
        &self,
        private: Private<'_>,
        row: &CommunityRow,
        response: &mut Response,
    ) -> Result<()> {
        let Some((grant, state)) = self.grant.as_ref().zip(ledger::state(private, row)?) else {
            return Ok(());
        };
        let keys = self.keys(private, row)?;
        let newest = keys.iter().max_by_key(|one| one.position);
        if state.bans.contains_key(&grant.account)
            || newest.is_some_and(|one| state.is_declined(&one.entry))
        {
            response.denial = response.denial.or(Some(Denial::Declined));
        }
        let links = BTreeSet::from_iter(
            keys.iter()
                .filter_map(|one| Some(one.entry.content.pass?.link)),
        );
        let all = private.community_entries(row, &Selection::StateLog(0), usize::MAX)?;
        let unproven = newest.filter(|one| !state.proves_membership(&one.entry));
        if let Some(pass) = unproven.and_then(|one| one.entry.content.pass)
            && all
                .iter()
                .any(|one| one.entry.content.body == Body::Revoke { link: pass.link })
        {
            response.denial = response.denial.or(Some(Denial::Revoked));
        }
        let salt = newest.and_then(|one| one.entry.content.salt);
        let old_removal = state
            .converted
            .as_ref()
            .and_then(|roster| roster.former.get(&grant.account))
            .filter(|_| salt.is_none_or(|salt| salt == CONVERTED));
        // A ban says more than a departure or the end of a link, which may have come later.
        let weight = |entry: &Entry| match &entry.content.body {
            Body::Ban { account, ends, .. }
                if *account == grant.account
                    && (state.bans.contains_key(account)
                        || salt.is_some_and(|salt| ends.contains(&salt))) =>
            {
                Some(2)
            }
            Body::Retire { account, .. } if *account == grant.account => Some(2),
            Body::Leave {} if (entry.author, entry.content.salt) == (grant.account, salt) => {
                Some(1)
            }
            Body::Converted(_) if old_removal.is_some_and(|old| old.operation == entry.id) => {
                Some(1)
            }
            Body::Revoke { link } if links.contains(link) => Some(0),
            _ => None,
        };
        let weighed = all
            .iter()
            .filter_map(|one| Some((weight(&one.entry)?, one)));
        let mut grounds = Vec::from_iter(
            weighed
                .max_by_key(|(weight, _)| *weight)
                .map(|(_, one)| one),
        );
        // A ban of a moderator counts only after their dismissals, and a retirement after its `succeed`.
        let is_dismissal = |one: &&StoredEntry| match one.entry.content.body {
            Body::Succeed { account, .. } => account == grant.account,
            Body::Dismiss { appointment, .. } => state
                .appointments
                .get(&appointment)
                .is_some_and(|one| one.account == grant.account),
            _ => false,
        };
        if !grounds.is_empty() {
            grounds.extend(all.iter().filter(is_dismissal));
        }
        let mut at = 0;
        while let Some(under) = grounds.get(at).map(|one| appointment_of(&one.entry)) {
            let is_new = |one: &&StoredEntry| {
                Some(one.entry.id) == under
                    && grounds.iter().all(|known| known.entry.id != one.entry.id)
            };
            let appointment = all.iter().find(is_new);
            grounds.extend(appointment);
            at += 1;
        }
        grounds.sort_by_key(|one| one.position);
        response.entries = payloads(page(grounds.into_iter().cloned().collect()));
        Ok(())
    }
}
