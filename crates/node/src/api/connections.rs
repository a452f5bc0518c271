//! Connecting accounts on Bluesky, Mastodon and Nostr.

use data_encoding::HEXLOWER;
use ourspace_import::remote::Sanitizer;
use ourspace_protocol::{
    feed::model::Link,
    foreign::Person,
    seams::social::{Change, Login, Session, SignIn, SocialError},
};

use super::{Snapshot, Wake, nostr::versions};
use crate::{
    foreign::{
        ConnectRequest, ConnectionView, Connections, ForeignError, Network, NostrKey, RelayView,
        cache,
        connection::{Client, Connection, random},
        files, people,
        runtime::Authorization,
    },
    handle::OtherNetworks,
    publishing::compose::ProfileEdit,
    reading::read::ReadError,
    sync::services::Offline,
};

/// The outgoing items that [`OtherNetworks::all`](crate::api::OtherNetworks::all) lists.
const OUTBOX_SHOWN: u32 = 30;

impl<'n> OtherNetworks<'n> {
    pub(super) fn anonymous_client(self, network: Network) -> Result<Client<'n>, ForeignError> {
        Ok(Client {
            online: self.0.online()?,
            social: self.0.daemon().social().ok_or(Offline)?,
            network,
            session: Session::default(),
            trusted: Vec::new(),
            is_quiet: false,
        })
    }

    pub(crate) fn signed_in_client(self, network: Network) -> Result<Client<'n>, ForeignError> {
        let connection = Connection::required(self.0.home().store().read()?.private()?, network)?;
        if !connection.is_usable(self.0.home().is_tor_only()?) {
            return Err(ForeignError::Remote(network, SocialError::SignedOut));
        }
        Ok(Client {
            session: connection.session,
            ..self.anonymous_client(network)?
        })
    }

    pub(super) fn best_client(self, network: Network) -> Result<Client<'n>, ForeignError> {
        if ourspace_platform::IN_BROWSER {
            return Err(Offline.into());
        }
        self.signed_in_client(network)
            .or_else(|_| self.anonymous_client(network))
    }

    /// Connects an account, or renews its login or changes its relays. For Mastodon, a call without
    /// a code returns the URL at which the user gets one; the second call must be on the same `Node`.
    pub fn connect(
        self,
        network: Network,
        request: &ConnectRequest,
    ) -> Result<Option<String>, ForeignError> {
        let has_code = network == Network::Mastodon && !request.secret.is_empty();
        if self.0.home().is_tor_only()? && !request.over_tor && !has_code {
            return Err(ForeignError::TorOnly);
        }
        let mut client = self.anonymous_client(network)?;
        let state = HEXLOWER.encode(&random::<16>()?);
        let mut login = Login {
            name: request.handle.clone(),
            secret: request.secret.to_string(),
            servers: request.servers.clone(),
            media_server: request.media_server.clone(),
            redirect: request.redirect.clone().map(|uri| (uri, state.clone())),
            entropy: random()?,
        };
        if has_code {
            let pending = self.0.foreign.authorization().clone().filter(|pending| {
                request
                    .state
                    .as_ref()
                    .is_none_or(|state| *state == pending.state)
            });
            client.session = pending
                .ok_or_else(|| ForeignError::refused("this sign-in has expired; start again"))?
                .session;
        } else if network == Network::Nostr && request.secret.is_empty() {
            // A Tor-only account's name is not given away.
            if !self.0.home().is_tor_only()? {
                login.name = self
                    .0
                    .snapshot()?
                    .profile(self.0.account())?
                    .display_name
                    .value;
            }
            client.session = self
                .nostr_connections()?
                .into_iter()
                .next()
                .map(|last| last.session)
                .unwrap_or_default();
        }
        match client.sign_in(&login)? {
            SignIn::Authorize(url) => {
                *self.0.foreign.authorization() = Some(Authorization {
                    session: client.session,
                    state,
                });
                Ok(Some(url))
            }
            SignIn::Done(user) => {
                self.0.foreign.authorization().take_if(|_| has_code);
                self.save_connection(client, &user).map(|()| None)
            }
        }
    }

    fn save_connection(self, client: Client<'_>, user: &Person) -> Result<(), ForeignError> {
        let network = client.network;
        let over_tor = self.0.home().is_tor_only()?;
        self.0.home().write(|writer| {
            let account = people::store(writer, &Sanitizer::default(), network, user)?;
            let stored = account
                .map(|account| writer.private().foreign_person(account))
                .transpose()?
                .flatten();
            let user = stored
                .ok_or(ForeignError::Remote(network, SocialError::NotFound))?
                .reference;
            if let Some(other) = Connection::of(writer.private(), network)?
                .filter(|one| one.session.user.id != user.id)
            {
                return Err(ForeignError::refused(format!(
                    "{} is already connected; disconnect it first",
                    other.session.user.handle
                )));
            }
            let session = Session {
                user,
                ..client.session
            };
            Ok(Connection {
                network,
                session,
                since: self.0.now(),
                active: true,
                over_tor,
                signed_out: false,
                error: None,
            }
            .save(writer.private())?)
        })?;
        self.foreign_changed();
        Ok(())
    }

    /// Signs out of an account and deletes what was read through it. A Nostr key is kept.
    pub fn disconnect(self, network: Network) -> Result<(), ForeignError> {
        let client = self.signed_in_client(network);
        self.0.home().write(|writer| {
            let mut connection = Connection::required(writer.private(), network)?;
            if network != Network::Nostr {
                connection.session = Session {
                    user: connection.session.user,
                    ..Session::default()
                };
            }
            // What is still queued must not go out by itself after a reconnect months later.
            for mut copy in writer
                .private()
                .pending_copies::<crate::foreign::outbox::Progress>(connection.account())?
            {
                (copy.due, copy.state.error) =
                    (None, Some("the account was disconnected".to_owned()));
                writer.private().save_copy(&copy)?;
            }
            Connection {
                active: false,
                ..connection
            }
            .save(writer.private())?;
            cache::clear(writer, network)
        })?;
        files::trim(&files::folder(self.0.home()), 0);
        self.foreign_changed();
        if let Err(error) = client.and_then(|mut client| client.change(Change::SignOut)) {
            tracing::debug!(%error, "could not revoke the login");
        }
        Ok(())
    }

    /// Makes a connected account's bio and the user's profile name each other, or undoes that.
    pub fn link(self, network: Network, on: bool) -> Result<(), ForeignError> {
        let mut client = self.signed_in_client(network)?;
        client.change(Change::Bio(&people::bio_line(self.0.account()), on))?;
        let url = client.session.user.url;
        self.0.writable(|node| {
            let mut links = node.snapshot()?.profile(node.account())?.links.value;
            links.retain(|link| link.url != url);
            links.extend(on.then(|| Link {
                label: network.to_string(),
                url,
            }));
            Ok(node
                .edit_profile(
                    ProfileEdit {
                        links: Some(links),
                        ..ProfileEdit::default()
                    },
                    None,
                )
                .map(drop)?)
        })
    }

    /// Sends the pending and failed items of the outbox again now.
    pub fn retry_outbox(self) -> Result<(), ForeignError> {
        self.0
            .home()
            .write(|writer| Ok(writer.private().retry_copies()?))
            .inspect(|()| self.foreign_changed())
    }

    /// The connected accounts, the outbox and the cache.
    pub fn all(self) -> Result<Connections, ReadError> {
        let snapshot = self.0.snapshot()?;
        let private = snapshot.reader.private()?;
        let (cached_posts, text_bytes) = private.foreign_cache_size()?;
        let media_bytes: u64 = files::list(&files::folder(self.0.home()))
            .iter()
            .map(|(_, size, _)| size)
            .sum();
        Ok(Connections {
            connections: snapshot.connections()?,
            outbox: snapshot.copy_views(private.recent_copies(OUTBOX_SHOWN)?)?,
            cached_posts,
            cache_bytes: text_bytes + media_bytes,
            cache_limit: cache::MAX_BYTES + files::MAX_BYTES,
            versions: versions(private)?,
        })
    }

    /// Every Nostr key that was connected, the current one first. The HTTP API does not offer this.
    pub fn nostr_keys(self) -> Result<Vec<NostrKey>, ReadError> {
        let key = |one: Connection| NostrKey {
            npub: one.session.user.handle,
            nsec: one.session.token.into(),
        };
        Ok(self.nostr_connections()?.into_iter().map(key).collect())
    }

    fn nostr_connections(self) -> Result<Vec<Connection>, ReadError> {
        let mut all: Vec<Connection> = self.0.home().store().read()?.private()?.connections()?;
        all.retain(|one| one.network == Network::Nostr);
        all.sort_by_key(|one| std::cmp::Reverse((one.active, one.since)));
        Ok(all)
    }

    pub(crate) fn foreign_changed(self) {
        self.0.daemon().wake(Wake::Changed);
        self.0.refresh_clients();
    }
}

impl Snapshot<'_> {
    /// The connected accounts.
    pub fn connections(&self) -> Result<Vec<ConnectionView>, ReadError> {
        let view = |one: Connection| {
            let Session {
                relay_problems,
                skipped_relays,
                ..
            } = &one.session;
            let failing = relay_problems
                .iter()
                .filter(|(url, _)| !skipped_relays.contains(*url))
                .map(|(url, problem)| (url, Some(problem.cause.clone())));
            let relays = failing
                .chain(skipped_relays.iter().map(|url| (url, None)))
                .map(|(url, problem)| RelayView {
                    url: url.clone(),
                    problem,
                })
                .collect();
            Ok(ConnectionView {
                network: one.network,
                account: one.account(),
                linked: people::links_to(&self.profile(self.own)?, &one.session.user),
                signed_out: !one.is_usable(self.is_tor_only()?),
                handle: one.session.user.handle,
                url: one.session.user.url,
                servers: one.session.servers,
                media_server: one.session.media_server,
                relays,
                warnings: one.session.warnings.into_values().collect(),
                error: one.error,
            })
        };
        Connection::all(self.reader.private()?)?
            .into_iter()
            .map(view)
            .collect()
    }
}
