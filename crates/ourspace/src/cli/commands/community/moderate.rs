//! The subcommands of `ourspace community` for moderators.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use ourspace_daemon::{control, invite_link};
use ourspace_node::{
    api::{Intent, NameQuery, Sent},
    communities::{ChatEntry, ChildChat, CommunityError, Decision},
    publishing::attach,
    reading::item_ref,
};
use ourspace_platform::task::block_on;
use ourspace_protocol::{account::Account, tox::Peer};

use super::{Fields, Id, changed, find};
use crate::{
    cli::{commands::timeline, context::Context, gate::Anyway, parse, person::Person},
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Change a community that you moderate
    Edit {
        #[command(flatten)]
        id: Id,
        /// A new name
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        fields: Fields,
        /// An image file for its picture
        #[arg(long, value_name = "FILE")]
        picture: Option<PathBuf>,
        /// Remove its picture
        #[arg(long, conflicts_with = "picture")]
        no_picture: bool,
        /// List a group chat by its invitation link, which every reader then sees
        #[arg(long, num_args = 2, value_names = ["NAME", "LINK"])]
        add_chat: Vec<String>,
        /// Let anyone who finds its web page join, for 180 days or 1,000 people
        #[arg(long, value_name = "true|false")]
        join_button: Option<bool>,
        /// Stop listing the chat or the link with this name; a chat's members keep it
        #[arg(long, value_name = "NAME")]
        remove_chat: Option<String>,
        #[command(flatten)]
        anyway: Anyway,
    },
    /// List the posts that wait for approval
    Held(Id),
    /// Show a newcomer's held posts, and their later ones
    Approve(Member),
    /// Delete a post or a reply for everyone
    Remove(Post),
    /// Pin a post to the top
    Pin(Post),
    /// Unpin a post
    Unpin(Post),
    /// Stop an account from posting, replying and liking; in a private community also from reading, and earlier links then ask for approval
    Ban {
        #[command(flatten)]
        member: Member,
        /// Also delete all that it has posted
        #[arg(long)]
        erase: bool,
        #[command(flatten)]
        anyway: Anyway,
    },
    /// End a ban
    Unban(Member),
    /// Make an account a moderator
    Appoint(Member),
    /// Dismiss a moderator who is junior to you, or resign
    Dismiss {
        #[command(flatten)]
        member: Member,
        #[command(flatten)]
        anyway: Anyway,
    },
}

#[derive(Debug, Args)]
pub(super) struct Member {
    #[command(flatten)]
    id: Id,
    /// Their address or name
    #[arg(value_name = "ADDRESS", value_parser = parse::who)]
    who: Person,
}

#[derive(Debug, Args)]
pub(super) struct Post {
    #[command(flatten)]
    id: Id,
    /// Post ID (at least the first 4 characters) or link
    post: String,
}

pub(super) fn run(command: Command, context: &Context) -> Result<(), Failure> {
    let find = |id: &Id| find(&context.read_only_node()?, &id.community);
    let decide = |id: &Id, decision, anyway, text: String| {
        let id = find(id)?;
        let node = context.gated_node(Intent::Decide(id, decision), anyway)?;
        let sent = node.communities().decide(id, decision)?;
        context.report(sent, |view| context.output.done(&view, &text))
    };
    let on_member =
        |member: &Member, decision: &dyn Fn(Account) -> Decision, anyway, verb: &str| {
            let account = context.account_of(&member.who)?;
            decide(
                &member.id,
                decision(account),
                anyway,
                format!("{verb} {account}"),
            )
        };
    let none = Anyway::default();
    let on_post = |post: &Post, decision: fn(_) -> Decision, verb: &str| {
        let named = item_ref::item(context.read_only_node()?.home(), &post.post)?;
        decide(
            &post.id,
            decision(named),
            none,
            format!("{verb} {}", named.1),
        )
    };
    match command {
        Command::Held(id) => {
            let id = find(&id)?;
            let node = context.read_only_node()?;
            let hits = node.snapshot()?.held_in_community(id)?;
            timeline::print(context, &node, &hits)
        }
        Command::Edit {
            id,
            name,
            fields,
            picture,
            no_picture,
            add_chat,
            join_button,
            remove_chat,
            anyway,
        } => {
            let id = find(&id)?;
            let image = picture.map(|path| Ok::<_, Failure>(attach::whole(attach::open(&path)?)?));
            let image = image.transpose()?;
            context.signing_time()?;
            let node = context.read_only_node()?;
            let mut change = fields.into_change(name);
            let old = node.snapshot()?.community(id)?;
            let link = remove_chat
                .as_deref()
                .filter(|name| old.chats.iter().any(|chat| chat.name == *name));
            if let (Some(name), None) = (&remove_chat, link) {
                change.unlist_chat = Some(listed_chat(&old.child_chats, name)?);
            }
            if !add_chat.is_empty() || link.is_some() {
                change.chats = Some(chats(old.chats, &add_chat, link));
            }
            if let Some(is_on) = join_button {
                let link = invite_link::of(node.account(), &control::network(&context.home)?);
                block_on(
                    node.invitations()
                        .set_join_button(id, &link.to_string(), is_on),
                )?;
            }
            drop(node);
            let node = context.gated_node(Intent::Change(id, change.clone()), anyway)?;
            let communities = node.communities();
            let picture =
                (image.is_some() || no_picture).then(|| communities.set_picture(id, image));
            let sent = match (picture.transpose()?, communities.change(id, change)?) {
                (Some(waiting @ Sent::Waiting(_)), Sent::Done(_)) => waiting,
                (_, sent) => sent,
            };
            context.report(sent, |view| changed(&view, context))
        }
        Command::Approve(member) => on_member(&member, &Decision::Approve, none, "approved"),
        Command::Ban {
            member,
            erase,
            anyway,
        } => on_member(
            &member,
            &|account| Decision::Ban { account, erase },
            anyway,
            "banned",
        ),
        Command::Unban(member) => on_member(&member, &Decision::Unban, none, "unbanned"),
        Command::Appoint(member) => on_member(&member, &Decision::Appoint, none, "appointed"),
        Command::Dismiss { member, anyway } => {
            on_member(&member, &Decision::Dismiss, anyway, "dismissed")
        }
        Command::Remove(post) => on_post(&post, Decision::Remove, "removed"),
        Command::Pin(post) => on_post(&post, Decision::Pin, "pinned"),
        Command::Unpin(post) => on_post(&post, Decision::Unpin, "unpinned"),
    }
}

/// The listed chat with a name or an ID.
fn listed_chat(all: &[ChildChat], name: &str) -> Result<Peer, Failure> {
    let query = NameQuery::new(name);
    let is_meant =
        |chat: &&ChildChat| chat.listed && (query.is(&chat.name) || chat.id.to_string() == name);
    match Vec::from_iter(all.iter().filter(is_meant))[..] {
        [chat] => Ok(chat.id),
        [] => Err(Failure::refused(CommunityError::NotListed.to_string())),
        _ => Err(Failure::usage(
            "several chats have that name; give the ID from `ourspace community show`",
        )),
    }
}

/// A list of chats after a change. `added` has a name and a link for each.
fn chats(mut all: Vec<ChatEntry>, added: &[String], removed: Option<&str>) -> Vec<ChatEntry> {
    all.retain(|one| Some(&*one.name) != removed);
    for [name, link] in added.as_chunks().0.iter().cloned() {
        all.retain(|one| one.name != name);
        all.push(ChatEntry { name, link });
    }
    all
}
