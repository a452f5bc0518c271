//! Stores notices: the user's on publication, and other accounts' on delivery.

use crate::identity::successors;
use std::collections::BTreeSet;

use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    feed::{
        model::ItemId,
        set::Changes,
        state::{FeedState as _, StateError},
    },
    limits,
    machine::{
        mailbox::{Entry, Key, Mailbox, Offered, Standing},
        rows,
    },
    message::Answer,
    notice::{self, FOLLOW, Matter, Notice, State},
    record::SignedRecord,
    thread_sync::POST_NOTICES,
    time::Millis,
    verify::{Context, KnownGrants},
};
use ourspace_store::{Feed, KeptNotice, NetworkStore, StoreError, Writer};

use crate::{
    home::{Home, HomeError},
    reading::read::ReadError,
};

/// The number of the recipient's mirrors that a notice is delivered to.
const MIRRORS: u32 = 3;
/// Maximum items per notice: each takes about 30 bytes of its delta.
const MAX_ITEMS: usize = limits::DELTA_BYTES / 30;
/// Maximum deletions of unknown items per notice. Each takes as much space as the whole notice.
const MAX_DELETIONS: usize = 16;

/// A notice as received from a peer.
#[derive(Clone, Debug)]
pub(crate) struct Handed {
    pub(crate) target: Account,
    pub(crate) record: Vec<u8>,
    pub(crate) delta: Vec<u8>,
    /// The subnet it came from.
    pub(crate) origin: u64,
    /// Whether this node has asked for it, so that it may be older than a mailbox allows.
    pub(crate) is_requested: bool,
}

/// The outcome of processing a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Taken {
    /// The response, or an error if the notice is invalid.
    pub(crate) answer: Result<Answer, Fault>,
    /// When it was signed, if anything of it entered the mailbox.
    pub(crate) new: Option<Millis>,
    /// The number of new or changed items it was stored for.
    pub(crate) rows: usize,
}

/// Why a notice is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fault {
    pub(crate) name: &'static str,
    /// Whether the delivering peer is at fault.
    pub(crate) is_theirs: bool,
}

impl Taken {
    fn answered(answer: Answer) -> Self {
        Self {
            answer: Ok(answer),
            new: None,
            rows: 0,
        }
    }
}

/// Accounts that items concerned before a change, and that must be notified of it. Derived from the
/// feed rather than from sent notices, since another device may have sent those.
pub(crate) type Concerned = BTreeSet<(Account, ItemId)>;

/// Finds the accounts concerned by the stored versions of changed or deleted items.
pub(crate) fn concerned(feed: &Feed<'_>, changes: &Changes) -> Result<Concerned, StateError> {
    let mut all = Concerned::new();
    // Too many for one notice.
    if changes.items.len() + changes.tombstones.len() > MAX_ITEMS {
        return Ok(all);
    }
    let changed = changes.items.iter().map(|item| item.id);
    let dead = changes.tombstones.iter().map(|dead| dead.id);
    for id in changed.chain(dead) {
        for item in feed.versions(id)? {
            all.extend(notice::concerned(&item).into_iter().map(|who| (who, id)));
        }
    }
    Ok(all)
}

/// Queues the notices for a new version of the user's feed, as part of publishing it.
pub(crate) fn note(
    writer: &Writer<'_>,
    announcement: Announcement,
    mut before: Concerned,
    now: Millis,
) -> Result<(), StoreError> {
    // A change too large for a notice still reaches followers through the feed.
    let Ok(notice) = Notice::of(announcement) else {
        return Ok(());
    };
    let sender = notice.sender();
    for matter in notice.matters(sender) {
        let told = writer.noticed(sender, matter.item)?.into_iter();
        before.extend(told.map(|who| (who, matter.item)));
    }
    let mut targets = notice.targets();
    targets.extend(before.iter().map(|(who, _)| who));
    targets.remove(&sender);
    let demo: Vec<Account> = writer.setting(super::DEMO_SETTING)?.unwrap_or_default();
    targets.retain(|target| !demo.contains(target));
    for target in targets {
        let mut mailbox = OpenMailbox::open(writer, target)?;
        for matter in notice.matters(target) {
            let is_there = matches!(matter.state, State::There { .. }) || matter.item == FOLLOW;
            if is_there || before.contains(&(target, matter.item)) {
                let entry = entry(&notice, &matter, Standing::Own);
                mailbox.put(writer, &notice, &matter, entry, now)?;
            }
        }
        mailbox.close(writer)?;
    }
    Ok(())
}

/// Whether any notice written locally since `since` has yet to reach another node.
pub fn unheard(home: &Home, since: Millis) -> Result<bool, HomeError> {
    Ok(home.store().read()?.owes(MIRRORS, since)?)
}

