//! Makes the copies on another network match their items: sends, edits and deletes them.
//!
//! Every attempt is recorded before its request. On Bluesky and Nostr a retry names the same record
//! or event. A Mastodon server forgets idempotency keys after an hour, or ignores them, so a retry
//! first looks for the post among the user's newest.

use ourspace_import::remote::Sanitizer;
use ourspace_protocol::{
    backoff::Backoff,
    feed::{
        markdown,
        model::{Item, Kind},
        state::FeedState as _,
    },
    foreign::{Counts, Network, Post, PostRef},
    seams::social::{Change, NewPost, Query, Repliers, SocialError},
    time::{MAX_MILLIS, Millis},
};

use super::{
    cache,
    connection::Client,
    error::{ForeignError, Result},
    outbox::{self, Outgoing, Progress},
    plan::{self, Destination, Part},
    text, uploads,
};
use crate::publishing::reply_policy::ReplyPolicy;

/// The delay after a failure is two seconds at first.
const BACKOFF: Backoff = Backoff::from_millis(1_000, 300_000);
/// Failures in a row after which a copy waits for the user: about a week of attempts.
const MAX_FAILURES: u32 = 2_000;
/// Failures after which a copy no longer holds back the later ones.
const MAX_BLOCKING_FAILURES: u32 = 5;

/// Works through the account's queue in order.
pub(crate) fn run(client: &mut Client<'_>, clock: impl Fn() -> Millis) -> Result<()> {
    let store = client.online.home.store();
    let queue: Vec<Outgoing> = store.read()?.private()?.pending_copies(client.account())?;
    // Failures postpone everything to one time, so that the order survives an outage.
    let mut retry_at = None::<Millis>;
    let mut is_blocked = false;
    for mut copy in queue {
        // A deletion needs no review.
        if copy.state.held && store.read()?.item(copy.item.0, copy.item.1)?.is_some() {
            if copy.due.replace(MAX_MILLIS) != copy.due {
                store.write(|writer| writer.private().save_copy(&copy))?;
            }
            continue;
        }
        client.online.now = clock();
        let mut delivery = Delivery {
            client,
            copy,
            is_deleted: false,
        };
        let result = if is_blocked {
            None
        } else {
            Some(delivery.run())
        };
        let Delivery {
            mut copy,
            is_deleted,
            ..
        } = delivery;
        let state = &mut copy.state;
        copy.due = match result {
            None => retry_at,
            Some(Err(
                error @ (ForeignError::Offline(_)
                | ForeignError::Local(_)
                | ForeignError::Remote(_, SocialError::SignedOut)),
            )) => return Err(error),
            Some(Err(error @ ForeignError::Remote(_, SocialError::Unavailable(..))))
                if state.failures < MAX_FAILURES =>
            {
                (state.failures, state.error) = (state.failures + 1, Some(error.cause()));
                is_blocked = error.retry_after() > 0
                    || !is_deleted && state.failures <= MAX_BLOCKING_FAILURES;
                let at = clock() + BACKOFF.millis(state.failures).max(error.retry_after());
                retry_at = Some(retry_at.map_or(at, |earlier| earlier.min(at)));
                retry_at
            }
            Some(result) => {
                (state.failures, state.error) = (0, result.err().map(|error| error.cause()));
                None
            }
        };
        store.write(|writer| {
            writer.private().save_copy(&copy)?;
            match is_deleted && copy.state.error.is_none() {
                true => writer.private().delete_copy(&copy),
                false => Ok(()),
            }
        })?;
    }
    Ok(())
}

struct Delivery<'d, 'c> {
    client: &'d mut Client<'c>,
    copy: Outgoing,
    is_deleted: bool,
}

impl Delivery<'_, '_> {
    fn run(&mut self) -> Result<()> {
        let (account, id) = self.copy.item;
        let reader = self.client.online.home.store().read()?;
        let item = reader.item(account, id)?;
        // A feed that is being rebuilt lacks items that were never deleted.
        self.is_deleted = item.is_none() && reader.feed(account)?.tombstone(id)?.is_some();
        if let Some(parent) = item
            .as_ref()
            .and_then(outbox::parent)
            .filter(|_| self.copy.state.target.is_none())
        {
            let waiting = SocialError::Unavailable(
                "waiting for the post that it responds to".to_owned(),
                None,
            );
            let target = outbox::reference(reader.private()?, self.copy.sender, parent)?;
            self.copy.state.target =
                Some(target.ok_or(ForeignError::Remote(self.client.network, waiting))?);
        }
        drop(reader);
        match item {
            Some(item) => self.send(&item),
            None if self.is_deleted => self.delete(),
            None if self
                .copy
                .state
                .parts
                .last()
                .is_some_and(|part| part.sent.is_some()) =>
            {
                Ok(())
            }
            None => Err(ForeignError::refused(
                "the post is no longer on this device",
            )),
        }
    }

