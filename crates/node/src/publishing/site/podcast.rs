//! `podcast.xml`: the feed with absolute URLs, its older episodes, and the tags that podcast
//! directories require. It is not part of the signed tree.

use std::{io::Read as _, str::FromStr};

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{
        all,
        check::forms,
        error::TreeError,
        model::{Item, Profile},
        pages::List,
        state::{FeedState, Span},
        text::push_escaped,
    },
};
use ourspace_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::error::BaseUrl;

/// The folder of the cover. Readers of a site ignore what is in `.well-known` beside ours.
pub(crate) const COVERS: &str = ".well-known/podcast/";
/// The most episodes, as many as Apple Podcasts shows.
const EPISODES: usize = 2_000;
/// The files that Apple Podcasts accepts.
const APPLE_ENDINGS: [&str; 5] = [".mp3", ".m4a", ".mp4", ".m4v", ".mov"];
/// The top-level categories of Apple Podcasts, which other directories use too.
const CATEGORIES: [&str; 19] = [
    "Society & Culture",
    "Arts",
    "Business",
    "Comedy",
    "Education",
    "Fiction",
    "Government",
    "Health & Fitness",
    "History",
    "Kids & Family",
    "Leisure",
    "Music",
    "News",
    "Religion & Spirituality",
    "Science",
    "Sports",
    "Technology",
    "True Crime",
    "TV & Film",
];

/// A podcast's category. The default is Society & Culture.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "&str")]
pub struct Category(usize);

/// The text names no category.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("not a podcast category; choose one of: {}", CATEGORIES.join(", "))]
pub struct UnknownCategory;

impl Category {
    /// All categories, the default first.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..CATEGORIES.len()).map(Self)
    }

    /// Its name in directories.
    #[must_use]
    pub fn name(self) -> &'static str {
        CATEGORIES[self.0]
    }
}

impl FromStr for Category {
    type Err = UnknownCategory;

    fn from_str(text: &str) -> Result<Self, UnknownCategory> {
        let text = text.trim().to_lowercase().replace(" and ", " & ");
        let mut all = Self::all();
        all.find(|one| one.name().eq_ignore_ascii_case(&text))
            .ok_or(UnknownCategory)
    }
}

impl TryFrom<String> for Category {
    type Error = UnknownCategory;

    fn try_from(text: String) -> Result<Self, UnknownCategory> {
        text.parse()
    }
}

impl From<Category> for &str {
    fn from(category: Category) -> Self {
        category.name()
    }
}

/// What directories ask about a podcast.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Show {
    /// The podcast's category in Apple Podcasts. The default is Society & Culture.
    pub category: Category,
    /// Whether the podcast has explicit content.
    pub explicit: bool,
}

impl Show {
    fn tags(self) -> String {
        let mut tags = String::from("<itunes:category text=\"");
        push_escaped(&mut tags, self.category.name());
        tags + &format!(
            "\"/>\n<itunes:explicit>{}</itunes:explicit>\n",
            self.explicit
        )
    }

    /// The one that a `podcast.xml` states.
    pub(crate) fn in_feed(text: &str) -> Option<Self> {
        let both = |category| [false, true].map(|explicit| Self { category, explicit });
        Category::all()
            .flat_map(both)
            .find(|show| text.contains(&show.tags()))
    }
}

/// The avatar as directories want it.
#[derive(Debug)]
pub(crate) struct Cover {
    pub(crate) path: String,
    pub(crate) jpeg: Vec<u8>,
}

impl Cover {
    /// It changes with the avatar, because directories cache a cover by its URL.
    pub(crate) fn path(profile: &Profile) -> Option<String> {
        Some(format!("{COVERS}{}.jpg", avatar(profile)?))
    }

    /// `None` without an avatar that is stored and can be decoded.
    pub(crate) fn of(reader: &Reader<'_>, feed: &dyn FeedState) -> Result<Option<Self>, TreeError> {
        let profile = feed.profile()?;
        let make = || {
            let file = reader.file(avatar(&profile)?).ok()??;
            let mut bytes = Vec::new();
            file.take(ourspace_media::PICTURE_BYTES)
                .read_to_end(&mut bytes)
                .ok()?;
            let jpeg = ourspace_media::podcast_cover(&bytes).ok()?;
            Self::path(&profile).map(|path| Self { path, jpeg })
        };
        Ok(make())
    }
}

