//! The file with the switches, pairing codes and logins. Codes and logins are stored as hashes.

use std::{
    fs::File,
    io,
    path::{Path, PathBuf},
};

use data_encoding::HEXLOWER;
use ourspace_platform::at_rest;
use ourspace_platform::fs::create_private_dir;
use ourspace_protocol::{hash::sha256, time::Millis};
use serde::{Deserialize, Serialize};

use super::{AccessError, Browser, Channel, LOGIN_LIFETIME, PAIRING_LIFETIME, user_agent};
use crate::publishing::attach::random_seed;

const FILE: &str = "state.json";
/// Beyond this many logins, the oldest is signed out.
const MAX_LOGINS: usize = 64;

/// Which listeners should run.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub struct Switches {
    /// The HTTPS listeners.
    pub lan: bool,
    /// The onion service.
    pub tor: bool,
    /// The seed of the onion service's key, once it has been on.
    pub onion_secret: Option<[u8; 32]>,
}

impl std::fmt::Debug for Switches {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Switches(lan: {}, tor: {})", self.lan, self.tor)
    }
}

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct State {
    pub(crate) switches: Switches,
    pub(crate) codes: Vec<Credential>,
    pub(crate) logins: Vec<Login>,
}

/// A secret that is valid at one origin.
#[derive(Serialize, Deserialize)]
pub(crate) struct Credential {
    hash: String,
    pub(crate) origin: String,
    pub(crate) created: Millis,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Login {
    pub(crate) credential: Credential,
    pub(crate) name: String,
    pub(crate) channel: Channel,
    pub(crate) by_password: bool,
}

impl Credential {
    /// A new one, and its secret of 128 bits.
    pub(crate) fn generate(origin: &str, now: Millis) -> Result<(Self, String), AccessError> {
        let secret = HEXLOWER.encode(&random_seed()?[..16]);
        let credential = Self {
            hash: hash(&secret),
            origin: origin.to_owned(),
            created: now,
        };
        Ok((credential, secret))
    }

    fn matches(&self, hash: &str, browser: &Browser) -> bool {
        self.hash == hash && self.origin == browser.origin
    }
}

impl Login {
    pub(crate) fn id(&self) -> String {
        self.credential.hash.chars().take(8).collect()
    }

    pub(crate) fn is_current(&self, now: Millis) -> bool {
        now.saturating_sub(self.credential.created) < LOGIN_LIFETIME
    }
}

impl State {
    pub(crate) fn read(home: &Path) -> io::Result<Self> {
        match at_rest::read(&folder(home).join(FILE)) {
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|_| {
                io::Error::other("it is damaged; delete it and pair your browsers again")
            }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(error),
        }
    }

    /// Waits for the lock that all processes share. Dropping the file releases it.
    pub(crate) fn lock(home: &Path) -> io::Result<File> {
        create_private_dir(folder(home))?;
        ourspace_platform::lock::directory(&folder(home))
    }

    /// Changes the state durably.
    pub(crate) fn update<T>(
        home: &Path,
        change: impl FnOnce(&mut Self) -> Result<T, AccessError>,
    ) -> Result<T, AccessError> {
        let _lock = Self::lock(home)?;
        let mut state = Self::read(home)?;
        let result = change(&mut state)?;
        save(
            &folder(home).join(FILE),
            &serde_json::to_vec(&state).map_err(io::Error::from)?,
        )?;
        Ok(result)
    }

    /// Checks that a pairing code is still valid.
    pub(crate) fn code(
        &self,
        code: &str,
        browser: &Browser,
        now: Millis,
    ) -> Result<(), AccessError> {
        let hash = hash(code);
        let is_valid = |one: &Credential| {
            one.matches(&hash, browser) && now.abs_diff(one.created) < PAIRING_LIFETIME
        };
        self.codes
            .iter()
            .any(is_valid)
            .then_some(())
            .ok_or(AccessError::InvalidCode)
    }

    /// Adds a login and returns its secret.
    pub(crate) fn sign_in(
        &mut self,
        browser: &Browser,
        by_password: bool,
        now: Millis,
    ) -> Result<String, AccessError> {
        let (credential, secret) = Credential::generate(&browser.origin, now)?;
        let name = user_agent::name(&browser.user_agent);
        self.logins.insert(
            0,
            Login {
                credential,
                name,
                channel: browser.channel,
                by_password,
            },
        );
        self.logins.truncate(MAX_LOGINS);
        Ok(secret)
    }
}

fn hash(secret: &str) -> String {
    HEXLOWER.encode(&sha256(secret.as_bytes()))
}

/// The folder for everything about access to the app.
#[must_use]
pub fn folder(home: &Path) -> PathBuf {
    home.join("access")
}

/// Replaces a file atomically and durably. Only its owner can read it.
///
/// # Errors
/// Those of the file system.
pub fn save(path: &Path, bytes: &[u8]) -> io::Result<()> {
    at_rest::save(path, bytes)
}

/// The switches. All are off if the state cannot be read.
#[must_use]
pub fn switches(home: &Path) -> Switches {
    State::read(home).unwrap_or_default().switches
}

/// The ID of the login with this secret, if it is valid and its channel is on.
#[must_use]
pub fn login_of(home: &Path, secret: &str, browser: &Browser, now: Millis) -> Option<String> {
    let state = State::read(home).ok()?;
    let hash = hash(secret);
    let login = state
        .logins
        .iter()
        .find(|one| one.credential.matches(&hash, browser))?;
    let is_on = match login.channel {
        Channel::Loopback => true,
        Channel::Lan => state.switches.lan,
        Channel::Tor => state.switches.tor,
    };
    (is_on && login.is_current(now)).then(|| login.id())
}

/// Revokes every login and pairing code.
///
/// # Errors
/// [`AccessError::File`].
pub fn sign_out_all(home: &Path) -> Result<(), AccessError> {
    State::update(home, |state| {
        state.codes.clear();
        state.logins.clear();
        Ok(())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_and_logins_expire_and_are_bound_to_their_origin() {
        let at = |origin: &str| Browser {
            channel: Channel::Loopback,
            origin: origin.to_owned(),
            user_agent: String::new(),
        };
        let here = at("a");
        let elsewhere = at("b");
        let home = tempfile::tempdir().unwrap();
        let (credential, code) = Credential::generate("a", 0).unwrap();
        let state = State {
            codes: vec![credential],
            ..State::default()
        };
        assert!(state.code(&code, &here, PAIRING_LIFETIME - 1).is_ok());
        assert!(state.code(&code, &here, PAIRING_LIFETIME).is_err());
        assert!(state.code(&code, &elsewhere, 0).is_err());

        let home = home.path();
        let secret = State::update(home, |state| state.sign_in(&here, false, 0)).unwrap();
        assert!(login_of(home, &secret, &here, LOGIN_LIFETIME - 1).is_some());
        assert!(login_of(home, &secret, &here, LOGIN_LIFETIME).is_none());
        assert!(login_of(home, &secret, &elsewhere, 0).is_none());
        assert!(
            !std::fs::read_to_string(folder(home).join(FILE))
                .unwrap()
                .contains(&secret)
        );
    }
}
