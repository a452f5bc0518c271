//! Keeps quiet follows, hashtags, mutes, blocks, removed contacts, invitations, answers to events, communities and the default audience
//! the same on the user's devices and in the vault. Local changes are found by comparison, so the code that makes them need not know of this.

use std::collections::BTreeSet;

use ourspace_e2ee::message::Preference;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Followee, Target},
        state::FeedState as _,
    },
    time::{MAX_MILLIS, Millis},
    tox::Peer,
};
use ourspace_store::{Contact, ContactState, Follow, Muted, Reader};
use serde::{Deserialize, Serialize};

use super::{Node, TimelineOptions, Wake, timeline_options};
use crate::{
    communities::membership,
    identity::device_trust::OwnDevices,
    people::{
        events::answered,
        friends::{
            DefaultAudience, FriendError, default_audience,
            preferences::{self, Values},
        },
        links,
    },
    publishing::mailbox::DEMO_SETTING,
    sync::{
        internal_follows::{self, AUTOMATIC},
        mirror::Purge,
        webfeeds::{self, WebFeedOptions},
    },
};

/// The most blocks that are shared, and the most received versions that one round applies.
const MAX_BLOCKS: usize = 10_000;
const BATCH: usize = 1_000;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct FollowValue {
    text_only: bool,
    pinned: bool,
    quota: Option<u64>,
}

fn mute_key(muted: &Muted) -> String {
    match muted {
        Muted::Account(account) => format!("mute/{account}"),
        Muted::Word(word) => format!("mute-word/{word}"),
        Muted::Thread(account, id) => format!("mute-thread/{}", Target::Item(*account, *id)),
        Muted::Item(account, id) => format!("mute-post/{}", Target::Item(*account, *id)),
    }
}

fn muted(kind: &str, subject: &str) -> Option<Muted> {
    match (kind, subject.parse()) {
        ("mute", _) => subject.parse().ok().map(Muted::Account),
        ("mute-word", _) => Some(Muted::Word(subject.to_owned())),
        ("mute-thread", Ok(Target::Item(account, id))) => Some(Muted::Thread(account, id)),
        ("mute-post", Ok(Target::Item(account, id))) => Some(Muted::Item(account, id)),
        _ => None,
    }
}

/// The quiet follows. Web feeds in a private network or with a login stay on this device.
fn quiet_follows(reader: &Reader<'_>, own: Account) -> Result<Values, FriendError> {
    let mut skipped: BTreeSet<Account> = reader.settings_under(AUTOMATIC)?.into_iter().collect();
    skipped.extend(
        reader
            .setting::<Vec<Account>>(DEMO_SETTING)?
            .unwrap_or_default(),
    );
    let mut values = Values::new();
    for account in reader.private()?.internal_follows()? {
        skipped.insert(account);
        values.insert(format!("contact-feed/{account}"), String::new());
    }
    let feeds = reader.web_feeds()?;
    let listed = if feeds.is_empty() {
        Default::default()
    } else {
        reader.feed(own)?.follows()?
    };
    for follow in reader
        .quiet_follows()?
        .into_iter()
        .filter(|one| !skipped.contains(&one.account))
    {
        let key = match feeds.iter().find(|feed| feed.account == follow.account) {
            Some(feed)
                if feed.private
                    || webfeeds::with_login(&feed.at).is_none_or(|(_, login)| login.is_some()) =>
            {
                continue;
            }
            Some(feed)
                if listed
                    .get(&Followee::Feed(feed.url.clone()))
                    .is_some_and(|row| row.value.following) =>
            {
                continue;
            }
            Some(feed) => format!("feed/{}", feed.url),
            None => format!("follow/{}", follow.account),
        };
        let Follow {
            text_only,
            pinned,
            quota,
            ..
        } = follow;
        values.insert(
            key,
            serde_json::to_string(&FollowValue {
                text_only,
                pinned,
                quota,
            })
            .unwrap_or_default(),
        );
    }
    Ok(values)
}

