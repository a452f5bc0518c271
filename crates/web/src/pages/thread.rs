//! The thread page: a post with its ancestors and replies.

use std::collections::VecDeque;

use askama::Template;
use axum::{
    extract::{Path, Query},
    http::StatusCode,
    response::IntoResponse as _,
};
use ourspace_node::{
    api::{Circle, Listing, Subject},
    reading::read::ReadError,
    sync::notices::{Branch, Outline, ThreadError},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    preview,
    redirect::Purpose,
    request::{PageRequest, Shell, go, html, item},
};
use crate::{
    i18n::Locale,
    view::{Post, Reading, View},
};

/// Default and maximum number of replies per page.
const DEFAULT_REPLIES: usize = 20;
const MAX_REPLIES: usize = 1_000;
/// Up to this many out-of-network replies to the user's post stay expanded, because a new user has
/// no others yet.
const FEW: usize = 3;
/// Indentation levels that fit on a phone.
const MAX_INDENT: usize = 3;

#[derive(Template)]
#[template(path = "thread.html")]
struct Page {
    shell: Shell,
    root: Option<Post>,
    article: Option<Reading>,
    /// The message key that says why the user cannot reply.
    no_replies: Option<&'static str>,
    may_lack_replies: bool,
    /// Whether the root post was deleted, and whether it is the requested post.
    deleted: bool,
    asks_first: bool,
    answers: Answers,
    /// Link to the start of the thread, if earlier replies are omitted.
    whole: Option<String>,
    /// Makes the composer reply to the requested post.
    relation: Option<(&'static str, String)>,
}

/// A page of replies.
#[derive(Template)]
#[template(path = "replies.html")]
struct Answers {
    words: Locale,
    list: Vec<Answer>,
    /// URL of the next page.
    more: Option<String>,
    /// Shown after the last in-network reply.
    far: Option<Far>,
}

/// The collapsible section of out-of-network replies.
struct Far {
    count: usize,
    /// Expanded if it contains the requested post, or only a few replies to the user's post.
    open: bool,
    list: Vec<Answer>,
    more: Option<String>,
}

struct Answer {
    /// Indentation level.
    depth: usize,
    post: Post,
    /// Whether this is the requested post.
    asked: bool,
    /// A block list's reason for hiding it.
    advised: Option<String>,
}

/// Pagination parameters.
#[derive(Debug, Deserialize)]
pub(super) struct Part {
    /// The first reply to show.
    from: Option<String>,
    /// Number of replies already on the page.
    shown: Option<usize>,
}

type Named = (Account, ItemId);

/// Formats a block list entry's author and reason.
pub(super) fn advice(view: &View<'_>, why: &Listing) -> Result<String, ReadError> {
    let by = view.words.x("advised-by", &view.person(why.by)?.name);
    Ok(format!("{by} {}", why.reason))
}

/// Whether a post is by an account that is not followed, and nothing of its thread is stored.
fn needs_preview(request: &PageRequest, (account, id): Named) -> Result<bool, PageError> {
    let snapshot = request.snapshot()?;
    let has_replies = || {
        snapshot
            .thread_outline(account, id)
            .is_ok_and(|outline| !outline.replies.is_empty())
    };
    Ok(snapshot.item(account, id)?.is_none()
        && !has_replies()
        && preview::applies(request, account)?)
}

pub(super) fn thread(
    request: &PageRequest,
    Path((account, id)): Path<(String, String)>,
    Query(part): Query<Part>,
) -> PageResult {
    let requested = item(&format!("{account}/{id}"))?;
    if request.snapshot()?.is_event_removed(requested)? {
        return Err(PageError::known("event-removed"));
    }
    if request.purpose == Purpose::Prefetch && needs_preview(request, requested)? {
        return Ok(StatusCode::PRECONDITION_FAILED.into_response());
    }
    if (request.purpose.visits() || request.swaps) && needs_preview(request, requested)? {
        return Ok(go(&format!("/at/{}?post={}", requested.0, requested.1)));
    }
    request.fetch_opened(requested.0, Some(requested.1));
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let outline = snapshot.thread_outline(requested.0, requested.1)?;
    // A repost of a missing post is shown on its own.
    let root = match post(&view, outline.root)? {
        None if outline.replies.is_empty() => post(&view, requested)?,
        root => root,
    };
    let (whose, first) = outline.root;
    let deleted = snapshot.is_deleted(whose, first)?;
    if root.is_none() && outline.replies.is_empty() && !deleted {
        return Err(ThreadError::Unknown(whose, first).into());
    }
    let asks_first = requested == outline.root;
    let first = format!("/at/{whose}/{first}");
    let mut ranked = Ranked::new(view.own, requested, outline);
    let from = part.from.as_deref().map(item).transpose()?;
    let start = ranked.start(&view, from)?;
    let count = part.shown.unwrap_or(0).clamp(DEFAULT_REPLIES, MAX_REPLIES);
    let answers = ranked.part(&view, start, count, from.is_none())?;
    if request.swaps && from.is_some() {
        return html(&answers);
    }
    let mut shell = request.shell(&view, "", title(request.words, root.as_ref()))?;
    shell.typed.thread = view.audience(requested.0, requested.1)?;
    shell.typed.community = view.snapshot.community_of(requested)?;
    let is_public = shell.typed.thread.is_none() && shell.typed.community.is_none();
    html(&Page {
        may_lack_replies: is_public && snapshot.may_lack_replies(whose)?,
        shell,
        root,
        article: article(&view, requested)?,
        no_replies: match view
            .within(requested.0, requested.1)?
            .and_then(|one| one.shut_out)
        {
            None if !snapshot.may_reply(requested, request.own())? => Some("replies-limited"),
            shut_out => shut_out,
        },
        deleted,
        asks_first,
        answers,
        whole: (start > 0).then_some(first),
        relation: Some(("reply", format!("{}/{}", requested.0, requested.1))),
    })
}

/// A thread's replies in display order: the user's own with their subtrees, then those by the
/// thread's author and followed accounts, then those in the author's or user's network, then the
/// rest. Network membership is checked lazily, only for as many as are shown.
struct Ranked {
    root: Named,
    asked: Named,
    /// The number of replies.
    count: usize,
    near: Vec<Branch>,
    far: Vec<Branch>,
    /// Accounts followed by the thread's author or the user, once they are needed.
    circle: Option<Circle>,
    /// Replies not yet classified.
    rest: std::vec::IntoIter<Branch>,
    /// Subtrees that wait for those of the user, the thread's author and followed accounts.
    postponed: VecDeque<Branch>,
    /// Whether the last top-level reply of `rest` was postponed.
    is_postponing: bool,
}

/// Moves the user's top-level replies to the front, each with its subtree.
fn own_first(mut all: Vec<Branch>, own: Account) -> Vec<Branch> {
    let mut is_own = false;
    let mut ordered = Vec::from_iter(all.extract_if(.., |branch| {
        if branch.depth == 1 {
            is_own = branch.key.0 == own;
        }
        is_own
    }));
    ordered.append(&mut all);
    ordered
}

impl Ranked {
    fn new(own: Account, asked: Named, outline: Outline) -> Self {
        Self {
            root: outline.root,
            asked,
            count: outline.replies.len(),
            near: Vec::new(),
            far: Vec::new(),
            circle: None,
            rest: own_first(outline.replies, own).into_iter(),
            postponed: VecDeque::new(),
            is_postponing: false,
        }
    }

