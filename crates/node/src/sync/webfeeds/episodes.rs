//! Downloads a podcast's newest episodes within its quota. Older ones remain links.

use std::{collections::HashSet, fs::File, io, io::Write as _};

use ourspace_import::chapters;
use ourspace_import::web::Episode;
use ourspace_protocol::{
    feed::{
        model::{Item, ItemId},
        set::Changes,
        state::FeedState as _,
    },
    limits,
    seams::{Web, WebAsk},
};
use ourspace_store::{Stage, StoreError, WebFeed};

use super::{address, error::WebFeedError, ingest::put};
use crate::{
    home::Home,
    publishing::{
        attach::{AttachError, Attacher, HEAD},
        import::CHAPTERS,
    },
    sync::mirror::{Quotas, Reservation, Space, evict_to_quota},
};

/// Number of recent posts whose episodes are downloaded.
const POSTS: usize = 3;
/// Size limits for an episode and its chapters file.
const BYTES: u64 = 1 << 30;
const CHAPTERS_BYTES: u64 = 1 << 20;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Fetched {
    pub(super) files: u64,
    /// Whether a download failed that may succeed on retry.
    pub(super) failed: bool,
}

/// Downloads the missing episodes of the newest posts.
pub(super) async fn fetch(
    home: &Home,
    web: &dyn Web,
    quotas: Quotas,
    feed: &WebFeed,
    episodes: &[Episode],
) -> Result<Fetched, WebFeedError> {
    let mut fetched = Fetched::default();
    let follow = home.store().read()?.follow(feed.account)?;
    let Some(follow) = follow.filter(|follow| !follow.text_only) else {
        return Ok(fetched);
    };
    let quota = follow.quota.unwrap_or(quotas.account);
    let mut posts: HashSet<ItemId> = HashSet::new();
    for episode in episodes {
        posts.insert(episode.id);
        if posts.len() > POSTS {
            break;
        }
        let Some(item) = without_files(home, feed, episode.id)? else {
            continue;
        };
        let post = (feed.account, episode.id);
        // Check space first, or every poll would download the episode and then evict it.
        let most = Space::of(home, feed.account, quota, quotas.total)?.at(item.date);
        // It exists three times until it is stored.
        let most = most.min(crate::home::disk::available(home.path()) / 3);
        if most == 0 || home.reservations().is_vain(post, most) {
            continue;
        }
        match download(home, web, feed, episode, most.min(BYTES)).await? {
            Outcome::File(file) => {
                let item = with_chapters(web, feed, episode, item).await;
                match attach(home, feed, item, file, quota, quotas.total)? {
                    true => fetched.files += 1,
                    false => home.reservations().came_in_vain(post, most),
                }
            }
            Outcome::InVain => home.reservations().came_in_vain(post, most),
            Outcome::Nothing => fetched.failed = true,
        }
    }
    Ok(fetched)
}

/// The newest version of a post, if no file was ever fetched for it.
fn without_files(home: &Home, feed: &WebFeed, id: ItemId) -> Result<Option<Item>, WebFeedError> {
    let reader = home.store().read()?;
    let versions = reader.feed(feed.account)?.versions(id)?;
    let newest = versions.into_iter().next();
    Ok(newest.filter(|item| item.attachments.is_empty()))
}

/// Adds the episode's chapters to its post, if they are hosted in a separate file.
async fn with_chapters(web: &dyn Web, feed: &WebFeed, episode: &Episode, mut item: Item) -> Item {
    let Some(url) = episode.chapters.as_deref() else {
        return item;
    };
    let ask = WebAsk {
        url: &address::with_login_of(&feed.at, url),
        accept: "application/json+chapters, application/json",
        etag: None,
        last_modified: None,
        limit: CHAPTERS_BYTES,
        private: feed.private && address::of_one_host(&feed.url, url),
    };
    let mut body = Vec::new();
    match web.fetch(ask, &mut body).await {
        Ok(answer) if answer.status == 200 => {
            let chapters = chapters::written(chapters::of_file(&body));
            item.more
                .extend(chapters.map(|chapters| (CHAPTERS.to_owned(), chapters)));
        }
        Ok(answer) => tracing::debug!(url, status = answer.status, "chapters are not available"),
        Err(error) => tracing::debug!(url, %error, "could not download chapters"),
    }
    item
}

