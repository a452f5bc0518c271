//! What a snapshot shows of communities. A [public](Snapshot::public_only) one shows none, because membership is private.

use ourspace_e2ee::{
    community::{Body, Entry, Verdict},
    post::PostId,
};
use ourspace_protocol::tox::Peer;
use ourspace_store::{CommunityRow, Cursor, Hit, Private, StoreError, Timeline};

use super::Result;
use crate::{
    api::{NameQuery, Snapshot},
    communities::{
        CommunityError, CommunityMember, CommunityView, InCommunity, items, ledger,
        membership::{self, Membership, id_of},
        view,
    },
    hosting::client,
    reading::read::ReadError,
};

/// The fewest digits that name a community.
const MIN_PREFIX: usize = 4;
/// The most results of a search that are examined.
const MAX_SEARCHED: usize = 5_000;

impl Snapshot<'_> {
    pub(super) fn membership(&self, id: Peer) -> Result<(Membership, CommunityRow)> {
        Some(self.any_membership(id)?)
            .filter(|(one, _)| !one.shared.is_group)
            .ok_or(CommunityError::NotFound)
    }

    /// The user's standing in the log of a community or a group.
    pub(crate) fn log(&self, id: Peer) -> Result<CommunityView> {
        let (membership, row) = self.any_membership(id)?;
        Ok(view::community(
            &self.reader,
            self.own,
            &membership,
            &row,
            self.now,
        )?)
    }

    fn any_membership(&self, id: Peer) -> Result<(Membership, CommunityRow)> {
        let id = id_of(id)?;
        let found =
            self.private(|private| Ok(Membership::load(private, id)?.zip(private.community(id)?)))?;
        found.ok_or(CommunityError::NotFound)
    }

    /// The ID and the name of each of the user's communities, by name.
    pub fn community_names(&self) -> std::result::Result<Vec<(Peer, String)>, ReadError> {
        let names = |private: Private<'_>| {
            let mut all = Vec::new();
            for one in Membership::all(private)?
                .into_iter()
                .filter(|one| !one.shared.is_group)
            {
                let known = private.community(one.id)?.map(|row| row.name);
                all.push((
                    one.id.peer(),
                    known
                        .filter(|name| !name.is_empty())
                        .unwrap_or(one.shared.name),
                ));
            }
            all.sort_by_cached_key(|(_, name)| name.to_lowercase());
            Ok(all)
        };
        Ok(self.private(names)?)
    }

    pub fn communities(&self) -> Result<Vec<CommunityView>> {
        let all = self.community_names()?.into_iter();
        all.map(|(id, _)| self.community(id)).collect()
    }

    pub fn community(&self, id: Peer) -> Result<CommunityView> {
        let (membership, row) = self.membership(id)?;
        let mut view = view::community(&self.reader, self.own, &membership, &row, self.now)?;
        let mut hosts = client::for_links(&self.reader)?.into_iter();
        let origin = hosts.find_map(|host| {
            host.web_origin()
                .filter(|_| host.is_usable() && !view.private)
        });
        view.page = origin.map(|origin| format!("{origin}/c/{id}/"));
        Ok(view)
    }

    /// The user's community with a name, or whose ID begins with a text.
    pub fn find_community(&self, text: &str) -> Result<Peer> {
        let prefix = text.trim().to_lowercase();
        let mut all = self.community_names()?;
        all.retain(|(id, name)| {
            NameQuery::new(text).is(name)
                || prefix.len() >= MIN_PREFIX && id.to_string().to_lowercase().starts_with(&prefix)
        });
        // A community can give itself another's ID as its name.
        match (text.trim().parse::<Peer>(), &all[..]) {
            (Ok(id), _) => self.membership(id).map(|_| id),
            (_, [(id, _)]) => Ok(*id),
            (_, []) => Err(CommunityError::NotFound),
            _ => Err(CommunityError::Ambiguous),
        }
    }

    pub fn community_members(&self, id: Peer) -> Result<Vec<CommunityMember>> {
        Ok(view::members(&self.reader, &self.membership(id)?.1)?)
    }

    /// Its picture in WebP; empty without one.
    pub fn community_picture(&self, id: Peer) -> Result<Vec<u8>> {
        let state = ledger::state(self.reader.private()?, &self.membership(id)?.1)?;
        Ok(state.map(|state| state.picture.clone()).unwrap_or_default())
    }

    /// The posts that start its threads, newest first.
    pub fn community_timeline(
        &self,
        id: Peer,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Timeline> {
        let id = self.membership(id)?.0.id;
        let (hits, next) = self.fill(from, limit, |from, limit| {
            let mut hits = self
                .reader
                .private()?
                .community_timeline(id, from, limit + 1)?;
            let has_more = hits.len() > limit;
            hits.truncate(limit);
            let last = hits.last().filter(|_| has_more);
            let next = last.map(|hit| Cursor::new(hit.account, hit.item.key()));
            Ok((hits, next))
        })?;
        Ok(Timeline { hits, next })
    }

    /// The posts of the communities that are in the home timeline, up to `limit` of each.
    pub(in crate::api) fn home_communities(
        &self,
        from: Option<Cursor>,
        limit: usize,
    ) -> std::result::Result<Vec<Hit>, StoreError> {
        self.private(|private| {
            let mut all = Vec::new();
            for one in Membership::all(private)?
                .iter()
                .filter(|one| one.shared.in_home)
            {
                all.extend(private.community_timeline(one.id, from, limit)?);
            }
            Ok(all)
        })
    }

    /// Its newest posts and replies that contain all words of a query.
    pub fn search_community(&self, id: Peer, query: &str, limit: usize) -> Result<Vec<Hit>> {
        let id = self.membership(id)?.0.id;
        let mut found = Vec::new();
        let mut from = None;
        for _ in 0..MAX_SEARCHED / 100 {
            let (hits, next) = self.search(query, from, 100)?;
            for hit in hits {
                let row = self.private_item((hit.account, hit.item.id))?;
                found.extend(
                    row.is_some_and(|row| row.community() == Some(id))
                        .then_some(hit),
                );
            }
            from = next;
            if from.is_none() || found.len() >= limit {
                break;
            }
        }
        found.truncate(limit);
        Ok(found)
    }

    /// For a moderator: the posts that wait for approval, oldest first, and one like or vote of each member without one.
    pub fn held_in_community(&self, id: Peer) -> Result<Vec<Hit>> {
        let row = self.membership(id)?.1;
        let private = self.reader.private()?;
        if !ledger::state(private, &row)?.is_some_and(|state| state.is_moderator(self.own)) {
            return Err(CommunityError::NotModerator);
        }
        let hit = |entry: Entry| match entry.content.body {
            Body::Item { item } => Some(Hit {
                account: entry.author,
                item: *item,
            }),
            _ => None,
        };
        let all = items::decrypted(private, &row, items::held(private, &row)?)?;
        Ok(all.into_iter().filter_map(hit).collect())
    }

    /// The community that an item is in.
    pub fn community_of(
        &self,
        post: PostId,
    ) -> std::result::Result<Option<InCommunity>, ReadError> {
        let find = |private: Private<'_>| {
            let id = private.item(post)?.and_then(|row| row.community());
            let Some(row) = id.map_or(Ok(None), |id| private.community(id))? else {
                return Ok(None);
            };
            let held = post.0 == self.own
                && items::newest(private, &row, post)?
                    .is_some_and(|one| one.verdict == Verdict::Held);
            Ok(Some(InCommunity {
                id: row.id.peer(),
                private: membership::is_private(private, row.id)?,
                name: row.name,
                held,
            }))
        };
        Ok(self.private(find)?)
    }
}
