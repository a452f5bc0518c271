//! Evaluates custom feeds.

use std::{
    cmp::Reverse,
    collections::{BTreeSet, HashMap},
};

use ourspace_e2ee::post::PostId;
use ourspace_protocol::account::Account;
use ourspace_store::{Cursor, Hit, Search, Timeline};

use super::{Snapshot, feeds::ranking};
use crate::{
    people::{
        feeds::{Feed, MediaKind, Order, Rule},
        friends::FriendState,
    },
    reading::read::ReadError,
};

/// The newest posts of its sources that a feed ranks.
const WINDOW: usize = 500;
/// The fewest posts that are read for each account or term.
const MIN_SHARE: usize = 5;
/// The most posts that are scanned for one page of a plain filter. Once the page has a post, it is [`WINDOW`].
const MAX_SCANNED: usize = 5_000;
const BATCH: usize = 100;

fn cursor(hit: &Hit) -> Cursor {
    Cursor::new(hit.account, hit.item.key())
}

impl Snapshot<'_> {
    /// A page of a feed, after the post at `from`. It may be short, and still have a cursor.
    pub fn feed_timeline(
        &self,
        feed: &Feed,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Timeline, ReadError> {
        let Some(rule) = &feed.rule else {
            return self.ranked_page(
                &self
                    .reader
                    .setting::<Vec<_>>(&ranking(feed))?
                    .unwrap_or_default(),
                from,
                limit,
            );
        };
        let authors = self.feed_authors(rule)?;
        if authors.is_none()
            && !rule.has_terms()
            && rule.order == Order::Newest
            && rule.per_author == 0
        {
            return self.filtered_page(rule, from, limit);
        }
        let mut hits = self.candidates(rule, authors.as_ref())?;
        hits.retain(|hit| {
            rule.matches(&hit.item)
                && !self.filter.mutes(hit.account, &hit.item)
                && authors
                    .as_ref()
                    .is_none_or(|all| all.contains(&hit.account))
        });
        hits.sort_by_key(|hit| Reverse(cursor(hit)));
        hits.dedup_by_key(|hit| cursor(hit));
        self.ranked_page(&self.rank(rule, &hits)?, from, limit)
    }

    /// The accounts of a rule's sources; `None` for the home timeline.
    fn feed_authors(&self, rule: &Rule) -> Result<Option<BTreeSet<Account>>, ReadError> {
        let mut all = BTreeSet::new();
        for source in &rule.sources {
            match (source.as_str(), source.strip_prefix("list:")) {
                ("following", _) => return Ok(None),
                // Who the friends are is private, too.
                ("friends", _) if self.shows_private => all.extend(
                    self.friends()?
                        .iter()
                        .filter(|one| one.state == FriendState::Friends)
                        .map(|one| one.account),
                ),
                (_, Some(list)) => all.extend(self.lists()?.remove(list).unwrap_or_default()),
                _ => all.extend(source.parse::<Account>()),
            }
        }
        Ok((!rule.sources.is_empty()).then_some(all))
    }

    fn candidates(
        &self,
        rule: &Rule,
        authors: Option<&BTreeSet<Account>>,
    ) -> Result<Vec<Hit>, ReadError> {
        let mut hits = Vec::new();
        let share = |parts: usize| (WINDOW / parts).max(MIN_SHARE);
        let words = rule
            .words
            .iter()
            .map(|word| format!("\"{}\"", word.replace('"', " ")));
        for query in words.chain(rule.tags.iter().map(|tag| format!("#{tag}"))) {
            let search = Search {
                query: &query,
                account: None,
                from: None,
                limit: share(rule.words.len() + rule.tags.len()),
            };
            hits.extend(
                if self.shows_private {
                    self.reader.search_with_private(&search)?
                } else {
                    self.reader.search(&search)?
                }
                .hits,
            );
        }
        match authors {
            Some(all) => {
                for &account in all {
                    hits.extend(
                        self.reader
                            .timeline(account, None, share(all.len()))?
                            .into_iter()
                            .map(|item| Hit { account, item }),
                    );
                    hits.extend(self.private_posts(account, None, share(all.len()))?);
                }
            }
            // The store also has strangers' posts from other networks.
            None if rule.has_terms() => hits.retain(|hit| {
                self.foreign_person(hit.account)
                    .is_ok_and(|one| one.is_none_or(|one| one.followed))
            }),
            None => hits = self.unfiltered_home(None, WINDOW)?.0,
        }
        Ok(hits)
    }

    /// Orders posts that come newest first, and applies the cap per author.
    fn rank(&self, rule: &Rule, hits: &[Hit]) -> Result<Vec<PostId>, ReadError> {
        let mut counts = HashMap::<Account, usize>::new();
        let mut scored = Vec::new();
        hits.iter()
            .for_each(|hit| *counts.entry(hit.account).or_default() += 1);
        let is_followed = |account| self.reader.follow(account).is_ok_and(|one| one.is_some());
        for post in hits.iter().map(|hit| (hit.account, hit.item.id)) {
            let score = match rule.order {
                Order::Newest => 1,
                Order::Quiet if post.0 == self.own => 0,
                Order::Quiet => usize::MAX - counts[&post.0],
                Order::Popular => {
                    let people = self.responses(post)?.into_iter().map(|((by, _), _)| by);
                    BTreeSet::from_iter(
                        people
                            .filter(|by| *by != post.0 && is_followed(*by) && !self.is_muted(*by)),
                    )
                    .len()
                }
            };
            scored.extend((score > 0).then_some((Reverse(score), post)));
        }
        scored.sort_by_key(|(score, _)| *score);
        counts.clear();
        Ok(scored
            .into_iter()
            .map(|(_, post)| post)
            .filter(|(author, _)| {
                let count = counts.entry(*author).or_default();
                *count += 1;
                rule.per_author == 0 || *count <= rule.per_author.into()
            })
            .collect())
    }

    fn is_shown(&self, hit: &Hit) -> Result<bool, ReadError> {
        Ok(hit.item.kind.is_post()
            && !self.hides(hit.account, &hit.item)?
            && !self.is_left_out_of_home(hit.account, &hit.item)?)
    }

    /// If the post at `from` has left the ranking, the page goes on with older posts.
    fn ranked_page(
        &self,
        posts: &[PostId],
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Timeline, ReadError> {
        let position = from.and_then(|from| {
            posts.iter().position(|(account, id)| {
                *id == from.key().id && Cursor::new(*account, from.key()) == from
            })
        });
        let mut page = Timeline::default();
        for &(account, id) in posts.iter().skip(position.map_or(0, |at| at + 1)) {
            if let Some(hit) = self.item(account, id)?.map(|item| Hit { account, item })
                && (position.is_some() || from.is_none_or(|from| cursor(&hit) < from))
                && self.is_shown(&hit)?
            {
                if page.hits.len() == limit {
                    page.next = page.hits.last().map(cursor);
                    break;
                }
                page.hits.push(hit);
            }
        }
        Ok(page)
    }

    fn filtered_page(
        &self,
        rule: &Rule,
        mut next: Option<Cursor>,
        limit: usize,
    ) -> Result<Timeline, ReadError> {
        let mut hits = Vec::new();
        for scanned in (BATCH..=MAX_SCANNED).step_by(BATCH) {
            let batch;
            (batch, next) = match rule.media {
                None | Some(MediaKind::None) => self.unfiltered_home(next, BATCH)?,
                Some(_) => self.unfiltered_media(next, BATCH)?,
            };
            for hit in batch {
                if rule.matches(&hit.item) && self.is_shown(&hit)? {
                    if hits.len() == limit {
                        return Ok(Timeline {
                            next: hits.last().map(cursor),
                            hits,
                        });
                    }
                    hits.push(hit);
                }
            }
            if next.is_none() || scanned >= WINDOW && !hits.is_empty() {
                break;
            }
        }
        Ok(Timeline { hits, next })
    }
}
