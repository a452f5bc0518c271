//! The files and the link card of a cross-post, in the form that the network takes.

use std::{io::Read as _, time::Duration};

use ourspace_media::{animated_gif, is_animated, remote_picture};
use ourspace_protocol::{
    feed::{
        check::forms,
        model::{File, Item},
    },
    foreign::{LinkPreview, Network},
    seams::social::Upload,
};

use super::{
    connection::Client,
    error::{ForeignError, Result},
    plan::{self, BLUESKY_IMAGE_BYTES, Part, STILL_IMAGE},
};
use crate::sync::webfeeds::{self, Card};

/// Mastodon's limit for images.
const GIF_BYTES: usize = 16_000_000;
const CARD_TIMEOUT: Duration = Duration::from_secs(15);

fn read(client: &Client<'_>, file: &File, alt: &str) -> Result<Upload> {
    let missing = || ForeignError::refused("one of its files is not on this device");
    let cid = forms::media_cid(&file.path)
        .and_then(|cid| cid.parse().ok())
        .ok_or_else(missing)?;
    let stored = client.online.home.store().read()?.file(cid)?;
    let mut bytes = Vec::new();
    stored
        .ok_or_else(missing)?
        .read_to_end(&mut bytes)
        .map_err(|_| missing())?;
    let name = file.path.rsplit('/').next().unwrap_or_default().to_owned();
    Ok(Upload {
        name,
        mime: file.mime.clone(),
        alt: alt.to_owned(),
        pixels: file.pixels,
        bytes,
    })
}

/// A part's files. Mastodon plays an animation only as a GIF, and Bluesky not at all.
pub(super) fn files(
    client: &Client<'_>,
    item: &Item,
    part: &Part,
    notes: &mut Vec<String>,
) -> Result<Vec<Upload>> {
    let prepare = |(file, alt): &(File, String)| {
        let upload = read(client, file, alt)?;
        // A smaller variant has only the first frame.
        let larger = item
            .attachments
            .iter()
            .find(|one| one.variants.contains(file))
            .and_then(|one| read(client, &one.file, alt).ok());
        if client.network == Network::Nostr
            || !is_animated(&larger.as_ref().unwrap_or(&upload).bytes)
        {
            return Ok(upload);
        }
        Ok(
            match (client.network == Network::Mastodon)
                .then(|| animated_gif(&upload.bytes, GIF_BYTES))
                .flatten()
            {
                Some(bytes) => Upload {
                    name: upload.name.replace(".webp", ".gif"),
                    mime: "image/gif".to_owned(),
                    bytes,
                    ..upload
                },
                None => {
                    notes.push(STILL_IMAGE.to_owned());
                    upload
                }
            },
        )
    };
    part.files.iter().map(prepare).collect()
}

/// The post's own card, or else one that is made from the linked page.
pub(super) fn card(
    client: &Client<'_>,
    item: &Item,
    url: &str,
    notes: &mut Vec<String>,
) -> Result<(LinkPreview, Option<Upload>)> {
    let preview = |Card {
                       url,
                       title,
                       description,
                       ..
                   }| LinkPreview {
        url,
        title,
        description,
        image: None,
    };
    if let Some(card) = plan::card(item) {
        let image = item
            .attachments
            .iter()
            .find(|one| Some(&one.file.path) == card.picture.as_ref());
        let file =
            image.and_then(|image| image.files().find(|file| file.size <= BLUESKY_IMAGE_BYTES));
        return Ok((
            preview(card),
            file.and_then(|file| read(client, file, "").ok()),
        ));
    }
    let services = client.online.services;
    let fetch = async {
        tokio::time::timeout(
            CARD_TIMEOUT,
            webfeeds::card(&*services.web, url, services.local),
        )
        .await
    };
    let Ok(Some(page)) = client.online.wait(fetch)? else {
        notes.push(
            "the link's card has no title or image, because its page could not be read".to_owned(),
        );
        let title = url.split('/').nth(2).unwrap_or(url).to_owned();
        return Ok((
            LinkPreview {
                url: url.to_owned(),
                title,
                ..LinkPreview::default()
            },
            None,
        ));
    };
    let sizes = page
        .picture
        .and_then(|bytes| remote_picture(&bytes).ok())
        .into_iter()
        .flat_map(|one| [Some(one.wide), one.small]);
    let image = sizes
        .flatten()
        .find(|one| one.bytes.len() as u64 <= BLUESKY_IMAGE_BYTES);
    let upload = image.map(|image| Upload {
        name: "card.webp".to_owned(),
        mime: "image/webp".to_owned(),
        alt: String::new(),
        pixels: None,
        bytes: image.bytes,
    });
    Ok((preview(page.card), upload))
}