    fn is_reaction(&self) -> bool {
        matches!(self.copy.state.kind, Kind::Like | Kind::Repost)
    }

    fn is_idempotent(&self) -> bool {
        self.is_reaction() || self.client.network != Network::Mastodon
    }

    fn save(&self) -> Result<()> {
        Ok(self
            .client
            .online
            .home
            .store()
            .write(|writer| writer.private().save_copy(&self.copy))?)
    }

    fn send(&mut self, item: &Item) -> Result<()> {
        let is_outdated = self.copy.state.version != Some(item.written());
        if is_outdated || !self.is_idempotent() {
            self.settle()?;
        }
        if is_outdated {
            self.replan(item)?;
        }
        while let Some(at) = self
            .copy
            .state
            .parts
            .iter()
            .position(|part| part.sent.is_none())
        {
            let sent = match self.begin(at)? {
                Some(found) => found,
                None => self.publish(item, at)?,
            };
            self.confirm(at, sent)?;
        }
        Ok(())
    }

    /// Plans the item's newest version, and edits the parts that have been sent.
    fn replan(&mut self, item: &Item) -> Result<()> {
        let state = &self.copy.state;
        let network = self.client.network;
        let sent = state
            .parts
            .iter()
            .filter(|part| part.sent.is_some())
            .count();
        if sent > 0 && self.is_idempotent() {
            self.copy.state.parts.truncate(sent);
            self.copy.state.note = (!self.is_reaction()).then(|| {
                format!("{network} posts cannot be edited, so the earlier text stays there")
            });
        } else {
            let quoted = outbox::quoted_url(
                self.client.online.home.store().read()?.private()?,
                self.copy.sender,
                item,
            )
            .unwrap_or_default();
            let destination = Destination {
                network,
                session: &self.client.session,
                target: state.target.as_ref(),
                site: state.site.as_deref(),
                quoted: quoted.as_deref(),
                no_card: state.no_card,
            };
            let (mut parts, mut notes) = destination.plan(item)?;
            self.delete_from(parts.len())?;
            for (at, new) in parts.iter_mut().enumerate().take(sent) {
                let old = &self.copy.state.parts[at];
                new.sent.clone_from(&old.sent);
                if (&old.text, &old.warning, &old.files) != (&new.text, &new.warning, &new.files) {
                    let edit = NewPost {
                        text: new.text.clone(),
                        warning: new.warning.clone(),
                        files: uploads::files(self.client, item, new, &mut notes)?,
                        replaces: new.sent.clone(),
                        ..self.post(at)
                    };
                    self.client.publish(&edit)?;
                    self.copy.state.parts[at] = new.clone();
                }
            }
            self.copy.state.parts = parts;
            self.copy.state.note = None;
            self.copy.state.add_notes(notes);
        }
        self.copy.state.version = Some(item.written());
        Ok(())
    }

    /// A part without its files.
    fn post(&self, at: usize) -> NewPost {
        let Progress {
            kind,
            key,
            date,
            target,
            parts,
            ..
        } = &self.copy.state;
        NewPost {
            kind: *kind,
            key: u64::from(*key) + at as u64,
            // Nostr's dates are in seconds.
            date: date
                + at as u64
                    * if self.client.network == Network::Nostr {
                        1000
                    } else {
                        1
                    },
            target: parts[..at]
                .last()
                .map_or(target, |previous| &previous.sent)
                .clone(),
            replaces: None,
            text: parts[at].text.clone(),
            warning: parts[at].warning.clone(),
            language: None,
            files: Vec::new(),
            quote: parts[at].quote.clone(),
            card: None,
            label: None,
            repliers: None,
        }
    }

    fn publish(&mut self, item: &Item, at: usize) -> Result<PostRef> {
        let part = &self.copy.state.parts[at];
        let mut notes = Vec::new();
        let post = NewPost {
            files: uploads::files(self.client, item, part, &mut notes)?,
            card: part
                .card
                .as_ref()
                .map(|url| uploads::card(self.client, item, url, &mut notes))
                .transpose()?,
            label: part
                .warning
                .as_deref()
                .filter(|_| !part.files.is_empty())
                .and_then(plan::label),
            repliers: match ReplyPolicy::of(item) {
                _ if at > 0 => None,
                ReplyPolicy::Everyone => None,
                ReplyPolicy::Following => Some(&[Repliers::Following, Repliers::Mentioned]),
                ReplyPolicy::Mentioned => Some(&[Repliers::Mentioned]),
                ReplyPolicy::Nobody => Some(&[]),
            },
            language: item.labels.language.clone(),
            ..self.post(at)
        };
        let sent = self.client.publish(&post)?;
        self.copy.state.add_notes(notes);
        Ok(sent)
    }

