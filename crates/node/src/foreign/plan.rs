//! Fits an item into a network's limits, as one post, a thread or a link.

use ourspace_protocol::{
    feed::model::{Attachment, File, Item, ItemId, Kind, Target},
    foreign::{Network, PostRef, bluesky_post},
    seams::social::Session,
    web_links,
};
use ourspace_store::Searchable;
use serde::{Deserialize, Serialize};

use super::{
    error::{ForeignError, Result},
    text::{self, Counting},
};
use crate::{
    publishing::{polls, reply_policy::ReplyPolicy},
    sync::webfeeds::{CARD, Card},
};

/// The longest thread, and the longest one if the post has a public page to link to instead.
const MAX_PARTS: usize = 25;
const MAX_PARTS_WITH_PAGE: usize = 3;
const IMAGES_PER_POST: usize = 4;
pub(super) const BLUESKY_IMAGE_BYTES: u64 = 1_000_000;
const FILE_BYTES: u64 = 40_000_000;
const BLUESKY_VIDEO_MILLIS: u64 = 180_000;
const MASTODON_ALT_CHARS: usize = 1_500;
const BLUESKY_VIDEO_ALT_CHARS: usize = 1_000;
pub(super) const STILL_IMAGE: &str = "an animation becomes a still image";
/// Bluesky's labels, which are all for adult content, and the words of a warning that call for each.
const LABELS: [(&str, &str); 4] = [
    ("porn", "porn porno"),
    ("sexual", "nsfw sex sexual sexuell lewd erotic"),
    (
        "nudity",
        "nude nudes nudity naked nacktheit desnudez desnudo",
    ),
    (
        "graphic-media",
        "gore blood injury violence corpse sensitive blut gewalt sangre violencia",
    ),
];

/// One post on the other network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Part {
    pub(crate) text: String,
    pub(crate) warning: Option<String>,
    /// The files and their alt texts.
    pub(crate) files: Vec<(File, String)>,
    /// The link that gets a card on Bluesky.
    pub(crate) card: Option<String>,
    /// The page of the Bluesky post that it embeds.
    pub(crate) quote: Option<String>,
    /// Set before the first attempt, to the IDs of the user's earlier posts that look the same.
    pub(crate) attempted: Option<Vec<String>>,
    pub(crate) sent: Option<PostRef>,
}

impl Part {
    fn quotes_by_link(&self) -> bool {
        self.quote.is_none()
            && web_links::find(&self.text)
                .iter()
                .any(|link| bluesky_post(&link.url()).is_some())
    }
}

/// Where an item goes.
#[derive(Clone, Copy)]
pub(crate) struct Destination<'a> {
    pub(crate) network: Network,
    pub(crate) session: &'a Session,
    pub(crate) target: Option<&'a PostRef>,
    /// The URL of the user's website.
    pub(crate) site: Option<&'a str>,
    /// The URL of the quoted post's copy.
    pub(crate) quoted: Option<&'a str>,
    /// Whether the user has removed the link card.
    pub(crate) no_card: bool,
}

