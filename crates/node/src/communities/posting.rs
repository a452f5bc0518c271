//! Signs the user's posts, replies and likes in a community, and their edits.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    community::{Body, Hint, MAX_HINTS, Opened, Presence, hint_key},
    file::encrypted_size,
    post::{self, FileKeys},
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{
        check::{self, forms::media_cid},
        model::{Item, ItemId, Kind, Target},
        state::FeedState as _,
    },
    host::community::FILE_BYTES,
};
use ourspace_store::Stage;

use super::{CommunityError, editor::Editor, items};
use crate::publishing::{
    compose::{self, Draft, Edit, EditOptions},
    publish::PublishError,
};

type Result<T> = std::result::Result<T, CommunityError>;

/// The CID and the size of each of an item's files, as holders store it.
fn stored_files<'i>(item: &'i Item, keys: &'i FileKeys) -> impl Iterator<Item = (Cid, u64)> + 'i {
    item.files().filter_map(|file| match keys.get(&file.path) {
        Some(key) => Some((key.cid, encrypted_size(file.size))),
        None => Some((media_cid(&file.path)?.parse().ok()?, file.size)),
    })
}

impl Editor<'_, '_> {
    /// Publishes a new item. Like a public one, it is published once for each idempotency key, and a like once.
    /// An item that has to wait leaves its files in `stage`.
    pub(crate) fn post(
        &mut self,
        draft: Draft,
        stage: &mut Option<Stage<'_>>,
        keys: &FileKeys,
    ) -> Result<(ItemId, bool)> {
        if self.membership()?.shared.is_group {
            return Err(CommunityError::NotFound);
        }
        let writer = self.ledger.writer;
        let private = writer.private();
        let key = draft.key;
        let parent = match draft.relation.target() {
            Some(&Target::Item(account, id)) => private.item((account, id))?,
            _ => None,
        };
        let parent = parent.filter(|row| row.community().is_some());
        let thread = parent
            .as_ref()
            .map(|row| Target::Item(row.root.0, row.root.1));
        let mut item = compose::new_item(self.ledger.now, draft, thread)?;
        if let Some(id) = compose::published_in(writer, key)? {
            return Ok((id, false));
        }
        if let Some(parent) = parent.filter(|_| item.kind == Kind::Like) {
            for (like, _) in private.reactions((parent.author, parent.item.id))? {
                let is_same = |old: &Item| old.about == item.about && old.more == item.more;
                if like.0 == self.own
                    && private
                        .item(like)?
                        .is_some_and(|old| is_same(&old.item) && old.item.kind == Kind::Like)
                {
                    return Ok((like.1, false));
                }
            }
        }
        let feed = writer.feed(self.own)?;
        item.id = (self.clearance.action).map_or_else(|| compose::fresh_id(&feed), Ok)?;
        if item.kind.is_post() && item.labels.language.is_none() {
            item.labels.language = feed.profile()?.language.value;
        }
        self.write_item(&item, keys, None)?;
        if item.kind.is_post() && self.presence()?.0 == Presence::Left {
            self.set_presence(Presence::Quiet)?;
        }
        self.clearance.require(self.needed())?;
        stage.take().map_or(Ok(()), |stage| writer.keep(stage))?;
        for (cid, size) in stored_files(&item, keys) {
            private.note_community_file(&self.ledger.row, cid, size)?;
        }
        compose::remember(writer, key, item.id)?;
        Ok((item.id, true))
    }

    fn write_item(&mut self, item: &Item, keys: &FileKeys, last_round: Option<u32>) -> Result<()> {
        check::item(item).map_err(PublishError::from)?;
        let is_private = self.state()?.is_private();
        if stored_files(item, keys).any(|(_, size)| size > FILE_BYTES) {
            return Err(CommunityError::FileSize);
        } else if item
            .files()
            .any(|file| keys.contains_key(&file.path) != is_private)
        {
            // The files were staged when only the link had said whether the community is private.
            return Err(CommunityError::NotSynced);
        }
        let mut keys = keys.clone();
        keys.retain(|path, _| item.files().any(|file| file.path == *path));
        let mut content = self.content(
            Body::Item {
                item: Box::new(item.clone()),
            },
            last_round,
        )?;
        if last_round.is_none() {
            content.hints = self.hints(item)?;
        }
        let signed = self.signed(content, &keys)?;
        self.store(vec![signed])
    }

    /// The hints for the authors of an item's target and thread, and for those whom it mentions.
    fn hints(&self, item: &Item) -> Result<Vec<Hint>> {
        let mut members = Vec::new();
        if let Some(&Target::Item(account, _)) = item.about.as_ref().map(|about| &about.target) {
            members.push(account);
        }
        members.extend(
            post::root(self.own, item)
                .filter(|_| item.kind == Kind::Reply)
                .map(|(account, _)| account),
        );
        members.extend(&item.labels.mentions);
        members.retain(|one| *one != self.own);
        let psk = self.membership()?.shared.psk.as_ref();
        let hint =
            |member: &Account| Hint::new(&hint_key(self.id, psk, *member), self.own, item.id);
        Ok(Vec::from_iter(BTreeSet::from_iter(
            members.iter().take(MAX_HINTS).map(hint),
        )))
    }

    /// Publishes a new version of an item. Returns whether it differs.
    pub(crate) fn edit(&mut self, id: ItemId, edit: Edit, options: &EditOptions) -> Result<bool> {
        let keyring = &self.membership()?.keys.keyring;
        let old = items::readable(
            self.ledger.writer.private(),
            &self.ledger.row,
            keyring,
            (self.own, id),
        )?;
        let (Opened { entry, files }, _) = old.ok_or(CommunityError::NoPost)?;
        let Body::Item { item } = &entry.content.body else {
            return Err(CommunityError::NoPost);
        };
        let new = compose::edited(item, edit, options, self.ledger.now)?;
        new.map_or(Ok(false), |new| {
            self.write_item(&new, &files, Some(entry.content.round))
                .map(|()| true)
        })
    }
}
