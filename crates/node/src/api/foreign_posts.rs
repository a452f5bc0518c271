//! Posts of other networks beside the user's own: responses, copies, counts and duplicates.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::{
        markdown,
        model::{Item, ItemId, ItemKey, Kind, Target},
    },
    foreign::Counts,
    notice::Reason,
    time::Millis,
};
use ourspace_store::Stage;

use super::{Node, Snapshot};
use crate::{
    foreign::{
        CopyState, CopyView, ForeignError, Network,
        connection::Connection,
        convert,
        outbox::{self, CopyOptions, Outgoing},
        people, text,
    },
    publishing::{
        compose::{Draft, Posted},
        publish::Published,
    },
    reading::read::ReadError,
    sync::notices::Echo,
};

/// How long after its original a cross-post may be dated, and how long before it.
const MAX_DELAY: Millis = 24 * 3_600_000;
const MAX_SKEW: Millis = 10 * 60_000;
/// The fewest letters by which a part of a text is recognized.
const MIN_EXCERPT: usize = 40;

impl Node {
    /// Queues a reply, like or repost for the network of its target.
    pub(super) fn respond(
        &self,
        network: Network,
        (account, id): PostId,
        draft: Draft,
        stage: Option<Stage<'_>>,
        options: &CopyOptions,
    ) -> Result<Posted, ForeignError> {
        let parent = self.snapshot()?.item(account, id)?.ok_or_else(|| {
            ForeignError::refused("that post was deleted, or is no longer cached")
        })?;
        let published = self.unchanged_feed()?;
        let ((account, id), changed) = self.home().write(|writer| {
            outbox::respond(writer, network, &parent, draft, stage, options, self.now())
        })?;
        self.connections().foreign_changed();
        Ok(Posted {
            account,
            id,
            published: Published {
                changed,
                ..published
            },
        })
    }

    pub(super) fn unchanged_feed(&self) -> Result<Published, ForeignError> {
        let heads = self.home().store().read()?.heads(self.account())?;
        let record = heads
            .newest()
            .ok_or_else(|| ForeignError::refused("your feed has not synced to this device yet"))?
            .record();
        Ok(Published {
            root: record.root,
            timestamp: record.timestamp,
            changed: false,
        })
    }

    /// Deletes the user's items on other networks.
    pub(super) fn delete_foreign(&self, items: &[PostId]) -> Result<(), ForeignError> {
        if !items.is_empty() {
            self.home().write(|writer| {
                items
                    .iter()
                    .try_for_each(|item| outbox::delete(writer, *item, self.now()))
            })?;
            self.connections().foreign_changed();
        }
        Ok(())
    }
}