impl Destination<'_> {
    /// The posts to send, and notes on how they differ from the item.
    pub(crate) fn plan(self, item: &Item) -> Result<(Vec<Part>, Vec<String>)> {
        let network = self.network;
        if matches!(item.kind, Kind::Like | Kind::Repost) {
            return Ok((vec![Part::default()], Vec::new()));
        }
        if self.target.is_some_and(PostRef::refuses_replies) {
            return Err(ForeignError::refused(
                "the author of this thread has limited who can reply; you can quote the post instead",
            ));
        }
        let mut notes = Vec::new();
        let mut parts = self.with_files(item, &mut notes);
        let (body, quote) = self.body(item, &mut notes);
        let prefix = self.prefix(item, &body);
        let texts = self.texts(item, &body, &prefix)?;
        parts.resize_with(parts.len().max(texts.len()), Part::default);
        for (at, part) in parts.iter_mut().enumerate() {
            part.text = format!("{prefix}{}", texts.get(at).map_or("", String::as_str))
                .trim_end()
                .to_owned();
            part.warning.clone_from(&item.labels.warning);
        }
        match parts.len() {
            0 => {
                return Err(ForeignError::refused(format!(
                    "nothing of this post can go to {network}: {}",
                    notes.first().map_or("it has no text", String::as_str)
                )));
            }
            1..=MAX_PARTS => parts[0].quote = quote,
            _ => return Err(self.too_long()),
        }
        if network == Network::Bluesky {
            self.add_card(item, &mut parts, &mut notes);
            notes.extend(parts.iter().any(Part::quotes_by_link).then(|| {
                "the link to a Bluesky post also quotes it, and notifies its author".to_owned()
            }));
            notes.extend(
                item.labels
                    .warning
                    .as_deref()
                    .map(|warning| warning_note(warning, &parts)),
            );
        } else if ReplyPolicy::of(item) != ReplyPolicy::Everyone {
            notes.push(format!(
                "everyone can reply there, because {network} has no reply limits"
            ));
        }
        notes.extend(
            item.more
                .contains_key(polls::FIELD)
                .then(|| "the poll is sent as text, without voting".to_owned()),
        );
        notes.sort();
        notes.dedup();
        Ok((parts, notes))
    }

    fn too_long(self) -> ForeignError {
        ForeignError::refused(format!(
            "this post is too long for {}, even as a thread of {MAX_PARTS} posts; shorten it, or publish your feed as a website so that it can be linked",
            self.network
        ))
    }

    /// The text with a link to what it quotes, or else the text and the post to embed.
    fn body(self, item: &Item, notes: &mut Vec<String>) -> (String, Option<String>) {
        let text = text::plain(item);
        let url = match (item.about.as_ref().map(|about| &about.target), self.quoted) {
            (Some(Target::Url(url)), _) => url.as_str(),
            (_, Some(url)) => url,
            _ => return (text, None),
        };
        let note = url
            .strip_prefix("https://njump.me/")
            .filter(|name| name.starts_with("note1") || name.starts_with("nevent1"));
        match (self.network, note) {
            (Network::Bluesky, _) if bluesky_post(url).is_some() => (text, Some(url.to_owned())),
            (Network::Nostr, Some(name)) => (format!("{text}\n\nnostr:{name}"), None),
            _ => {
                notes.extend(
                    (item.kind == Kind::Quote).then(|| "the quote is sent as a link".to_owned()),
                );
                (format!("{text}\n\n{url}"), None)
            }
        }
    }

    /// The text of each part, without the prefix.
    fn texts(self, item: &Item, body: &str, prefix: &str) -> Result<Vec<String>> {
        let network = self.network;
        let counting = match network {
            Network::Bluesky => Counting::Label,
            _ => self
                .session
                .limits
                .and_then(|limits| limits.link_chars)
                .map_or(Counting::Whole, Counting::Fixed),
        };
        let warning = item
            .labels
            .warning
            .as_deref()
            .filter(|_| network == Network::Mastodon)
            .unwrap_or_default();
        let limit = self
            .session
            .max_chars
            .saturating_sub(counting.length(prefix) + warning.chars().count());
        if limit < 50 {
            return Err(ForeignError::refused(format!(
                "the content warning or the mentions leave no room for text on {network}"
            )));
        }
        let texts: Vec<_> = counting
            .split(body, limit)
            .take(MAX_PARTS + 1)
            .map(str::to_owned)
            .collect();
        let Some(site) = self.site.filter(|_| texts.len() > MAX_PARTS_WITH_PAGE) else {
            return Ok(texts);
        };
        let link = format!(" …\n\n{}/posts/{}/", site.trim_end_matches('/'), item.id);
        let room = limit
            .checked_sub(counting.length(&link))
            .ok_or_else(|| self.too_long())?;
        Ok(vec![format!(
            "{}{link}",
            counting.split(body, room).next().unwrap_or_default()
        )])
    }

    /// Gives the first link a card. Other networks make their own.
    fn add_card(self, item: &Item, parts: &mut [Part], notes: &mut Vec<String>) {
        let first = parts.iter_mut().find_map(|part| {
            let url = web_links::find(&part.text)
                .iter()
                .map(|link| link.url())
                .find(|url| bluesky_post(url).is_none())?;
            Some((part, url))
        });
        match first.filter(|_| !self.no_card) {
            Some((part, url)) if part.files.is_empty() => {
                part.card = Some(card(item).map_or(url, |card| card.url))
            }
            Some(_) => notes.push(
                "the link has no card, because Bluesky shows either files or a card".to_owned(),
            ),
            None => {}
        }
    }

    /// What every part starts with: Mastodon's mentions, or the warning, for which Bluesky has no field.
    fn prefix(self, item: &Item, body: &str) -> String {
        if let (Network::Bluesky, Some(warning)) = (self.network, &item.labels.warning) {
            return format!("CW: {warning}\n\n");
        }
        let mut prefix = String::new();
        for handle in self.target.iter().flat_map(|target| &target.mentions) {
            let is_new = !prefix
                .split(' ')
                .chain(body.split(' ').take(1))
                .any(|word| word == handle);
            if is_new && !handle.contains(char::is_whitespace) {
                prefix.extend([handle, " "]);
            }
        }
        prefix
    }

    /// Parts with up to four images, or one other file, each.
    fn with_files(self, item: &Item, notes: &mut Vec<String>) -> Vec<Part> {
        let preview = card(item).and_then(|card| card.picture);
        let is_image = |(file, _): &(File, String)| file.mime.starts_with("image/");
        let mut parts = Vec::<Part>::new();
        for attachment in item
            .attachments
            .iter()
            .filter(|one| Some(&one.file.path) != preview.as_ref())
        {
            match (
                self.file(attachment)
                    .map(|file| (file.clone(), self.describe(attachment, notes))),
                parts.last_mut(),
            ) {
                (Err(why), _) => notes.push(why.to_owned()),
                (Ok(file), Some(last))
                    if last.files.len() < IMAGES_PER_POST
                        && last.files.iter().chain([&file]).all(is_image) =>
                {
                    last.files.push(file)
                }
                (Ok(file), _) => parts.push(Part {
                    files: vec![file],
                    ..Part::default()
                }),
            }
        }
        parts
    }

    /// The alt text of a file that is sent. Adds the notes about that file.
    fn describe(self, attachment: &Attachment, notes: &mut Vec<String>) -> String {
        let limit = match (self.network, attachment.file.mime.as_str()) {
            (Network::Mastodon, _) => self
                .session
                .limits
                .and_then(|limits| limits.alt_chars)
                .unwrap_or(MASTODON_ALT_CHARS),
            (Network::Bluesky, "video/mp4") => {
                notes.push("Bluesky plays the video only if your email address there is verified and your daily quota allows it".to_owned());
                BLUESKY_VIDEO_ALT_CHARS
            }
            (network, mime) => {
                notes.extend(
                    (network == Network::Bluesky && mime == "image/gif")
                        .then(|| STILL_IMAGE.to_owned()),
                );
                usize::MAX
            }
        };
        notes.extend(
            (attachment.alt.chars().count() > limit)
                .then(|| format!("alt text is cut at {limit} characters")),
        );
        attachment.alt.chars().take(limit).collect()
    }

    /// The largest version that the network takes.
    fn file(self, attachment: &Attachment) -> Result<&File, &'static str> {
        let limit = match (self.network, attachment.file.mime.as_str()) {
            (Network::Nostr, _) if self.session.media_server.is_none() => {
                return Err("files are left out, because no media server is set for Nostr");
            }
            (Network::Bluesky, mime) if mime.starts_with("image/") => BLUESKY_IMAGE_BYTES,
            (Network::Bluesky, mime) if mime != "video/mp4" => {
                return Err("a file is left out, because Bluesky takes only images and MP4 video");
            }
            (Network::Bluesky, _) if attachment.duration > Some(BLUESKY_VIDEO_MILLIS) => {
                return Err("a video is left out, because Bluesky takes at most 3 minutes");
            }
            _ => self
                .session
                .limits
                .and_then(|limits| limits.video_bytes)
                .map_or(FILE_BYTES, |bytes| bytes.min(FILE_BYTES)),
        };
        let mut versions = [&attachment.file]
            .into_iter()
            .chain(attachment.variants.iter().rev());
        versions
            .find(|file| file.size <= limit)
            .ok_or("a file is left out, because it is too large")
    }
}

pub(super) fn card(item: &Item) -> Option<Card> {
    Card::read(item.more.get(CARD)?)
}

/// Bluesky's label for media with this warning. A label hides a post from readers with default
/// settings, so other warnings get none.
pub(super) fn label(warning: &str) -> Option<&'static str> {
    let warning = Item::new(ItemId([0; 10]), 0, warning);
    let text = Searchable::new(&warning);
    LABELS
        .into_iter()
        .find(|(_, words)| words.split(' ').any(|word| text.has(word)))
        .map(|(label, _)| label)
}

fn warning_note(warning: &str, parts: &[Part]) -> String {
    match label(warning).filter(|_| parts.iter().any(|part| !part.files.is_empty())) {
        Some(label) => format!(
            "its media gets the label {label}, which Bluesky may hide from readers who have not turned on adult content"
        ),
        None => "Bluesky has no content warnings, so the warning comes first and nothing is hidden"
            .to_owned(),
    }
}
