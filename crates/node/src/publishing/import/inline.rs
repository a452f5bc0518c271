//! The images within an article's text. They become attachments and keep their place.

use ourspace_protocol::{feed::model::Item, limits};
use percent_encoding::percent_decode_str;

use super::{
    convert::Ready, draft::Media, links::is_web, markup::destination, report::Tally, vault::Vault,
};

/// The origin of a site whose address is unknown. Its links become relative.
pub(super) const UNKNOWN_SITE: &str = "https://site.invalid";

/// The destination of an image until its file is attached.
fn marker(at: usize) -> String {
    format!("](media/{at})")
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
    let mut pieces = post.item.text.split("![");
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let image = piece
            .split_once("](")
            .and_then(|(alt, rest)| Some((alt, rest.split_once(')')?)));
        let Some((alt, (target, after))) =
            image.filter(|(alt, _)| !alt.contains(']') && post.media.len() < limits::ATTACHMENTS)
        else {
            text.extend(["![", piece]);
            continue;
        };
        let url = target
            .split(" \"")
            .next()
            .unwrap_or(target)
            .trim_matches([' ', '<', '>']);
        let is_remote = is_web(url) && !url.starts_with(UNKNOWN_SITE);
        let local =
            find(vault, folders, url).or_else(|| (downloads && is_remote).then(|| url.to_owned()));
        if is_web(url) && (local.is_some() || !is_remote) {
            tally.linked_media = tally.linked_media.saturating_sub(1);
        }
        match local {
            Some(local) => {
                text.extend(["![", alt, &marker(post.media.len()), after]);
                post.media.push(Media::at(local, alt));
            }
            None => {
                tally.lost_media += u64::from(!is_remote);
                text.extend(["![", piece]);
            }
        }
    }
    post.item.text = text.replace(UNKNOWN_SITE, "");
}

/// Points the image with this index at its attachment, or back at the web.
pub(super) fn place(item: &mut Item, at: usize, url: &str) {
    let text = item
        .text
        .replace(&marker(at), &format!("]({})", destination(url)));
    if text.len() <= limits::TEXT_BYTES {
        item.text = text;
    }
}

/// Whether two texts differ at most in the paths of their attachments.
pub(super) fn same_text(a: &str, b: &str) -> bool {
    fn parts(text: &str) -> impl Iterator<Item = &str> {
        let mut pieces = text.split("](media/");
        pieces
            .next()
            .into_iter()
            .chain(pieces.map(|piece| piece.split_once(')').map_or(piece, |(_, rest)| rest)))
    }
    parts(a).eq(parts(b))
}