impl Snapshot<'_> {
    /// Whether an account is the user's, here or on another network.
    pub fn is_own(&self, account: Account) -> Result<bool, ReadError> {
        Ok(account == self.own
            || Network::of(account).is_some() && self.reader.private()?.is_connection(account)?)
    }

    /// The account of one of the user's items: their own, or a connected one.
    pub fn author_of(&self, id: ItemId) -> Result<Account, ReadError> {
        Ok(outbox::author(self.reader.private()?, id)?.unwrap_or(self.own))
    }

    /// Who can read another network's post, unless everyone can: `followers` or `mentioned`.
    #[must_use]
    pub fn restriction(account: Account, item: &Item) -> Option<&str> {
        ourspace_protocol::foreign::restriction(account, item)
    }

    /// Where one of the user's items was sent.
    pub fn copies(&self, account: Account, id: ItemId) -> Result<Vec<CopyView>, ReadError> {
        self.copy_views(self.reader.private()?.copies_of((account, id))?)
    }

    pub(super) fn copy_views(&self, copies: Vec<Outgoing>) -> Result<Vec<CopyView>, ReadError> {
        let mut views = Vec::new();
        for Outgoing {
            sender,
            item: (account, id),
            due,
            state,
            ..
        } in copies
        {
            let Some(network) = Network::of(sender) else {
                continue;
            };
            let first = state.parts.into_iter().next().and_then(|part| part.sent);
            views.push(CopyView {
                network,
                item: Target::Item(account, id),
                kind: state.kind,
                deleted: self.reader.item(account, id)?.is_none(),
                state: match (due, &state.error) {
                    (Some(_), _) => CopyState::Pending,
                    (None, Some(_)) => CopyState::Failed,
                    (None, None) => CopyState::Sent,
                },
                url: first
                    .filter(|_| !matches!(state.kind, Kind::Like | Kind::Repost))
                    .and_then(|post| ourspace_protocol::feed::clean::url(&post.url)),
                problem: state.error.or(state.note),
            });
        }
        Ok(views)
    }

    /// Adds the servers' counts, and the user's reactions through a connected account.
    pub(crate) fn with_remote_reactions(
        &self,
        post: PostId,
        mut echo: Echo,
    ) -> Result<Echo, ReadError> {
        let private = self.reader.private()?;
        let network = Network::of(post.0);
        if network.is_none() && post.0 != self.own {
            return Ok(echo);
        }
        let counts = private.remote_counts(post)?;
        let of = |field: fn(&Counts) -> u32| counts.iter().map(field).map(u64::from);
        if let Some(network) = network {
            if let Some(user) = Connection::of(private, network)?.map(|one| one.account()) {
                let own = |kind| {
                    self.reader
                        .item(user, convert::reaction_id(user, kind, post))
                        .map(|item| item.map(|item| item.id))
                };
                (echo.own_like, echo.own_repost) = (own(Kind::Like)?, own(Kind::Repost)?);
            }
            let with_own = |field, own: Option<ItemId>| {
                of(field).max().unwrap_or(0) + u64::from(own.is_some())
            };
            echo.replies = echo.replies.max(with_own(|one| one.replies, None));
            echo.likes = echo.likes.max(with_own(|one| one.likes, echo.own_like));
            echo.passed_on = echo
                .passed_on
                .max(with_own(|one| one.reposts, echo.own_repost));
        } else if !counts.is_empty() {
            // Relays report no counts, and the other servers' counts include what is cached.
            let mut cached = self.reader.answers(post.0, post.1, 500)?;
            cached.retain(|one| {
                Network::of(one.by.0).is_some_and(|network| network != Network::Nostr)
            });
            let uncached = |field, reason| {
                of(field)
                    .sum::<u64>()
                    .saturating_sub(cached.iter().filter(|one| one.reason == reason).count() as u64)
            };
            echo.likes += uncached(|one| one.likes, Reason::Like);
            echo.passed_on += uncached(|one| one.reposts, Reason::Repost);
        }
        Ok(echo)
    }

    /// Whether another network's post repeats one by the same person that is stored from OurSpace.
    pub(super) fn is_cross_post(&self, account: Account, copy: &Item) -> Result<bool, ReadError> {
        if Network::of(account).is_none() || copy.kind == Kind::Repost {
            return Ok(false);
        }
        let private = self.reader.private()?;
        let author = match private.foreign_person(account)? {
            _ if self.is_own(account)? => {
                (!private.has_copies((account, copy.id))?).then_some(self.own)
            }
            Some(person) => people::linked_account(&self.reader, &person)?,
            None => None,
        };
        let Some(author) = author else {
            return Ok(false);
        };
        let plain = markdown::plain_text(copy);
        let letters = text::fingerprint(
            plain
                .strip_prefix("CW: ")
                .map_or(&plain, |rest| rest.split_once('\n').unwrap_or_default().1),
        );
        let continues = outbox::parent(copy).is_some_and(|parent| parent.0 == account);
        let repeats = |original: &Item| {
            let whole = text::fingerprint(&text::plain(original));
            let delay = copy.date.saturating_sub(original.date);
            let is_possible =
                original.kind != Kind::Repost && (copy.kind != Kind::Reply || continues);
            is_possible
                && if letters.len() >= MIN_EXCERPT {
                    whole.contains(&letters)
                } else {
                    delay <= MAX_SKEW && (whole == letters || continues && whole.contains(&letters))
                }
        };
        let recent = self.reader.timeline(
            author,
            Some(ItemKey {
                date: copy.date + MAX_SKEW,
                id: ItemId([0; 10]),
            }),
            20,
        )?;
        Ok(recent
            .iter()
            .take_while(|original| original.date + MAX_DELAY >= copy.date)
            .any(repeats))
    }
}
