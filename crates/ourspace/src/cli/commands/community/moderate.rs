//! The subcommands of `ourspace community` for moderators.

use std::{
    fs,
    path::{Path, PathBuf},
};

use clap::{Args, Subcommand};
use ourspace_daemon::{control, invite_link};
use ourspace_node::{
    api::Node,
    communities::{ChatEntry, Decision},
    reading::item_ref,
};
use ourspace_platform::task::block_on;
use ourspace_protocol::account::Account;

use super::{Fields, Id, changed, find};
use crate::{
    cli::{commands::timeline, context::Context, parse, person::Person},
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
        /// Let anyone who finds its web page join, for 180 days or 250 people
        #[arg(long, value_name = "true|false")]
        join_button: Option<bool>,
        /// Stop listing the group chat with this name
        #[arg(long, value_name = "NAME")]
        remove_chat: Option<String>,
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
    /// Stop an account from posting, replying and liking; in a private community also from reading, which revokes all links
    Ban {
        #[command(flatten)]
        member: Member,
        /// Also delete all that it has posted
        #[arg(long)]
        erase: bool,
    },
    /// End a ban
    Unban(Member),
    /// Make an account a moderator
    Appoint(Member),
    /// Dismiss a moderator who is junior to you, or resign
    Dismiss(Member),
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

pub(super) fn run(command: Command, node: &Node, context: &Context) -> Result<(), Failure> {
    let communities = node.communities();
    let find = |id: &Id| find(node, &id.community);
    let on_member = |member: &Member, decision: &dyn Fn(Account) -> Decision, verb: &str| {
        let account = context.account_of(&member.who)?;
        context.signing_time()?;
        let view = communities.decide(find(&member.id)?, decision(account))?;
        context.output.done(&view, &format!("{verb} {account}"))
    };
    let on_post = |post: &Post, decision: fn(_) -> Decision, verb: &str| {
        let named = item_ref::item(node.home(), &post.post)?;
        context.signing_time()?;
        let view = communities.decide(find(&post.id)?, decision(named))?;
        context.output.done(&view, &format!("{verb} {}", named.1))
    };
    match command {
        Command::Held(id) => {
            let id = find(&id)?;
            let hits = node.snapshot()?.held_in_community(id)?;
            timeline::print(context, node, &hits)?;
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
        } => {
            let id = find(&id)?;
            context.signing_time()?;
            let mut change = fields.into_change(name);
            if !add_chat.is_empty() || remove_chat.is_some() {
                let old = node.snapshot()?.community(id)?.chats;
                change.chats = Some(chats(old, &add_chat, remove_chat.as_deref()));
            }
            if picture.is_some() || no_picture {
                communities.set_picture(id, picture.as_deref().map(read_picture).transpose()?)?;
            }
            if let Some(is_on) = join_button {
                let link = invite_link::of(node.account(), &control::network(&context.home)?);
                block_on(
                    node.invitations()
                        .set_join_button(id, &link.to_string(), is_on),
                )?;
            }
            changed(&communities.change(id, change)?, context)?;
        }
        Command::Approve(member) => on_member(&member, &Decision::Approve, "approved")?,
        Command::Ban { member, erase } => {
            on_member(
                &member,
                &|account| Decision::Ban { account, erase },
                "banned",
            )?;
        }
        Command::Unban(member) => on_member(&member, &Decision::Unban, "unbanned")?,
        Command::Appoint(member) => on_member(&member, &Decision::Appoint, "appointed")?,
        Command::Dismiss(member) => on_member(&member, &Decision::Dismiss, "dismissed")?,
        Command::Remove(post) => on_post(&post, Decision::Remove, "removed")?,
        Command::Pin(post) => on_post(&post, Decision::Pin, "pinned")?,
        Command::Unpin(post) => on_post(&post, Decision::Unpin, "unpinned")?,
    }
    Ok(())
}

fn read_picture(path: &Path) -> Result<Vec<u8>, Failure> {
    fs::read(path)
        .map_err(|error| Failure::refused(format!("could not read {}: {error}", path.display())))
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
