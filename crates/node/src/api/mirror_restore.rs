//! Restores an account from the backup on its mirror, with nothing but the recovery phrase (spec 15.11).
//!
//! A temporary node without keys follows the account, and asks every peer that has its feed.

use std::{
    cmp::Reverse,
    collections::BTreeSet,
    fs::{self, File},
    io::Write as _,
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_platform::task::sleep;
use ourspace_platform::task::{may_block, on_thread};
use ourspace_protocol::{
    account::Account,
    feed::state::FeedState as _,
    grant::Grant,
    host::{
        Blob, PairingCode, Response,
        backup::{Descriptor, LOG_BYTES, MAX_BACKUPS, PART_BYTES, Position, Query},
    },
    time::Millis,
};
use ourspace_store::Follow;
use ourspace_wallet::SecretKey;
use url::Url;
use zeroize::Zeroizing;

use super::Node;
use crate::{
    account::returning,
    blog::website::hosted::Hosted,
    home::Home,
    hosting::{self, HostCall, HostError, KeptBackup, NodeAddresses, server::PUBLIC_SERVER},
    reading::read::ReadError,
    recovery::backup::{
        OldDevice, Restored,
        for_mirror::{self, Download},
        increments::Increments,
    },
    sync::tor,
};

type Result<T> = std::result::Result<T, HostError>;

const SEARCH_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the search goes on for a newer backup on another mirror.
const SETTLE: Duration = Duration::from_secs(3);
/// How soon a peer is asked again.
const REPEAT: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_secs(1);
/// The attempts for each part, so that a long download survives a restart of the mirror.
const ATTEMPTS: u32 = 5;
/// How often a download starts again with a newer backup.
const RESTARTS: u32 = 3;

/// Starts the node of a data directory. It runs until the guard beside it is dropped.
pub type NodeRunner = dyn Fn(&Path) -> Result<(Box<dyn Send>, Arc<Node>)> + Send + Sync;

/// What the user has entered.
pub struct MirrorRestore {
    /// The key of the recovery phrase.
    pub key: SecretKey,
    /// The new password of the account key.
    pub password: Zeroizing<String>,
    /// The mirror's domain name, a URL there or any of its pairing codes; `None` to search.
    pub mirror: Option<String>,
    /// The device whose backup to take.
    pub device: Option<Account>,
    /// Whether to connect only through Tor.
    pub tor_only: bool,
    pub old_device: OldDevice,
}

impl std::fmt::Debug for MirrorRestore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("MirrorRestore")
    }
}

#[derive(Clone)]
struct Mirror {
    peer: String,
    addresses: Vec<String>,
}

struct Found {
    mirror: Mirror,
    descriptor: Descriptor,
    grant: Grant,
    /// The descriptor of the backup's last increment.
    last: Option<Descriptor>,
}

impl Found {
    /// The backup's descriptor, with the date and the message count of its last increment.
    fn summary(&self) -> Descriptor {
        self.descriptor.clone().extended_by(self.last.as_ref())
    }
}

impl MirrorRestore {
    /// Restores into `home`, and also returns the backups of the other devices. `progress` gets the downloaded and the total bytes.
    pub async fn run(
        self,
        home: &Path,
        runner: Arc<NodeRunner>,
        now: Millis,
        progress: impl Fn(u64, u64) + Send + Sync + 'static,
    ) -> Result<(Restored, Vec<KeptBackup>)> {
        if !may_block() {
            let home = home.to_owned();
            return on_thread(async move || self.run(&home, runner, now, progress).await).await;
        }
        for_mirror::check_free(home)?;
        let absolute = std::path::absolute(home)?;
        let above = absolute.parent().unwrap_or(home);
        fs::create_dir_all(above)?;
        let folder = tempfile::tempdir()?;
        self.prepare(folder.path(), now)?;
        let (download, others) = {
            let (_running, node) = runner(folder.path())?;
            let (chosen, others) = self.choose(self.search(&node).await?)?;
            let download = self.download_current(&node, chosen, above, &progress);
            (download.await?, others)
        };
        let restored = for_mirror::restore(
            home,
            download,
            &self.key,
            &self.password,
            now,
            self.old_device,
        )?;
        tor::restrict(&Home::open(home)?, self.tor_only)?;
        returning::hold(home, self.key);
        Ok((restored, others))
    }

