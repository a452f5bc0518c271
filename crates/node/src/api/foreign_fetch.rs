//! Threads, profiles and media of other networks, fetched when the user opens them.

use std::{thread, time::Duration};

use ourspace_protocol::{account::Account, feed::model::ItemId};

use crate::{
    foreign::{ForeignError, Network, RemoteFile, files, ingest::Purpose, outbox::Outgoing, poll},
    handle::Node,
    handle::OtherNetworks,
    reading::read::ReadError,
};

impl OtherNetworks<'_> {
    /// Fetches what is missing of a post's thread, here and on other networks. After `wait` it returns, and the fetch goes on.
    pub fn fetch_replies(self, account: Account, post: ItemId, wait: Duration) {
        self.fetch_native_replies(account, post, wait);
        self.fetch_foreign(account, Some(post), wait);
    }

    /// Fetches a post's replies from OurSpace alone, not from other networks.
    pub fn fetch_native_replies(self, account: Account, post: ItemId, wait: Duration) {
        if Network::of(account).is_none()
            && let Ok((author, root)) = self
                .0
                .snapshot()
                .and_then(|now| now.thread_root(account, post))
        {
            self.0.daemon().sync_thread(author, root, wait);
        }
    }

    /// Fetches the thread of a post that is on another network, or without a post the profile of a
    /// person there. After `wait` it returns, and the fetch goes on.
    pub fn fetch_foreign(self, account: Account, post: Option<ItemId>, wait: Duration) {
        let has_copies = |id| {
            self.0
                .home()
                .store()
                .read()
                .and_then(|reader| reader.private()?.has_copies((account, id)))
                .unwrap_or(false)
        };
        if Network::of(account).is_none() && !post.is_some_and(has_copies) {
            return;
        }
        self.fetch_once(
            &format!("{account} {post:?}"),
            wait,
            move |node| match post {
                Some(id) => node.connections().fetch_thread((account, id)),
                None => node.connections().fetch_profile(account),
            },
        );
    }

    fn fetch_thread(self, key: (Account, ItemId)) -> Result<(), ForeignError> {
        let reader = self.0.home().store().read()?;
        let cached = reader.private()?.foreign_post(key)?;
        let copies: Vec<Outgoing> = reader.private()?.copies_of(key)?;
        drop(reader);
        let copies = copies
            .into_iter()
            .filter_map(|copy| Some((copy.sender, copy.state.parts.into_iter().next()?.sent?)));
        let mut result = Ok(());
        for (author, post) in copies.chain(cached.and_then(|post| Some((key.0, post.reference?)))) {
            match self
                .0
                .client_for(author)
                .and_then(|(mut client, _)| poll::thread(&mut client, key, &post))
            {
                Ok(true) => self.0.refresh_clients(),
                Ok(false) => {}
                Err(error) => result = Err(error),
            }
        }
        result
    }

    fn fetch_profile(self, account: Account) -> Result<(), ForeignError> {
        let (mut client, person) = self.0.client_for(account)?;
        if poll::author(&mut client, &person, Purpose::View)? {
            self.0.refresh_clients();
        }
        // Bluesky's posts come without the bio.
        if client.network == Network::Bluesky {
            poll::lookup(&mut client, &person.reference.id)?;
        }
        Ok(())
    }

    /// The file behind a media path of another network's post or profile, if the path is one.
    pub fn remote_file(
        self,
        account: Account,
        path: &str,
        wait: Duration,
    ) -> Result<Option<RemoteFile>, ReadError> {
        let Some(url) = self
            .0
            .home()
            .store()
            .read()?
            .private()?
            .foreign_media_url(account, path)?
        else {
            return Ok(None);
        };
        let cached = files::folder(self.0.home()).join(path.rsplit('/').next().unwrap_or_default());
        if let Some(file) = files::open(&cached) {
            return Ok(Some(file));
        }
        let to = cached.clone();
        let has_ended = self.fetch_once(path, wait, move |node| {
            files::download(&mut node.client_for(account)?.0, &url, &to)
                .map_err(|error| ForeignError::refused(error.to_string()))
        });
        Ok(files::open(&cached).or(Some(if has_ended {
            RemoteFile::Unavailable
        } else {
            RemoteFile::Pending
        })))
    }

    fn fetch_once(
        self,
        name: &str,
        wait: Duration,
        job: impl FnOnce(&Node) -> Result<(), ForeignError> + Send + 'static,
    ) -> bool {
        if ourspace_platform::IN_BROWSER {
            return false;
        }
        let node = Node::clone(self.0);
        let owned = name.to_owned();
        let run = move || {
            if let Err(error) = job(&node) {
                tracing::debug!(%error, "could not fetch from another network");
            }
            node.foreign.finish(&owned);
        };
        self.0
            .foreign
            .fetch_once(name, wait, || thread::Builder::new().spawn(run).is_ok())
    }
}
