//! The images of link previews. Posts have WebP, which some apps do not show, so pages name a JPEG copy.

use std::{io::Read as _, sync::PoisonError};

use bytes::Bytes;
use ourspace_protocol::feed::{
    check::forms::{is_picture, media_cid},
    model::{Attachment, Item},
};
use ourspace_store::Reader;

use super::Website;

const FOLDER: &str = "previews/";
const PROFILE: &str = "profile";
/// The most images that a website keeps in memory.
const MAX_CACHED: usize = 4;

/// A post's first image, unless it has a content warning.
pub(super) fn first_image(item: &Item) -> Option<&Attachment> {
    item.attachments
        .iter()
        .find(|one| is_picture(&one.file.mime) && item.labels.warning.is_none())
}

impl Website {
    /// The path and the source of the image for a post's page, or for any other. The path changes with the image.
    pub(super) fn preview_of<'a>(
        &'a self,
        post: Option<&'a Item>,
    ) -> Option<(String, &'a Attachment)> {
        let own = post.and_then(|item| Some((item.id.to_string(), first_image(item)?)));
        let profile = self
            .profile
            .banner
            .value
            .as_ref()
            .or(self.profile.avatar.value.as_ref());
        let (name, image) = own.or(profile.map(|image| (PROFILE.to_owned(), image)))?;
        let cid = media_cid(&image.file.path)?;
        let version = cid.get(cid.len().saturating_sub(8)..)?;
        Some((format!("{FOLDER}{name}-{version}.jpg"), image))
    }

    /// The paths of the images that an exported website names.
    pub(super) fn preview_paths(&self) -> impl Iterator<Item = String> {
        let illustrated = self
            .articles
            .iter()
            .filter(|story| first_image(&story.item).is_some());
        let posts = illustrated.map(|story| Some(&story.item)).chain([None]);
        posts
            .filter(|_| !self.settings.url.is_empty())
            .filter_map(|post| Some(self.preview_of(post)?.0))
    }

    /// The JPEG at a path. `None` for any other path, and if the image is not stored or cannot be decoded.
    pub(crate) fn preview(&self, reader: &Reader<'_>, path: &str) -> Option<Bytes> {
        let (name, _) = path.strip_prefix(FOLDER)?.rsplit_once('-')?;
        let post = match name {
            PROFILE => None,
            id => Some(reader.item(self.account, id.parse().ok()?).ok()??),
        };
        let (_, image) = self
            .preview_of(post.as_ref())
            .filter(|(own, _)| own == path)?;
        let file = reader
            .file(media_cid(&image.file.path)?.parse().ok()?)
            .ok()??;
        // The lock stays held, so that a burst of requests for one image converts it once.
        let mut cache = self.previews.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, jpeg)) = cache.iter().find(|(known, _)| known == path) {
            return Some(jpeg.clone());
        }
        let mut bytes = Vec::new();
        file.take(ourspace_media::PICTURE_BYTES)
            .read_to_end(&mut bytes)
            .ok()?;
        let jpeg = Bytes::from(ourspace_media::link_preview(&bytes).ok()?);
        cache.truncate(MAX_CACHED - 1);
        cache.push_front((path.to_owned(), jpeg.clone()));
        Some(jpeg)
    }
}
