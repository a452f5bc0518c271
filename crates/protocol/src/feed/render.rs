//! The entry point to the renderers, which turn items, profile and follows into files.
//!
//! Each function takes the page's renderer version (the highest among its items) and returns
//! complete files by path. The output of a released version never changes; the golden files in
//! `tests/golden/` enforce this.

use super::{
    assets, body, html, json, markdown,
    model::{Follows, Item, ItemKey, Profile, Tombstone},
    opml,
    page::{Archive, Entry, Head},
    rss,
};
use crate::account::Account;

/// File contents by path relative to the tree root.
pub type Files = Vec<(String, Vec<u8>)>;

/// A page uses an unknown renderer version, so it can be fetched and shown but not rendered
/// locally.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("renderer {0} is not supported by this version; update OurSpace")]
pub struct UnknownRenderer(pub u32);

fn known(version: u32) -> Result<(), UnknownRenderer> {
    match version {
        1 => Ok(()),
        _ => Err(UnknownRenderer(version)),
    }
}

/// Renders an item's text once, for reuse on all its pages.
pub fn entry(version: u32, item: &Item) -> Result<Entry<'_>, UnknownRenderer> {
    known(version)?;
    Ok(Entry {
        item,
        html: markdown::content_html(item),
    })
}

/// Renders an item as an HTML fragment for JSON Feed's `content_html` and RSS's `content:encoded`.
/// `prefix` is the path from the containing file to the tree root.
pub fn content_html(
    version: u32,
    account: &Account,
    entry: &Entry<'_>,
    prefix: &str,
) -> Result<String, UnknownRenderer> {
    known(version)?;
    Ok(body::body(entry, &account.to_string(), prefix))
}

/// The live feed: `feed.json`, `feed.xml`, `index.html`.
pub fn head_files(version: u32, head: &Head<'_>) -> Result<Files, UnknownRenderer> {
    known(version)?;
    Ok(vec![
        ("feed.json".to_owned(), json::head(head)),
        ("feed.xml".to_owned(), rss::head(head)),
        ("index.html".to_owned(), html::head(head)),
    ])
}

/// A closed page: `archive/KEY.json`, `archive/KEY.xml`, `archive/KEY.html`.
pub fn archive_files(version: u32, archive: &Archive<'_>) -> Result<Files, UnknownRenderer> {
    known(version)?;
    let key = archive.key;
    Ok(vec![
        (format!("archive/{key}.json"), json::archive(archive)),
        (format!("archive/{key}.xml"), rss::archive(archive)),
        (format!("archive/{key}.html"), html::archive(archive)),
    ])
}

/// Renders an item's permalink page, `posts/ID/index.html`, plus `posts/ID/history.json` if it has
/// `older` versions (newest first).
pub fn item_files(
    version: u32,
    account: &Account,
    entry: &Entry<'_>,
    older: &[Item],
) -> Result<Files, UnknownRenderer> {
    known(version)?;
    let id = entry.item.id;
    let mut files = vec![(
        format!("posts/{id}/index.html"),
        html::item(account, entry, older),
    )];
    if !older.is_empty() {
        files.push((
            format!("posts/{id}/history.json"),
            json::history(*account, older),
        ));
    }
    Ok(files)
}

/// Like [`item_files`], but uses the item's own renderer version even if `made` was rendered for a
/// different `page` version.
pub fn own_item_files(
    page: u32,
    account: &Account,
    made: &Entry<'_>,
    older: &[Item],
) -> Result<Files, UnknownRenderer> {
    let own = made.item.renderer;
    if own == page {
        return item_files(own, account, made, older);
    }
    item_files(own, account, &entry(own, made.item)?, older)
}

/// `profile.json`.
pub fn profile_files(
    version: u32,
    account: &Account,
    profile: &Profile,
) -> Result<Files, UnknownRenderer> {
    known(version)?;
    Ok(vec![(
        "profile.json".to_owned(),
        json::profile(*account, profile),
    )])
}

/// `follows.json` and `follows.opml`.
pub fn follows_files(
    version: u32,
    account: &Account,
    follows: &Follows,
) -> Result<Files, UnknownRenderer> {
    known(version)?;
    Ok(vec![
        ("follows.json".to_owned(), json::follows(*account, follows)),
        ("follows.opml".to_owned(), opml::follows(account, follows)),
    ])
}

/// `tombstones/KEY.json`, the tombstones in the order given.
pub fn tombstone_file(
    version: u32,
    account: &Account,
    key: &ItemKey,
    tombstones: &[Tombstone],
) -> Result<Files, UnknownRenderer> {
    known(version)?;
    Ok(vec![(
        format!("tombstones/{key}.json"),
        json::tombstones(*account, tombstones),
    )])
}

/// `reactions/KEY.json`, the likes and votes in the order given.
pub fn reaction_file(
    version: u32,
    account: &Account,
    key: &ItemKey,
    reactions: &[Item],
) -> Result<Files, UnknownRenderer> {
    known(version)?;
    Ok(vec![(
        format!("reactions/{key}.json"),
        json::reactions(*account, reactions),
    )])
}

/// The style, script and transformation that all pages share: `feed.css`, `feed.js`,
/// `feed.xsl`.
pub fn asset_files(version: u32) -> Result<Files, UnknownRenderer> {
    known(version)?;
    let file = |(path, bytes): &(&str, &[u8])| ((*path).to_owned(), bytes.to_vec());
    Ok(assets::V1.iter().map(file).collect())
}
