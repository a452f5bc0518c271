//! Search, lookups and hashtags.

use std::collections::BTreeSet;

use ourspace_node::api::{FollowOptions, FollowTarget};
use ourspace_protocol::{
    account::Account,
    feed::{clean, model::Target},
};

use super::Route;
use crate::{
    call::Call,
    entities::{self, Search, Status, Tag},
    error::{Error, Result},
    view::View,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v2/search", "read:search", search),
    ("GET v1/accounts/search", "read:accounts", |call| {
        let exact = resolve(call, query(call, "q"));
        call.show(|view| accounts(view, exact))
    }),
    ("GET v1/accounts/lookup", "read:accounts", lookup),
    ("GET v1/tags/*", "read:follows", |call| {
        call.show(|view| tag(view, &call.id))
    }),
    ("POST v1/tags/*/follow|unfollow", "write:follows", |call| {
        call.node.follow_hashtag(&call.id, call.is_on())?;
        call.show(|view| tag(view, &call.id))
    }),
    ("GET v1/followed_tags", "read:follows", |call| {
        call.show_all(|view| {
            view.snapshot
                .timeline_options()?
                .hashtags
                .iter()
                .map(|name| tag(view, name))
                .collect()
        })
    }),
];

const MAX_OFFSET: usize = 1_000;

/// A query, without this server's name or URL.
fn query<'c>(call: &'c Call, name: &str) -> &'c str {
    let text = call.params.get(name).unwrap_or_default().trim();
    let text = text
        .strip_suffix(&format!(
            "@{}",
            call.base.rsplit('/').next().unwrap_or_default()
        ))
        .unwrap_or(text);
    text.strip_prefix(&format!("{}/", call.base))
        .unwrap_or(text)
        .trim_start_matches('@')
}

/// The account that a text names exactly. Only `resolve` allows the network to be used.
fn resolve(call: &Call, text: &str) -> Option<Account> {
    match text.parse::<FollowTarget>() {
        _ if !call.params.flag("resolve") => call.node.names().searched_account(text, false),
        Ok(target) if let Ok(account) = call.node.locate(&target) => Some(account),
        _ if text.contains('.') && !text.contains([' ', '/']) => call
            .node
            .find_foreign(&format!("@{text}"), &FollowOptions::default())
            .ok()?,
        _ => None,
    }
}

fn known(view: &View<'_>) -> Result<Vec<Account>> {
    let own = view.call.node.account();
    let mut all = view.following(own)?;
    if !view.call.params.flag("following") {
        all.extend([own].into_iter().chain(view.snapshot.named_strangers(500)?));
    }
    Ok(all)
}

fn lookup(call: &Call) -> Result {
    let acct = query(call, "acct");
    call.show(|view| {
        let has_handle = |one: &Account| {
            view.handle(*one)
                .is_ok_and(|(handle, _)| handle.eq_ignore_ascii_case(acct))
        };
        let found = call
            .node
            .names()
            .searched_account(acct, false)
            .or_else(|| known(view).ok()?.into_iter().find(has_handle));
        view.profile(found.ok_or_else(Error::not_found)?)
    })
}

/// The offset and the limit.
fn window(call: &Call) -> Result<(usize, usize)> {
    match call.number("offset")?.unwrap_or(0) {
        offset @ ..MAX_OFFSET => Ok((offset, call.range(20)?.limit)),
        _ => Ok((0, 0)),
    }
}

fn accounts(view: &View<'_>, exact: Option<Account>) -> Result<Vec<entities::Account>> {
    let text = query(view.call, "q").to_lowercase();
    let wanted = ourspace_node::api::NameQuery::new(&text);
    let (offset, limit) = window(view.call)?;
    let mut found = Vec::from_iter(exact);
    // Anyone can take an address as their display name, so an exact match stands alone.
    for account in known(view)?.into_iter().filter(|_| exact.is_none()) {
        let name = view.snapshot.profile(account)?.display_name.value
            + " "
            + &view.snapshot.announced_name(account)?.unwrap_or_default();
        if !found.contains(&account)
            && (wanted.is_in(&name) || view.handle(account)?.0.to_lowercase().starts_with(&text))
        {
            found.push(account);
        }
    }
    found
        .into_iter()
        .skip(offset)
        .take(limit)
        .map(|account| view.account(account))
        .collect()
}

fn statuses(view: &View<'_>) -> Result<Vec<Status>> {
    let call = view.call;
    let text = query(view.call, "q");
    let (offset, limit) = window(view.call)?;
    let linked = match text.parse() {
        Ok(Target::Item(account, id)) => view.stored(account, id)?,
        _ if let Some(Ok(status)) = text.rsplit_once('/').map(|(_, id)| call.status(id)) => {
            Some(view.status(&status)?)
        }
        _ => None,
    };
    if let Some(linked) = linked.filter(|_| offset == 0) {
        return Ok(vec![linked]);
    }
    let author = call
        .params
        .get("account_id")
        .map(|id| call.account(id))
        .transpose()?;
    let (hits, _) = view.snapshot.search(
        &(author
            .map(|author| format!("from:{author} "))
            .unwrap_or_default()
            + text),
        None,
        offset + limit,
    )?;
    hits.iter()
        .skip(offset)
        .map(|hit| view.post(hit.account, &hit.item))
        .collect()
}

fn tag(view: &View<'_>, name: &str) -> Result<Tag> {
    let following = view
        .snapshot
        .timeline_options()?
        .hashtags
        .contains(&name.to_lowercase());
    Ok(Tag {
        tag: view.tag(name),
        history: [],
        following,
    })
}

/// The tag itself if a post has it, and the followed ones that start with it.
fn tags(view: &View<'_>) -> Result<Vec<Tag>> {
    let mut all = BTreeSet::new();
    if let Some(name) = clean::tag(&query(view.call, "q").to_lowercase()) {
        all.extend(
            view.snapshot
                .timeline_options()?
                .hashtags
                .into_iter()
                .filter(|one| one.starts_with(&name)),
        );
        all.extend(
            view.snapshot
                .search(&format!("#{name}"), None, 1)?
                .0
                .first()
                .map(|_| name),
        );
    }
    all.iter()
        .skip(window(view.call)?.0)
        .map(|name| tag(view, name))
        .collect()
}

fn search(call: &Call) -> Result {
    let wants = |kind| {
        call.params.get("type").is_none_or(|wanted| wanted == kind) && !query(call, "q").is_empty()
    };
    let exact = wants("accounts")
        .then(|| resolve(call, query(call, "q")))
        .flatten();
    call.show(|view| {
        let mut found = Search::default();
        if wants("accounts") {
            found.accounts = accounts(view, exact)?;
        }
        if wants("statuses") {
            found.statuses = statuses(view)?;
        }
        if wants("hashtags") {
            found.hashtags = tags(view)?;
        }
        Ok(found)
    })
}
