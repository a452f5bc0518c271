//! The images within an article's text. They become attachments and keep their place.

use ourspace_protocol::{feed::model::Item, limits};
use ourspace_text::{autolink, markdown_source::map_images};
use percent_encoding::percent_decode_str;

use super::{
    convert::Ready,
    draft::Media,
    links::{UNKNOWN_SITE, is_web},
    markup::destination,
    report::Tally,
    vault::Vault,
};

/// The destination of an image until its file is attached.
fn marker(at: usize) -> String {
    format!("media/{at}")
}

/// The file that a URL names in one of the folders. It cannot leave the source.
fn find(vault: &Vault, folders: &[String], url: &str) -> Option<String> {
    let url = url.trim_start_matches(UNKNOWN_SITE);
    let path = match url.find("/content/images/") {
        Some(at) => &url[at..],
        None if url.contains("//") => return None,
        None => url,
    };
    let path = percent_decode_str(path.split(['?', '#']).next()?).decode_utf8_lossy();
    folders.iter().find_map(|folder| {
        let mut parts = Vec::new();
        for part in folder
            .split('/')
            .chain(path.split('/'))
            .filter(|part| !matches!(*part, "" | "."))
        {
            match part {
                ".." => parts.pop().map(drop)?,
                name => parts.push(name),
            }
        }
        Some(parts.join("/")).filter(|name| vault.has(name))
    })
}

/// Moves the images of a post with `folders` into its list of files.
pub(super) fn extract(
    post: &mut Ready,
    folders: &[String],
    vault: Option<&Vault>,
    downloads: bool,
    tally: &mut Tally,
) {
    let Some(vault) = vault.filter(|_| !folders.is_empty()) else {
        return;
    };
    let text = map_images(&post.item.text, |url, alt| {
        let is_remote = is_web(url) && !url.starts_with(UNKNOWN_SITE);
        let local =
            find(vault, folders, url).or_else(|| (downloads && is_remote).then(|| url.to_owned()));
        let known = post
            .media
            .iter()
            .position(|media| media.local == local && local.is_some());
        let fits = known.is_some() || post.media.len() < limits::ATTACHMENTS;
        if is_web(url) && (local.is_some() && fits || !is_remote) {
            tally.linked_media = tally.linked_media.saturating_sub(1);
        }
        let Some(local) = local.filter(|_| fits) else {
            if !is_remote {
                let why = if fits {
                    "it is missing"
                } else {
                    "a post can have at most 32 files"
                };
                tally.lost_media += 1;
                tally.note(
                    post.entry,
                    &format!(
                        "lost the image {:.200}: {why}",
                        url.trim_start_matches(UNKNOWN_SITE)
                    ),
                );
            }
            return None;
        };
        let at = known.unwrap_or(post.media.len());
        post.media
            .extend(known.is_none().then(|| Media::at(local, alt)));
        Some(marker(at))
    });
    post.item.text = text.replace(UNKNOWN_SITE, "");
}

/// Points the image with this index at its attachment, or back at the web.
pub fn place(item: &mut Item, at: usize, url: &str) {
    let text = item.text.replace(
        &format!("]({})", marker(at)),
        &format!("]({})", destination(url)),
    );
    if text.len() <= limits::TEXT_BYTES {
        item.text = text;
    }
}

/// Whether a stored text differs from a new one at most in the paths of attachments, and in links
/// that earlier releases do not mark up.
pub(super) fn same_text(stored: &str, new: &str) -> bool {
    fn parts(text: &str) -> impl Iterator<Item = &str> {
        let mut pieces = text.split("](media/");
        pieces
            .next()
            .into_iter()
            .chain(pieces.map(|piece| piece.split_once(')').map_or(piece, |(_, rest)| rest)))
    }
    parts(stored).eq(parts(new)) || parts(&autolink::mark_up(stored)).eq(parts(new))
}
