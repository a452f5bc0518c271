//! The buttons below a post and on somebody's page.

use askama::Template;
use axum::{
    Form,
    extract::Path,
    response::{IntoResponse as _, Response},
};
use ourspace_node::{
    api::{FollowOptions, FollowTarget, Muted, Node, Reaction},
    mirror::Purge,
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
    time::Millis,
};
use serde::Deserialize;

use super::{
    call::{Call, GIGABYTE, Shell, go, html, item},
    trouble::Trouble,
};
use crate::words::Words;

/// What stands in place of a post that was hidden.
#[derive(Template)]
#[template(path = "gone.html")]
struct Gone {
    words: Words,
    account: Account,
    id: ItemId,
}

const DAY: Millis = 24 * 60 * 60 * 1000;

/// What a button sends.
#[derive(Debug, Deserialize)]
pub(super) struct Sent {
    /// A post: `ACCOUNT/ID`.
    #[serde(default)]
    item: String,
    /// Somebody.
    #[serde(default)]
    account: String,
    /// So many days, or for good.
    days: Option<u64>,
    /// The page to go back to, where the browser runs no script.
    #[serde(default)]
    back: String,
    /// Sent where the person was asked.
    sure: Option<String>,
    /// Who has passed the post on, where it stands there for that.
    by: Option<Account>,
}

/// Asks whether a post shall be deleted, where no script does.
#[derive(Template)]
#[template(path = "sure.html")]
struct Sure {
    shell: Shell,
    item: String,
    /// Its first words.
    said: String,
    back: String,
}

pub(super) async fn act(call: Call, Path(what): Path<String>, Form(sent): Form<Sent>) -> Response {
    call.answer(move |call| match what.as_str() {
        "follow" | "unfollow" => {
            let account = sent.account.parse().map_err(|_| Trouble::absent())?;
            let target = FollowTarget::Account(account);
            match what.as_str() {
                "follow" => drop(call.node().follow(&target, &FollowOptions::default())?),
                _ => call.node().unfollow(&target)?,
            }
            Ok(go(&sent.back))
        }
        "mute" | "unmute" | "block" | "unblock" | "subscribe" | "unsubscribe" | "show-anyway"
        | "show-by-advice" => {
            let account = sent.account.parse().map_err(|_| Trouble::absent())?;
            on_account(call.node(), (&what, sent.days), account)?;
            Ok(go(&sent.back))
        }
        "delete" if !call.swaps && sent.sure.is_none() => {
            let (account, id) = item(&sent.item)?;
            let snapshot = call.node().snapshot()?;
            let show = call.show(&snapshot)?;
            let post = snapshot.item(account, id)?.ok_or_else(Trouble::absent)?;
            html(&Sure {
                shell: call.shell(&show, "", call.words.t("delete"))?,
                said: show.line(account, &post).excerpt,
                item: sent.item,
                back: sent.back,
            })
        }
        _ => {
            let named = item(&sent.item)?;
            let stays = on_post(call, (&what, sent.days), named)?;
            match (call.swaps, stays) {
                (true, true) => again(call, named, sent.by),
                (true, false) if what == "hide" => html(&Gone {
                    words: call.words,
                    account: named.0,
                    id: named.1,
                }),
                // The page takes it out.
                (true, false) => Ok("".into_response()),
                (false, true) => Ok(call.back(&sent.back)),
                (false, false) => Ok(go(&sent.back)),
            }
        }
    })
    .await
}

/// Mutes or blocks an account, subscribes to its block list, exempts it, or undoes one of these.
fn on_account(
    node: &Node,
    (what, days): (&str, Option<u64>),
    account: Account,
) -> Result<(), Trouble> {
    match what {
        "mute" => node.mute(&Muted::Account(account), until(node.now(), days))?,
        "unmute" => {
            node.unmute(&Muted::Account(account))?;
            node.remove_from_block_list(account)?;
        }
        "block" => node.block(Purge::Account(account))?,
        "unblock" => node.unblock(Purge::Account(account))?,
        "subscribe" | "unsubscribe" => {
            node.subscribe_to_block_list(account, what == "subscribe")?
        }
        _ => node.exempt_from_block_lists(account, what == "show-anyway")?,
    }
    Ok(())
}

