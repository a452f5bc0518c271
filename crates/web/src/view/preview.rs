//! View models for the cached preview of an account that is not followed.

use std::sync::Arc;

use ourspace_node::{people::preview::Preview, reading::read::ReadError};
use ourspace_protocol::{
    account::Account,
    feed::model::{Attachment, Item},
};

use super::{Body, View};

/// A post without buttons.
pub(crate) struct PreviewPost {
    /// Without its attachments.
    pub(crate) body: Body,
    /// The URL and alt text of each image that has arrived.
    pub(crate) images: Vec<(String, String)>,
    /// The number of the other attachments.
    pub(crate) hidden: usize,
}

impl View<'_> {
    pub(crate) fn preview(&self, account: Account) -> Option<Arc<Preview>> {
        self.previews.as_ref()?.status(account)?.preview
    }

    /// The URL of an attachment's small version, if the preview has it.
    pub(super) fn preview_image(
        &self,
        account: Account,
        attachment: &Attachment,
    ) -> Option<String> {
        let path = &attachment.file.path;
        self.preview(account)?
            .images
            .contains_key(path)
            .then(|| format!("/previews/{account}/{path}"))
    }

    pub(crate) fn preview_post(
        &self,
        account: Account,
        item: &Item,
    ) -> Result<PreviewPost, ReadError> {
        let mut body = self.body(account, item)?;
        body.html = body.html.replace(
            &format!("src=\"/media/{account}/"),
            &format!("src=\"/previews/{account}/media/"),
        );
        body.media.clear();
        let below = || {
            item.attachments
                .iter()
                .filter(|one| !body.html.contains(&one.file.path))
        };
        let images: Vec<_> = below()
            .filter_map(|one| Some((self.preview_image(account, one)?, one.alt.clone())))
            .collect();
        Ok(PreviewPost {
            hidden: below().count() - images.len(),
            images,
            body,
        })
    }
}
