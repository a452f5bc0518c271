//! Endpoints for the user's profile, bookmarks, mutes, lists and devices.

use std::collections::BTreeMap;

use ourspace_node::{
    Home,
    account::devices,
    api::{Lists, MuteRule, Muted},
    publishing::{attach::Attacher, compose::ProfileEdit},
    reading::read,
    sync::connectivity::Connectivity,
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Attachment, Link, Payment},
    time::Millis,
};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use tokio::runtime::Handle;

use super::{
    ApiCall,
    answer::{Answer, Problem, as_read},
    read::page,
    write::File,
};
use crate::responses::{Invitation, Mutes, PeopleList, PeopleLists};
use crate::uploads::Upload;

/// A profile update. Omitted fields are unchanged; null or empty ones are cleared.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Change {
    #[serde(deserialize_with = "emptying")]
    display_name: Option<String>,
    /// Markdown.
    #[serde(deserialize_with = "emptying")]
    bio: Option<String>,
    /// Either `data` or `upload`; null removes the image.
    #[serde(deserialize_with = "given")]
    avatar: Option<Option<File>>,
    /// Either `data` or `upload`; null removes the image.
    #[serde(deserialize_with = "given")]
    banner: Option<Option<File>>,
    #[serde(deserialize_with = "emptying")]
    links: Option<Vec<Link>>,
    #[serde(deserialize_with = "emptying")]
    payments: Option<Vec<Payment>>,
    /// Domain and ENS names that the feed claims.
    #[serde(deserialize_with = "emptying")]
    names: Option<Vec<String>>,
    #[serde(deserialize_with = "emptying")]
    tox: Option<String>,
    #[serde(deserialize_with = "emptying")]
    email: Option<String>,
    /// BCP 47.
    #[serde(deserialize_with = "emptying")]
    language: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct NetworkStatus {
    /// Addresses where peers can reach this node (multiaddrs with its peer ID).
    listen: Vec<String>,
    /// The invite link for this account and its node.
    link: String,
    peers: Vec<Peer>,
    brought: Vec<Transfer>,
    connectivity: Connectivity,
}

#[derive(Serialize, JsonSchema)]
struct Peer {
    address: String,
    /// The software that the peer reports.
    agent: String,
    /// Whether the peer supports the OurSpace protocol, not just IPFS.
    ourspace: bool,
    /// Whether the connection goes through a relay.
    relayed: bool,
    /// Accounts that both follow publicly.
    overlap: usize,
}

#[derive(Serialize, JsonSchema)]
struct Transfer {
    account: Account,
    /// Bytes downloaded since the node started, by source.
    bytes: BTreeMap<&'static str, u64>,
    /// Whether more is being downloaded or searched for.
    comes: bool,
}

/// Deserializes `null` as the empty value, which clears the field.
fn emptying<'de, D, T>(sent: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    let value: Option<T> = Option::deserialize(sent)?;
    Ok(Some(value.unwrap_or_default()))
}

/// Deserializes an image field, where `null` removes the image.
fn given<'de, D: Deserializer<'de>>(sent: D) -> Result<Option<Option<File>>, D::Error> {
    Option::deserialize(sent).map(Some)
}

/// Attaches an image, cropped as an avatar or, if `wide`, as a banner.
fn attach(
    picture: &File,
    home: &Home,
    attacher: &mut Attacher<'_>,
    wide: bool,
    used: &mut Vec<Upload>,
) -> Result<Attachment, Problem> {
    let file = picture.open(home, used)?;
    let mut taken = match wide {
        true => attacher.add_banner(file)?,
        false => attacher.add_avatar(file)?,
    };
    picture.alt.clone_into(&mut taken.alt);
    Ok(taken)
}

pub(super) fn edit(call: &ApiCall) -> Result<Answer, Problem> {
    let change: Change = call.sent()?;
    let home = call.app.node.home();
    let now = call.app.node.now();
    let mut attacher = Attacher::new(home, now)?;
    let mut used = Vec::new();
    let mut taken = |picture: Option<Option<File>>, wide| -> Result<_, Problem> {
        let Some(picture) = picture else {
            return Ok(None);
        };
        let attached =
            picture.map(|picture| attach(&picture, home, &mut attacher, wide, &mut used));
        Ok(Some(attached.transpose()?))
    };
    let edit = ProfileEdit {
        syntax: Default::default(),
        avatar: taken(change.avatar, false)?,
        banner: taken(change.banner, true)?,
        display_name: change.display_name,
        bio: change.bio,
        links: change.links,
        tox: change.tox,
        email: change.email,
        payments: change.payments,
        names: change.names,
        language: change.language,
    };
    as_read(call, &profile(call)?)?;
    call.app.node.edit_profile(edit, Some(attacher.finish()))?;
    used.iter().for_each(Upload::forget);
    profile(call)
}

