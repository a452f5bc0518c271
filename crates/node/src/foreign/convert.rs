//! Turns another network's posts into items. Their files get media paths that stand for URLs.

use std::collections::BTreeMap;

use ourspace_e2ee::post::PostId;
use ourspace_import::remote::Sanitizer;
use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{Attachment, File, Item, ItemId, Kind, canonical},
        tree::link_of,
    },
    foreign::{EMOJI, LinkPreview, Media, Post, RESTRICTED, Visibility},
    limits,
};

use crate::sync::webfeeds::{CARD, Card};

/// The folder of files that are downloaded on demand. Their names are hashes of their URLs.
pub(crate) const REMOTE_FOLDER: &str = "media/1970/01/";
const MAX_FILES: usize = 16;

/// Media paths and their URLs.
pub(crate) type Files = Vec<(String, String)>;

/// The ID of a like or repost, which is the same whether it was made here or read from a server.
pub(crate) fn reaction_id(by: Account, kind: Kind, (account, id): PostId) -> ItemId {
    ItemId::of_import(&format!("{by} {kind:?} {account}/{id}"))
}

/// A file of unknown size. Its real type is detected when it is downloaded.
pub(crate) fn file(url: &str, kind: &str, files: &mut Files) -> Option<File> {
    let (extension, mime) = match kind {
        _ if url.len() > limits::URL_BYTES => return None,
        "video" => ("mp4", "video/mp4"),
        "audio" => ("mp3", "audio/mpeg"),
        _ => ("jpg", "image/jpeg"),
    };
    let path = format!("{REMOTE_FOLDER}{}.{extension}", link_of(url.as_bytes()).cid);
    if files.iter().any(|(known, _)| *known == path) {
        return None;
    }
    files.push((path.clone(), url.to_owned()));
    Some(File {
        path,
        size: 0,
        mime: mime.to_owned(),
        pixels: None,
    })
}

fn attachment(media: &Media, files: &mut Files) -> Option<Attachment> {
    let mut attachment = Attachment::new(
        file(&media.url, media.kind, files)?,
        clean::text(&media.alt),
    );
    clean::shorten(&mut attachment.alt, limits::ALT_BYTES);
    attachment.file.pixels = media
        .pixels
        .filter(|(width, height)| *width.min(height) > 0 && *width.max(height) <= limits::PIXELS);
    attachment.poster = media
        .poster
        .as_ref()
        .and_then(|url| file(url, "image", files));
    Some(attachment)
}

fn add_card(item: &mut Item, preview: &LinkPreview, files: &mut Files) -> Option<()> {
    let url = clean::url(&preview.url)?;
    let title = clean::line(&preview.title, 300).or_else(|| clean::line(&url, 300))?;
    let image = preview
        .image
        .as_ref()
        .and_then(|url| file(url, "image", files));
    if item.text.is_empty() {
        item.text.clone_from(&url);
    }
    let card = Card {
        url,
        title,
        description: clean::line(&preview.description, 400).unwrap_or_default(),
        picture: image.as_ref().map(|file| file.path.clone()),
    };
    item.attachments
        .extend(image.map(|file| Attachment::new(file, "")));
    item.more.insert(CARD.to_owned(), card.written());
    Some(())
}

/// A post's content. The caller sets the item's ID, date and target.
pub(crate) fn item(sanitizer: &Sanitizer, post: &Post) -> (Item, Files) {
    let mut item = Item::new(ItemId([0; 10]), 0, "");
    let mut files = Files::new();
    if !matches!(post.kind(), Kind::Like | Kind::Repost) {
        item = sanitizer.item(post);
        item.attachments = post
            .media
            .iter()
            .take(MAX_FILES)
            .filter_map(|media| attachment(media, &mut files))
            .collect();
        let emoji: BTreeMap<_, _> = post
            .emoji
            .iter()
            .filter_map(|(code, url)| Some((code, file(url, "image", &mut files)?.path)))
            .collect();
        item.more
            .extend((!emoji.is_empty()).then(|| (EMOJI.to_owned(), canonical(&emoji))));
        if let Some(preview) = &post.preview {
            add_card(&mut item, preview, &mut files);
        }
    }
    let audience = match post.reference.visibility {
        Visibility::Public | Visibility::Unlisted => None,
        Visibility::Private => Some("followers"),
        Visibility::Direct => Some("mentioned"),
    };
    item.more
        .extend(audience.map(|audience| (RESTRICTED.to_owned(), audience.to_owned())));
    (
        Item {
            kind: post.kind(),
            ..item
        },
        files,
    )
}