/// The preferences in effect.
fn current(reader: &Reader<'_>, own: Account) -> Result<Values, FriendError> {
    let mut values = quiet_follows(reader, own)?;
    // A mute that has ended is still listed, so that a wrong clock cannot end it elsewhere.
    for (muted, until) in reader.muted(0)? {
        values.insert(
            mute_key(&muted),
            until.map(|until| until.to_string()).unwrap_or_default(),
        );
    }
    let removed = reader
        .private()?
        .contacts()?
        .into_iter()
        .filter(|one| one.state == ContactState::Removed);
    let removed = removed
        .filter_map(|one| one.peer.account())
        .map(|account| format!("removed-contact/{account}"));
    let blocked = reader
        .denied_accounts(MAX_BLOCKS)?
        .into_iter()
        .map(|account| format!("block/{account}"));
    let options: TimelineOptions = reader
        .setting(timeline_options::SETTING)?
        .unwrap_or_default();
    let tags = options.hashtags.iter().map(|tag| format!("hashtag/{tag}"));
    let reposts = options
        .hidden_reposts
        .iter()
        .map(|account| format!("hide-reposts/{account}"));
    values.extend(
        blocked
            .chain(removed)
            .chain(tags)
            .chain(reposts)
            .map(|key| (key, String::new())),
    );
    values.extend(default_audience::preference(reader.private()?)?);
    values.extend(links::preferences(reader.private()?)?);
    values.extend(membership::preferences(reader.private()?)?);
    values.extend(answered::preferences(reader.private()?)?);
    Ok(values)
}

impl Node {
    /// Records the local changes for the other devices, and applies theirs.
    pub(crate) fn sync_preferences(&self) -> Result<(), FriendError> {
        let store = self.home().store();
        let own = self.account();
        let reader = store.read()?;
        let changes = preferences::changes(reader.private()?, &current(&reader, own)?, self.now())?;
        let mut inbox = preferences::inbox(reader.private()?)?;
        if !inbox.is_empty() {
            let devices = OwnDevices::load(reader.private()?, own)?;
            inbox.retain(|(signer, _)| devices.is_approved(*signer));
            inbox.truncate(BATCH);
        }
        drop(reader);
        if let Some(changes) = changes {
            store.write(|writer| preferences::record(writer, changes))?;
        }
        if inbox.is_empty() {
            return Ok(());
        }
        for (_, one) in &inbox {
            let is_newer = preferences::is_newer(store.read()?.private()?, one)?;
            if is_newer && let Err(error) = self.apply_preference(one) {
                tracing::warn!(%error, "could not apply a preference from another device");
            }
        }
        let values = current(&store.read()?, own)?;
        self.notified(store.write(|writer| {
            inbox
                .into_iter()
                .try_for_each(|(signer, one)| preferences::settle(writer, signer, one, &values))
        }))?;
        Ok(())
    }

