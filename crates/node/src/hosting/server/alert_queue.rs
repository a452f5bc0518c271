//! On a mirror: finds what its users want to hear of, and queues the alerts (spec 15.6).
//!
//! The queue is in the store, so a restart neither repeats nor loses one.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    time::Duration,
};

use ourspace_e2ee::{
    Key, call, chat,
    community::{Body, Entry as CommunityEntry, Hint},
    envelope,
};
use ourspace_protocol::{
    account::Account,
    carrier::{Carrier, REQUEST},
    feed::model::{Item, Kind},
    host::{
        Blob,
        alerts::{MAX_BROWSERS, MAX_SENDER_KEYS, Mute, Rules},
        community::{MAX_COMMUNITIES, MAX_GROUPS},
    },
    notice::Reason,
    time::Millis,
};
use ourspace_store::{
    CarrierState, CommunityRow, KeptNotice, Muted, Private, Reader, Searchable, StoreError, Writer,
};
use serde::{Deserialize, Serialize};

use super::user::{User, key, rules_key};
use crate::{
    hosting::{
        HostError,
        alert_subject::{Subject, tag},
        alerts::{Destination, Failure, MAX_ATTEMPTS, MIN_INTERVAL},
    },
    people::moderation::filter::matches,
    sync::notices,
};

/// How long a mirror may take to notice that a device has gone offline.
const DISCONNECT_DELAY: Millis = 90_000;
/// The shortest time between an alert and one for a call.
const CALL_INTERVAL: Duration = Duration::from_secs(3);
/// A whole mailbox.
const MAX_NOTICES: usize = 2_000;

/// A device that wants alerts.
struct Listener {
    peer: String,
    destinations: Vec<Destination>,
    rules: Rules,
}

/// The state of one destination, from an event until a minute after its alert.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Queued {
    user: Account,
    url: String,
    /// The times of the latest event and of the latest attempt.
    event: Millis,
    attempted: Millis,
    attempts_left: u8,
    /// How long after that attempt the server wants no other.
    #[serde(default)]
    retry_after: Duration,
    #[serde(default)]
    pub(crate) subject: Subject,
}

pub(super) fn are_within_limits(rules: &Rules) -> bool {
    rules.version.0.len() <= 32
        && rules.browsers.len() <= MAX_BROWSERS
        && rules.groups.len() <= MAX_GROUPS
        && rules.communities.len() <= MAX_COMMUNITIES
        && rules.senders.values().flatten().count() <= MAX_SENDER_KEYS
}

/// The setting with the arrival time of a user's last notice that was checked.
pub(super) fn cursor_key(user: Account) -> String {
    format!("host.notices/{user}")
}

fn listeners(private: Private<'_>, account: Account) -> Result<Vec<Listener>, StoreError> {
    let Some(user) = private.setting::<User>(&key(account))? else {
        return Ok(Vec::new());
    };
    let mut all = Vec::new();
    for (address, device) in user.devices {
        let mut rules: Rules = private
            .setting(&rules_key(account, address))?
            .unwrap_or_default();
        let destinations = Destination::all(device.alerts, std::mem::take(&mut rules.browsers));
        if !destinations.is_empty() && private.heads(account)?.epoch() <= user.epoch {
            all.push(Listener {
                peer: device.peer,
                destinations,
                rules,
            });
        }
    }
    Ok(all)
}

impl Listener {
    fn wants_notice(&self, notice: &KeptNotice, item: &Item, now: Millis) -> bool {
        let (sender, id) = notice.key;
        let text = Searchable::new(item);
        let hides = |muted| matches(&muted, sender, item, &text);
        let mut mutes = self
            .rules
            .mutes
            .iter()
            .filter(|(_, ends)| ends.is_none_or(|ends| now < ends));
        // The sender and the kind of a request are encrypted.
        id == REQUEST
            || !mutes.any(|(mute, _)| match mute {
                Mute::Block(account) | Mute::Account(account) => *account == sender,
                Mute::Word(word) => text.has(word),
                Mute::Thread(account, id) => hides(Muted::Thread(*account, *id)),
                Mute::Post(account, id) => hides(Muted::Item(*account, *id)),
                Mute::Reason(name) => notice
                    .reason
                    .is_some_and(|(reason, _)| reason.name() == name),
            })
    }

    /// The item may be encrypted, so only mutes of its author and of its kind apply.
    fn wants_entry(&self, entry: &CommunityEntry, now: Millis) -> bool {
        let mut rules = self.rules.communities.iter();
        let rule = rules.find(|one| one.id.0 == entry.content.community.0);
        let Some((rule, item)) = rule.zip(entry.content.body.header()) else {
            return false;
        };
        let hint = rule
            .key
            .0
            .as_array()
            .map(|key| Hint::new(&Key(*key), entry.author, item.item));
        let reason = match item.kind {
            Kind::Like => Some(Reason::Like.name()),
            Kind::Reply => Some(Reason::Reply.name()),
            _ => None,
        };
        let is_muted = |(mute, ends): &(Mute, Option<Millis>)| {
            ends.is_none_or(|ends| now < ends)
                && match mute {
                    Mute::Block(account) | Mute::Account(account) => *account == entry.author,
                    Mute::Reason(name) => reason == Some(name),
                    _ => false,
                }
        };
        (rule.all && matches!(item.kind, Kind::Post | Kind::Quote)
            || hint.is_some_and(|hint| entry.content.hints.contains(&hint)))
            && !self.rules.mutes.iter().any(is_muted)
    }

