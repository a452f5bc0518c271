//! Looking around: example neighbours on this machine, for whoever knows nobody yet. They are followed
//! quietly, so nobody else ever hears of them, and one click ends it.

use axum::{Form, response::Response};
use ourspace_node::{
    compose,
    follows::{self, Wish},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{ItemId, Kind, Target},
        pages::List,
        state::{FeedState as _, Span},
    },
};
use ourspace_store::{Reader, StoreError};
use serde::Deserialize;
use tokio::sync::Mutex;

use super::{
    call::{Call, broken, go},
    trouble::Trouble,
};

/// The setting that holds who they are, while they are there.
const NEIGHBOURS: &str = "web.neighbours";

/// Of the pages that ask for them.
static TURN: Mutex<()> = Mutex::const_new(());

/// Whether they shall go.
#[derive(Debug, Deserialize)]
pub(super) struct Wanted {
    leave: Option<String>,
}

/// Those who are there.
pub(super) fn neighbours(reader: &Reader<'_>) -> Result<Vec<Account>, StoreError> {
    Ok(reader.setting(NEIGHBOURS)?.unwrap_or_default())
}

pub(super) async fn look(call: Call, Form(wanted): Form<Wanted>) -> Response {
    if wanted.leave.is_some() {
        call.place.around.send_away();
        return call.answer(leave).await;
    }
    // They move in also where somebody looks at another page meanwhile.
    let moving_in = tokio::spawn(move_in(call));
    moving_in.await.unwrap_or_else(|error| broken(&error))
}

async fn move_in(call: Call) -> Response {
    let _turn = TURN.lock().await;
    let invited = call.place.around.invite().await;
    call.answer(move |call| {
        // Those of the last time are gone, unless another page has just asked for them.
        let there = neighbours(&call.home().store().read()?)?;
        if !invited.as_ref().is_ok_and(|invited| *invited == there) {
            leave(call)?;
        }
        let invited = invited.map_err(Trouble::refused)?;
        let (home, now) = (call.home(), call.place.around.now());
        let quiet = Wish {
            quiet: true,
            ..Wish::default()
        };
        home.store()
            .write(|writer| writer.put_setting(NEIGHBOURS, &invited))?;
        for account in invited {
            follows::follow(home, now, account, quiet)?;
            call.place.around.find(account, Vec::new());
        }
        call.place.around.changed();
        Ok(go("/"))
    })
    .await
}

/// The own answers, likes and the like that are about somebody's posts.
fn about(reader: &Reader<'_>, own: Account, others: &[Account]) -> Result<Vec<ItemId>, Trouble> {
    if others.is_empty() {
        return Ok(Vec::new());
    }
    let all = Span {
        after: None,
        until: None,
    };
    let feed = reader.feed(own)?;
    let mut found = Vec::new();
    for list in [List::Posts, List::Reactions] {
        for item in feed.items(list, all)? {
            let target = item.about.as_ref().map(|about| &about.target);
            let theirs = matches!(target, Some(Target::Item(whose, _)) if others.contains(whose));
            // A quote says something by itself.
            if theirs && item.kind != Kind::Quote {
                found.push(item.id);
            }
        }
    }
    Ok(found)
}

fn leave(call: &Call) -> Result<Response, Trouble> {
    let home = call.home();
    let there = neighbours(&home.store().read()?)?;
    let said = about(&home.store().read()?, call.own(), &there)?;
    for account in there {
        // One may have been left by hand.
        if follows::wish_of(home, account)?.is_some() {
            follows::unfollow(home, call.place.around.now(), account)?;
        }
    }
    home.store()
        .write(|writer| writer.remove_setting(NEIGHBOURS))?;
    // What was said to them goes with them: nobody else knows whom it is about.
    if !said.is_empty()
        && let Err(error) = compose::delete(home, call.place.around.now(), &said)
    {
        tracing::warn!(%error, "could not delete replies to demo accounts");
    }
    call.place.around.changed();
    Ok(go("/"))
}
