//! Keeps links in step with their mirrors.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{group::LinkMirror, link_keys::ShortLink};
use ourspace_protocol::host::{
    Refusal,
    call::{AnonymousCall, Reply, SignedCall},
    invitation::{LinkId, MAX_WATCHED, Offer, Version, Watch},
};

use super::Result;
use crate::{
    handle::Invitations,
    hosting::{
        HostError, MirrorAddress,
        client::{
            self,
            link_client::{self, CALL_TIMEOUT, MAX_ROUNDS, Plan},
        },
    },
    people::links::{AcceptedLink, ManagedLink},
};

/// The links that a device watches on one mirror.
pub(crate) struct Watched {
    pub(crate) mirror: MirrorAddress,
    pub(crate) links: Vec<Watch>,
}

impl Invitations<'_> {
    /// Where a link's mirror is. Its addresses come from another member, unless it is one of the user's own.
    fn address_of(self, mirror: &LinkMirror) -> Result<MirrorAddress> {
        let mut hosts = client::hosts(&self.0.home().store().read()?)?.into_iter();
        Ok(match hosts.find(|host| host.peer == mirror.peer) {
            Some(host) => host.address(),
            None => MirrorAddress {
                peer: mirror.peer.clone(),
                trusted: Vec::new(),
                reported: mirror.addresses.clone(),
            },
        })
    }

    fn plan(self, id: &LinkId) -> Result<Option<Plan>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        Ok(private
            .document::<ManagedLink>(id)?
            .and_then(|link| link_client::plan(&link, self.0.now())))
    }

    /// Exchanges what is due about a link with its mirror. `is_outdated` says that the mirror has changes.
    pub(super) async fn sync_link(self, id: LinkId, mut is_outdated: bool) -> Result<()> {
        for _ in 0..MAX_ROUNDS {
            let is_forced = std::mem::take(&mut is_outdated);
            let Some(plan) = self.plan(&id)?.filter(|plan| plan.is_due || is_forced) else {
                break;
            };
            let mirror = self.address_of(&plan.mirror)?;
            if let Some(offer) = plan.offer.clone() {
                self.register(&mirror, offer).await?;
                if self.plan(&id)?.is_none_or(|plan| !plan.is_due) {
                    break;
                }
            }
            let call = AnonymousCall::Sync(plan.sync.clone());
            let reply = self.0.call_mirror(&mirror, &call, CALL_TIMEOUT).await?;
            let now = self.0.now();
            self.write(|_, writer| match reply {
                Reply::Log(log) => Ok(link_client::apply(writer.private(), now, &plan, &log)?),
                Reply::Denied(_) => Ok(link_client::note_missing(writer.private(), &id, &plan)?),
                _ => Err(HostError::from(Refusal::Other).into()),
            })?;
        }
        Ok(())
    }

    /// Has a mirror keep a link, and stores its short form. A link that the mirror refuses keeps only its long form.
    async fn register(self, mirror: &MirrorAddress, offer: Offer) -> Result<()> {
        let id = offer.id;
        let call = SignedCall::Offer(offer);
        let origin = match self.0.call_as_user(mirror, &call, CALL_TIMEOUT).await {
            Ok(Reply::Offered { origin }) => origin,
            Err(HostError::Refused(refusal)) if refusal != Refusal::Other => {
                return self.update(&id, |link| link.hosted.is_final = true);
            }
            Err(error) => return Err(error.into()),
            Ok(_) => return Err(HostError::from(Refusal::Other).into()),
        };
        let hosts = client::hosts(&self.0.home().store().read()?)?;
        let host = hosts.iter().find(|host| host.peer == mirror.peer);
        let origin = origin.or_else(|| host?.page_origin());
        self.update(&id, |link| {
            link.hosted.version = None;
            if let Some(issued) = &mut link.issued {
                let secret = issued.ticket.short_secret();
                let short = origin.map(|origin| ShortLink { origin, secret });
                issued.is_registered = true;
                // The origin is the mirror's word, and must not turn the link into something else.
                issued.url = short
                    .filter(|short| ShortLink::find(&short.encode()).as_ref() == Some(short))
                    .map(|short| short.encode());
            }
        })
    }

    /// The peer IDs of the mirrors that this device has to ask or watch about links.
    pub(crate) fn mirrors(self) -> Result<BTreeSet<String>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let plans = link_client::plans(private, None, self.0.now())?;
        let accepted = private.documents::<AcceptedLink>()?.into_iter();
        let managed = plans.into_iter().map(|plan| plan.mirror.peer);
        Ok(managed
            .chain(accepted.flat_map(|link| link.mirrors.into_keys()))
            .collect())
    }

    fn pending_at(self, peer: &str) -> Result<(Vec<Plan>, Vec<AcceptedLink>)> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut accepted = private.documents::<AcceptedLink>()?;
        accepted.retain(|link| link.group.is_none() && link.mirrors.contains_key(peer));
        let plans = link_client::plans(private, Some(peer), self.0.now())?;
        Ok((plans, accepted))
    }

    /// Does all that is due on one mirror, given the versions that it has reported. Returns what to watch there.
    pub(crate) async fn sync_mirror(
        self,
        peer: &str,
        versions: &BTreeMap<LinkId, Version>,
    ) -> Result<Option<Watched>> {
        let is_outdated = |watch: Watch| {
            versions
                .get(&watch.id)
                .is_some_and(|one| watch.is_behind(*one))
        };
        let (plans, accepted) = self.pending_at(peer)?;
        let mut result = Ok(());
        for link in accepted {
            if watch_of(&link).is_none_or(is_outdated) || self.is_overdue(&link) {
                result = result.and(self.retry(link, peer).await);
            }
        }
        for plan in plans {
            let is_outdated = plan.watch.is_some_and(is_outdated);
            if result.is_ok() && (plan.is_due || is_outdated) {
                result = self.sync_link(plan.sync.id, is_outdated).await;
            }
        }
        result?;
        let (plans, accepted) = self.pending_at(peer)?;
        let mirror = match (plans.first(), accepted.first()) {
            (Some(plan), _) => self.address_of(&plan.mirror)?,
            (None, Some(link)) => super::join::address_of(link, peer),
            (None, None) => return Ok(None),
        };
        let managed = plans.iter().filter_map(|plan| plan.watch);
        let links = accepted.iter().filter_map(watch_of).chain(managed);
        Ok(Some(Watched {
            mirror,
            links: links.take(MAX_WATCHED).collect(),
        }))
    }
}

/// What to watch while the user waits for approval.
fn watch_of(link: &AcceptedLink) -> Option<Watch> {
    link.version.map(|version| Watch {
        id: link.id,
        log: version.log,
        requests: None,
    })
}
