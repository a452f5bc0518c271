//! `podcast.xml` and its cover, for the node's own web servers and a mirror's websites.

use std::sync::{Mutex, PoisonError};

use bytes::Bytes;
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{model::Item, state::FeedState as _},
};

use super::public::{FindError, Found};
use crate::{
    blog::website::hosted::Hosted,
    home::Home,
    publishing::site::{
        ABSOLUTE, BaseUrl, KeptExport,
        podcast::{self, COVERS, Channel, Cover},
    },
};

/// Serves an account's feed with absolute URLs.
#[derive(Debug, Default)]
pub struct PodcastFiles(Mutex<Option<Parts>>);

/// What takes long to make, for the tree with this root.
#[derive(Debug)]
struct Parts {
    root: Cid,
    episodes: Vec<Item>,
    cover: Option<Cover>,
}

impl PodcastFiles {
    /// Whether a path is one of theirs.
    #[must_use]
    pub fn has(path: &str) -> bool {
        path == ABSOLUTE || path.starts_with(COVERS)
    }

    /// Looks up a path for a request to the server at `base`.
    ///
    /// # Errors
    /// [`FindError`] if the store cannot be read.
    pub fn find(
        &self,
        (home, account): (&Home, Account),
        path: &str,
        base: &BaseUrl,
    ) -> Result<Found, FindError> {
        let reader = home.store().read()?;
        let Some(root) = reader.root(account)?.map(|root| root.cid) else {
            return Ok(Found::Nothing);
        };
        let feed = reader.feed(account)?;
        let mut cached = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let parts = match cached.take().filter(|parts| parts.root == root) {
            Some(parts) => cached.insert(parts),
            None => cached.insert(Parts {
                root,
                episodes: podcast::episodes(&feed)?,
                cover: Cover::of(&reader, &feed)?,
            }),
        };
        let bytes = match &parts.cover {
            Some(cover) if cover.path == path => cover.jpeg.clone(),
            cover if path == ABSOLUTE => {
                let show = match home.account().is_ok_and(|own| own == account) {
                    true => KeptExport::get(&reader)?.map(|kept| kept.show),
                    false => Hosted::of(&feed.profile()?).podcast,
                };
                let show = &show.unwrap_or_default();
                let cover = cover.as_ref().map(|cover| cover.path.as_str());
                // The lock is still held, so strangers' requests take one core at most.
                Channel { base, show, cover }.render(&feed, account, &parts.episodes)?
            }
            _ => return Ok(Found::Nothing),
        };
        Ok(Found::in_memory(path, Bytes::from(bytes)))
    }
}
