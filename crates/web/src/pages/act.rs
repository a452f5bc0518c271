//! The buttons below a post and on somebody's page.

use askama::Template;
use axum::{
    Form,
    extract::Path,
    response::{IntoResponse as _, Response},
};
use ourspace_node::{
    compose::{self, Draft, Relation},
    notices,
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
    time::Millis,
};
use ourspace_store::Muted;
use serde::Deserialize;

use super::{
    call::{Call, GIGABYTE, Shell, go, html, item},
    trouble::Trouble,
};
use crate::{
    advice,
    following::{self, How},
    moderation,
    words::Words,
};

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
            match what.as_str() {
                "follow" => drop(following::begin_account(
                    &call.place,
                    account,
                    How::default(),
                )?),
                _ => following::end(&call.place, account)?,
            }
            Ok(go(&sent.back))
        }
        "mute" | "unmute" | "block" | "unblock" | "subscribe" | "unsubscribe" | "show-anyway"
        | "show-by-advice" => {
            let account = sent.account.parse().map_err(|_| Trouble::absent())?;
            match what.as_str() {
                "mute" | "unmute" | "block" | "unblock" => {
                    keep_away(call, account, (&what, sent.days))?;
                }
                _ => heed(call, account, &what)?,
            }
            Ok(go(&sent.back))
        }
        "delete" if !call.swaps && sent.sure.is_none() => {
            let (account, id) = item(&sent.item)?;
            let reader = call.home().store().read()?;
            let show = call.show(&reader)?;
            let post = notices::known(&reader, account, id)?.ok_or_else(Trouble::absent)?;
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
            call.place.around.changed();
            if !stays {
                call.place.looks_different();
            }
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

/// Takes the advice of somebody, or does not, or not about somebody.
fn heed(call: &Call, account: Account, what: &str) -> Result<(), Trouble> {
    call.home().store().write(|writer| match what {
        "show-anyway" | "show-by-advice" => advice::exempt(writer, account, what == "show-anyway"),
        _ => advice::subscribe(writer, account, what == "subscribe"),
    })?;
    call.place.looks_different();
    Ok(())
}

/// Does something with a post; says whether it is still there.
fn on_post(
    call: &Call,
    (what, days): (&str, Option<u64>),
    (account, id): (Account, ItemId),
) -> Result<bool, Trouble> {
    let (home, now) = (call.home(), call.place.around.now());
    let target = Target::Item(account, id);
    let relation = match what {
        "like" => Relation::Like(target, None),
        "repost" => Relation::Repost(target),
        "unlike" | "unrepost" => {
            let echo = notices::echo(&home.store().read()?, call.own(), (account, id))?;
            let own = match what {
                "unlike" => echo.own_like,
                _ => echo.own_repost,
            };
            if let Some(own) = own {
                compose::delete(home, now, &[own])?;
            }
            return Ok(true);
        }
        "bookmark" | "unbookmark" => {
            let since = (what == "bookmark").then_some(now);
            home.store()
                .write(|writer| writer.bookmark(account, id, since))?;
            return Ok(true);
        }
        "unhide" => {
            let hidden = Muted::Item(account, id);
            home.store().write(|writer| writer.unmute(&hidden))?;
            return Ok(true);
        }
        "mute-thread" | "hide" => {
            let muted = match what {
                "hide" => Muted::Item(account, id),
                _ => {
                    let reader = home.store().read()?;
                    let (account, id) = notices::first_of_thread(&reader, account, id)?;
                    Muted::Thread(account, id)
                }
            };
            let until = until(now, days);
            home.store().write(|writer| writer.mute(&muted, until))?;
            return Ok(false);
        }
        "delete" if account == call.own() => {
            compose::delete(home, now, &[id])?;
            return Ok(false);
        }
        _ => return Err(Trouble::absent()),
    };
    let draft = Draft {
        relation,
        ..Draft::default()
    };
    compose::post(home, now, draft, None)?;
    Ok(true)
}

/// The end of so many days.
pub(super) fn until(now: Millis, days: Option<u64>) -> Option<Millis> {
    days.map(|days| now.saturating_add(days.saturating_mul(DAY)))
}

/// Shows nothing of somebody for some days or for good, or shows it again; or drops all that is here of
/// them, and takes nothing of theirs any more.
fn keep_away(
    call: &Call,
    account: Account,
    (what, days): (&str, Option<u64>),
) -> Result<(), Trouble> {
    let place = &call.place;
    match what {
        "mute" => {
            let (muted, until) = (Muted::Account(account), until(place.around.now(), days));
            place
                .home()
                .store()
                .write(|writer| writer.mute(&muted, until))?;
            place.looks_different();
        }
        "unmute" => moderation::unmute(place, account)?,
        "unblock" => moderation::unblock(place, account)?,
        _ => moderation::block(place, account)?,
    }
    Ok(())
}

/// The post as it is now.
fn again(
    call: &Call,
    (account, id): (Account, ItemId),
    by: Option<Account>,
) -> Result<Response, Trouble> {
    let reader = call.home().store().read()?;
    let item = notices::known(&reader, account, id)?.ok_or_else(Trouble::absent)?;
    let show = call.show(&reader)?;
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
        let whom = call
            .show(&call.home().store().read()?)?
            .person(row.account)?;
        let title = call.words.x("advised-title", &whom.name);
        moderation::advise(&call.place, row.account, (title, row.reason))?;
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
        let how = How {
            quiet: Some(wanted.quiet.is_some()),
            text_only: Some(wanted.text_only.is_some()),
            pinned: Some(wanted.pinned.is_some()),
            quota: Some(quota),
        };
        let account = following::begin_account(&call.place, wanted.account, how)?;
        Ok(go(&format!("/at/{account}")))
    })
    .await
}