/// Acts on a post, and returns whether it stays on the page.
fn on_post(
    call: &Call,
    (what, days): (&str, Option<u64>),
    (account, id): (Account, ItemId),
) -> Result<bool, Trouble> {
    let node = call.node();
    let until = until(node.now(), days);
    match what {
        "like" => drop(node.react(Reaction::Like, Target::Item(account, id))?),
        "repost" => drop(node.react(Reaction::Repost, Target::Item(account, id))?),
        "unlike" => node.undo_reaction(Reaction::Like, (account, id))?,
        "unrepost" => node.undo_reaction(Reaction::Repost, (account, id))?,
        "bookmark" | "unbookmark" => node.bookmark((account, id), what == "bookmark")?,
        "hide" => node.mute(&Muted::Item(account, id), until)?,
        "unhide" => node.unmute(&Muted::Item(account, id))?,
        "mute-thread" => {
            let (account, id) = node.snapshot()?.thread_root(account, id)?;
            node.mute(&Muted::Thread(account, id), until)?;
        }
        "delete" if account == call.own() => {
            node.delete(&[id])?;
            node.refresh_clients();
        }
        _ => return Err(Trouble::absent()),
    }
    Ok(!matches!(what, "hide" | "mute-thread" | "delete"))
}

/// The end of so many days.
pub(super) fn until(now: Millis, days: Option<u64>) -> Option<Millis> {
    days.map(|days| now.saturating_add(days.saturating_mul(DAY)))
}

/// The post as it is now.
fn again(
    call: &Call,
    (account, id): (Account, ItemId),
    by: Option<Account>,
) -> Result<Response, Trouble> {
    let snapshot = call.node().snapshot()?;
    let item = snapshot.item(account, id)?.ok_or_else(Trouble::absent)?;
    let show = call.show(&snapshot)?;
    let mut post = show.post(account, &item)?;
    // What one passed on oneself may be taken back by now.
    let by = by.filter(|by| *by != call.own() || post.echo.own_repost.is_some());
    post.by = by.map(|by| show.person(by)).transpose()?;
    html(&post)
}

/// Whom to hide, and why.
#[derive(Debug, Deserialize)]
pub(super) struct Row {
    account: Account,
    reason: String,
}

/// Advises those who have subscribed to the own list to hide somebody, and hides them here.
pub(super) async fn advise(call: Call, Form(row): Form<Row>) -> Response {
    call.answer(move |call| {
        let whom = call.show(&call.node().snapshot()?)?.person(row.account)?;
        let title = call.words.x("advised-title", &whom.name);
        call.node()
            .add_to_block_list(row.account, title, row.reason)?;
        Ok(go(&format!("/at/{}", row.account)))
    })
    .await
}

/// How somebody is followed.
#[derive(Debug, Deserialize)]
pub(super) struct Manner {
    account: Account,
    quiet: Option<String>,
    text_only: Option<String>,
    pinned: Option<String>,
    /// Gigabytes of files at most; zero where what holds for everybody shall hold.
    #[serde(default)]
    quota: u64,
}

pub(super) async fn how(call: Call, Form(wanted): Form<Manner>) -> Response {
    call.answer(move |call| {
        let quota = Some(wanted.quota.saturating_mul(GIGABYTE)).filter(|quota| *quota > 0);
        let options = FollowOptions {
            quiet: Some(wanted.quiet.is_some()),
            text_only: Some(wanted.text_only.is_some()),
            pinned: Some(wanted.pinned.is_some()),
            quota: Some(quota),
            ..FollowOptions::default()
        };
        let account = call
            .node()
            .follow(&FollowTarget::Account(wanted.account), &options)?
            .account;
        Ok(go(&format!("/at/{account}")))
    })
    .await
}