    /// Kinds of later versions are ignored.
    fn apply_preference(&self, one: &Preference) -> Result<(), Box<dyn std::error::Error>> {
        let (kind, subject) = one.key.split_once('/').unwrap_or_default();
        let value = one.value.as_deref();
        let store = self.home().store();
        let now = self.now();
        if let Some(muted) = muted(kind, subject) {
            let until = value
                .and_then(|until| until.parse::<Millis>().ok())
                .map(|until| until.min(MAX_MILLIS));
            return Ok(if value.is_some() {
                self.moderation().mute(&muted, until)
            } else {
                self.moderation().unmute(&muted)
            }?);
        }
        let options =
            value.map(|json| serde_json::from_str::<FollowValue>(json).unwrap_or_default());
        match (
            kind,
            subject
                .parse::<Account>()
                .ok()
                .filter(|account| *account != self.account()),
        ) {
            ("invitation" | "invitation-revoked", _) if let Some(value) = value => {
                let revoked = (kind == "invitation-revoked").then_some(now);
                store.write(|writer| {
                    links::apply_shared(writer.private(), self.account(), value, revoked)
                })?
            }
            (answered::PREFERENCE, _) if let Some(value) = value => store
                .write(|writer| answered::apply_shared(writer.private(), subject, value, now))?,
            (membership::PREFERENCE, _) => store.write(|writer| {
                membership::apply_shared(writer, self.account(), subject, value, now)
            })?,
            (default_audience::PREFERENCE, _)
                if let Some(audience) = value.and_then(DefaultAudience::named) =>
            {
                store.write(|writer| default_audience::set(writer, audience))?
            }
            ("hashtag", _) => self.follow_hashtag(subject, value.is_some())?,
            ("hide-reposts", Some(account)) => self.hide_reposts(account, value.is_some())?,
            ("feed", _) => self.apply_web_feed(subject, options)?,
            ("follow", Some(account)) => self.apply_follow(account, options)?,
            ("contact-feed", Some(account))
                if value.is_some() && !store.read()?.denies_account(account)? =>
            {
                store.write(|writer| internal_follows::add(writer, account, now))?;
                self.daemon().wake(Wake::Changed);
                self.daemon().find(account, Vec::new());
            }
            ("block", Some(account)) if value.is_some() => {
                self.moderation().block(Purge::Account(account))?
            }
            ("block", Some(account)) => self.moderation().unblock(Purge::Account(account))?,
            ("removed-contact", Some(account)) => store.write(|writer| {
                let private = writer.private();
                let peer = Peer::Account(account);
                let old = private.contact(peer)?.unwrap_or(Contact::new(peer, now));
                match (value.is_some(), old.state) {
                    (true, _) => private.put_contact(&Contact {
                        state: ContactState::Removed,
                        ..old
                    }),
                    (false, ContactState::Removed) => private.put_contact(&Contact {
                        state: ContactState::Inactive,
                        ..old
                    }),
                    (false, _) => Ok(()),
                }
            })?,
            _ => {}
        }
        Ok(())
    }

    /// Changes only quiet follows. The public list decides about the others.
    fn apply_follow(
        &self,
        account: Account,
        options: Option<FollowValue>,
    ) -> Result<(), FriendError> {
        let is_followed = options.is_some();
        self.home().store().write(|writer| {
            let private = writer.private();
            let known = writer.follow(account)?;
            let quiet = !writer.feed(self.account())?.is_following(account)?;
            match (options, known) {
                _ if writer.denies_account(account)? => {}
                (
                    Some(FollowValue {
                        text_only,
                        pinned,
                        quota,
                    }),
                    _,
                ) => {
                    internal_follows::put_chosen(
                        writer,
                        &Follow {
                            quiet,
                            text_only,
                            pinned,
                            quota,
                            ..known.unwrap_or(Follow::new(account, self.now()))
                        },
                    )?;
                }
                (None, Some(known)) if !quiet => writer.put_follow(&Follow { quiet, ..known })?,
                (None, Some(_))
                    if !private.added_friends()?.contains(&account)
                        && !private.is_chat_member(account)?
                        && !private.is_contact(Peer::Account(account))? =>
                {
                    writer.forget(account)?
                }
                (None, Some(_)) if private.is_contact(Peer::Account(account))? => {
                    private.mark_internal(account, true)?
                }
                (None, _) => {}
            }
            Ok::<_, FriendError>(())
        })?;
        self.daemon().wake(Wake::Changed);
        if is_followed {
            self.daemon().find(account, Vec::new());
        }
        Ok(())
    }

    fn apply_web_feed(
        &self,
        url: &str,
        options: Option<FollowValue>,
    ) -> Result<(), webfeeds::WebFeedError> {
        let home = self.home();
        let now = self.now();
        match (options, webfeeds::options_of(home, url)?) {
            (_, Some(known)) if !known.quiet || known.private => Ok(()),
            (
                Some(FollowValue {
                    text_only, quota, ..
                }),
                _,
            ) => webfeeds::follow(
                home,
                now,
                url,
                WebFeedOptions {
                    quiet: true,
                    text_only,
                    quota,
                    ..WebFeedOptions::default()
                },
            )
            .map(drop),
            (None, Some(_)) => webfeeds::unfollow(home, now, url),
            (None, None) => Ok(()),
        }
    }
}
