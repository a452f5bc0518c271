//! Finds out whether a stalled bootstrap is due to the system clock.
//!
//! arti reports that only after it has heard from many relays, and may not if their certificates
//! seem expired. Here one relay's word is enough, because it only selects a message.

use std::time::Duration;

use arti_client::TorClientConfig;
use tokio::{sync::watch, time::sleep};
use tor_chanmgr::ChannelUsage;
use tor_guardmgr::GuardMgrConfig as _;
use tor_proto::ClockSkew;

use super::Client;

/// The pause before the first check, and between later ones.
const FIRST_CHECK: Duration = Duration::from_secs(3);
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// Tor works with a smaller difference.
const TOLERANCE: Duration = Duration::from_secs(3600);

/// Keeps `evidence` up to date, for ever. It is `None` unless the clock seems wrong.
pub(super) async fn watch(
    client: Client,
    config: TorClientConfig,
    evidence: watch::Sender<Option<String>>,
) {
    sleep(FIRST_CHECK).await;
    for round in 0.. {
        let skew = match client.bootstrap_status().ready_for_traffic() {
            true => None,
            false => Box::pin(measure(&client, &config, round)).await,
        };
        evidence.send_replace(skew.and_then(describe));
        sleep(CHECK_INTERVAL).await;
    }
}

/// Asks one of the hosts that a bootstrap starts with: the bridges, if there are any.
async fn measure(client: &Client, config: &TorClientConfig, round: usize) -> Option<ClockSkew> {
    let channels = client.chanmgr().ok()?;
    let opened = if config.bridges_enabled() {
        let bridge = config.bridges().iter().cycle().nth(round)?;
        channels.get_or_launch(bridge, ChannelUsage::Dir).await
    } else {
        let relays: Vec<_> = config.fallbacks().iter().collect();
        let relay = *relays.get(round.checked_rem(relays.len())?)?;
        channels.get_or_launch(relay, ChannelUsage::Dir).await
    };
    match opened {
        Ok((channel, _)) => Some(channel.clock_skew()),
        Err(error) => error.clock_skew(),
    }
}

fn describe(skew: ClockSkew) -> Option<String> {
    let (skew, direction) = match skew.if_above(TOLERANCE) {
        ClockSkew::Slow(skew) => (skew, "behind"),
        ClockSkew::Fast(skew) => (skew, "ahead of"),
        ClockSkew::None => return None,
    };
    let hours = skew.as_secs().saturating_add(1800) / 3600;
    Some(format!("it is about {hours} h {direction} a Tor relay's"))
}
