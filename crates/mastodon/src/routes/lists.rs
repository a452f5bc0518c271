//! Lists of people. Custom feeds appear as lists that cannot be changed.

use ourspace_node::api::{Entity, LIST_NAME_CHARS, Lists, Snapshot, settings::APP_LISTS};
use ourspace_protocol::account::Account;

use super::Route;
use crate::{
    call::{Call, done},
    entities::List,
    error::{Error, Result},
    view::View,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/lists", "read:lists", index),
    ("POST v1/lists", "write:lists", |call| save(call, None)),
    ("GET v1/lists/#", "read:lists", |call| {
        members(call).and_then(|_| call.show(|view| entity(view, call.entity(&call.id)?)))
    }),
    ("PUT v1/lists/#", "write:lists", |call| {
        save(call, Some(&name(call)?))
    }),
    ("DELETE v1/lists/#", "write:lists", |call| {
        rename(call, Some(&name(call)?), None).and_then(|()| done())
    }),
    ("GET v1/lists/#/accounts", "read:lists", accounts),
    ("POST v1/lists/#/accounts", "write:lists", edit::<true>),
    ("DELETE v1/lists/#/accounts", "write:lists", edit::<false>),
    ("GET v1/accounts/#/lists", "read:lists", containing),
];

const MAX_LISTS: usize = 32;
const LIMITS: &str =
    "You can have 32 lists of up to 100 accounts, with different titles of 1 to 40 characters";

fn all(snapshot: &Snapshot<'_>) -> Result<Lists> {
    Ok(snapshot
        .setting(&APP_LISTS)?
        .into_iter()
        .map(|name| (name, [].into()))
        .chain(snapshot.lists()?)
        .collect())
}

fn entity(view: &View<'_>, list: Entity) -> Result<List> {
    let (Entity::List(title) | Entity::Feed(title)) = list.clone() else {
        return Err(Error::not_found());
    };
    Ok(List {
        id: view.id(list)?,
        title,
        replies_policy: "followed",
        exclusive: false,
    })
}

fn name(call: &Call) -> Result<String> {
    match call.entity(&call.id)? {
        Entity::List(name) if all(&call.snapshot()?)?.contains_key(&name) => Ok(name),
        Entity::Feed(_) => Err(Error::refused(
            "This is a custom feed; change it in OurSpace itself",
        )),
        _ => Err(Error::not_found()),
    }
}

pub(super) fn members(call: &Call) -> Result<Vec<Account>> {
    if let Entity::Feed(name) = call.entity(&call.id)? {
        return Ok(call.snapshot()?.feed(&name).map(|_| Vec::new())?);
    }
    Ok(all(&call.snapshot()?)?
        .remove(&name(call)?)
        .into_iter()
        .flatten()
        .collect())
}

fn accounts(call: &Call) -> Result {
    match call.params.get("limit") {
        Some("0") => call.show_all(|view| {
            members(call)?
                .into_iter()
                .map(|one| view.account(one))
                .collect()
        }),
        _ => super::accounts::page(call, |_| members(call)),
    }
}

fn index(call: &Call) -> Result {
    call.show_all(|view| {
        let feeds = view
            .snapshot
            .feeds()?
            .into_iter()
            .map(|feed| Entity::Feed(feed.name));
        all(&view.snapshot)?
            .into_keys()
            .map(Entity::List)
            .chain(feeds)
            .map(|list| entity(view, list))
            .collect()
    })
}

fn containing(call: &Call) -> Result {
    let account = call.account(&call.id)?;
    call.show_all(|view| {
        view.snapshot
            .lists()?
            .into_iter()
            .filter(|(_, members)| members.contains(&account))
            .map(|(name, _)| entity(view, Entity::List(name)))
            .collect()
    })
}

fn save(call: &Call, old: Option<&str>) -> Result {
    let title = call.params.text("title").or(old).unwrap_or_default().trim();
    let mut others = all(&call.snapshot()?)?;
    others.remove(old.unwrap_or_default());
    if others.contains_key(title)
        || others.len() >= MAX_LISTS
        || !(1..=LIST_NAME_CHARS).contains(&title.chars().count())
    {
        return Err(Error::refused(LIMITS));
    }
    rename(call, old, Some(title))?;
    let list = Entity::List(title.to_owned());
    if let Ok(id) = call.id.parse() {
        call.node.numeric_ids().reassign_id(id, &list)?;
    }
    call.show(|view| entity(view, list.clone()))
}

/// Creates, renames or deletes a list.
fn rename(call: &Call, old: Option<&str>, new: Option<&str>) -> Result<()> {
    let old = old.unwrap_or_default();
    let new = new.map(str::to_owned);
    let mut names = APP_LISTS.get(call.node.home())?;
    names.remove(old);
    names.extend(new.clone());
    match new {
        Some(new) => call.node.custom_feeds().rename_list(old, &new)?,
        None => drop(
            call.node
                .moderation()
                .change_lists(|lists| drop(lists.remove(old)))?,
        ),
    }
    Ok(APP_LISTS.set(call.node.home(), &names)?)
}

fn edit<const ADD: bool>(call: &Call) -> Result {
    let name = name(call)?;
    let accounts = call
        .params
        .all("account_ids")
        .into_iter()
        .map(|id| call.account(id))
        .collect::<Result<Vec<_>>>()?;
    let fits =
        call.node
            .moderation()
            .change_lists(|lists| match lists.entry(name).or_default() {
                members if ADD => members.extend(accounts),
                members => members.retain(|one| !accounts.contains(one)),
            })?;
    if fits {
        done()
    } else {
        Err(Error::refused(LIMITS))
    }
}