    /// Whether an account is the user, the thread's author, a friend or followed, even quietly.
    fn is_close(&self, view: &View<'_>, whose: Account) -> Result<bool, ReadError> {
        Ok(whose == view.own
            || whose == self.root.0
            || view.snapshot.follow(whose)?.is_some()
            || view.snapshot.is_friend(whose)?)
    }

    fn is_in_circle(&mut self, view: &View<'_>, whose: Account) -> Result<bool, ReadError> {
        let circle = match &mut self.circle {
            Some(circle) => circle,
            empty => empty.insert(view.snapshot.network_of(&[view.own, self.root.0])?),
        };
        view.snapshot.is_in(circle, whose)
    }

    /// Takes the next reply to classify, and whether its subtree's author is close.
    fn pop(&mut self, view: &View<'_>) -> Result<Option<(Branch, bool)>, ReadError> {
        while let Some(branch) = self.rest.next() {
            if branch.depth == 1 {
                self.is_postponing = !self.is_close(view, branch.key.0)?;
            }
            if !self.is_postponing {
                return Ok(Some((branch, true)));
            }
            self.postponed.push_back(branch);
        }
        Ok(self.postponed.pop_front().map(|branch| (branch, false)))
    }

    /// Classifies the next reply. Returns `false` if none is left.
    fn next(&mut self, view: &View<'_>) -> Result<bool, ReadError> {
        let Some((branch, is_top_close)) = self.pop(view)? else {
            return Ok(false);
        };
        let whose = branch.key.0;
        let root = Target::Item(self.root.0, self.root.1);
        let is_close = match branch.depth {
            1 => is_top_close,
            _ => self.is_close(view, whose)?,
        };
        let known = is_close
            || view.snapshot.shows_all_replies(self.root.0, self.count)?
            || view.snapshot.is_near_foreign(whose, &root)?
            || self.is_in_circle(view, whose)?
            // The thread's author chose everyone who can reply to an encrypted post.
            || view.snapshot.audience(whose, branch.key.1)?.is_some();
        match known {
            true => self.near.push(branch),
            false => self.far.push(branch),
        }
        Ok(true)
    }