pub(super) fn profile(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    Answer::of(
        &node
            .names()
            .named_profile(read::profile_of(node.home(), node.account())?)?,
    )
}

pub(super) fn bookmarks(call: &ApiCall) -> Result<Answer, Problem> {
    let snapshot = call.snapshot()?;
    let before = call.query.get("before").map(|text| text.parse::<Millis>());
    let before = before.transpose().map_err(|_| {
        Problem::unreadable("`before` must be the `next` value from the previous page")
    })?;
    let limit = call.limit()?;
    let marks = snapshot.bookmarks(before, limit)?;
    let last = marks.last().filter(|_| marks.len() == limit);
    let next = last.map(|last| last.since.to_string());
    let mut items = Vec::new();
    for mark in marks {
        // Skip deleted posts.
        items.extend(snapshot.details_of(mark.account, mark.id)?);
    }
    page(&items, next)
}

pub(super) fn bookmark(call: &ApiCall) -> Result<Answer, Problem> {
    let account = call.account()?;
    let id = call.id()?;
    call.view(account, id)?;
    call.app.node.bookmark((account, id), true)?;
    Ok(Answer::done())
}

pub(super) fn unmark(call: &ApiCall) -> Result<Answer, Problem> {
    let post = (call.account()?, call.id()?);
    call.app.node.bookmark(post, false)?;
    Ok(Answer::done())
}

fn target(rule: &MuteRule) -> Result<Muted, Problem> {
    rule.muted()
        .map_err(|expected| Problem::unreadable(format!("`what` must be {expected}")))
}

pub(super) fn mutes(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&Mutes {
        muted: &call.snapshot()?.mute_rules()?,
    })
}

pub(super) fn mute(call: &ApiCall) -> Result<Answer, Problem> {
    let form = call.object::<MuteRule>()?;
    let until = form.until.as_deref().map(|text| {
        call.instant(text)
            .map_err(|error| Problem::unreadable(format!("`until`: {error}")))
    });
    let muted = target(&form)?;
    let until = until.transpose()?;
    call.app.node.moderation().mute(&muted, until)?;
    Ok(Answer::done())
}

pub(super) fn unmute(call: &ApiCall) -> Result<Answer, Problem> {
    let muted = target(&call.object()?)?;
    call.app.node.moderation().unmute(&muted)?;
    Ok(Answer::done())
}

pub(super) fn all_lists(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&PeopleLists::from(call.snapshot()?.lists()?))
}

pub(super) fn put_list(call: &ApiCall) -> Result<Answer, Problem> {
    let PeopleList {
        name,
        accounts,
        previous_name,
    } = call.object()?;
    if !previous_name.is_empty()
        && !call
            .app
            .node
            .moderation()
            .rename_list(&previous_name, &name)?
    {
        return Err(Problem::refused(ourspace_node::api::LIST_NOT_RENAMED));
    }
    let put = |lists: &mut Lists| {
        lists.insert(name.trim().to_owned(), accounts);
    };
    match call.app.node.moderation().change_lists(put)? {
        true => Ok(Answer::done()),
        false => Err(Problem::refused(
            "a list needs a name of 1 to 40 characters and at most 100 members, and you can have \
             at most 32 lists",
        )),
    }
}

pub(super) fn all_devices(call: &ApiCall) -> Result<Answer, Problem> {
    let now = call.app.node.now();
    let all = devices::list(call.app.node.home(), now).map_err(Problem::refused)?;
    Answer::of(&all)
}

pub(super) fn network(call: &ApiCall) -> Result<Answer, Problem> {
    // Handlers run on a blocking thread.
    let Some(network) = Handle::current().block_on(call.app.node.daemon().network()) else {
        return Err(Problem::refused("the node is not running"));
    };
    let peers = network.peers.into_iter().map(|peer| Peer {
        address: peer.address,
        agent: peer.agent,
        ourspace: peer.ourspace,
        relayed: peer.relayed,
        overlap: peer.overlap,
    });
    let brought = network
        .transfers
        .into_iter()
        .map(|(account, transfer)| Transfer {
            account,
            bytes: transfer.brought,
            comes: transfer.open > 0,
        });
    Answer::of(&NetworkStatus {
        listen: network.listen,
        link: network.link,
        peers: peers.collect(),
        brought: brought.collect(),
        connectivity: Handle::current().block_on(call.app.node.daemon().connectivity()),
    })
}

pub(super) fn health(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.app.node.daemon().health())
}

pub(super) fn invite(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    let invite = node
        .names()
        .named_invite(Handle::current().block_on(node.invite()))?;
    let url = node
        .snapshot()?
        .web_links(node.account())?
        .invite(&invite.invite.link);
    let text = crate::explain::Explain::english().invitation(node, &url)?;
    Answer::of(&Invitation {
        invite: &invite,
        url: &url,
        text: &text,
    })
}