fn avatar(profile: &Profile) -> Option<Cid> {
    forms::media_cid(&profile.avatar.value.as_ref()?.file.path)?
        .parse()
        .ok()
}

/// Whether a media file is audio or video.
pub(super) fn is_episode_path(path: &str) -> bool {
    let ending = path.rsplit('.').next().unwrap_or_default();
    forms::types_of(ending).any(|mime| mime.starts_with("audio/") || mime.starts_with("video/"))
}

/// Whether a post has audio or video.
pub(crate) fn is_episode(item: &Item) -> bool {
    item.attachments
        .iter()
        .any(|one| is_episode_path(&one.file.path))
}

/// The newest posts with audio or video, newest first.
pub(crate) fn episodes(feed: &dyn FeedState) -> Result<Vec<Item>, TreeError> {
    let mut found = Vec::new();
    let mut next = feed.page_before(List::Posts, None)?;
    let mut until = None;
    while let Some(page) = next.filter(|_| found.len() < EPISODES) {
        let after = page.before();
        let items = feed.items(List::Posts, Span { after, until })?;
        found.extend(items.into_iter().rev().filter(is_episode));
        (until, next) = (after, feed.page_before(List::Posts, Some(page))?);
    }
    found.truncate(EPISODES);
    Ok(found)
}

/// What a podcast directory would object to.
pub(super) fn warnings(feed: &dyn FeedState) -> Result<Vec<String>, TreeError> {
    let mut warnings = Vec::new();
    let profile = feed.profile()?;
    if profile.avatar.value.is_none() || profile.language.value.is_none() {
        let text = "podcast directories require a cover and a language: set an avatar and a language with `ourspace profile`";
        warnings.push(text.to_owned());
    }
    let is_unlisted = |item: &&Item| {
        let mut paths = item.attachments.iter().map(|one| &one.file.path);
        let path = paths.find(|path| is_episode_path(path));
        path.is_some_and(|path| !APPLE_ENDINGS.iter().any(|ending| path.ends_with(ending)))
    };
    let unlisted = episodes(feed)?.iter().filter(is_unlisted).count();
    if unlisted > 0 {
        warnings.push(format!(
            "Apple Podcasts lists only MP3, M4A, MP4, M4V and MOV files, and will leave out {unlisted} of your episodes"
        ));
    }
    Ok(warnings)
}

/// What `podcast.xml` says beside the feed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Channel<'c> {
    pub(crate) base: &'c BaseUrl,
    pub(crate) show: &'c Show,
    /// The path of the cover.
    pub(crate) cover: Option<&'c str>,
}

impl Channel<'_> {
    /// Edits the channel of the frozen renderer's output. Users' text is escaped there, so it
    /// cannot contain the tags that are looked for.
    pub(crate) fn render(
        self,
        feed: &dyn FeedState,
        account: Account,
        episodes: &[Item],
    ) -> Result<Vec<u8>, TreeError> {
        let bytes = all::absolute_with(feed, account, self.base.as_str(), episodes)?;
        let text = String::from_utf8_lossy(&bytes);
        let (channel, items) = text.split_at(text.find("<os:identity ").unwrap_or(0));
        let mut out = String::with_capacity(text.len() + 256);
        for line in channel.split_inclusive('\n') {
            match self.cover.filter(|_| line.starts_with("<itunes:image ")) {
                Some(cover) => {
                    out.push_str("<itunes:image href=\"");
                    push_escaped(&mut out, &format!("{}{cover}", self.base.as_str()));
                    out.push_str("\"/>\n");
                }
                None if line.starts_with("<atom:link rel=\"self\" ") => {
                    out.push_str(&line.replace("feed.xml\"", "podcast.xml\""));
                }
                None => out.push_str(line),
            }
        }
        Ok((out + &self.show.tags() + items).into_bytes())
    }
}
