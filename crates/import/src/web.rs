//! Compares a web feed with its stored copy. Posts are parsed and converted as in an import, but do
//! not become the user's.

use std::{collections::HashMap, io::Cursor, path::Path};

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, ItemId},
        state::{FeedState, StateError},
    },
    time::Millis,
};

use super::{
    chapters::CHAPTERS,
    choices::Choices,
    collector::{Collector, CollectorConfig, Gathered},
    error::SourceError,
    input::{Decoded, Meter},
    jsonfeed,
    merge::Planner,
    opml,
    source::{Form, form},
    xml,
};

/// A feed as a server sent it.
#[derive(Clone, Copy, Debug)]
pub struct Fetched<'f> {
    /// The response body.
    pub bytes: &'f [u8],
    /// The URL after redirects, for relative links.
    pub url: &'f str,
    /// The `charset` of the `Content-Type` header.
    pub charset: Option<&'f str>,
}

/// The new and changed content of a web feed.
#[derive(Debug, Default)]
pub struct WebPosts {
    /// Posts to store.
    pub items: Vec<Item>,
    /// Files linked by any post in the feed, newest post first.
    pub episodes: Vec<Episode>,
    pub title: Option<String>,
    /// Cache lifetime in minutes.
    pub minutes: Option<u32>,
}

/// An audio or video file that a post links to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Episode {
    /// The post's id.
    pub id: ItemId,
    pub url: String,
    /// URL of its chapters file.
    pub chapters: Option<String>,
}

/// Parses a web feed and compares it with the stored `feed`. Post ids are derived from the feed's
/// identifiers, so they are stable across fetches.
///
/// # Errors
/// [`SourceError`], including if the input is an archive.
pub fn read(
    fetched: Fetched<'_>,
    feed: &dyn FeedState,
    account: Account,
    now: Millis,
) -> Result<WebPosts, SourceError> {
    let Fetched {
        bytes,
        url,
        charset,
    } = fetched;
    let config = CollectorConfig {
        account,
        now,
        since: None,
        profile: false,
        linked: true,
        choices: &Choices {
            include_held_back: true,
            ..Choices::default()
        },
        url: Some(url),
        // Only archives need scratch space.
        scratch: Path::new(""),
    };
    let meter = Meter::default();
    let mut silent = |_| {};
    let mut collector = Collector::new(config, &meter, &mut silent);
    let input = Decoded::served(Cursor::new(bytes), charset, &meter).map_err(SourceError::Read)?;
    collector.gathered.feed = match form(head(bytes)) {
        Form::Xml => xml::read(input, &meter, &mut |draft| collector.take(draft))?,
        Form::Json => jsonfeed::read(input, &meter, &mut |draft| collector.take(draft))?,
        Form::Opml => return Err(SourceError::NotAFeed(opml::NOT_A_FEED)),
        Form::Outbox
        | Form::Follows
        | Form::Car
        | Form::Ghost
        | Form::PartOfArchive
        | Form::Other => {
            return Err(SourceError::NotAFeed(
                "this is not a recognized feed format",
            ));
        }
    };
    Ok(plan(collector.gathered, feed, account, now)?)
}

/// The leading bytes used to detect the format.
fn head(bytes: &[u8]) -> &[u8] {
    bytes.get(..8 * 1024).unwrap_or(bytes)
}

/// The URLs of an audio or video file and of its chapters.
type Played = (String, Option<String>);

fn plan(
    mut gathered: Gathered,
    feed: &dyn FeedState,
    account: Account,
    now: Millis,
) -> Result<WebPosts, StateError> {
    let mut ready = std::mem::take(&mut gathered.ready);
    let mut planner = Planner {
        feed,
        account,
        now,
        scope: &gathered.feed,
        tally: &mut gathered.tally,
        fresh: false,
        web: true,
    };
    planner.identify(&mut ready)?;
    let mut linked: HashMap<ItemId, (Millis, Vec<Played>)> = HashMap::new();
    for post in &mut ready {
        let media = post.linked.take().unwrap_or_default().into_vec();
        let played = media.into_iter().filter(|media| {
            let mime = media.mime.as_deref().unwrap_or_default();
            mime.starts_with("audio/") || mime.starts_with("video/")
        });
        let urls: Vec<Played> = played.map(|media| (media.url, media.chapters)).collect();
        if !urls.is_empty() {
            linked.insert(post.item.id, (post.item.date, urls));
        }
    }
    let planned = planner.plan_identified(ready)?;
    let mut items = Vec::new();
    for post in planned {
        items.push(with_files(post.item, feed)?);
    }
    let mut episodes: Vec<_> = linked.into_iter().collect();
    episodes.sort_by_key(|(id, (date, _))| (std::cmp::Reverse(*date), *id));
    let each = |(id, (_, urls)): (ItemId, (Millis, Vec<Played>))| {
        urls.into_iter()
            .map(move |(url, chapters)| Episode { id, url, chapters })
    };
    Ok(WebPosts {
        items,
        episodes: episodes.into_iter().flat_map(each).collect(),
        title: gathered.feed.title,
        minutes: gathered.feed.minutes,
    })
}

/// Carries downloaded files and their chapters over to a post edited at its source.
fn with_files(mut item: Item, feed: &dyn FeedState) -> Result<Item, StateError> {
    if item.attachments.is_empty()
        && let Some(mut newest) = feed.versions(item.id)?.into_iter().next()
    {
        item.attachments = newest.attachments;
        if let Some(chapters) = newest.more.remove(CHAPTERS) {
            item.more.entry(CHAPTERS.to_owned()).or_insert(chapters);
        }
    }
    Ok(item)
}
