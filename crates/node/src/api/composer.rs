//! New posts. The audience is fixed before any file is staged, so plaintext is never staged for an
//! encrypted post.

mod options;
mod schedule;
mod thread;

use ourspace_e2ee::{group::GroupId, post::PostId};
use ourspace_protocol::{
    event::{self, Event},
    feed::model::{Target, canonical},
    time::Millis,
};
use ourspace_store::Private;

pub use self::options::PostOptions;
use super::{Node, Wake};
use crate::{
    communities::{
        CommunityError,
        membership::{self, Membership, id_of, of_audience},
    },
    foreign::{
        CopyPreview, ForeignError, Network,
        connection::Connection,
        outbox::{self, CopyOptions},
    },
    people::{
        events::EventError,
        friends::{
            FriendError,
            posts::{self, Readers},
        },
        moderation::filter,
    },
    publishing::{
        attach::Attacher,
        compose::{self, Draft, Key, Posted, Relation, Syntax},
        events::EventChange,
        polls::{self, Poll},
        publish::PublishError,
        reply_policy::{self, ReplyPolicy},
    },
};

/// A post that is being written, from [`Node::composer`].
pub struct Composer<'n> {
    node: &'n Node,
    relation: Relation,
    /// `None` for a public post.
    readers: Option<Readers>,
    /// The community that it is for, instead of the feed.
    community: Option<GroupId>,
    is_encrypted: bool,
    attacher: Attacher<'n>,
    /// The networks to cross-post to.
    also: Vec<Network>,
    copying: CopyOptions,
    poll: Option<Poll>,
    event: Option<Event>,
    replies: ReplyPolicy,
    audience: String,
    /// The texts of further posts.
    thread: Vec<String>,
    /// Whether this device has asked for the removals of the user's other devices.
    has_asked: bool,
    syntax: Syntax,
}

impl std::fmt::Debug for Composer<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Composer").field(&self.relation).finish()
    }
}

/// The post of another network that a relation is about.
fn foreign_target(relation: &Relation) -> Option<(Network, PostId)> {
    match *relation.target()? {
        Target::Item(account, id) => Some((Network::of(account)?, (account, id))),
        Target::Url(_) => None,
    }
}

/// The community that a new item is for. A reply or like is in that of its target.
fn community(
    private: Private<'_>,
    audience: Option<&str>,
    relation: &Relation,
) -> Result<Option<GroupId>, CommunityError> {
    let chosen = audience.and_then(of_audience).map(id_of).transpose()?;
    let (target, is_unlisted) = match relation.target() {
        Some(&Target::Item(account, id)) => (
            private.item((account, id))?,
            private.is_private((account, id))?,
        ),
        _ => (None, false),
    };
    match (relation, target.and_then(|row| row.community())) {
        (Relation::Quote(_) | Relation::Repost(_), Some(_)) => Err(CommunityError::NotShareable),
        (_, Some(id)) if audience.is_none() || chosen == Some(id) => Ok(Some(id)),
        (_, None) if chosen.is_none() => Ok(None),
        (Relation::Quote(_), None) if is_unlisted => Err(FriendError::NotShareable.into()),
        (Relation::Post | Relation::Quote(_), None) => {
            let joined = chosen.map_or(Ok(None), |id| Membership::load(private, id))?;
            joined
                .map(|one| Some(one.id))
                .ok_or(CommunityError::NotFound)
        }
        _ => Err(FriendError::AudienceOfThread.into()),
    }
}

