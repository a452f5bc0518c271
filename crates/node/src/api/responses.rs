//! The responses to a post: votes, who liked and reposted it, and the replies that it does not allow.
//!
//! Votes are counted and reply limits are applied when a `Snapshot` is read. The rules are in
//! `publishing::polls` and `publishing::reply_policy`.

use std::collections::BTreeMap;

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{About, Item, ItemId, ItemKey, Kind, Target},
        pages::List,
        set::Changes,
        state::{FeedState as _, Span},
    },
    notice::Reason,
    time::{MAX_MILLIS, Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Node, Sent, Snapshot, Subject};
use crate::{
    people::friends::FriendError,
    publishing::{
        compose::{self, Draft, Relation},
        polls::{self, OptionView, Poll, PollError, PollView},
        publish::{PublishError, publish},
        reply_policy,
    },
    reading::read::{self, ReadError},
};

/// The most responses to one post that are examined.
const MAX_RESPONSES: usize = 25_000;
/// The most accounts in each list of [`Reactors`].
const MAX_LISTED: usize = 500;

/// A vote was not published.
#[derive(Debug, thiserror::Error)]
pub enum VoteError {
    #[error(transparent)]
    Poll(#[from] PollError),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Publish(#[from] FriendError),
}

/// The accounts that are known to have reacted to a post, newest first.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct Reactors {
    /// Those who liked it.
    pub likes: Vec<Reactor>,
    /// Those who reposted it.
    pub reposts: Vec<Reactor>,
    /// Those who quoted it.
    pub quotes: Vec<Reactor>,
}

/// An account and its reaction.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Reactor {
    /// The account.
    pub account: Account,
    /// Its name, which may be empty.
    pub display_name: String,
    /// The ID of its like, repost or quote.
    pub id: ItemId,
}

impl Node {
    /// Votes for an option of a poll, counted from 1. The vote has the audience of the poll.
    ///
    /// # Errors
    /// [`VoteError`]; nothing is published then.
    pub fn vote(&self, (account, id): PostId, choice: usize) -> Result<Sent<()>, VoteError> {
        let snapshot = self.snapshot()?;
        let item = snapshot.item(account, id)?.ok_or(PollError::NoPoll)?;
        match snapshot.poll(account, &item)?.ok_or(PollError::NoPoll)? {
            poll if !(1..=poll.options.len()).contains(&choice) => {
                Err(PollError::Choice(poll.options.len()))
            }
            poll if poll.ended => Err(PollError::Ended),
            poll if poll.own_vote.is_some() => Err(PollError::Voted),
            _ => Ok(()),
        }?;
        drop(snapshot);
        Ok(self.publish_vote((account, id), choice.to_string())?)
    }

    /// Publishes a vote with the audience of its post.
    pub(super) fn publish_vote(
        &self,
        post: PostId,
        value: String,
    ) -> Result<Sent<()>, FriendError> {
        let target = Target::Item(post.0, post.1);
        if !self.home().store().read()?.private()?.is_private(post)? {
            return Ok(self.vote_publicly(target, value).map(Sent::Done)?);
        }
        let composer = self.composer(None, Relation::Like(target, None), self.now())?;
        let vote = Draft {
            more: BTreeMap::from([(polls::VOTE.to_owned(), value)]),
            ..Draft::default()
        };
        composer.publish(vote)?.try_map(|_| Ok(()))
    }

    fn vote_publicly(&self, target: Target, value: String) -> Result<(), PublishError> {
        if let Target::Item(account, _) = target
            && self.home().store().read()?.is_placeholder(account)?
        {
            return Err(PublishError::refused(
                "this poll is from a web feed; follow its author's account to vote",
            ));
        }
        let about = Some(About {
            target,
            thread: None,
            value: Some(value),
        });
        self.publish_with(|home, now| {
            publish(home, now, |feed| {
                let vote = Item {
                    kind: Kind::Vote,
                    about,
                    ..Item::new(compose::fresh_id(feed)?, now, "")
                };
                Ok(Changes {
                    items: vec![vote],
                    ..Changes::default()
                })
            })
        })
        .map(drop)
    }
}

