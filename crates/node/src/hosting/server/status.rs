//! What a mirror tells its users and its operator.

use ourspace_protocol::{
    account::Account,
    feed::state::FeedState as _,
    grant::Grant,
    host::{Action, Request, Response, Usage},
    time::{Millis, rfc3339},
};
use ourspace_store::{Reader, StoreError, TreeState};

use super::{
    backup_files::Backups,
    front_page, guests, quota,
    user::{MAX_USERS, User, is_user, key, users},
};
use crate::{
    home::{Home, disk},
    hosting::{
        HostError, HostedUser, MirrorStatus, NodeAddresses, PageReport, TurnServer, view::FrontPage,
    },
    reading::read::ReadError,
    sync::mirror::{self, DiskProblem, Quotas, text_limit},
};

/// The record of the tree that the mirror can serve.
fn record(reader: &Reader<'_>, account: Account) -> Result<Option<Vec<u8>>, StoreError> {
    let root = reader.root(account)?.map(|root| root.cid);
    let heads = reader.heads(account)?;
    let served = heads.iter().filter(|head| Some(head.record().root) == root);
    Ok(served
        .max_by_key(|head| head.order())
        .map(|head| head.get().to_bytes()))
}

/// What the mirror has of a user's feed.
pub(crate) fn report(
    home: &Home,
    grant: &Grant,
    request: &Request,
    now: Millis,
) -> Result<Response, HostError> {
    let account = grant.account;
    let reader = home.store().read()?;
    let mut response = Response::default();
    let media = reader.media(account)?;
    let trees = reader.trees(account)?;
    response.has_root = trees
        .iter()
        .any(|tree| tree.state != TreeState::Refused && tree.root.cid.to_string() == request.root);
    let (removed, bytes) = reader.denied_media(account)?;
    response.removed = removed;
    response.files = media.files_here + removed;
    response.used = media.bytes_here.saturating_add(bytes);
    if let Some(mut user) = reader.setting::<User>(&key(account))? {
        let usage = Usage {
            media: media.bytes_here,
            ..quota::usage(home, reader.private()?, &user)?
        };
        let backups = Backups::of(home, account);
        response.has_orphan =
            backups.has_orphan(grant.device, &Vec::from_iter(user.devices.keys().copied()));
        response.backups_off = user.backups_off;
        response.listed = user.is_listed;
        response.guests = Some(guests::places(&reader, &user, now)?);
        if user.is_operator {
            let private = reader.private()?;
            let open = private.reports()?.len() + front_page::requests(private)?.len();
            response.operator = u32::try_from(open).ok();
        }
        let device = user.devices.remove(&grant.device).unwrap_or_default();
        response.quota = usage.media_limit();
        response.usage = Some(usage);
        response.over_quota = is_text_limited(&reader, account)?;
        response.rules = device.rules;
        response.alert_problem = device.alert_problem.map(|(_, cause)| cause);
        response.devices = user.devices.into_keys().collect();
        backups.report(grant.device, &mut response);
    }
    response.full = response.over_quota
        || disk::is_full(home.path())
        || response.has_root && is_full(home, &reader, account)?;
    response.time = Some(now);
    response.handle = reader.private()?.handle_of(account)?;
    response.guests.get_or_insert(0);
    response.has_calls = true;
    response.is_current = true;
    if let Some(Action::Resolve(other)) = request.action {
        response.record = record(&reader, other)?;
    }
    Ok(response)
}

/// Whether a user's quota holds up their text, or that of a feed which is kept for them and may have messages.
fn is_text_limited(reader: &Reader<'_>, user: Account) -> Result<bool, StoreError> {
    for feed in text_limit::held_up(reader)? {
        if feed == user
            || !is_user(reader, feed)? && reader.private()?.users_of_feed(feed)?.contains(&user)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether some of a user's media is missing, and is not being downloaded.
fn is_full(home: &Home, reader: &Reader<'_>, account: Account) -> Result<bool, ReadError> {
    // A tree counts as whole once the download has ended, also if files did not fit.
    let has_ended = reader
        .trees(account)?
        .iter()
        .all(|tree| tree.state == TreeState::Whole);
    let media = reader.media(account)?;
    Ok(
        media.files > media.files_here + reader.denied_media(account)?.0
            && (has_ended || mirror::is_paused(home)? || DiskProblem::noticed(home)?.is_some()),
    )
}

pub(crate) fn status(home: &Home, node: Option<&NodeAddresses>) -> Result<MirrorStatus, ReadError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let view = |user: User| {
        let media = reader.media(user.account)?;
        let usage = Usage {
            media: media.bytes_here,
            ..quota::usage(home, private, &user)?
        };
        let devices = user.devices.values();
        Ok(HostedUser {
            account: user.account,
            handle: private.handle_of(user.account)?,
            listed: user.is_listed,
            operator: user.is_operator,
            sponsor: private.sponsor_of(user.account)?,
            display_name: reader.feed(user.account)?.profile()?.display_name.value,
            online: node.is_some_and(|node| {
                devices
                    .clone()
                    .any(|one| node.connected.contains(&one.peer))
            }),
            last_seen: rfc3339(devices.map(|one| one.seen).max().unwrap_or(0)),
            accounts: user.accounts().len(),
            used: usage.total(),
            usage,
            quota: user.quota,
            over_quota: media.bytes > usage.media_limit()
                || is_text_limited(&reader, user.account)?,
        })
    };
    let users: Vec<HostedUser> = users(&reader)?
        .into_iter()
        .map(view)
        .collect::<Result<_, ReadError>>()?;
    let mut full = disk::is_full(home.path());
    for user in users.iter().filter(|user| !user.over_quota) {
        full |= is_full(home, &reader, user.account)?;
    }
    Ok(MirrorStatus {
        running: node.is_some(),
        users,
        full,
        max_users: MAX_USERS,
        https: node.and_then(|node| node.https.clone()),
        allowance: guests::allowance(private)?,
        reports: private
            .reports()?
            .into_iter()
            .map(|(id, page, reason, date)| PageReport {
                id,
                page,
                reason,
                date: rfc3339(date),
            })
            .collect(),
        front_page: FrontPage::load(private)?,
        requests: front_page::requests(private)?,
        // `doctor` reports a configuration that cannot be read.
        turn: TurnServer::load(home)
            .unwrap_or_default()
            .map(|server| format!("{}:{}", server.name, server.port)),
        feeds: reader.follows()?.len(),
        used: reader.kept()?.bytes,
        limit: Quotas::of(home)?.total,
    })
}
