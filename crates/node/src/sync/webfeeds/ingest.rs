//! Ingests a fetched web feed.

use std::time::Duration;

use ourspace_import::web::{self, Episode, Fetched, WebPosts};
use ourspace_protocol::{
    feed::{
        check, clean,
        model::{Item, Profile, Stamped},
        set::Changes,
        state::FeedState as _,
        tree::gather,
    },
    limits,
    time::Millis,
};
use ourspace_store::{WebFeed, Writer};

use super::error::WebFeedError;
use crate::{home::Home, publishing::import::SourceError};

/// The result of ingesting a feed.
pub(super) struct Taken {
    /// Number of new or changed posts.
    pub(super) posts: u64,
    /// Linked audio and video, newest post first.
    pub(super) episodes: Vec<Episode>,
    /// How long the feed may be cached.
    pub(super) ttl: Option<Duration>,
}

/// Stores new posts. The inner error means that the bytes are not a feed.
pub(super) fn take(
    home: &Home,
    feed: &WebFeed,
    now: Millis,
    fetched: Fetched<'_>,
) -> Result<Result<Taken, SourceError>, WebFeedError> {
    let read = {
        let reader = home.store().read()?;
        let known = reader.feed(feed.account)?;
        web::read(fetched, &known, feed.account, now)
    };
    let posts = match read {
        Ok(posts) => posts,
        Err(error) => return Ok(Err(error)),
    };
    let WebPosts {
        items,
        episodes,
        title,
        minutes,
        ..
    } = posts;
    let items: Vec<Item> = items
        .into_iter()
        .filter(|item| check::item(item).is_ok())
        .collect();
    let ttl = minutes.map(|minutes| Duration::from_secs(u64::from(minutes) * 60));
    let taken = Taken {
        posts: items.len() as u64,
        episodes,
        ttl,
    };
    let title = title.and_then(|title| clean::line(&title, limits::LINE_BYTES));
    home.store().write(|writer| {
        if !writer.is_web_feed(feed.account)? {
            return Ok::<_, WebFeedError>(());
        }
        let old = writer.feed(feed.account)?.profile()?;
        let changes = Changes {
            items,
            profile: title.and_then(|title| renamed(old, title, now)),
            ..Changes::default()
        };
        put(writer, feed, &changes)
    })?;
    Ok(Ok(taken))
}

/// Applies changes to the stored feed.
pub(super) fn put(
    writer: &Writer<'_>,
    feed: &WebFeed,
    changes: &Changes,
) -> Result<(), WebFeedError> {
    if changes.is_empty() {
        return Ok(());
    }
    let mut state = writer.feed(feed.account)?;
    let paths = gather(&mut state, feed.account, changes)?;
    for (path, link) in &paths {
        if let (None, Some(cid)) = (link, check::forms::media_cid(path))
            && let Ok(cid) = cid.parse()
        {
            writer.release(cid)?;
        }
    }
    Ok(())
}

/// The profile renamed to `title`, or `None` if the name is unchanged.
fn renamed(old: Profile, title: String, now: Millis) -> Option<Profile> {
    if old.display_name.value == title {
        return None;
    }
    let written = now.max(old.display_name.written + 1);
    Some(Profile {
        display_name: Stamped {
            value: title,
            written,
        },
        ..old
    })
}