/// The outcome of an episode download.
enum Outcome {
    /// The episode, as an anonymous temporary file in the data directory.
    File(File),
    /// The file exceeds the available space, or is not audio or video.
    InVain,
    Nothing,
}

/// Downloads an episode of up to `most` bytes.
async fn download(
    home: &Home,
    web: &dyn Web,
    feed: &WebFeed,
    episode: &Episode,
    most: u64,
) -> Result<Outcome, WebFeedError> {
    let failed = |error: io::Error| match error.kind() {
        io::ErrorKind::StorageFull => StoreError::Full.into(),
        _ => WebFeedError::Attach(AttachError::Read {
            path: home.path().to_owned(),
            source: error,
        }),
    };
    let file = tempfile::tempfile_in(home.path()).map_err(failed)?;
    let mut out = SniffingWriter {
        out: io::BufWriter::with_capacity(256 * 1024, file),
        head: Vec::new(),
        is_none: false,
    };
    let ask = WebAsk {
        url: &address::with_login_of(&feed.at, &episode.url),
        accept: "audio/*, video/*;q=0.9, */*;q=0.1",
        etag: None,
        last_modified: None,
        limit: most,
        private: feed.private && address::of_one_host(&feed.url, &episode.url),
    };
    match web.fetch(ask, &mut out).await {
        Ok(answer) if answer.status == 200 => {
            out.flush().map_err(failed)?;
            let file = out
                .out
                .into_inner()
                .map_err(|error| failed(error.into_error()))?;
            Ok(Outcome::File(file))
        }
        Ok(answer) => {
            tracing::debug!(
                url = episode.url,
                status = answer.status,
                "episode is not available"
            );
            Ok(Outcome::Nothing)
        }
        Err(error) => {
            tracing::debug!(url = episode.url, %error, "could not download an episode");
            Ok(match error.too_large || out.is_none {
                true => Outcome::InVain,
                false => Outcome::Nothing,
            })
        }
    }
}

/// A writer that sniffs the file type and aborts the download if it is not media.
struct SniffingWriter<W> {
    out: W,
    /// The first bytes, buffered for sniffing.
    head: Vec<u8>,
    is_none: bool,
}

impl<W: io::Write> io::Write for SniffingWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let missing = HEAD as usize - self.head.len();
        if missing > 0 {
            self.head.extend(bytes.iter().take(missing));
            if bytes.len() >= missing
                && let Err(why) = ourspace_media::sniff(&self.head)
            {
                self.is_none = true;
                return Err(io::Error::new(io::ErrorKind::InvalidData, why));
            }
        }
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Attaches a file to its post. Returns false if it is unsupported or does not fit.
fn attach(
    home: &Home,
    feed: &WebFeed,
    mut item: Item,
    file: File,
    quota: u64,
    total: u64,
) -> Result<bool, WebFeedError> {
    let mut attacher = Attacher::new(home, item.date)?;
    let attachment = match attacher.add_remote(file, "") {
        Ok(attachment) => attachment,
        Err(AttachError::Store(error)) => return Err(error.into()),
        Err(error) => {
            tracing::debug!(%error, "could not store an episode");
            return Ok(false);
        }
    };
    let bytes: u64 = attachment.files().map(|file| file.size).sum();
    if Space::of(home, feed.account, quota, total)?.at(item.date) < bytes {
        return Ok(false);
    }
    // Reserve the space until the file is stored.
    let mut reservation = Reservation::new(home);
    reservation.add_at_cost(bytes);
    item.attachments.push(attachment);
    item.attachments.truncate(limits::ATTACHMENTS);
    item.written = Some(item.written() + 1);
    keep(home, feed, item, attacher.finish())?;
    drop(reservation);
    evict_to_quota(home, feed.account, quota, total)?;
    Ok(true)
}

fn keep(home: &Home, feed: &WebFeed, item: Item, stage: Stage<'_>) -> Result<(), WebFeedError> {
    home.store().write(|writer| {
        if !writer.is_web_feed(feed.account)? {
            return Ok(());
        }
        writer.keep(stage)?;
        let changes = Changes {
            items: vec![item],
            ..Changes::default()
        };
        put(writer, feed, &changes)
    })
}
