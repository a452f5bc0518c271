//! The optional parts of a post: an article's card, an event, a poll, a pin and a limit on replies.

use std::collections::hash_map::Entry;

use ourspace_node::{
    api::{EventView, GuestCounts},
    blog::articles::Article,
    publishing::{polls::PollView, reply_policy::ReplyPolicy},
    reading::read::ReadError,
};
use ourspace_protocol::{
    account::Account,
    event::Attendance,
    feed::model::{Item, ItemId, Kind, Target},
    time::parse_rfc3339,
};

use super::{View, cached, media::Media};

/// An article in a timeline.
#[derive(Clone, Debug)]
pub(crate) struct Teaser {
    pub(crate) href: String,
    pub(crate) text: String,
    pub(crate) cover: Option<Media>,
    pub(crate) minutes: usize,
}

/// What the user can do with a post, besides liking and reposting.
#[derive(Clone, Debug)]
pub(crate) struct Controls {
    pub(crate) event: Option<EventView>,
    /// The current numbers of answers, if the event is the user's.
    pub(crate) guests: Option<GuestCounts>,
    pub(crate) poll: Option<PollView>,
    pub(crate) time_left: String,
    /// Whether it is the user's, and pinned.
    pub(crate) pinned: bool,
    /// The message key that says who may reply, unless everyone may.
    pub(crate) limit: Option<&'static str>,
    pub(crate) may_reply: bool,
    /// The message key that says why the user can no longer take part in its community.
    pub(crate) shut_out: Option<&'static str>,
    /// A demo account's key is discarded, so a tip would be lost.
    pub(crate) is_demo: bool,
    /// For a reply in the user's thread, whether their website shows it.
    pub(crate) on_website: Option<bool>,
    /// Its URL on the web, or else its `ourspace:` link.
    pub(crate) link: String,
}

impl View<'_> {
    pub(super) fn cover(
        &self,
        account: Account,
        item: &Item,
        article: &Article,
    ) -> Result<Option<Media>, ReadError> {
        let cover = item
            .attachments
            .iter()
            .find(|one| one.file.path == article.cover);
        cover
            .map(|cover| Media::new(self.snapshot, account, cover))
            .transpose()
    }

    pub(super) fn teaser(
        &self,
        account: Account,
        item: &Item,
    ) -> Result<Option<Teaser>, ReadError> {
        let Some(article) = Article::of(item).filter(|_| item.labels.warning.is_none()) else {
            return Ok(None);
        };
        Ok(Some(Teaser {
            href: format!("/at/{account}/{}", item.id),
            text: article.teaser(item),
            cover: self.cover(account, item, &article)?.filter(Media::here),
            minutes: Article::minutes(item),
        }))
    }

    fn on_website(&self, account: Account, item: &Item) -> Result<Option<bool>, ReadError> {
        if !matches!(thread_of(item), Some((author, _)) if author == self.own) {
            return Ok(None);
        }
        Ok(self
            .snapshot
            .website()?
            .map(|site| site.replies.get(&Target::Item(account, item.id)) == Some(&item.written())))
    }

    fn link(&self, account: Account, item: &Item) -> Result<String, ReadError> {
        Ok(match self.web_links.borrow_mut().entry(account) {
            Entry::Occupied(known) => known.get().share(account, item),
            Entry::Vacant(new) => new
                .insert(self.snapshot.web_links(account)?)
                .share(account, item),
        })
    }

    pub(super) fn controls(&self, account: Account, item: &Item) -> Result<Controls, ReadError> {
        let poll = self.snapshot.poll(account, item)?;
        let left = poll
            .as_ref()
            .and_then(|poll| parse_rfc3339(&poll.ends))
            .map(|ends| ends.saturating_sub(self.now).div_ceil(60_000));
        let limit = match ReplyPolicy::of(item) {
            ReplyPolicy::Following => Some("replies-following"),
            ReplyPolicy::Mentioned => Some("replies-mentioned"),
            ReplyPolicy::Nobody => Some("replies-nobody"),
            _ => None,
        };
        let event = self.snapshot.event(account, item)?;
        let is_organizer = event.is_some() && account == self.own;
        Ok(Controls {
            guests: is_organizer
                .then(|| self.snapshot.guest_counts(item.id))
                .transpose()?,
            event,
            poll,
            on_website: self.on_website(account, item)?,
            link: self.link(account, item)?,
            is_demo: self.demo_accounts.contains(&account),
            time_left: match left {
                None => String::new(),
                Some(0) => self.words.t("poll-ended"),
                Some(minutes) => self.words.x("poll-left", &self.words.duration(minutes)),
            },
            pinned: account == self.own && self.snapshot.is_pinned(account, item.id)?,
            limit,
            shut_out: None,
            may_reply: match thread_of(item).or(limit.map(|_| (account, item.id))) {
                Some(root) => cached(&self.open_threads, root, || {
                    self.snapshot.may_reply(root, self.own)
                })?,
                None => true,
            },
        })
    }
}

/// The message key of an answer to an event.
pub(crate) fn answer_key(answer: Attendance) -> &'static str {
    match answer {
        Attendance::Going => "event-going",
        Attendance::Maybe => "event-maybe",
        Attendance::No => "event-no",
    }
}

/// The first post of the thread that a reply is in.
fn thread_of(item: &Item) -> Option<(Account, ItemId)> {
    let about = item.about.as_ref().filter(|_| item.kind == Kind::Reply)?;
    match about.thread.as_ref().unwrap_or(&about.target) {
        Target::Item(account, id) => Some((*account, *id)),
        Target::Url(_) => None,
    }
}