    /// `None` if an entry of a community or a group causes no alert for this device.
    fn subject_of_entry(&self, entry: &CommunityEntry, now: Millis) -> Option<Subject> {
        let Body::SealedMessage(header) = entry.content.body else {
            return self
                .wants_entry(entry, now)
                .then_some(Subject::Notification(entry.author));
        };
        let id = entry.content.community.0;
        let is_wanted = !header.event
            && self.rules.groups.iter().any(|one| one.0 == id)
            && !self
                .rules
                .mutes
                .contains(&(Mute::Block(entry.author), None));
        is_wanted.then(|| Subject::Message {
            sender: Some(entry.author),
            group: Some(tag(&id)),
        })
    }

    /// `None` if an envelope causes no alert for this device.
    fn subject_of(&self, sender: Account, payload: &[u8]) -> Option<Subject> {
        let has_hint = |key: &Blob| {
            let key = key.0.as_array();
            key.is_some_and(|key| envelope::find_slot(payload, &Key(*key)).is_some())
        };
        let direct = self.rules.senders.get(&sender).into_iter().flatten();
        let is_call = direct.clone().any(|key| {
            let key = key.0.as_array().map(|key| call::hint_key(&Key(*key)));
            key.is_some_and(|key| envelope::find_slot(payload, &key).is_some())
        });
        let is_blocked = self.rules.mutes.contains(&(Mute::Block(sender), None));
        (!is_blocked && direct.clone().any(has_hint)).then_some(match is_call {
            true => Subject::Call(sender),
            false => Subject::Message {
                sender: Some(sender),
                group: None,
            },
        })
    }

    fn enqueue(
        &self,
        writer: &Writer<'_>,
        user: Account,
        subject: &Subject,
        now: Millis,
    ) -> Result<(), StoreError> {
        for url in self.destinations.iter().map(Destination::url) {
            let old = writer.private().queued_alert::<Queued>(user, url)?;
            // One alert stands for all events of its minute, and a message matters more than a like.
            let unsent = old.as_ref().filter(|old| old.event > old.attempted);
            let subject = match (unsent.map(|old| &old.subject), subject) {
                (Some(message @ Subject::Message { .. }), Subject::Notification(_)) => message,
                (Some(call @ Subject::Call(_)), Subject::Notification(_)) => call,
                _ => subject,
            };
            let queued = Queued {
                subject: subject.clone(),
                user,
                url: url.to_owned(),
                event: now,
                attempted: old.as_ref().map_or(0, |old| old.attempted),
                retry_after: old.map(|old| old.retry_after).unwrap_or_default(),
                attempts_left: MAX_ATTEMPTS,
            };
            queued.save(writer)?;
        }
        Ok(())
    }
}

/// Queues alerts for the new notices in a user's mailbox.
pub(crate) fn check_mailbox(
    reader: &Reader<'_>,
    writer: &Writer<'_>,
    user: Account,
    now: Millis,
) -> Result<(), HostError> {
    let cursor = writer
        .setting(&cursor_key(user))?
        .unwrap_or(now.saturating_sub(DISCONNECT_DELAY));
    writer.put_setting(&cursor_key(user), &reader.last_notice(user)?.unwrap_or(0))?;
    let mut waiting = listeners(writer.private(), user)?;
    for notice in reader.notices_since(user, cursor, MAX_NOTICES)? {
        if waiting.is_empty() {
            break;
        }
        let (sender, id) = notice.key;
        // A follow has no item.
        let item = notices::known(reader, sender, id)?.unwrap_or_else(|| Item::new(id, 0, ""));
        for listener in waiting.extract_if(.., |one| {
            sender != user && one.wants_notice(&notice, &item, now)
        }) {
            listener.enqueue(writer, user, &Subject::Notification(sender), now)?;
        }
    }
    Ok(())
}

/// Queues alerts for the new items of a community.
pub(crate) fn check_community(
    writer: &Writer<'_>,
    row: &CommunityRow,
    new: &[CommunityEntry],
    now: Millis,
) -> Result<(), StoreError> {
    for user in writer.private().community_users(row)? {
        for listener in listeners(writer.private(), user)? {
            let mut others = new.iter().filter(|one| one.author != user);
            if let Some(subject) = others.find_map(|one| listener.subject_of_entry(one, now)) {
                listener.enqueue(writer, user, &subject, now)?;
            }
        }
    }
    Ok(())
}

