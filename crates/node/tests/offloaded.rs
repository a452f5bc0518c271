//! The node's `async` methods do their work on another thread than the one that awaits them.

use std::{
    sync::{Arc, Mutex},
    thread::{self, ThreadId},
};

use futures::executor::block_on;
use ourspace_node::api::{Daemon, LinkOptions, Node};
use ourspace_protocol::time::Millis;
use ourspace_testkit::signing::NOW;

use crate::setup::Setup;

/// Records the threads that read the clock, as every change of the store does.
#[derive(Default)]
struct Threads(Mutex<Vec<ThreadId>>);

impl Daemon for Threads {
    fn now(&self) -> Millis {
        self.0.lock().unwrap().push(thread::current().id());
        NOW
    }
}

#[test]
fn making_and_revoking_an_invitation_leave_the_callers_thread_free() {
    let Setup {
        folder: _folder,
        home,
    } = Setup::new();
    let threads = Arc::new(Threads::default());
    let node = Node::new(Arc::new(home), threads.clone()).unwrap();
    threads.0.lock().unwrap().clear();

    block_on(async {
        let link = node.invite().await.link;
        let invitations = node.invitations();
        let made = invitations.create(&link, LinkOptions::default()).await;
        invitations.revoke_one(&made.unwrap().id).await.unwrap();
    });

    let threads = threads.0.lock().unwrap();
    assert!(!threads.is_empty() && !threads.contains(&thread::current().id()));
}