    /// The index at which a page starts: at `from`, or so that it includes the requested post.
    fn start(&mut self, view: &View<'_>, from: Option<Named>) -> Result<usize, ReadError> {
        let wanted = from.unwrap_or(self.asked);
        if wanted == self.root {
            return Ok(0);
        }
        let is = |branch: &Branch| branch.key == wanted;
        if !self.near.iter().any(is) {
            while !self.near.last().is_some_and(is) && self.next(view)? {}
        }
        let mut all = self.near.iter().chain(&self.far);
        let at = all.position(is).unwrap_or(0);
        match (from, at) {
            (Some(_), _) => return Ok(at),
            (None, ..DEFAULT_REPLIES) => return Ok(0),
            (None, _) => {}
        }
        // Include its ancestors.
        let before: Vec<_> = self.near.iter().chain(&self.far).take(at + 1).collect();
        let top = before.iter().rposition(|branch| branch.depth == 1);
        Ok(top.unwrap_or(0))
    }

    /// Builds a page of `count` replies from `start`. Out-of-network replies are collapsed after
    /// the last in-network one, or listed on their own.
    fn part(
        &mut self,
        view: &View<'_>,
        start: usize,
        count: usize,
        folded: bool,
    ) -> Result<Answers, ReadError> {
        let words = view.words;
        let end = start + count;
        while self.near.len() <= end && self.next(view)? {}
        if let Some(next) = self.near.get(end) {
            return Ok(Answers {
                words,
                more: Some(self.more(next)),
                list: self.shown(view, self.near.get(start..end))?,
                far: None,
            });
        }
        // All replies are classified by now.
        let whole = self.near.len();
        let end = (end - whole).min(self.far.len());
        let strangers = self.shown(view, self.far.get(start.saturating_sub(whole)..end))?;
        let more = self.far.get(end).map(|next| self.more(next));
        if !folded && start >= whole {
            return Ok(Answers {
                words,
                list: strangers,
                more,
                far: None,
            });
        }
        let far = Far {
            count: strangers.len() + self.far.len() - end,
            open: strangers.iter().any(|answer| answer.asked)
                || self.root.0 == view.own && strangers.len() <= FEW && more.is_none(),
            list: strangers,
            more,
        };
        Ok(Answers {
            words,
            list: self.shown(view, self.near.get(start..))?,
            more: None,
            far: Some(far).filter(|far| far.count > 0),
        })
    }

    /// URL of the page that starts at `next`.
    fn more(&self, next: &Branch) -> String {
        let (whose, which) = next.key;
        let (account, id) = self.asked;
        format!("/at/{account}/{id}?from={whose}/{which}")
    }

    fn shown(&self, view: &View<'_>, part: Option<&[Branch]>) -> Result<Vec<Answer>, ReadError> {
        let mut list = Vec::new();
        for branch in part.unwrap_or_default() {
            let (whose, which) = branch.key;
            let asked = branch.key == self.asked;
            let item = match asked {
                true => view.snapshot.item(whose, which)?,
                false => view.snapshot.reply(whose, which)?,
            };
            let Some(item) = item else {
                continue;
            };
            let advised = view.snapshot.listing(Subject::Item(whose, which));
            list.push(Answer {
                depth: branch.depth.min(MAX_INDENT),
                post: view.post(whose, &item)?,
                asked,
                advised: advised.map(|why| advice(view, &why)).transpose()?,
            });
        }
        Ok(list)
    }
}

fn post(view: &View<'_>, (account, id): Named) -> Result<Option<Post>, ReadError> {
    let known = view.snapshot.item(account, id)?;
    known.map(|item| view.post(account, &item)).transpose()
}

fn article(view: &View<'_>, (account, id): Named) -> Result<Option<Reading>, ReadError> {
    view.snapshot
        .item(account, id)?
        .map_or(Ok(None), |item| view.reading(account, &item))
}

fn title(words: Locale, root: Option<&Post>) -> String {
    let Some(root) = root else {
        return words.t("thread");
    };
    // A page's title stays in the browser's history.
    let title = root.body.title.clone().filter(|_| root.audience.is_none());
    title.unwrap_or_else(|| words.x("thread-of", &root.author.name))
}
