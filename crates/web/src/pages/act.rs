//! Handlers for the action buttons on posts and profiles.

use askama::Template;
use axum::{Form, extract::Path, response::IntoResponse as _};
use ourspace_node::{
    api::{FollowOptions, FollowTarget, Intent, Muted, Node, Reaction},
    people::friends::FriendState,
    sync::mirror::Purge,
};
use ourspace_protocol::{
    account::Account,
    event::Attendance,
    feed::model::{ItemId, Target},
    time::Millis,
};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{GIGABYTE, PageRequest, Shell, go, html, item},
};
use crate::{i18n::Locale, view::Person};

/// Placeholder for a hidden post.
#[derive(Template)]
#[template(path = "gone.html")]
struct Gone {
    words: Locale,
    account: Account,
    id: ItemId,
}

const DAY: Millis = 24 * 60 * 60 * 1000;

/// Form fields of an action button.
#[derive(Debug, Deserialize)]
pub(super) struct Sent {
    /// A post: `ACCOUNT/ID`.
    #[serde(default)]
    item: String,
    #[serde(default)]
    account: String,
    /// Duration in days; permanent if omitted.
    days: Option<u64>,
    /// The page to return to without JavaScript.
    #[serde(default)]
    back: String,
    /// Sent once the user has confirmed.
    sure: Option<String>,
    /// Sent to make a quiet follow public.
    public: Option<String>,
    /// The reposter, if the post is shown as a repost.
    by: Option<Account>,
    /// The option of a poll.
    #[serde(default)]
    choice: usize,
    /// The answer to an event.
    answer: Option<Attendance>,
}

/// Delete confirmation page for browsers without JavaScript.
#[derive(Template)]
#[template(path = "sure.html")]
struct ConfirmPage {
    shell: Shell,
    item: String,
    /// An excerpt of the post.
    said: String,
    back: String,
}

pub(super) async fn act(
    request: PageRequest,
    Path(what): Path<String>,
    Form(sent): Form<Sent>,
) -> axum::response::Response {
    let post = item(&sent.item)
        .ok()
        .filter(|_| what == "like" || what == "vote");
    let request = request.ask(post.map(Intent::Item)).await;
    request
        .answer(move |request| perform(request, &what, sent))
        .await
}

fn perform(request: &PageRequest, what: &str, sent: Sent) -> PageResult {
    match what {
        "follow" | "unfollow" => {
            let account = sent.account.parse().map_err(|_| PageError::absent())?;
            let target = FollowTarget::Account(account);
            match what {
                "follow" => {
                    let options = FollowOptions {
                        quiet: sent.public.map(|_| false),
                        ..FollowOptions::default()
                    };
                    request.node().follow(&target, &options)?;
                }
                _ => drop(request.node().unfollow(&target)?),
            }
            Ok(go(&sent.back))
        }
        "mute" | "unmute" | "block" | "unblock" | "subscribe" | "unsubscribe" | "show-anyway"
        | "show-by-advice" | "hide-reposts" | "show-reposts" => {
            let account = sent.account.parse().map_err(|_| PageError::absent())?;
            on_account(request.node(), what, sent.days, account)?;
            Ok(go(&sent.back))
        }
        "delete" if !request.swaps && sent.sure.is_none() => {
            let (account, id) = item(&sent.item)?;
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let post = snapshot.item(account, id)?.ok_or_else(PageError::absent)?;
            html(&ConfirmPage {
                shell: request.shell(&view, "", request.words.t("delete"))?,
                said: view.line(account, &post).excerpt,
                item: sent.item,
                back: sent.back,
            })
        }
        _ => {
            let (account, id) = item(&sent.item)?;
            let stays = on_post(request, what, &sent, account, id)?;
            match (request.swaps, stays) {
                (true, true) => again(request, account, id, sent.by),
                (true, false) if what == "hide" => html(&Gone {
                    words: request.words,
                    account,
                    id,
                }),
                // The page takes it out.
                (true, false) => Ok("".into_response()),
                (false, true) => Ok(request.back(&sent.back)),
                (false, false) => Ok(go(&sent.back)),
            }
        }
    }
}

#[derive(Template)]
#[template(path = "block.html")]
struct ConfirmBlock {
    shell: Shell,
    person: Person,
    is_friend: bool,
}

pub(super) fn confirm_block(request: &PageRequest, Path(account): Path<Account>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&ConfirmBlock {
        shell: request.shell(&view, "", request.words.t("block"))?,
        person: view.person(account)?,
        is_friend: snapshot
            .friends()?
            .iter()
            .any(|one| one.account == account && one.state != FriendState::Incoming),
    })
}

/// Mutes or blocks an account, subscribes to its block list, exempts it, or undoes one of these.
fn on_account(
    node: &Node,
    what: &str,
    days: Option<u64>,
    account: Account,
) -> Result<(), PageError> {
    match what {
        "mute" => node
            .moderation()
            .mute(&Muted::Account(account), until(node.now(), days))?,
        "unmute" => {
            node.moderation().unmute(&Muted::Account(account))?;
            node.moderation().remove_from_block_list(account)?;
        }
        "hide-reposts" | "show-reposts" => node.hide_reposts(account, what == "hide-reposts")?,
        "block" => node.moderation().block(Purge::Account(account))?,
        "unblock" => node.moderation().unblock(Purge::Account(account))?,
        "subscribe" | "unsubscribe" => node
            .moderation()
            .subscribe_to_block_list(account, what == "subscribe")?,
        _ => node
            .moderation()
            .exempt_from_block_lists(account, what == "show-anyway")?,
    }
    Ok(())
}

