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
use ourspace_store::{Private, StoreError};

pub use self::options::PostOptions;
use super::{Node, Sent};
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
    home::held::Scope,
    people::{
        events::EventError,
        friends::{
            FriendError, default_audience,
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
    waiting::{self, Action},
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
    /// Whether it is for the default audience, which this device does not know yet.
    is_for_default: bool,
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

/// The audience that was named, or else the user's default for an item that starts a thread.
fn audience_or_default<'a>(
    private: Private<'_>,
    audience: Option<&'a str>,
    relation: &Relation,
) -> Result<Option<&'a str>, StoreError> {
    Ok(match (audience, relation) {
        (None, Relation::Post | Relation::Quote(_)) => Some(default_audience::get(private)?.name()),
        _ => audience,
    })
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
    /// one, a reply or like has the audience of its target, a repost is public, and anything else has the user's default.
    /// A reply, like or repost of another network's post goes only to that network.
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
        let is_named = audience.is_some();
        let audience = audience_or_default(reader.private()?, audience, &relation)?;
        let is_for_default =
            !is_named && audience.is_some() && default_audience::is_awaited(reader.private()?)?;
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
            is_for_default,
            attacher,
            also: Vec::new(),
            copying: CopyOptions::default(),
            poll: None,
            event: None,
            replies: ReplyPolicy::Everyone,
            audience: audience.unwrap_or("public").to_owned(),
            thread: Vec::new(),
            syntax: Syntax::Typed,
        })
    }

    /// The scope of a post with this audience and relation; `None` for one in the public feed.
    pub(super) fn scope_of_post(
        &self,
        audience: Option<&str>,
        relation: &Relation,
    ) -> Result<Option<Scope>, CommunityError> {
        let reader = self.home().store().read()?;
        let audience = audience_or_default(reader.private()?, audience, relation)?;
        if let Some(id) = community(reader.private()?, audience, relation)? {
            return Ok(Some(Scope::Community(id)));
        }
        let readers = posts::readers(reader.private()?, self.account(), audience, relation)?;
        Ok(readers.map(|_| Scope::Friends))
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

    fn scope(&self) -> Option<Scope> {
        (self.community.map(Scope::Community)).or(self.readers.map(|_| Scope::Friends))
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
    ) -> Result<Sent<Posted>, EventError> {
        let event = new.apply(None, self.node.home().is_tor_only()?, self.node.now())?;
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

    /// `node` is the composer's own, or one that has asked its sources.
    fn publish_one(self, node: &Node, draft: Draft) -> Result<Sent<Posted>, FriendError> {
        let scope = self.scope();
        let draft = self.complete(draft);
        let (stage, keys) = self.attacher.finish_with_keys();
        let stage = (!draft.attachments.is_empty()).then_some(stage);
        if let Some(scope) = scope {
            let post = waiting::Post {
                draft,
                readers: self.readers,
                keys,
                is_for_default: self.is_for_default,
            };
            return node
                .gate()
                .submit_item(scope, Action::Post(Box::new(post)), stage);
        }
        Ok(Sent::Done(match foreign_target(&draft.relation) {
            Some((network, target)) => node
                .respond(network, target, draft, stage, &self.copying)
                .map_err(PublishError::from)?,
            None => node.cross_post(draft, stage, &self.also, &self.copying)?,
        }))
    }
}
