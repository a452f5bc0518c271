//! An in-process swarm of real OurSpace nodes.

use std::{sync::Arc, time::Instant};

use anyhow::{Context as _, Result};
use ourspace_p2p::Status;
use ourspace_protocol::announcement::Announcement;
use ourspace_sim::real::{Net, Transport, mean, total};

use super::{DELAY, IHAVE_WINDOW, Spread};

/// Broadcasts every announcement and measures its propagation.
pub(crate) async fn measure(nodes: usize, all: &[Arc<Announcement>]) -> Result<Spread> {
    let first = all.first().context("no news")?;
    let mut net = Net::start(nodes, Transport::Memory(DELAY)).await?;
    let links = mean(&net.rest().await?, |one| one.peers.len());
    net.follow(first.record().record().account).await;
    let mut pieces = Vec::new();
    for news in all {
        pieces.push(measure_broadcast(&mut net, Arc::clone(news)).await?);
    }
    net.stop().await;
    Ok(Spread {
        links,
        ..Spread::of(&pieces)
    })
}

/// Measures an idle period, then one broadcast for the same duration.
async fn measure_broadcast(net: &mut Net, announcement: Arc<Announcement>) -> Result<Spread> {
    let idle = net.status().await?;
    tokio::time::sleep(IHAVE_WINDOW).await;
    let before = net.status().await?;
    let begin = Instant::now();
    let arrivals = net.spread(announcement).await?;
    // IHAVE traffic continues briefly. Match the window used for idle bytes.
    tokio::time::sleep(IHAVE_WINDOW.saturating_sub(begin.elapsed())).await;
    let status = net.status().await?;
    let grown = |from: &[Status], to: &[Status], what| (total(to, what) - total(from, what)) as f64;
    let silent = grown(&idle, &before, "memory_bytes_in");
    let came = grown(&before, &status, "memory_bytes_in");
    let nodes = net.len() as f64;
    let last = arrivals.iter().map(|one| one.after).fold(0.0, f64::max);
    let [lookups, ended] = ["queries", "connections_surplus"].map(|of| grown(&idle, &status, of));
    println!(
        "a piece: all have it after {last:.0} ms, beside {lookups} lookups and {ended} hang-ups"
    );
    Ok(Spread {
        after: arrivals.iter().map(|one| one.after).collect(),
        copies: grown(&before, &status, "news_received") / (nodes - 1.0),
        bytes: (came - silent) / nodes,
        idle: silent / nodes,
        links: 0.0,
    })
}
