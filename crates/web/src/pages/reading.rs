//! Where a person was in the timeline: what was new at their last visit, and what they were reading.

use std::collections::HashMap;

use axum::{
    Form,
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use ourspace_node::follows::mark_read;
use ourspace_protocol::{account::Account, feed::model::ItemId, time::Millis};
use ourspace_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

use super::call::{Call, go, item};

/// The setting that holds it.
const READ: &str = "web.read";

/// The setting that holds how new the newest post of each account was at the last visit. Who writes while nobody is
/// connected is heard later: their posts are new then, though others have written since.
const HERE: &str = "web.here";

/// The setting that holds the visit that goes on.
const VISIT: &str = "web.visit";
/// A visit ends when the timeline was not left for so long.
const AWAY: Millis = 30 * 60 * 1000;

/// What was there before a visit. The timeline is left with every click, and a digest has to outlast these.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Visit {
    /// When the timeline was last left.
    left: Millis,
    /// The newest post of all, and of each account.
    pub(super) newest: Option<Millis>,
    pub(super) here: HashMap<Account, Millis>,
}

/// Where somebody was.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Read {
    /// The newest post that was there.
    pub(super) newest: Millis,
    /// The post that they were at, where that was not the first one.
    pub(super) at: Option<(Account, ItemId)>,
}

/// The visit that goes on now, or begins.
pub(super) fn visit(reader: &Reader<'_>, now: Millis) -> Result<Visit, StoreError> {
    Ok(match reader.setting::<Visit>(VISIT)? {
        Some(visit) if now.abs_diff(visit.left) < AWAY => Visit { left: now, ..visit },
        _ => Visit {
            left: now,
            newest: read(reader)?.map(|read| read.newest),
            here: reader.setting(HERE)?.unwrap_or_default(),
        },
    })
}

/// How new the newest post of each account is.
fn here_now(reader: &Reader<'_>) -> Result<HashMap<Account, Millis>, StoreError> {
    let mut here = HashMap::new();
    for follow in reader.follows_and_web_feeds()? {
        let first = reader.timeline(follow.account, None, 1)?.into_iter().next();
        here.extend(first.map(|item| (follow.account, item.date)));
    }
    Ok(here)
}

/// Where they were when they left.
pub(super) fn read(reader: &Reader<'_>) -> Result<Option<Read>, StoreError> {
    reader.setting(READ)
}

/// Posts by `ACCOUNT/ID`, as an open page names them.
#[derive(Debug, Deserialize)]
pub(super) struct Seen {
    newest: String,
    #[serde(default)]
    at: String,
}

/// Notes where they are, while the page is left.
pub(super) async fn note(call: Call, Form(seen): Form<Seen>) -> Response {
    call.answer(move |call| {
        let reader = call.home().store().read()?;
        let (account, id) = item(&seen.newest)?;
        let newest = reader.item(account, id)?.map_or(0, |item| item.date);
        let here = here_now(&reader)?;
        let visit = visit(&reader, call.place.around.now())?;
        drop(reader);
        let at = item(&seen.at).ok();
        call.home().store().write(|writer| {
            writer.put_setting(VISIT, &visit)?;
            let before: Read = writer.setting(READ)?.unwrap_or_default();
            // Who has read on further down has not seen the newest ones.
            if newest >= before.newest {
                writer.put_setting(HERE, &here)?;
                mark_read(writer, &here)?;
            }
            let newest = newest.max(before.newest);
            writer.put_setting(READ, &Read { newest, at })
        })?;
        Ok(StatusCode::NO_CONTENT.into_response())
    })
    .await
}

/// They have caught up with each of these people, up to the newest post that the digest held.
pub(super) async fn caught_up(call: Call, Form(seen): Form<HashMap<Account, Millis>>) -> Response {
    call.answer(move |call| {
        let store = call.home().store();
        let mut visit = visit(&store.read()?, call.place.around.now())?;
        store.write(|writer| {
            let mut here: HashMap<Account, Millis> = writer.setting(HERE)?.unwrap_or_default();
            for dates in [&mut here, &mut visit.here] {
                for (account, seen) in &seen {
                    let date = dates.entry(*account).or_default();
                    *date = (*date).max(*seen);
                }
            }
            mark_read(writer, &seen)?;
            writer.put_setting(HERE, &here)?;
            writer.put_setting(VISIT, &visit)
        })?;
        Ok(go("/catch-up"))
    })
    .await
}