/// Acts on a post, and returns whether it stays on the page.
fn on_post(
    request: &PageRequest,
    what: &str,
    sent: &Sent,
    account: Account,
    id: ItemId,
) -> Result<bool, PageError> {
    let node = request.node();
    let until = until(node.now(), sent.days);
    match what {
        "like" => done(node.react(Reaction::Like, Target::Item(account, id))?)?,
        "repost" => done(node.react(Reaction::Repost, Target::Item(account, id))?)?,
        "unlike" => node.undo_reaction(Reaction::Like, (account, id))?,
        "unrepost" => node.undo_reaction(Reaction::Repost, (account, id))?,
        "bookmark" | "unbookmark" => node.bookmark((account, id), what == "bookmark")?,
        "vote" => done(node.vote((account, id), sent.choice)?)?,
        "answer" => node.answer_event((account, id), sent.answer.ok_or_else(PageError::absent)?)?,
        "pin" | "unpin" => node.pin(id, what == "pin")?,
        "website-show" | "website-hide" => {
            node.website().show((account, id), what == "website-show")?
        }
        "hide" => node.moderation().mute(&Muted::Item(account, id), until)?,
        "unhide" => node.moderation().unmute(&Muted::Item(account, id))?,
        "mute-thread" => {
            let (author, id) = node.snapshot()?.thread_root(account, id)?;
            node.moderation().mute(&Muted::Thread(author, id), until)?;
            // The user's own posts stay visible.
            return Ok(node.snapshot()?.is_own(account)?);
        }
        "delete" if node.snapshot()?.is_own(account)? => {
            node.delete(&[id])?;
            node.refresh_clients();
        }
        _ => return Err(PageError::absent()),
    }
    Ok(!matches!(what, "hide" | "delete"))
}

/// Tells the user of a like or a vote that waits, since the post does not show it yet.
fn done<T>(sent: ourspace_node::api::Sent<T>) -> Result<(), PageError> {
    sent.done()
        .map(drop)
        .ok_or_else(|| PageError::known("held-waits"))
}

/// The time `days` days after `now`.
pub(super) fn until(now: Millis, days: Option<u64>) -> Option<Millis> {
    days.map(|days| now.saturating_add(days.saturating_mul(DAY)))
}

/// Renders the post's current state.
fn again(request: &PageRequest, account: Account, id: ItemId, by: Option<Account>) -> PageResult {
    let snapshot = request.snapshot()?;
    let item = snapshot.item(account, id)?.ok_or_else(PageError::absent)?;
    let view = request.view(&snapshot)?;
    let mut post = view.post(account, &item)?;
    // The user may have undone their repost.
    let by = by.filter(|by| *by != request.own() || post.echo.own_repost.is_some());
    post.by = by.map(|by| view.person(by)).transpose()?;
    html(&post)
}

/// A public block list entry.
#[derive(Debug, Deserialize)]
pub(super) struct Row {
    account: Account,
    reason: String,
}

/// Adds an account to the user's public block list, which hides it locally and for subscribers.
pub(super) fn advise(request: &PageRequest, Form(row): Form<Row>) -> PageResult {
    let whom = request.view(&request.snapshot()?)?.person(row.account)?;
    let title = request.words.x("advised-title", &whom.name);
    request
        .node()
        .moderation()
        .add_to_block_list(row.account, title, row.reason)?;
    Ok(go(&format!("/at/{}", row.account)))
}

/// The follow options form.
#[derive(Debug, Deserialize)]
pub(super) struct Manner {
    account: Account,
    quiet: Option<String>,
    text_only: Option<String>,
    pinned: Option<String>,
    /// Media quota in gigabytes; zero selects the default.
    #[serde(default)]
    quota: u64,
}

pub(super) fn how(request: &PageRequest, Form(wanted): Form<Manner>) -> PageResult {
    // The form shows whole gigabytes: a finer limit stays unless the number was changed.
    let follow = request.snapshot()?.follow(wanted.account)?;
    let before = follow.and_then(|follow| follow.quota).unwrap_or_default();
    let changed = before.div_ceil(GIGABYTE) != wanted.quota;
    let quota = Some(wanted.quota.saturating_mul(GIGABYTE)).filter(|quota| *quota > 0);
    let options = FollowOptions {
        quiet: Some(wanted.quiet.is_some()),
        text_only: Some(wanted.text_only.is_some()),
        pinned: Some(wanted.pinned.is_some()),
        quota: changed.then_some(quota),
        ..FollowOptions::default()
    };
    let account = request
        .node()
        .follow(&FollowTarget::Account(wanted.account), &options)?
        .account;
    Ok(go(&format!("/at/{account}")))
}
