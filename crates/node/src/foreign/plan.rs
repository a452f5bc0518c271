//! Fits an item into a network's limits, as one post, a thread or a link.

use ourspace_protocol::{
    feed::model::{Attachment, File, Item, Kind, Target},
    foreign::{Network, PostRef},
    seams::social::Session,
};
use serde::{Deserialize, Serialize};

use super::{
    error::{ForeignError, Result},
    text,
};
use crate::sync::webfeeds::{CARD, Card};

/// The longest thread, and the longest one if the post has a public page to link to instead.
const MAX_PARTS: usize = 25;
const MAX_PARTS_WITH_PAGE: usize = 3;
const IMAGES_PER_POST: usize = 4;
const BLUESKY_IMAGE_BYTES: u64 = 1_000_000;
const FILE_BYTES: u64 = 40_000_000;

/// One post on the other network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Part {
    pub(crate) text: String,
    pub(crate) warning: Option<String>,
    /// The files and their alt texts.
    pub(crate) files: Vec<(File, String)>,
    /// Set before the first attempt, to the IDs of the user's earlier posts that look the same.
    pub(crate) attempted: Option<Vec<String>>,
    pub(crate) sent: Option<PostRef>,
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
}

impl Destination<'_> {
    /// The posts to send, and a note on what is left out.
    pub(crate) fn plan(self, item: &Item) -> Result<(Vec<Part>, Option<String>)> {
        if matches!(item.kind, Kind::Like | Kind::Repost) {
            return Ok((vec![Part::default()], None));
        }
        let (mut parts, note) = self.with_files(item);
        let body = full_text(item, self.quoted);
        let prefix = self.prefix(item, &body);
        let warning = item
            .labels
            .warning
            .as_deref()
            .filter(|_| self.network == Network::Mastodon);
        let limit = self
            .session
            .max_chars
            .saturating_sub(text::length(&prefix) + warning.map_or(0, text::length));
        let too_long = || {
            ForeignError::refused(format!(
                "this post is too long for {}, even as a thread of {MAX_PARTS} posts; shorten it, or publish your feed as a website so that it can be linked",
                self.network
            ))
        };
        if limit < 50 {
            return Err(ForeignError::refused(format!(
                "the content warning or the mentions leave no room for text on {}",
                self.network
            )));
        }
        let mut texts: Vec<String> = text::split(&body, limit)
            .into_iter()
            .map(str::to_owned)
            .collect();
        if let Some(site) = self.site.filter(|_| texts.len() > MAX_PARTS_WITH_PAGE) {
            let link = format!(" …\n\n{}/posts/{}/", site.trim_end_matches('/'), item.id);
            let start = text::split(
                &texts[0],
                limit
                    .checked_sub(text::length(&link))
                    .ok_or_else(too_long)?,
            );
            texts = vec![format!("{}{link}", start.first().unwrap_or(&""))];
        }
        parts.resize_with(parts.len().max(texts.len()), Part::default);
        for (at, part) in parts.iter_mut().enumerate() {
            part.text = format!("{prefix}{}", texts.get(at).map_or("", String::as_str))
                .trim_end()
                .to_owned();
            part.warning.clone_from(&item.labels.warning);
        }
        match parts.len() {
            0 => Err(ForeignError::refused(format!(
                "nothing of this post can go to {}: {}",
                self.network,
                note.as_deref().unwrap_or("it has no text")
            ))),
            1..=MAX_PARTS => Ok((parts, note)),
            _ => Err(too_long()),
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
    fn with_files(self, item: &Item) -> (Vec<Part>, Option<String>) {
        let preview = item
            .more
            .get(CARD)
            .and_then(|card| Card::read(card)?.picture);
        let is_image = |(file, _): &(File, String)| file.mime.starts_with("image/");
        let mut parts = Vec::<Part>::new();
        let mut note = None;
        for attachment in item
            .attachments
            .iter()
            .filter(|one| Some(&one.file.path) != preview.as_ref())
        {
            match (
                self.file(attachment)
                    .map(|file| (file.clone(), attachment.alt.clone())),
                parts.last_mut(),
            ) {
                (Err(why), _) => note = Some(why.to_owned()),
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
        (parts, note)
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
            _ => FILE_BYTES,
        };
        let mut versions = [&attachment.file]
            .into_iter()
            .chain(attachment.variants.iter().rev());
        versions
            .find(|file| file.size <= limit)
            .ok_or("a file is left out, because it is too large")
    }
}

/// The text, with a link to what it quotes.
fn full_text(item: &Item, quoted: Option<&str>) -> String {
    match (item.about.as_ref().map(|about| &about.target), quoted) {
        (Some(Target::Url(url)), _) => format!("{}\n\n{url}", text::plain(item)),
        (_, Some(url)) => format!("{}\n\n{url}", text::plain(item)),
        _ => text::plain(item),
    }
}
