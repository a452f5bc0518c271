//! The part of a node's handle that carries notices.

use ourspace_protocol::{
    account::Account,
    message::Mail,
    seams::{BoxFuture, Mailer, Member},
};
use tokio::sync::{mpsc, oneshot};

use crate::handle::{Command, HostRequest, Node, Post};

/// Further requests for threads are dropped while this many wait.
const QUEUE: usize = 32;

impl Node {
    /// Returns the requests for threads that peers send from now on: the peer ID, the message, and where to respond.
    pub async fn serve_threads(&self) -> mpsc::Receiver<HostRequest> {
        let (sender, requests) = mpsc::channel(QUEUE);
        self.quietly(Command::Post(Post::ServeThreads(sender)))
            .await;
        requests
    }
}

impl Mailer for Node {
    fn own(&self) -> String {
        self.own.to_string()
    }

    fn members(&self, account: Account) -> BoxFuture<'_, Vec<Member>> {
        Box::pin(async move {
            let (tell, told) = oneshot::channel();
            self.quietly(Command::Post(Post::Members(account, tell)))
                .await;
            told.await.unwrap_or_default()
        })
    }

    fn recipients(&self, account: Account) -> BoxFuture<'_, Vec<Member>> {
        let recipients = self.call(move |tell| Command::Post(Post::Recipients(account, tell)));
        Box::pin(async { recipients.await.unwrap_or_default() })
    }

    fn holders(&self, account: Account, locations: Vec<String>) -> BoxFuture<'_, Vec<Member>> {
        let holders = self.call(move |tell| Command::Post(Post::Holders(account, locations, tell)));
        Box::pin(async { holders.await.unwrap_or_default() })
    }

    fn mirrors(&self) -> BoxFuture<'_, Vec<Member>> {
        let mirrors = self.call(|tell| Command::Post(Post::Mirrors(tell)));
        Box::pin(async { mirrors.await.unwrap_or_default() })
    }

    fn request_thread(&self, peer: String, request: Vec<u8>) -> BoxFuture<'_, Option<Vec<u8>>> {
        Box::pin(async move {
            let peer = peer.parse().ok()?;
            let send = |tell| Command::Post(Post::RequestThread(peer, request, tell));
            self.call(send).await.ok()
        })
    }

    fn seek_members(&self, account: Account) -> BoxFuture<'_, ()> {
        self.quietly(Command::Post(Post::SeekMembers(account)))
    }

    fn seek_senders(&self, account: Account) -> BoxFuture<'_, ()> {
        self.quietly(Command::Post(Post::SeekSenders(account)))
    }

    fn leave_word(&self, account: Account, on: bool) -> BoxFuture<'_, ()> {
        self.quietly(Command::Post(Post::Word(account, on)))
    }

    fn send(&self, peer: String, mail: Mail) -> BoxFuture<'_, ()> {
        self.quietly(Command::Post(Post::Send(peer, mail)))
    }

    fn fault(&self, peer: String, what: &'static str) -> BoxFuture<'_, ()> {
        self.quietly(Command::Post(Post::Fault(peer, what)))
    }
}