impl Snapshot<'_> {
    /// The items that refer to a post, oldest first.
    pub(super) fn responses(&self, post: PostId) -> Result<Vec<(PostId, Reason)>, ReadError> {
        let mut all = Vec::new();
        if self.private_item(post)?.is_none() {
            let public = self.reader.answers(post.0, post.1, MAX_RESPONSES)?;
            all.extend(public.into_iter().map(|one| (one.date, one.by, one.reason)));
        } else {
            for (by, is_reply) in self.reader.private()?.reactions(post)? {
                let reason = match is_reply {
                    true => Reason::Reply,
                    false if self.is_private_vote(by)? => Reason::Vote,
                    false => Reason::Like,
                };
                all.extend(
                    self.private_item(by)?
                        .map(|row| (row.item.date, by, reason)),
                );
            }
        }
        all.sort_by_key(|(date, by, _)| (*date, *by));
        Ok(all
            .into_iter()
            .map(|(_, by, reason)| (by, reason))
            .collect())
    }

    /// The ID and the choice of the first valid vote of each account, or of `only` one.
    fn votes(
        &self,
        post: PostId,
        poll: &Poll,
        only: Option<Account>,
    ) -> Result<BTreeMap<Account, (ItemId, usize)>, ReadError> {
        let mut votes = BTreeMap::new();
        for ((voter, id), reason) in self.responses(post)? {
            if reason == Reason::Vote
                && only.is_none_or(|only| only == voter)
                && !votes.contains_key(&voter)
            {
                let choice = self.item(voter, id)?.and_then(|vote| poll.choice(&vote));
                votes.extend(choice.map(|choice| (voter, (id, choice))));
            }
        }
        Ok(votes)
    }

    /// The poll of a post.
    pub fn poll(&self, account: Account, item: &Item) -> Result<Option<PollView>, ReadError> {
        let Some(poll) = Poll::of(item) else {
            return Ok(None);
        };
        let votes = self.votes((account, item.id), &poll, None)?;
        let option = |(number, title)| OptionView {
            title,
            votes: votes
                .values()
                .filter(|(_, choice)| *choice == number)
                .count() as u64,
        };
        Ok(Some(PollView {
            options: (1..).zip(poll.options).map(option).collect(),
            votes: votes.len() as u64,
            ends: rfc3339(poll.ends),
            ended: poll.ends <= self.now,
            own_vote: votes.get(&self.own).map(|(_, choice)| *choice),
            own_vote_id: votes.get(&self.own).map(|(id, _)| *id),
        }))
    }

    /// Who liked, reposted and quoted a post, without muted and block-listed accounts.
    pub fn reactors(&self, post: PostId) -> Result<Reactors, ReadError> {
        let mut all = Reactors::default();
        for ((account, id), reason) in self.responses(post)?.into_iter().rev() {
            let list = match reason {
                Reason::Like => &mut all.likes,
                Reason::Repost => &mut all.reposts,
                Reason::Quote => &mut all.quotes,
                _ => continue,
            };
            let is_hidden =
                self.is_muted(account) || self.listing(Subject::Account(account)).is_some();
            if !is_hidden
                && list.len() < MAX_LISTED
                && list.iter().all(|one| one.account != account)
            {
                list.push(Reactor {
                    account,
                    display_name: read::name(&self.reader, account)?,
                    id,
                });
            }
        }
        Ok(all)
    }

    /// About `limit` of the public posts that the user has liked last, each with the time of the like.
    pub fn liked_posts(&self, limit: usize) -> Result<Vec<(Millis, PostId)>, ReadError> {
        let feed = self.reader.feed(self.own)?;
        let mut all = Vec::new();
        let mut until = Some(ItemKey {
            date: MAX_MILLIS,
            id: ItemId([0xff; 10]),
        });
        while let Some(end) = until.filter(|_| all.len() < limit) {
            let after = feed.end_before(List::Reactions, end)?;
            for like in feed.items(List::Reactions, Span { after, until })? {
                if let (Kind::Like, Some(Target::Item(account, id))) =
                    (like.kind, like.about.map(|about| about.target))
                    && like.more.is_empty()
                {
                    all.push((like.date, (account, id)));
                }
            }
            until = after;
        }
        Ok(all)
    }

    /// Whether an account may reply to a post.
    pub fn may_reply(&self, post: PostId, who: Account) -> Result<bool, ReadError> {
        Ok(reply_policy::allows(&self.reader, post, who)?)
    }

    /// Whether a post is in a thread in which a stranger may not reply.
    pub(super) fn limits_replies(&self, post: PostId) -> Result<bool, ReadError> {
        Ok(!self.may_reply(post, Account([0; 20]))?)
    }

    /// The number of direct replies that were not allowed.
    pub(crate) fn rejected_replies(&self, post: PostId) -> Result<u64, ReadError> {
        let mut count = 0;
        if self.limits_replies(post)? {
            for ((author, _), reason) in self.responses(post)? {
                count += u64::from(reason == Reason::Reply && !self.may_reply(post, author)?);
            }
        }
        Ok(count)
    }

    /// Whether a notification is about a reply that was not allowed, or a vote that does not count.
    pub(super) fn is_rejected(&self, reason: &str, response: PostId) -> Result<bool, ReadError> {
        if !matches!(reason, "reply" | "thread" | "vote") {
            return Ok(false);
        }
        let post = match self.private_item(response)? {
            Some(row) => Some(row.root),
            None => self
                .reader
                .notice(self.own, response)?
                .and_then(|notice| Some((self.own, notice.reason?.1?))),
        };
        let Some(post) = post else { return Ok(false) };
        if reason != "vote" {
            return Ok(!self.may_reply(post, response.0)?);
        }
        let Some(poll) = self.item(post.0, post.1)?.as_ref().and_then(Poll::of) else {
            return Ok(true);
        };
        Ok(self
            .votes(post, &poll, Some(response.0))?
            .values()
            .all(|(id, _)| *id != response.1))
    }
}