/// Queues alerts for the new messages in some feeds. Every carrier arrives on a mirror as ignored.
pub(crate) fn check_outboxes(
    writer: &Writer<'_>,
    feeds: &[Account],
    now: Millis,
) -> Result<(), StoreError> {
    let private = writer.private();
    let mut loaded = BTreeMap::new();
    for &feed in feeds {
        let mut users = private.users_of_feed(feed)?;
        users.retain(|user| *user != feed);
        for id in private.carriers_of(feed, CarrierState::Ignored)? {
            private.set_state((feed, id), Some(CarrierState::Done))?;
            let carrier = private
                .carrier((feed, id))?
                .as_ref()
                .and_then(Carrier::read)
                .unwrap_or_default();
            // Nothing smaller has slots and a message.
            for payload in chat::unpack(&carrier.payload)
                .into_iter()
                .flatten()
                .filter(|one| one.len() > 1_024)
            {
                for &user in &users {
                    if let Entry::Vacant(entry) = loaded.entry(user) {
                        entry.insert(listeners(private, user)?);
                    }
                }
                let all = users
                    .iter()
                    .flat_map(|user| loaded[user].iter().map(|one| (*user, one)));
                let wanting =
                    Vec::from_iter(all.filter_map(|(user, one)| {
                        Some((user, one, one.subject_of(feed, payload)?))
                    }));
                if let Some(salt) = envelope::salt(payload).filter(|_| !wanting.is_empty())
                    && private.note_alerted(salt)?
                {
                    wanting.iter().try_for_each(|(user, one, subject)| {
                        one.enqueue(writer, *user, subject, now)
                    })?;
                }
            }
        }
    }
    Ok(())
}

pub(crate) fn queued(private: Private<'_>) -> Result<Vec<Queued>, StoreError> {
    private.queued_alerts()
}

/// What is due for a queued alert.
pub(crate) enum Step {
    Wait,
    Drop,
    Send(Destination),
}

impl Queued {
    pub(crate) fn step(
        &self,
        private: Private<'_>,
        connected: &[String],
        now: Millis,
    ) -> Result<Step, StoreError> {
        // A call cannot wait for the minute, nor for a dead connection to time out.
        let is_urgent =
            matches!(self.subject, Subject::Call(_)) && self.attempts_left == MAX_ATTEMPTS;
        let interval = if is_urgent {
            CALL_INTERVAL
        } else {
            MIN_INTERVAL
        };
        if u128::from(self.attempted.abs_diff(now)) < interval.max(self.retry_after).as_millis() {
            return Ok(Step::Wait);
        }
        if matches!(self.subject, Subject::Call(_)) && !is_urgent {
            return Ok(Step::Drop);
        }
        let mut step = Step::Drop;
        for listener in listeners(private, self.user)? {
            let Some(destination) = listener
                .destinations
                .into_iter()
                .find(|one| self.attempts_left > 0 && one.url() == self.url)
            else {
                continue;
            };
            // A connected device sends its own alert, but the connection may turn out to be dead.
            if !is_urgent && connected.contains(&listener.peer) {
                return Ok(if self.event.abs_diff(now) < DISCONNECT_DELAY {
                    Step::Wait
                } else {
                    Step::Drop
                });
            }
            step = Step::Send(destination);
        }
        Ok(step)
    }

    fn save(&self, writer: &Writer<'_>) -> Result<(), StoreError> {
        writer
            .private()
            .put_queued_alert(self.user, &self.url, self)
    }

    pub(crate) fn remove(&self, writer: &Writer<'_>) -> Result<(), StoreError> {
        writer.private().remove_queued_alert(self.user, &self.url)
    }

    pub(crate) fn begin_attempt(
        &mut self,
        writer: &Writer<'_>,
        now: Millis,
    ) -> Result<(), StoreError> {
        self.attempted = now;
        self.attempts_left -= 1;
        self.retry_after = Duration::ZERO;
        self.save(writer)
    }

    /// Records the outcome, which the user's devices read in their next response.
    pub(crate) fn end_attempt(
        self,
        writer: &Writer<'_>,
        failure: Option<&Failure>,
    ) -> Result<(), StoreError> {
        if let Some(mut user) = writer.setting::<User>(&key(self.user))? {
            for (address, device) in &mut user.devices {
                // A success at another destination does not clear it.
                device.alert_problem.take_if(|(url, _)| *url == self.url);
                if let Some(failure) = failure {
                    device.alert_problem = Some((self.url.clone(), failure.cause.clone()));
                }
                let key = rules_key(self.user, *address);
                if failure.is_some_and(|failure| failure.ended.is_some())
                    && let Some(mut rules) = writer.setting::<Rules>(&key)?
                {
                    rules.browsers.retain(|one| one.endpoint != self.url);
                    writer.put_setting(&key, &rules)?;
                }
            }
            writer.put_setting(&key(self.user), &user)?;
        }
        let Some(mut stored) = writer
            .private()
            .queued_alert::<Self>(self.user, &self.url)?
        else {
            return Ok(());
        };
        match failure {
            Some(failure) => stored.retry_after = failure.retry_after,
            // Otherwise there is a newer event.
            None if stored == self => stored.attempts_left = 0,
            None => {}
        }
        stored.save(writer)
    }
}