/// Validates and stores a notice for an account whose mailbox this node holds.
pub(crate) fn take(
    writer: &Writer<'_>,
    memory: &NetworkStore,
    own: Account,
    handed: &Handed,
    mailbox: &mut OpenMailbox,
    known: &mut KnownGrants,
    now: Millis,
) -> Result<Taken, ReadError> {
    let context = Context {
        now,
        highest_epoch: 0,
    };
    let notice = match Notice::check(&handed.record, &handed.delta, context, known) {
        Ok(notice) => notice,
        Err(error) => {
            return Ok(Taken {
                answer: Err(Fault {
                    name: error.name(),
                    is_theirs: error.is_fault(),
                }),
                new: None,
                rows: 0,
            });
        }
    };
    let sender = notice.sender();
    let target = handed.target;
    let demo: Vec<Account> = writer.setting(super::DEMO_SETTING)?.unwrap_or_default();
    if sender == target
        || demo.contains(&sender)
        || writer.denies_account(sender)?
        || sender != own && successors::is_frozen(writer.private(), sender)?
        || is_revoked(writer, memory, &notice)?
    {
        return Ok(Taken::answered(Answer::Passed));
    }
    let standing = if sender == own {
        Standing::Own
    } else if writer.is_near(target, sender)?
        || target == own && writer.private().is_added_friend(sender)?
    {
        Standing::Near
    } else {
        Standing::Stranger(handed.origin)
    };
    mailbox.takes_expired = handed.is_requested;
    mailbox.is_own = target == own;
    let taken = put_all(writer, mailbox, &notice, standing, now)?;
    if taken.rows > 0 && sender != own {
        // The sender may not be followed here, and a notice never triggers a fetch.
        if let Some(name) = notice.name() {
            writer.tell_name(sender, &name.value, name.written)?;
        }
    }
    Ok(taken)
}

/// Stores an entry for each item in a notice, capacity permitting.
fn put_all(
    writer: &Writer<'_>,
    mailbox: &mut OpenMailbox,
    notice: &Notice,
    standing: Standing,
    now: Millis,
) -> Result<Taken, ReadError> {
    let sender = notice.sender();
    let mut all: Option<Answer> = None;
    let mut new = None;
    let mut rows = 0;
    let mut ends = 0;
    for matter in notice.matters(mailbox.target) {
        if matter.state != State::Gone && writer.is_dead(sender, matter.item)? {
            continue;
        }
        let key = (sender, matter.item);
        let known =
            mailbox.mailbox.get(&key).is_some() || writer.has_notice(mailbox.target, key)?;
        if matter.state == State::Gone && !known {
            ends += 1;
            if ends > MAX_DELETIONS {
                continue;
            }
        }
        if !known && !speaks(&matter, standing) {
            continue;
        }
        let entry = entry(notice, &matter, standing);
        let (offered, is_stored) = mailbox.put(writer, notice, &matter, entry, now)?;
        rows += usize::from(is_stored);
        let answer = match offered {
            Offered::In(_) => {
                new = Some(notice.date());
                Answer::Kept
            }
            Offered::Known => Answer::Kept,
            Offered::Older | Offered::Expired | Offered::Full => Answer::Passed,
        };
        all = Some(match all {
            Some(Answer::Passed) => Answer::Passed,
            _ => answer,
        });
    }
    Ok(Taken {
        answer: Ok(all.unwrap_or(Answer::Passed)),
        new,
        rows,
    })
}

/// Whether the sender's feed, DHT entry or another notice shows that the record's epoch is revoked.
fn is_revoked(
    writer: &Writer<'_>,
    memory: &NetworkStore,
    notice: &Notice,
) -> Result<bool, StoreError> {
    let sender = notice.sender();
    let epoch = notice.announcement().record().record().epoch;
    let row = memory.row(&rows::key_of(sender))?.unwrap_or_default();
    let told = writer.last_told(sender)?;
    // These were verified on receipt, and are used here only to reject.
    let is_later =
        |bytes| SignedRecord::from_bytes(bytes).is_ok_and(|one| one.record.epoch > epoch);
    let mut seen = rows::decode(&row)
        .unwrap_or_default()
        .into_iter()
        .chain(told.as_deref());
    Ok(seen.any(is_later) || writer.heads(sender)?.epoch() > epoch)
}

fn entry(notice: &Notice, matter: &Matter, standing: Standing) -> Entry {
    Entry {
        mark: notice.mark(matter.item),
        date: notice.date(),
        gone: matter.state == State::Gone,
        written: matter.written,
        standing,
    }
}

/// An account's mailbox, open for modification.
pub(crate) struct OpenMailbox {
    target: Account,
    mailbox: Mailbox,
    /// The last arrival time, used to keep arrival times unique.
    last: Millis,
    takes_expired: bool,
    is_own: bool,
    /// The posts whose archives have grown.
    grown: BTreeSet<ItemId>,
}

