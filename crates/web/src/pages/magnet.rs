//! Magnet links for a feed, or for a post's attachments.

use askama::Template;
use axum::Form;
use ourspace_node::sync::gittorrent::{GitTorrentError, Magnet};
use ourspace_protocol::{account::Account, feed::model::ItemId};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, html},
};

#[derive(Template)]
#[template(path = "magnet.html")]
struct Page {
    shell: Shell,
    /// `None` while GitTorrent is off.
    magnets: Option<Vec<Magnet>>,
    is_feed: bool,
}

#[derive(Debug, Deserialize)]
pub(super) struct Wanted {
    account: Account,
    post: Option<ItemId>,
}

/// A form, because the node announces the torrents from then on.
pub(super) fn create(request: &PageRequest, Form(wanted): Form<Wanted>) -> PageResult {
    let magnets = match request.node().magnets(wanted.account, wanted.post) {
        Ok(magnets) => Some(magnets),
        Err(GitTorrentError::Off) => None,
        Err(GitTorrentError::TorOnly) => {
            return Err(PageError::known("gittorrent-tor-only"));
        }
        Err(GitTorrentError::Unavailable(_)) => {
            return Err(PageError::known("magnet-unavailable"));
        }
        Err(error) => return Err(PageError::failed(error)),
    };
    let snapshot = request.snapshot()?;
    html(&Page {
        shell: request.shell(
            &request.view(&snapshot)?,
            "settings",
            request.words.t("magnet"),
        )?,
        magnets,
        is_feed: wanted.post.is_none(),
    })
}