impl Node {
    /// Starts a post of this `date` for an audience: `public`, `friends`, a group's name or `community:ID`. Without
    /// one, a reply or like has the audience of its target, and anything else is public. A reply, like
    /// or repost of another network's post goes only to that network.
    ///
    /// # Errors
    /// [`FriendError`] if there is no such audience, or the relation does not allow it.
    pub fn composer(
        &self,
        audience: Option<&str>,
        relation: Relation,
        date: Millis,
    ) -> Result<Composer<'_>, FriendError> {
        let relation = self.route(audience, relation).map_err(PublishError::from)?;
        let reader = self.home().store().read()?;
        if let Relation::Reply(Target::Item(account, id)) = relation
            && !reply_policy::allows(&reader, (account, id), self.account())?
        {
            return Err(PublishError::refused("the author of this thread has limited who can reply; you can quote the post instead").into());
        }
        let community =
            community(reader.private()?, audience, &relation).map_err(PublishError::from)?;
        let readers = match community {
            Some(_) => None,
            None => posts::readers(reader.private()?, self.account(), audience, &relation)?,
        };
        let is_encrypted = match community {
            Some(id) => membership::is_private(reader.private()?, id)?,
            None => readers.is_some(),
        };
        let attacher = match is_encrypted {
            true => Attacher::encrypting(self.home(), date)?,
            false => Attacher::new(self.home(), date)?,
        };
        Ok(Composer {
            node: self,
            relation,
            readers,
            community,
            is_encrypted,
            attacher,
            also: Vec::new(),
            copying: CopyOptions::default(),
            poll: None,
            event: None,
            replies: ReplyPolicy::Everyone,
            audience: audience.unwrap_or("public").to_owned(),
            thread: Vec::new(),
            has_asked: false,
            syntax: Syntax::Typed,
        })
    }

    /// Whether a post with this audience and relation would be encrypted, and if so, whether the friend list
    /// decides who reads it.
    pub fn encrypts_for_audience(
        &self,
        audience: Option<&str>,
        relation: &Relation,
    ) -> Result<Option<bool>, FriendError> {
        let reader = self.home().store().read()?;
        if community(reader.private()?, audience, relation)
            .map_err(PublishError::from)?
            .is_some()
        {
            return Ok(None);
        }
        let readers = posts::readers(reader.private()?, self.account(), audience, relation)?;
        Ok(readers.map(|readers| readers.is_audience(self.account())))
    }

    /// Checks a response to another network's post. A quote of one becomes a quote of its page.
    fn route(
        &self,
        audience: Option<&str>,
        mut relation: Relation,
    ) -> Result<Relation, ForeignError> {
        let Some((network, (account, id))) = foreign_target(&relation) else {
            return Ok(relation);
        };
        let reader = self.home().store().read()?;
        let original = reader
            .item(account, id)?
            .map(|item| filter::reposted(&reader, &item))
            .transpose()?
            .flatten();
        if let (Some((account, item)), Some(target)) = (original, relation.target_mut()) {
            *target = Target::Item(account, item.id);
        }
        if matches!(relation, Relation::Quote(_)) {
            let mut draft = Draft {
                relation,
                ..Draft::default()
            };
            compose::hide_placeholders(self.home(), &mut draft)?;
            return Ok(draft.relation);
        }
        if audience.is_some_and(|audience| audience != "public") {
            return Err(ForeignError::refused(format!(
                "a response to this post goes to {network}, where it cannot be limited to your friends"
            )));
        }
        Connection::required(reader.private()?, network).map(|_| relation)
    }
}

impl<'n> Composer<'n> {
    /// Whether the post will be encrypted.
    #[must_use]
    pub fn is_private(&self) -> bool {
        self.is_encrypted
    }

    /// Whether the post will be in the user's public feed, and neither encrypted nor in a community.
    #[must_use]
    pub fn is_for_feed(&self) -> bool {
        self.readers.is_none() && self.community.is_none()
    }

    /// Whether the friend list decides who reads it. A response to a friend's post goes only to that friend.
    #[must_use]
    pub fn is_for_audience(&self) -> bool {
        self.readers
            .is_some_and(|readers| readers.is_audience(self.node.account()))
    }