    fn prepare(&self, path: &Path, now: Millis) -> Result<()> {
        hosting::init(path)?;
        let home = Home::open(path)?;
        tor::restrict(&home, self.tor_only)?;
        Ok(home.store().write(|writer| {
            if self.mirror.is_none() {
                writer.put_follow(&Follow {
                    quiet: true,
                    text_only: true,
                    ..Follow::new(self.key.address(), now)
                })?;
                // Any node that keeps the feed may be the mirror.
                writer.open_feed(self.key.address(), true)?;
            }
            writer.put_setting(PUBLIC_SERVER, &false)
        })?)
    }

    async fn ask(&self, node: &Node, mirror: &Mirror, query: Query) -> Result<Vec<Blob>> {
        let own: NodeAddresses = node.host_call(HostCall::Addresses)?;
        let response: Option<Response> = node
            .host_request(HostCall::Send {
                peer: mirror.peer.clone(),
                trusted: mirror.addresses.clone(),
                reported: Vec::new(),
                request: query.sign((&own.peer, &mirror.peer), |digest| {
                    self.key.sign_digest(digest)
                }),
            })
            .await?;
        Ok(response.ok_or(HostError::Unreachable)?.data)
    }

    /// The descriptors of the account's backups, or of their last increments.
    async fn descriptors(
        &self,
        node: &Node,
        mirror: &Mirror,
        increments: bool,
    ) -> Result<Vec<(Descriptor, Grant)>> {
        let query = Query {
            increments,
            ..Query::default()
        };
        let all = self
            .ask(node, mirror, query)
            .await?
            .into_iter()
            .take(MAX_BACKUPS);
        Ok(all
            .filter_map(|one| Descriptor::verify(&one.0))
            .filter(|(one, grant)| {
                grant.account == self.key.address() && one.extends.is_some() == increments
            })
            .collect())
    }

    async fn list(&self, node: &Node, mirror: &Mirror) -> Result<Vec<Found>> {
        let backups = self.descriptors(node, mirror, false).await?;
        let increments = match backups.is_empty() {
            true => Vec::new(),
            false => self.descriptors(node, mirror, true).await?,
        };
        let found = |(descriptor, grant): (Descriptor, Grant)| {
            let extends_it = |one: &Position| one.backup == descriptor.hash;
            let last = increments.iter().find(|(one, signer)| {
                signer.device == grant.device && one.extends.as_ref().is_some_and(extends_it)
            });
            Found {
                mirror: mirror.clone(),
                last: last.map(|(one, _)| one.clone()),
                descriptor,
                grant,
            }
        };
        Ok(backups.into_iter().map(found).collect())
    }

    async fn search(&self, node: &Node) -> Result<Vec<Found>> {
        if let Some(text) = &self.mirror {
            return self.list(node, &locate(node, text).await?).await;
        }
        let account = self.key.address();
        let mut deadline = Instant::now() + SEARCH_TIMEOUT;
        let mut asked = BTreeSet::new();
        let mut found = Vec::new();
        node.daemon().find(account, Vec::new());
        let mut repeat = Instant::now() + REPEAT;
        while Instant::now() < deadline {
            sleep(PAUSE).await;
            if repeat < Instant::now() {
                repeat += REPEAT;
                asked.clear();
            }
            let profile = node
                .home()
                .store()
                .read()?
                .feed(account)?
                .profile()
                .map_err(ReadError::from)?;
            let website = Hosted::of(&profile)
                .url
                .filter(|url| asked.insert(url.clone()));
            let website = match website {
                Some(url) => locate(node, &url).await.ok(),
                None => None,
            };
            let peers: Vec<String> = node.host_request(HostCall::Providers(account)).await?;
            let providers = peers
                .into_iter()
                .filter(|peer| asked.insert(peer.clone()))
                .map(|peer| Mirror {
                    peer,
                    addresses: Vec::new(),
                });
            let mirrors = Vec::from_iter(website.into_iter().chain(providers));
            for mirror in mirrors {
                if deadline <= Instant::now() {
                    break;
                }
                // Most of these peers are followers, which do not respond.
                found.extend(self.list(node, &mirror).await.unwrap_or_default());
            }
            if !found.is_empty() {
                deadline = deadline.min(Instant::now() + SETTLE);
            }
        }
        Ok(found)
    }

