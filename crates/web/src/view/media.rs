//! View models for a post's images, audio and video, including whether they are downloaded yet.

use ourspace_node::{api::Snapshot, reading::read::ReadError};
use ourspace_protocol::{
    account::Account,
    feed::model::{Attachment, File},
};

/// How an attachment is displayed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    Picture,
    Video,
    Sound,
    File,
}

/// An attachment of a post.
#[derive(Clone, Debug)]
pub(crate) struct Media {
    /// Its URL in the app.
    pub(crate) url: String,
    pub(crate) mime: String,
    pub(crate) alt: String,
    pub(crate) title: Option<String>,
    pub(crate) size: u64,
    pub(crate) pixels: Option<(u32, u32)>,
    /// Duration, such as `1:02:03`.
    pub(crate) length: Option<String>,
    /// Width and URL of each smaller variant, smallest first.
    sizes: Vec<(u32, String)>,
    pub(crate) poster: Option<String>,
    /// `None` if the file is fully downloaded. Otherwise its URL-safe thumbhash, which may be
    /// empty.
    pub(crate) absent: Option<String>,
}

impl Media {
    pub(super) fn new(
        snapshot: &Snapshot<'_>,
        account: Account,
        attachment: &Attachment,
    ) -> Result<Self, ReadError> {
        let file = &attachment.file;
        let mut sizes = Vec::new();
        for variant in &attachment.variants {
            if let (Some((width, _)), true) =
                (variant.pixels, snapshot.has_media(account, &variant.path)?)
            {
                sizes.push((width, url(account, variant)));
            }
        }
        let poster = match &attachment.poster {
            Some(poster) if snapshot.has_media(account, &poster.path)? => {
                Some(url(account, poster))
            }
            _ => None,
        };
        Ok(Self {
            url: url(account, file),
            mime: file.mime.clone(),
            alt: attachment.alt.clone(),
            title: attachment.title.clone(),
            size: file.size,
            pixels: file.pixels,
            length: attachment.duration.map(|millis| time(millis / 1000)),
            sizes,
            poster,
            absent: match snapshot.has_media(account, &file.path)? {
                true => None,
                false => Some(preview(attachment)),
            },
        })
    }

    pub(crate) fn shape(&self) -> Shape {
        shape(&self.mime)
    }

    pub(crate) fn here(&self) -> bool {
        self.absent.is_none()
    }

    /// URL of the smallest variant that is at least `width` wide.
    pub(super) fn at_least(&self, width: u32) -> String {
        let fits = self.sizes.iter().find(|(own, _)| *own >= width);
        fits.map_or(&self.url, |(_, url)| url).clone()
    }

    /// The `srcset` attribute for all sizes.
    pub(crate) fn srcset(&self) -> String {
        let own = self.pixels.map(|(width, _)| (width, &self.url));
        let all = self.sizes.iter().map(|(width, url)| (*width, url));
        let all = all.chain(own).map(|(width, url)| format!("{url} {width}w"));
        all.collect::<Vec<_>>().join(", ")
    }

    pub(crate) fn is_video(&self) -> bool {
        self.shape() == Shape::Video
    }

    pub(crate) fn is_sound(&self) -> bool {
        self.shape() == Shape::Sound
    }

    /// The label for a player or file.
    pub(crate) fn label(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.alt)
    }
}

/// Formats a duration as `m:ss` or `h:mm:ss`.
pub(super) fn time(seconds: u64) -> String {
    match seconds / 3600 {
        0 => format!("{}:{:02}", seconds / 60, seconds % 60),
        hours => format!("{hours}:{:02}:{:02}", seconds / 60 % 60, seconds % 60),
    }
}

/// The attachment's thumbhash in base64url (RFC 4648, 5).
fn preview(attachment: &Attachment) -> String {
    let hash = attachment.thumbhash.as_deref().unwrap_or_default();
    hash.trim_end_matches('=')
        .replace('+', "-")
        .replace('/', "_")
}

fn shape(mime: &str) -> Shape {
    match mime.split('/').next() {
        Some("image") => Shape::Picture,
        Some("video") => Shape::Video,
        Some("audio") => Shape::Sound,
        _ => Shape::File,
    }
}

/// The app URL for an account's file, such as `media/2026/11/CID.webp`.
fn url(account: Account, file: &File) -> String {
    let inner = file.path.strip_prefix("media/").unwrap_or(&file.path);
    format!("/media/{account}/{inner}")
}