    /// Records the first attempt at a part. Returns the post if it is there already, because this
    /// queue was restored from a backup.
    fn begin(&mut self, at: usize) -> Result<Option<PostRef>> {
        if self.copy.state.parts[at].attempted.is_some() {
            return Ok(None);
        }
        let same = if self.is_idempotent() {
            Vec::new()
        } else {
            self.lookalikes(at)?
        };
        let since_queued = self.copy.state.date / 1000..=self.client.online.now / 1000;
        if let Some(post) = same
            .iter()
            .find(|post| since_queued.contains(&(post.date / 1000)))
        {
            return Ok(Some(post.reference.clone()));
        }
        self.copy.state.parts[at].attempted =
            Some(same.into_iter().map(|post| post.reference.id).collect());
        self.save().map(|()| None)
    }

    /// Finds out whether an attempt that got no response has arrived.
    fn settle(&mut self) -> Result<()> {
        let is_open = |part: &Part| part.attempted.is_some() && part.sent.is_none();
        let Some(at) = self.copy.state.parts.iter().position(is_open) else {
            return Ok(());
        };
        let post = self.post(at);
        let earlier = self.copy.state.parts[at]
            .attempted
            .clone()
            .unwrap_or_default();
        let found = if self.is_reaction() {
            // Reactions cannot be listed, but they can be repeated.
            match self.client.publish(&post) {
                Err(ForeignError::Remote(_, SocialError::NotFound | SocialError::Refused(_))) => {
                    None
                }
                sent => Some(sent?),
            }
        } else {
            let found = self
                .lookalikes(at)?
                .into_iter()
                .find(|one| match self.is_idempotent() {
                    true => one.date / 1000 == post.date / 1000,
                    false => !earlier.contains(&one.reference.id),
                });
            found.map(|one| one.reference)
        };
        found.map_or(Ok(()), |sent| self.confirm(at, sent))
    }

    /// The user's newest posts with a part's text, parent and files, unless they are other copies.
    fn lookalikes(&mut self, at: usize) -> Result<Vec<Post>> {
        let user = self.client.session.user.clone();
        let wanted = self.post(at);
        let page = self.client.read(Query::Author(&user))?;
        let reader = self.client.online.home.store().read()?;
        let sanitizer = Sanitizer::default();
        let mut found = Vec::new();
        for post in page.posts {
            let is_same = post.author.reference.id == user.id
                && post.text.is_some()
                && (post.kind() == Kind::Reply) == wanted.target.is_some()
                && post.media.len() >= self.copy.state.parts[at].files.len()
                && text::fingerprint(&markdown::plain_text(&sanitizer.item(&post)))
                    == text::fingerprint(&wanted.text);
            let item = reader.private()?.item_of_remote_id(&post.reference.id)?;
            if is_same && !item.map_or(Ok(false), |item| reader.private()?.has_copies(item))? {
                found.push(post);
            }
        }
        Ok(found)
    }

    fn confirm(&mut self, at: usize, sent: PostRef) -> Result<()> {
        let remote = sent.id.clone();
        self.copy.state.parts[at].sent = Some(sent);
        self.client.online.home.write(|writer| {
            let private = writer.private();
            // A poll may have cached it before the response arrived.
            if let Some(echo) = private.item_of_remote_id(&remote)?
                && echo.0 == self.copy.sender
                && !private.has_copies(echo)?
            {
                cache::remove(writer, echo)?;
            }
            private.put_remote_id(&remote, self.copy.item, Counts::default())?;
            Ok(private.save_copy(&self.copy)?)
        })
    }

    fn delete(&mut self) -> Result<()> {
        self.settle()?;
        self.delete_from(0)?;
        // A like that is made again needs a new key.
        self.copy.state = Progress::new(
            self.copy.state.kind,
            self.copy.state.target.take(),
            self.client.online.now + 1000,
        )?;
        Ok(())
    }

    /// Deletes the parts from this index on, and tries all of them even if one fails.
    fn delete_from(&mut self, first: usize) -> Result<()> {
        let Progress {
            kind,
            target,
            parts,
            ..
        } = &mut self.copy.state;
        let mut result = Ok(());
        for post in parts
            .iter()
            .skip(first)
            .rev()
            .filter_map(|part| part.sent.as_ref())
        {
            match self.client.change(Change::Delete {
                kind: *kind,
                post,
                target: target.as_ref(),
            }) {
                Ok(()) | Err(ForeignError::Remote(_, SocialError::NotFound)) => {}
                error => result = error,
            }
        }
        result.map(|()| parts.truncate(first))
    }
}
