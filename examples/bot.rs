//! A bot that likes the posts that mention it. Create its account with `ourspace --home DIR init`,
//! then run `cargo run -p ourspace-daemon --example bot -- DIR [--local]`.

use ourspace_daemon::{Handle, Options, Result};
use ourspace_node::api::Reaction;
use ourspace_protocol::feed::model::Target;

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (home, options) = match arguments.as_slice() {
        [home] => (home, Options::default()),
        [home, flag] if flag == "--local" => (home, Options::local()),
        _ => anyhow::bail!("usage: bot DIR [--local]"),
    };
    like_mentions(&ourspace_daemon::start(home, options)?)
}

/// Runs until `ourspace --home DIR stop`.
pub(crate) fn like_mentions(daemon: &Handle) -> Result<()> {
    let node = daemon.node();
    for () in daemon.updates() {
        let snapshot = node.snapshot()?;
        for notification in snapshot.notifications(None, 100)? {
            let author = notification.view.account;
            let reason = notification.view.reason;
            if let Some(post) = notification.item.filter(|_| reason == "mention")
                && snapshot.reactions((author, post.id))?.own_like.is_none()
            {
                node.react(Reaction::Like, Target::Item(author, post.id))?;
            }
        }
    }
    Ok(())
}