    /// Chooses the requested device's backup, or else the newest, and lists the others.
    ///
    /// Fails if the newest does not cover all others, because its device may lack the user's history.
    fn choose(&self, mut all: Vec<Found>) -> Result<(Found, Vec<KeptBackup>)> {
        let mut seen = BTreeSet::new();
        all.sort_by_key(|one| Reverse((one.grant.epoch, one.summary().created)));
        all.retain(|one| seen.insert(one.grant.device));
        let mut list = Vec::from_iter(all.iter().map(|one| KeptBackup {
            device: one.grant.device,
            created: one.summary().created,
            size: one.descriptor.size,
            messages: one.summary().messages,
        }));
        let newest = all
            .first()
            .ok_or(HostError::NoBackup(self.key.address()))?
            .summary();
        let position = match self.device {
            Some(device) => list.iter().position(|one| one.device == device),
            None => all
                .iter()
                .all(|one| newest.covers(&one.summary()))
                .then_some(0),
        };
        let Some(position) = position else {
            return Err(HostError::WhichBackup(list));
        };
        list.remove(position);
        Ok((all.swap_remove(position), list))
    }

    /// Downloads a backup. Starts again if the device replaces it meanwhile, which also deletes the increments.
    async fn download_current(
        &self,
        node: &Node,
        mut found: Found,
        folder: &Path,
        progress: &(dyn Fn(u64, u64) + Sync),
    ) -> Result<Download> {
        let mut restarts = 0;
        loop {
            let file = self.download(node, &found, folder, progress).await?;
            let log = self.download_increments(node, &found, folder).await?;
            let mut current = self.list(node, &found.mirror).await?.into_iter();
            let newer = current.find(|one| {
                one.grant.device == found.grant.device
                    && one.descriptor.created > found.descriptor.created
            });
            match newer {
                Some(newer) if restarts < RESTARTS => found = newer,
                _ => {
                    let last = found.last.and_then(|one| one.extends);
                    let count = last.map_or(0, |position| position.number);
                    return Ok(Download {
                        increments: Increments::read(
                            log,
                            found.grant.device,
                            &found.descriptor,
                            count,
                        )?,
                        descriptor: found.descriptor,
                        file,
                    });
                }
            }
            restarts += 1;
        }
    }

    async fn download(
        &self,
        node: &Node,
        found: &Found,
        folder: &Path,
        progress: &(dyn Fn(u64, u64) + Sync),
    ) -> Result<File> {
        let mut file = tempfile::tempfile_in(folder)?;
        let size = found.descriptor.size;
        for offset in (0..size).step_by(PART_BYTES as usize) {
            progress(offset, size);
            file.write_all(&self.part(node, found, offset, false).await?)?;
        }
        Ok(file)
    }

    /// Downloads the log of increments, which ends with a short part.
    async fn download_increments(&self, node: &Node, found: &Found, folder: &Path) -> Result<File> {
        let mut log = tempfile::tempfile_in(folder)?;
        let limit = found.last.as_ref().map_or(0, |_| LOG_BYTES);
        for offset in (0..limit).step_by(PART_BYTES as usize) {
            let part = self.part(node, found, offset, true).await?;
            log.write_all(&part)?;
            if (part.len() as u64) < PART_BYTES {
                break;
            }
        }
        Ok(log)
    }

    async fn part(
        &self,
        node: &Node,
        found: &Found,
        offset: u64,
        increments: bool,
    ) -> Result<Vec<u8>> {
        let query = Query {
            device: Some(found.grant.device),
            offset,
            increments,
        };
        for attempt in 0..ATTEMPTS {
            sleep(PAUSE * attempt).await;
            let data = self.ask(node, &found.mirror, query).await;
            if let Some(part) = data.ok().and_then(|mut data| data.pop()) {
                return Ok(part.0);
            }
        }
        Err(HostError::Unreachable)
    }
}

async fn locate(node: &Node, text: &str) -> Result<Mirror> {
    if text.to_ascii_lowercase().contains("ourspace-mirror:") {
        let PairingCode {
            peer, addresses, ..
        } = text.parse()?;
        return Ok(Mirror { peer, addresses });
    }
    let text = text.trim();
    let url = Url::parse(&format!(
        "https://{}",
        text.split_once("://").map_or(text, |(_, rest)| rest)
    ))
    .ok();
    let Some((url, domain)) = url.as_ref().and_then(|url| Some((url, url.domain()?))) else {
        return Err(HostError::Other(
            "expected the mirror's domain name, or any of its pairing codes".to_owned(),
        ));
    };
    let peer: String = node
        .host_request(HostCall::PeerAt(url.origin().ascii_serialization()))
        .await?;
    Ok(Mirror {
        addresses: vec![format!(
            "/dns/{domain}/tcp/{}/tls/ws/p2p/{peer}",
            url.port().unwrap_or(443)
        )],
        peer,
    })
}
