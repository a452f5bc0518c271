//! Has a new device use the mirror that the account's record lists, so that strangers do not find it instead.

use std::{sync::Arc, time::Duration};

use ourspace_platform::IN_BROWSER;

use super::run_offloaded;
use crate::{
    api::Node,
    hosting::{
        HostError,
        client::{self, Host},
    },
    identity::device_trust,
};

const MIN_INTERVAL: Duration = Duration::from_millis(500);
const RETRY_INTERVAL: Duration = Duration::from_secs(60);

impl Node {
    pub(super) async fn watch_listed_mirror(self: &Arc<Self>) {
        let mut watcher = self
            .home()
            .changes()
            .watch_store(MIN_INTERVAL)
            .ignoring_messages();
        watcher.set_dormant(true);
        loop {
            let node = Arc::clone(self);
            if run_offloaded(Box::pin(async move { node.adopt_listed_mirror().await }))
                .await
                .is_none()
            {
                tokio::time::sleep(RETRY_INTERVAL).await;
                continue;
            }
            watcher.wait().await;
        }
    }

    async fn adopt_listed_mirror(&self) -> Result<(), HostError> {
        let reader = self.home().store().read()?;
        if IN_BROWSER
            || device_trust::has_had_mirror(reader.private()?)?
            || !client::hosts(&reader)?.is_empty()
            || self.home().is_tor_only()?
        {
            return Ok(());
        }
        let heads = reader.heads(self.account())?;
        let mut locations = heads
            .newest()
            .into_iter()
            .flat_map(|head| &head.record().locations);
        let Some(mut host) = locations.find_map(|one| Host::listed(one)) else {
            return Ok(());
        };
        let (request, _) = host.request(&reader, self.account())?;
        drop(reader);
        host.response = self.send_to_host(&host, &request).await?;
        let peer = host.peer.clone();
        // The user may have paired meanwhile.
        Ok(self
            .home()
            .store()
            .write(|writer| client::update(writer, &peer, |old| old.or(Some(host))))?)
    }
}
