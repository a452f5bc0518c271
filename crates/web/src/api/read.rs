//! Read-only endpoints.

use ourspace_node::{
    api::{AccountQuery, Cursor, PostDetails, SearchCursor, Snapshot, Timeline},
    reading::read,
    sync::{follows as following, webfeeds},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    ApiCall,
    answer::{Answer, Problem},
};
use crate::responses::Follows;

/// How long a thread waits for another network's server.
const FOREIGN_WAIT: std::time::Duration = std::time::Duration::from_secs(2);

#[derive(Serialize, JsonSchema)]
pub(super) struct ItemPage<'a> {
    items: &'a [PostDetails],
    /// Cursor for the next page: send it as `before`, or as `from` in a search. Absent on the last
    /// page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    account: Option<Account>,
}

impl ApiCall {
    pub(super) fn snapshot(&self) -> Result<Snapshot<'_>, Problem> {
        let snapshot = self.app.node.snapshot()?;
        Ok(match self.access.friends {
            true => snapshot,
            false => snapshot.public_only(),
        })
    }

    /// An item that the caller may see.
    pub(super) fn view(&self, account: Account, id: ItemId) -> Result<PostDetails, Problem> {
        let snapshot = self.snapshot()?;
        let item = snapshot.item(account, id)?.ok_or_else(Problem::absent)?;
        Ok(snapshot.details(account, &item)?)
    }

    pub(super) fn account(&self) -> Result<Account, Problem> {
        let who = self.path.get("account").and_then(|text| text.parse().ok());
        Ok(self
            .app
            .node
            .names()
            .account_of(&who.ok_or_else(Problem::absent)?)?)
    }

    pub(super) fn id(&self) -> Result<ItemId, Problem> {
        let id = self.path.get("id").and_then(|text| text.parse().ok());
        id.ok_or_else(Problem::absent)
    }

    pub(super) fn limit(&self) -> Result<usize, Problem> {
        match self.query.get("limit").map(|text| text.parse()) {
            None => Ok(20),
            Some(Ok(limit @ 1..=100)) => Ok(limit),
            Some(_) => Err(Problem::unreadable(
                "`limit` must be a number from 1 to 100",
            )),
        }
    }

    /// The pagination cursor: a previous page's `next`, which survives deletion of that page's last
    /// item, or the position of an item.
    pub(super) fn before(&self) -> Result<Option<Cursor>, Problem> {
        let Some(text) = self.query.get("before") else {
            return Ok(None);
        };
        let place = match (Cursor::parse(text), text.parse()) {
            (Some(place), _) => Some(place),
            (None, Ok(Target::Item(account, id))) => self.snapshot()?.cursor(account, id)?,
            _ => None,
        };
        let why =
            "`before` must be the `next` value from a previous page, or the link of a known item";
        place.map(Some).ok_or_else(|| Problem::unreadable(why))
    }
}

/// A page of items with the next page's cursor.
pub(super) fn page(items: &[PostDetails], next: Option<String>) -> Result<Answer, Problem> {
    Answer::of(&ItemPage {
        items,
        next,
        account: None,
    })
}

pub(super) fn timeline(call: &ApiCall) -> Result<Answer, Problem> {
    let before = call.before()?;
    let limit = call.limit()?;
    let snapshot = call.snapshot()?;
    posts(&snapshot, &snapshot.home_timeline(before, limit)?)
}

pub(super) fn posts(snapshot: &Snapshot<'_>, found: &Timeline) -> Result<Answer, Problem> {
    page(
        &snapshot.page_details(&found.hits)?,
        found.next.map(|next| next.to_string()),
    )
}

pub(super) fn item(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.view(call.account()?, call.id()?)?)
}

pub(super) fn thread(call: &ApiCall) -> Result<Answer, Problem> {
    call.app
        .node
        .connections()
        .fetch_replies(call.account()?, call.id()?, FOREIGN_WAIT);
    let thread = call.snapshot()?.thread(call.account()?, call.id()?)?;
    Answer::of(&call.snapshot()?.thread_details(&thread)?)
}

pub(super) fn profile(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    Answer::of(
        &node
            .names()
            .named_profile(read::profile_of(node.home(), call.account()?)?)?,
    )
}

pub(super) fn items(call: &ApiCall) -> Result<Answer, Problem> {
    let query = AccountQuery {
        account: call.account()?,
        limit: call.limit()?,
        before: call.before()?.map(|before| before.key()),
        until: None,
    };
    let snapshot = call.snapshot()?;
    posts(&snapshot, &snapshot.account_timeline(query, |_| true)?)
}

pub(super) fn search(call: &ApiCall) -> Result<Answer, Problem> {
    let query = call.query.get("q").map_or("", String::as_str);
    let from = call.query.get("from").map(|text| text.parse()).transpose();
    let from = from
        .map_err(|_| Problem::unreadable("`from` must be the `next` value from a previous page"))?;
    let (hits, next) = call
        .snapshot()?
        .search(query, from.map(SearchCursor), call.limit()?)?;
    let items = call.snapshot()?.page_details(&hits)?;
    Answer::of(&ItemPage {
        items: &items,
        next: next.map(|next| next.0.to_string()),
        account: call.app.node.names().searched_account(query, false),
    })
}

pub(super) fn notifications(call: &ApiCall) -> Result<Answer, Problem> {
    let before = call.before()?;
    let limit = call.limit()?;
    let snapshot = call.snapshot()?;
    Answer::of(&snapshot.notification_details(snapshot.notifications(before, limit)?)?)
}

pub(super) fn follows(call: &ApiCall) -> Result<Answer, Problem> {
    let home = call.app.node.home();
    let connectivity =
        tokio::runtime::Handle::current().block_on(call.app.node.daemon().connectivity());
    let elsewhere = call.snapshot()?.foreign_follows()?;
    Answer::of(&Follows {
        accounts: connectivity.annotate(following::list_all(home)?),
        feeds: webfeeds::list_all(home)?,
        elsewhere,
    })
}
