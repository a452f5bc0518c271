//! Connected accounts, and blocking calls to their networks.

use ourspace_platform::fs::private_file;
use ourspace_protocol::{
    account::Account,
    foreign::{Network, PostRef},
    seams::social::{
        Call, Change, History, Login, NewPost, Page, Query, Session, SignIn, Social, SocialError,
        Version,
    },
    time::Millis,
};
use ourspace_store::{Private, StoreError};
use serde::{Deserialize, Serialize};

use super::error::{ForeignError, Result};
use crate::home::Home;
use crate::sync::services::{Offline, Online};

/// An account on another network. After a disconnect, only a Nostr key is kept of its secrets,
/// because it may be the only copy.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Connection {
    pub(crate) network: Network,
    pub(crate) session: Session,
    pub(crate) since: Millis,
    pub(crate) active: bool,
    /// Whether the user agreed to use it in a Tor-only home.
    pub(crate) over_tor: bool,
    /// Whether its login has expired or was revoked.
    pub(crate) signed_out: bool,
    /// Why the last poll failed.
    pub(crate) error: Option<String>,
}

impl Connection {
    pub(crate) fn account(&self) -> Account {
        self.network.account(&self.session.user.id)
    }

    /// The connected accounts, at most one per network.
    pub(crate) fn all(private: Private<'_>) -> Result<Vec<Self>, StoreError> {
        let mut all: Vec<Self> = private.connections()?;
        all.retain(|one| one.active);
        Ok(all)
    }

    pub(crate) fn of(private: Private<'_>, network: Network) -> Result<Option<Self>, StoreError> {
        Ok(Self::all(private)?
            .into_iter()
            .find(|one| one.network == network))
    }

    pub(crate) fn required(private: Private<'_>, network: Network) -> Result<Self> {
        Self::of(private, network)?.ok_or(ForeignError::NotConnected(network))
    }

    pub(crate) fn is_usable(&self, tor_only: bool) -> bool {
        !self.signed_out && (self.over_tor || !tor_only)
    }

    pub(crate) fn save(&self, private: Private<'_>) -> Result<(), StoreError> {
        private.put_connection(self.account(), self)
    }
}

pub(crate) fn random<const N: usize>() -> Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| {
        ForeignError::refused(format!("could not get random numbers ({error})"))
    })?;
    Ok(bytes)
}

/// A client of one network, signed in or anonymous.
pub(crate) struct Client<'a> {
    pub(crate) online: Online<'a>,
    pub(crate) social: &'a dyn Social,
    pub(crate) network: Network,
    pub(crate) session: Session,
    /// More servers that the user allowed to be on a private network.
    pub(crate) trusted: Vec<String>,
    /// Whether it reads a quiet follow.
    pub(crate) is_quiet: bool,
}

impl Client<'_> {
    /// The user's account on the network.
    pub(crate) fn account(&self) -> Account {
        self.network.account(&self.session.user.id)
    }

    pub(crate) fn is_signed_in(&self) -> bool {
        !self.session.token.is_empty()
    }

    pub(crate) fn sign_in(&mut self, login: &Login) -> Result<SignIn> {
        self.call(|online, social, call| online.wait(social.sign_in(call, login)))
    }

    pub(crate) fn read(&mut self, query: Query<'_>) -> Result<Page> {
        self.call_and_save(|online, social, call| online.wait(social.read(call, query)))
    }

    pub(crate) fn publish(&mut self, post: &NewPost) -> Result<PostRef> {
        self.call_and_save(|online, social, call| online.wait(social.publish(call, post)))
    }

    pub(crate) fn change(&mut self, change: Change<'_>) -> Result<()> {
        // Two edits of one Nostr list at once would lose the first.
        let edits_list = self.network == Network::Nostr
            && !matches!(change, Change::Delete { .. } | Change::SignOut);
        let lock = || {
            let file = private_file()
                .write(true)
                .create(true)
                .truncate(false)
                .open(self.online.home.path().join("nostr.lock"))?;
            file.lock().map(|()| file)
        };
        let _lock = edits_list.then(lock).transpose().map_err(|error| {
            ForeignError::refused(format!("could not lock nostr.lock ({error})"))
        })?;
        self.call_and_save(|online, social, call| online.wait(social.change(call, change)))
    }

    pub(crate) fn locate(&mut self, url: &str) -> Result<(String, bool)> {
        self.call(|online, social, call| online.wait(social.locate(call, url)))
    }

    fn call<T>(
        &mut self,
        run: impl FnOnce(Online<'_>, &dyn Social, Call<'_>) -> Result<Result<T, SocialError>, Offline>,
    ) -> Result<T> {
        let store = self.online.home.store();
        let network = self.network;
        let is_cached = &|id: &str| {
            matches!(
                store
                    .read()
                    .and_then(|reader| reader.private()?.item_of_remote_id(id)),
                Ok(Some(_))
            )
        };
        let call = Call {
            network,
            session: &mut self.session,
            now: self.online.now,
            trusted: &self.trusted,
            is_cached,
        };
        let history = StoredHistory(self.online.home);
        let scoped = self.social.scoped(&history, self.is_quiet);
        run(self.online, scoped.as_deref().unwrap_or(self.social), call)?
            .map_err(|error| ForeignError::Remote(network, error))
    }

    /// Saves what the call has changed in the session, or a lost login, unless the user has signed in
    /// again meanwhile.
    fn call_and_save<T>(
        &mut self,
        run: impl FnOnce(Online<'_>, &dyn Social, Call<'_>) -> Result<Result<T, SocialError>, Offline>,
    ) -> Result<T> {
        let before = self.session.clone();
        let result = self.call(run);
        let signed_out = matches!(result, Err(ForeignError::Remote(_, SocialError::SignedOut)));
        if signed_out || self.session != before {
            self.update(|stored| {
                if stored.session.token == before.token {
                    merge(&mut stored.session, &before, &self.session);
                    stored.signed_out |= signed_out;
                }
            })?;
        }
        result
    }

    /// Changes the stored connection, if there still is one.
    pub(crate) fn update(&self, change: impl FnOnce(&mut Connection)) -> Result<()> {
        self.online.home.write(|writer| {
            if let Some(mut stored) = Connection::of(writer.private(), self.network)? {
                change(&mut stored);
                stored.save(writer.private())?;
            }
            Ok(())
        })
    }
}

/// Applies one call's changes to a session that other calls may have changed too.
fn merge(stored: &mut Session, before: &Session, after: &Session) {
    macro_rules! take_changed {
        ($($value:ident),*; $($map:ident),*) => {
            $(if before.$value != after.$value {
                stored.$value.clone_from(&after.$value);
            })*
            $(
                stored.$map.retain(|key, _| after.$map.contains_key(key) || !before.$map.contains_key(key));
                stored.$map.extend(after.$map.clone().into_iter().filter(|(key, value)| before.$map.get(key) != Some(value)));
            )*
        };
    }
    take_changed!(token, max_chars, limits, mutes; state, relay_problems, warnings);
}

struct StoredHistory<'s>(&'s Home);

impl History for StoredHistory<'_> {
    fn versions(&self, user: &str, kind: u32) -> Result<Vec<Version>, SocialError> {
        self.0
            .store()
            .read()
            .and_then(|reader| reader.private()?.nostr_versions(user, kind))
            .map_err(|error| SocialError::Refused(error.to_string()))
    }

    fn keep(&self, user: &str, version: &Version) -> Result<(), SocialError> {
        self.0
            .write(|writer| Ok(writer.private().put_nostr_version(user, version)?))
            .map_err(|error: ForeignError| SocialError::Refused(error.to_string()))
    }
}
