//! The first demo account's poll, friends, conversation and group. They travel between the nodes like
//! anyone's.

use std::{io::Cursor, thread, time::Duration};

use ourspace_node::{
    api::{FileOptions, Node},
    messages::ChatChange,
    publishing::{
        compose::{Draft, Relation},
        polls::Poll,
        reply_policy::ReplyPolicy,
    },
};
use ourspace_protocol::tox::Peer;

use super::samples::PICTURES;
use crate::failure::Failure;

/// Polls until `has_arrived` holds, for a minute at most.
fn wait(
    is_stopped: &dyn Fn() -> bool,
    has_arrived: impl Fn() -> Result<bool, Failure>,
) -> Result<(), Failure> {
    for _ in (0..600).take_while(|_| !is_stopped()) {
        if has_arrived()? {
            return Ok(());
        }
        thread::sleep(Duration::from_millis(100));
    }
    Err(Failure::refused(
        "the demo accounts did not reach each other",
    ))
}

pub(super) fn play(
    mara: &Node,
    teo: &Node,
    ines: &Node,
    is_stopped: &dyn Fn() -> bool,
) -> Result<(), Failure> {
    let mut poll = ines.composer(Some("public"), Relation::Post, ines.now())?;
    let options = ["The lake", "The old forest", "The dunes"].map(str::to_owned);
    poll.configure(
        Some(Poll::new(&options, None, ines.now())?),
        ReplyPolicy::Everyone,
    )?;
    poll.publish(Draft {
        text: "Where should we walk on Saturday?".to_owned(),
        ..Draft::default()
    })?;
    for friend in [teo, ines] {
        mara.friends().add(&[friend.account()], true)?;
        friend.friends().add(&[mara.account()], true)?;
    }
    let say = |from: &Node, to: Peer, text| from.messages().send_text(to.into(), text, None, None);
    let to_mara = Peer::Account(mara.account());
    say(mara, Peer::Account(teo.account()), "How was the trip?")?;
    let album = FileOptions {
        album: Some(1),
        ..FileOptions::default()
    };
    for (name, bytes) in &PICTURES[2..] {
        teo.messages()
            .send_file(to_mara.into(), name, Cursor::new(bytes), album)?;
    }
    teo.messages().send_text(
        to_mara.into(),
        "Three days, and no rain at all!",
        None,
        album.album,
    )?;

    let group = mara
        .chats()
        .create("Saturday walk", &[teo.account(), ines.account()])?
        .id;
    say(mara, group, "Shall we meet at the station at ten?")?;
    for (member, text) in [
        (teo, "Ten works. I'll bring coffee."),
        (ines, "@Mara Lindqvist do you still have the map?"),
    ] {
        wait(is_stopped, || Ok(member.snapshot()?.chat(group).is_ok()))?;
        member.chats().change(group, vec![ChatChange::Join])?;
        say(member, group, text)?;
    }
    Ok(())
}
