//! Posts of an ordinary feed of the web, against what is here of it: read and converted as
//! an import reads them, but nothing is anybody's own.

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
    basket::{Basket, BasketConfig, Gathered},
    chapters::CHAPTERS,
    error::ImportError,
    input::{Decoded, Meter},
    jsonfeed,
    merge::Planner,
    of_state, opml,
    source::{Form, form},
    xml,
};

/// A feed as a server sent it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fetched<'f> {
    /// The response body.
    pub(crate) bytes: &'f [u8],
    /// The URL after redirects, for relative links.
    pub(crate) url: &'f str,
    /// The `charset` of the `Content-Type` header.
    pub(crate) charset: Option<&'f str>,
}

/// What an ordinary feed says that is new or different here.
#[derive(Debug, Default)]
pub(crate) struct WebPosts {
    /// Posts to take in.
    pub(crate) items: Vec<Item>,
    /// Files that posts link to, of all posts of the feed: the newest post first.
    pub(crate) episodes: Vec<Episode>,
    /// What the feed is called.
    pub(crate) title: Option<String>,
    /// For how many minutes it need not be read again.
    pub(crate) minutes: Option<u32>,
}

/// A sound or film that a post links to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Episode {
    /// The post.
    pub(crate) id: ItemId,
    /// Its address.
    pub(crate) url: String,
    /// Where its chapters are.
    pub(crate) chapters: Option<String>,
}

/// Reads a feed and compares it with `feed`, what is here of it. Its posts have ids that
/// follow from what it calls them, so that they are known again.
///
/// # Errors
/// [`ImportError`]; of an archive too: a feed is text.
pub(crate) fn read(
    fetched: Fetched<'_>,
    feed: &dyn FeedState,
    (account, now): (Account, Millis),
) -> Result<WebPosts, ImportError> {
    let Fetched {
        bytes,
        url,
        charset,
    } = fetched;
    let config = BasketConfig {
        account,
        now,
        since: None,
        profile: false,
        linked: true,
        url: Some(url),
        // Only archives are put anywhere.
        scratch: Path::new(""),
    };
    let meter = Meter::default();
    let mut silent = |_| {};
    let mut basket = Basket::new(config, &meter, &mut silent);
    let input = Decoded::served(Cursor::new(bytes), charset, &meter).map_err(ImportError::Read)?;
    basket.gathered.feed = match form(head(bytes)) {
        Form::Xml => xml::read(input, &meter, &mut |draft| basket.take(draft))?,
        Form::Json => jsonfeed::read(input, &meter, &mut |draft| basket.take(draft))?,
        Form::Opml => return Err(ImportError::NotAFeed(opml::NOT_A_FEED)),
        Form::Outbox | Form::Other => {
            return Err(ImportError::NotAFeed(
                "this is not a recognized feed format",
            ));
        }
    };
    plan(basket.gathered, feed, (account, now)).map_err(of_state)
}

/// Bytes by which a format is recognised.
fn head(bytes: &[u8]) -> &[u8] {
    bytes.get(..8 * 1024).unwrap_or(bytes)
}

/// The address of a sound or film, and that of its chapters.
type Played = (String, Option<String>);

fn plan(
    mut gathered: Gathered,
    feed: &dyn FeedState,
    (account, now): (Account, Millis),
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

/// A post that was edited at its source keeps the files that were fetched for it, and their chapters.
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