impl OpenMailbox {
    pub(crate) fn open(writer: &Writer<'_>, target: Account) -> Result<Self, StoreError> {
        Ok(Self {
            target,
            mailbox: writer.mailbox(target, secret(writer)?)?,
            last: writer.last_notice(target)?.unwrap_or(0),
            takes_expired: false,
            is_own: false,
            grown: BTreeSet::new(),
        })
    }

    /// Applies the limit of each post's archive.
    pub(crate) fn close(self, writer: &Writer<'_>) -> Result<(), StoreError> {
        let trim = |post| writer.trim_archive((self.target, post), POST_NOTICES);
        self.grown.iter().copied().try_for_each(trim)
    }

    /// Offers the mailbox a notice's entry for one item. What has no place there stays with its post. Also returns
    /// whether anything new was stored.
    fn put(
        &mut self,
        writer: &Writer<'_>,
        notice: &Notice,
        matter: &Matter,
        entry: Entry,
        now: Millis,
    ) -> Result<(Offered, bool), StoreError> {
        let key = (notice.sender(), matter.item);
        let archived = writer.archived_notice(self.target, key)?;
        if archived.is_some_and(|old| old.rank() > entry.rank()) {
            return Ok((Offered::Older, false));
        }
        let before = self.mailbox.get(&key).copied().or(archived);
        let offered = self.mailbox.offer(key, entry, now);
        let is_new = before.is_none_or(|old| old.rank() < entry.rank());
        let has_post =
            before.is_some() || matches!(matter.state, State::There { about: Some(_), .. });
        let overflows = match offered {
            Offered::In(out) => {
                if let Some(out) = out.filter(|out| *out != key) {
                    self.evict(writer, out, true)?;
                }
                false
            }
            Offered::Full if is_new && has_post => true,
            Offered::Expired
                if self.takes_expired && is_new && has_post && self.mailbox.get(&key).is_none() =>
            {
                true
            }
            _ => return Ok((offered, false)),
        };
        let same = |old: &Entry| (old.written, old.gone) == (entry.written, entry.gone);
        let known = match before.filter(same) {
            // A duplicate from another of the sender's devices must not become unread again.
            Some(_) => writer.notice_came(self.target, key)?,
            None => None,
        };
        let came = known.unwrap_or_else(|| {
            self.last = now.max(self.last.saturating_add(1));
            self.last
        });
        let announcement = notice.announcement();
        let kept = KeptNotice {
            key,
            entry: *self.mailbox.get(&key).unwrap_or(&entry),
            reason: match matter.state {
                State::There { reason, about } => Some((reason, about)),
                State::Withdrawn | State::Gone => None,
            },
            came,
            record: announcement.record().get().to_bytes(),
            delta: announcement.delta().unwrap_or_default().to_vec(),
        };
        let is_own = entry.standing == Standing::Own;
        writer.put_notice(self.target, &kept, if is_own { MIRRORS } else { 0 })?;
        if !overflows {
            return Ok((offered, true));
        }
        Ok((offered, self.evict(writer, key, offered == Offered::Full)?))
    }

    /// Takes a stored notice out of the mailbox, and returns whether it stays with its post.
    fn evict(
        &mut self,
        writer: &Writer<'_>,
        key: Key,
        is_recent: bool,
    ) -> Result<bool, StoreError> {
        if self.is_own && is_recent && writer.spare_notification(self.target, key)? {
            return Ok(true);
        }
        let post = writer.archive_notice(self.target, key)?;
        self.grown.extend(post);
        Ok(post.is_some())
    }
}

/// Whether to store an entry for an unknown item. A deletion or unfollow may arrive before what it
/// undoes, but only near accounts are trusted with that: a stranger's deletions could fill the
/// mailbox.
fn speaks(matter: &Matter, standing: Standing) -> bool {
    let ends = matter.state == State::Gone || matter.item == FOLLOW;
    let is_near = !matches!(standing, Standing::Stranger(_));
    matches!(matter.state, State::There { .. }) || ends && is_near
}

/// The secret that determines which strangers' notices stay in a full mailbox.
fn secret(writer: &Writer<'_>) -> Result<u64, StoreError> {
    const NAME: &str = "notices.secret";
    if let Some(secret) = writer.setting(NAME)? {
        return Ok(secret);
    }
    let mut secret = [0; 8];
    // If this fails, the only harm is that eviction becomes predictable.
    getrandom::fill(&mut secret).unwrap_or_default();
    let secret = u64::from_le_bytes(secret);
    writer.put_setting(NAME, &secret)?;
    Ok(secret)
}
