//! Announces the seeded histories and the catalog's torrents, and adds recent ones to the catalog.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use ourspace_protocol::seams::{Swarm, SwarmKey};
use tokio::time::{Instant, sleep};

use super::{
    error::{Result, blocking},
    server::Server,
    source::{Source, Sources},
};

/// The time between announcements of a key. DHT nodes forget it after about half an hour.
const INTERVAL: Duration = Duration::from_secs(25 * 60);
/// The pause after a failure.
const RETRY: Duration = Duration::from_secs(10);
/// The pause while nothing is due.
const POLL: Duration = Duration::from_millis(500);
/// Histories and torrents that are announced.
const HISTORIES: usize = 128;
const TORRENTS: usize = 128;
/// The newest posts of each feed whose audio and video are listed, and the files in all.
const RECENT_POSTS: usize = 50;
const RECENT_FILES: usize = 256;

/// Keeps the announcements fresh, one at a time, for ever.
pub(super) async fn announce(server: &Server, swarm: &dyn Swarm) {
    let mut due: BTreeMap<SwarmKey, Instant> = BTreeMap::new();
    loop {
        due.retain(|_, at| *at > Instant::now());
        let Some(key) = keys(server).find(|key| !due.contains_key(key)) else {
            sleep(POLL).await;
            continue;
        };
        if swarm.announce(key, server.port).await {
            due.insert(key, Instant::now() + INTERVAL);
        } else {
            due.insert(key, Instant::now() + RETRY * 2);
            sleep(RETRY).await;
        }
    }
}

/// The keys by priority: the user's history and magnet links come first.
fn keys(server: &Server) -> impl Iterator<Item = SwarmKey> {
    let library = server.library();
    let mut histories = library.all();
    let mut catalog = server.torrents.catalog();
    histories.retain(|_, kept| kept.is_public);
    let own = histories.remove_entry(&library.own);
    catalog.sort_by_key(|listed| !listed.shared);
    catalog.truncate(TORRENTS);
    let (shared, recent): (Vec<_>, Vec<_>) = catalog.into_iter().partition(|it| it.shared);
    let torrent = |listed: super::torrents::Listed| SwarmKey::Torrent(listed.infohash);
    let own = own.map(|(account, _)| SwarmKey::Account(account));
    (own.into_iter().chain(shared.into_iter().map(torrent)))
        .chain(histories.into_keys().take(HISTORIES).map(SwarmKey::Account))
        .chain(recent.into_iter().map(torrent))
}

/// Lists each history's bundle and recent recordings, so that their magnet links work while the
/// node that made the link is offline.
pub(super) async fn list_recent(server: &Server) -> Result<()> {
    let sources = Arc::clone(&server.torrents.sources);
    for source in blocking(move || recent(&sources)).await? {
        if !server
            .torrents
            .catalog()
            .iter()
            .any(|it| it.source == source)
        {
            server.torrents.list(source, false).await?;
        }
    }
    Ok(())
}

fn recent(sources: &Sources) -> Result<Vec<Source>> {
    let mut bundles = Vec::new();
    let mut files = Vec::new();
    let public = sources
        .library
        .all()
        .into_iter()
        .filter(|(_, it)| it.is_public);
    for (account, kept) in public.take(HISTORIES) {
        bundles.push(Source::bundle(&kept.history.manifest));
        let reader = sources.library.home.store().read()?;
        for post in reader.timeline(account, None, RECENT_POSTS)? {
            let attached = post.attachments.into_iter().map(|it| it.file);
            for file in attached.filter(|file| !file.mime.starts_with("image/")) {
                let path = file.path;
                files.push((post.date, Source::Media { account, path }));
            }
        }
    }
    files.sort();
    let files = files.into_iter().rev().map(|(_, source)| source);
    bundles.extend(
        files
            .filter(|it| sources.is_available(it))
            .take(RECENT_FILES),
    );
    Ok(bundles)
}
