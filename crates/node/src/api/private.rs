//! The reads of decrypted items and those of communities. All of them find nothing in a [public](Snapshot::public_only)
//! snapshot.

use std::collections::{BTreeSet, HashMap};

use ourspace_e2ee::{
    file::{Cipher, encrypted_size},
    post::PostId,
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::{ItemId, Target},
};
use ourspace_store::{Cursor, Hit, KeptFile, Private, PrivateFile, PrivateItem, StoreError};

use super::Snapshot;
use crate::{
    communities,
    people::friends::{Audience, view},
    reading::read::ReadError,
    sync::notices::{self, Echo, Outline},
};

/// The most replies of a thread that are shown.
const MAX_REPLIES: usize = 2_000;

/// A media file of a decrypted item.
#[derive(Debug)]
pub struct EncryptedFile {
    /// The account whose mirrors have the ciphertext.
    pub feed: Account,
    /// The CID and the size of the ciphertext.
    pub ciphertext: (Cid, u64),
    /// The ciphertext, if it is stored.
    pub stored: Option<KeptFile>,
    /// The key and the size of the plaintext.
    pub cipher: Cipher,
}

impl Snapshot<'_> {
    /// Runs a query on the private tables, unless they are hidden.
    pub(crate) fn private<T: Default>(
        &self,
        query: impl FnOnce(Private<'_>) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        match self.shows_private {
            true => query(self.reader.private()?),
            false => Ok(T::default()),
        }
    }

    pub(crate) fn private_item(&self, id: PostId) -> Result<Option<PrivateItem>, StoreError> {
        self.private(|private| private.item(id))
    }

    pub(crate) fn private_file(
        &self,
        account: Account,
        path: &str,
    ) -> Result<Option<PrivateFile>, StoreError> {
        self.private(|private| private.file(account, path))
    }

    pub(super) fn private_posts(
        &self,
        account: Account,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Hit>, StoreError> {
        self.private(|private| private.account_timeline(account, from, limit))
    }

    /// The audience of an item; `None` if it is in a public feed. A community counts as the group `community:ID`.
    pub fn audience(&self, account: Account, id: ItemId) -> Result<Option<Audience>, ReadError> {
        Ok(self.private(|private| {
            let row = private.item((account, id))?;
            row.map(|row| match row.community() {
                Some(id) => Ok(Audience::Group(Some(communities::audience(id.peer())))),
                None => view::audience_of(private, self.own, &row),
            })
            .transpose()
        })?)
    }

    /// Whether an item is the user's reply or like that the thread's author has yet to pass on to the
    /// rest of its audience.
    pub fn awaits_relay(&self, account: Account, id: ItemId) -> Result<bool, ReadError> {
        if account != self.own {
            return Ok(false);
        }
        let row = self.private_item((account, id))?;
        Ok(row.is_some_and(|row| row.root.0 != account && row.direct && row.relay.is_none()))
    }

    /// The file at a path of an account's decrypted items.
    pub fn encrypted_file(
        &self,
        account: Account,
        path: &str,
    ) -> Result<Option<EncryptedFile>, ReadError> {
        let Some(PrivateFile {
            feed, cid, cipher, ..
        }) = self.private_file(account, path)?
        else {
            return Ok(None);
        };
        let ciphertext = (cid, encrypted_size(cipher.size));
        let stored = self.reader.file(cid)?;
        Ok(Some(EncryptedFile {
            feed,
            ciphertext,
            stored,
            cipher,
        }))
    }

    pub(super) fn is_private_vote(&self, like: PostId) -> Result<bool, StoreError> {
        Ok(self
            .private_item(like)?
            .is_some_and(|row| row.item.more.contains_key(crate::publishing::polls::VOTE)))
    }

    pub(crate) fn private_reactions(&self, post: PostId) -> Result<Echo, ReadError> {
        let mut echo = Echo::default();
        let mut fans = BTreeSet::new();
        for ((author, id), is_reply) in self.private(|private| private.reactions(post))? {
            if is_reply {
                echo.replies += 1;
            } else if !self.is_private_vote((author, id))? {
                echo.likes += u64::from(fans.insert(author));
                echo.own_like = echo.own_like.or((author == self.own).then_some(id));
            }
        }
        Ok(echo)
    }

    /// The outline of an encrypted thread; `None` if the item is not in one.
    pub(super) fn private_outline(&self, id: PostId) -> Result<Option<Outline>, StoreError> {
        self.private(|private| {
            if !private.is_private(id)? {
                return Ok(None);
            }
            let row = private.item(id)?;
            let root = row.as_ref().map_or(id, |row| row.root);
            let replies =
                private.replies_in(row.and_then(|row| row.community()), root, MAX_REPLIES)?;
            let dates: HashMap<PostId, _> = replies
                .iter()
                .map(|row| ((row.author, row.item.id), row.item.date))
                .collect();
            let parents = replies.iter().map(|row| {
                let id = (row.author, row.item.id);
                let date = row.item.date;
                // Only an older reply can be a parent, which rules out cycles.
                let is_older = |parent: &PostId| dates.get(parent).is_some_and(|at| *at < date);
                let parent = match row.item.about.as_ref().map(|about| &about.target) {
                    Some(&Target::Item(account, id)) => Some((account, id)).filter(is_older),
                    _ => None,
                };
                (id, (parent.unwrap_or(root), date))
            });
            let replies = notices::in_order(root, parents.collect(), |_| false);
            Ok(Some(Outline { root, replies }))
        })
    }
}