    /// In a running node, catches up with the user's other devices before an encrypted post, as publishing would.
    /// Returns a warning if none was within reach, and refuses the post if their changes are known but missing.
    pub fn catch_up(&mut self) -> Result<Option<&'static str>, PublishError> {
        if self.readers.is_none() || std::mem::replace(&mut self.has_asked, true) {
            return Ok(None);
        }
        let has_caught_up = self.node.own_feed().catch_up_blocking();
        Ok((self.is_for_audience() && !has_caught_up?).then_some(super::NOT_CAUGHT_UP))
    }

    /// Says that the caller has just [caught up](super::OwnFeed::catch_up), or the user sends it anyway.
    pub fn skip_catching_up(&mut self) {
        self.has_asked = true;
    }

    /// Cross-posts it to these networks.
    ///
    /// # Errors
    /// [`ForeignError`] unless it is a public post and they are connected.
    pub fn also(&mut self, networks: &[Network]) -> Result<(), ForeignError> {
        for network in networks {
            if self.community.is_some() {
                return Err(ForeignError::refused(
                    "a community's post is never sent to other services; turn them off",
                ));
            }
            if self.is_private() {
                return Err(ForeignError::refused(
                    "a friends-only post is never sent to other services; make it public, or turn them off",
                ));
            }
            match foreign_target(&self.relation) {
                Some((own, _)) if own == *network => {}
                None if !matches!(self.relation, Relation::Like(..) | Relation::Repost(_)) => {
                    self.copying.site = self.node.feed_url()?;
                    self.also.push(*network);
                }
                _ => {
                    return Err(ForeignError::refused(
                        "a reply, like or repost goes to the service of its post, and to no other",
                    ));
                }
            }
            Connection::required(self.node.home().store().read()?.private()?, *network)?;
        }
        Ok(())
    }

    /// Adds a poll, and limits who may reply.
    ///
    /// # Errors
    /// [`PublishError`] if either is set, unless the post starts a thread.
    pub fn configure(
        &mut self,
        poll: Option<Poll>,
        replies: ReplyPolicy,
    ) -> Result<(), PublishError> {
        if (poll.is_some() || replies != ReplyPolicy::Everyone)
            && !matches!(self.relation, Relation::Post | Relation::Quote(_))
        {
            return Err(PublishError::refused(
                "only the first post of a thread can have a poll or limit replies",
            ));
        }
        (self.poll, self.replies) = (poll, replies);
        Ok(())
    }

    /// Publishes a new event.
    pub fn publish_event(
        mut self,
        new: EventChange,
        key: Option<Key>,
    ) -> Result<Posted, EventError> {
        let event = new.apply(None, self.node.home().is_tor_only()?)?;
        if event.over_at() < self.node.now() {
            return Err(EventError::Past);
        }
        self.event = Some(event);
        Ok(self.publish(Draft {
            title: new.title,
            text: new.text.unwrap_or_default(),
            key,
            ..Draft::default()
        })?)
    }

    /// The attacher for the post's files.
    pub fn attacher(&mut self) -> &mut Attacher<'n> {
        &mut self.attacher
    }

    /// Shows the whole text literally, for apps whose users do not write Markdown.
    pub fn use_plain_text(&mut self) {
        self.syntax = Syntax::Plain;
    }

    /// What each other network would get. Nothing is published, and no network is contacted.
    ///
    /// # Errors
    /// [`ForeignError`] if the draft is not valid.
    pub fn preview_copies(&self, draft: Draft) -> Result<Vec<CopyPreview>, ForeignError> {
        let item = compose::new_item(self.node.now(), self.complete(draft), None)?;
        let reader = self.node.home().store().read()?;
        let private = reader.private()?;
        let networks = self
            .also
            .iter()
            .copied()
            .chain(foreign_target(&self.relation).map(|(network, _)| network));
        let plan = |network| {
            outbox::plan(
                private,
                &Connection::required(private, network)?,
                &item,
                &self.copying,
            )
        };
        Ok(networks
            .map(|network| CopyPreview::new(network, plan(network)))
            .collect())
    }

    /// Converts the text to Markdown, and adds the relation, the poll or event and the reply limit.
    fn complete(&self, draft: Draft) -> Draft {
        let mut draft = Draft {
            relation: self.relation.clone(),
            text: self.syntax.prepare(&draft.text),
            ..draft
        };
        if let Some(poll) = &self.poll {
            draft.text = poll.with_options(&draft.text);
            draft.more.insert(polls::FIELD.to_owned(), canonical(poll));
        }
        if let Some(event) = &self.event {
            draft.text = event.with_summary(&draft.text);
            draft.more.insert(event::FIELD.to_owned(), canonical(event));
        }
        if self.replies != ReplyPolicy::Everyone {
            draft.more.insert(
                reply_policy::FIELD.to_owned(),
                self.replies.name().to_owned(),
            );
        }
        draft
    }

    fn publish_one(mut self, draft: Draft) -> Result<Posted, FriendError> {
        if !matches!(self.catch_up(), Ok(None)) {
            tracing::warn!("{}", super::NOT_CAUGHT_UP);
        }
        let node = self.node;
        let draft = self.complete(draft);
        let (stage, keys) = self.attacher.finish_with_keys();
        let stage = (!draft.attachments.is_empty()).then_some(stage);
        if let Some(id) = self.community {
            let posted = node.communities().post(id, draft, stage, &keys);
            return Ok(posted.map_err(PublishError::from)?);
        }
        if let Some((network, target)) = foreign_target(&draft.relation) {
            return Ok(node
                .respond(network, target, draft, stage, &self.copying)
                .map_err(PublishError::from)?);
        }
        let Some(readers) = self.readers else {
            return Ok(node.cross_post(draft, stage, &self.also, &self.copying)?);
        };
        let posted = posts::post(node.home(), node.now(), draft, readers, stage, keys)?;
        node.daemon().wake(Wake::Changed);
        Ok(posted)
    }
}
