//! Phone access, browser logins and the account password.

use std::path::PathBuf;

use ourspace_protocol::time::rfc3339;
use ourspace_wallet::{Mnemonic, SecretKey, keystore, strength::Strength};

use crate::{
    account::{
        access::{
            AccessError, Browser, Channel, LoginView, PAIRING_LIFETIME, Pairing, PhoneView,
            state::{Credential, State},
        },
        encryption,
        retire::{self, RetireError},
    },
    handle::{Access, Devices},
    home::disk::{self, Need},
    publishing::attach::random_seed,
};

impl Access<'_> {
    /// The state of phone access, and the signed-in browsers.
    ///
    /// # Errors
    /// [`AccessError::File`].
    pub fn phone(self) -> Result<PhoneView, AccessError> {
        let state = State::read(self.0.home().path())?;
        let listeners = self.0.daemon().phone_listeners();
        let running = listeners.is_some();
        let listeners = listeners.unwrap_or_default();
        let is_served = |origin: &str| listeners.endpoints.iter().any(|one| one.url == origin);
        let logins = state
            .logins
            .iter()
            .filter(|login| login.is_current(self.0.now()));
        let logins = logins.map(|login| LoginView {
            id: login.id(),
            name: login.name.clone(),
            channel: login.channel,
            by_password: login.by_password,
            created: rfc3339(login.credential.created),
            address_changed: running
                && state.switches.lan
                && login.channel == Channel::Lan
                && !is_served(&login.credential.origin),
        });
        Ok(PhoneView {
            lan: state.switches.lan,
            tor: state.switches.tor,
            running,
            logins: logins.collect(),
            listeners,
        })
    }

    /// Turns access from the local network and through Tor on or off, now and for later runs.
    /// Logins are kept, and work again when their channel does.
    ///
    /// # Errors
    /// [`AccessError::TorOnly`].
    pub fn set_phone(self, lan: Option<bool>, tor: Option<bool>) -> Result<PhoneView, AccessError> {
        if lan == Some(true) && self.0.home().is_tor_only()? {
            return Err(AccessError::TorOnly);
        }
        self.update(|state| {
            let switches = &mut state.switches;
            switches.lan = lan.unwrap_or(switches.lan);
            switches.tor = tor.unwrap_or(switches.tor);
            if switches.tor && switches.onion_secret.is_none() {
                switches.onion_secret = Some(random_seed()?);
            }
            state.codes.clear();
            Ok(())
        })?;
        self.phone()
    }

    /// Creates a pairing link for each endpoint. Earlier links stop working.
    ///
    /// # Errors
    /// [`AccessError`] if nothing listens for phones.
    pub fn create_pairing(self) -> Result<Pairing, AccessError> {
        let view = self.phone()?;
        let now = self.0.now();
        let mut links = match view {
            PhoneView {
                lan: false,
                tor: false,
                ..
            } => Err(AccessError::Off),
            PhoneView { running: false, .. } => Err(AccessError::NotRunning),
            view if view.listeners.endpoints.is_empty() => Err(view
                .listeners
                .error
                .map_or(AccessError::NoNetwork, AccessError::Listener)),
            view => Ok(view.listeners.endpoints),
        }?;
        self.update(|state| {
            state.codes.clear();
            for link in &mut links {
                let (credential, code) = Credential::generate(&link.url, now)?;
                state.codes.push(credential);
                link.url = format!("{}/pair/{code}", link.url);
            }
            Ok(())
        })?;
        Ok(Pairing {
            links,
            expires: rfc3339(now + PAIRING_LIFETIME),
        })
    }

    /// Checks a pairing code without using it up.
    ///
    /// # Errors
    /// [`AccessError::InvalidCode`].
    pub fn check_pairing(self, code: &str, browser: &Browser) -> Result<(), AccessError> {
        State::read(self.0.home().path())?.code(code, browser, self.0.now())
    }

    /// Exchanges a pairing code for the secret of a new login. The codes that were created with it
    /// are used up too.
    ///
    /// # Errors
    /// [`AccessError::InvalidCode`].
    pub fn pair(self, code: &str, browser: &Browser) -> Result<String, AccessError> {
        self.check_pairing(code, browser)?;
        self.update(|state| {
            state.code(code, browser, self.0.now())?;
            state.codes.clear();
            state.sign_in(browser, false, self.0.now())
        })
    }

    /// Exchanges the account password for the secret of a new login.
    ///
    /// # Errors
    /// [`AccessError`]: a wrong password, or too many.
    pub fn sign_in(self, password: &str, browser: &Browser) -> Result<String, AccessError> {
        // Checked first, so that the answer is the same whether or not it is the right one.
        // The browser app has no password, and leaves out the large dictionaries.
        if !ourspace_platform::IN_BROWSER
            && browser.channel != Channel::Loopback
            && Strength::of(password) == Strength::TooWeak
        {
            return Err(AccessError::WeakSignIn);
        }
        self.unlock(password, browser.channel)?;
        self.update(|state| state.sign_in(browser, true, self.0.now()))
    }

    /// Signs out a browser. Unused pairing codes go too, because it may have created them.
    ///
    /// # Errors
    /// [`AccessError::UnknownLogin`].
    pub fn revoke_login(self, id: &str) -> Result<(), AccessError> {
        self.update(|state| {
            let found = state
                .logins
                .iter()
                .position(|login| login.id().eq_ignore_ascii_case(id));
            state.logins.remove(found.ok_or(AccessError::UnknownLogin)?);
            state.codes.clear();
            Ok(())
        })
    }

    /// Whether the account key, and so a password, is on this device.
    #[must_use]
    pub fn has_password(self) -> bool {
        self.0.home().keystore_path().exists()
    }

    /// Encrypts the account key with a new password, and signs out the browsers that signed in with
    /// the old one. Existing backups keep the old password. On an encrypted device without the account
    /// key, it changes the password of the data directory. The recovery phrase can stand in for `old`.
    ///
    /// # Errors
    /// [`AccessError`]; the old password then stays.
    pub fn change_password(
        self,
        old: &str,
        new: &str,
        channel: Channel,
    ) -> Result<(), AccessError> {
        if Strength::of(new) == Strength::TooWeak {
            return Err(AccessError::WeakPassword);
        }
        if !self.has_password() && self.0.encryption()?.on {
            encryption::unlock(self.0.home().path(), old, channel, self.0.now())?;
            return Ok(encryption::rewrap(self.0.home(), new)?);
        }
        let from_phrase = Mnemonic::parse(old).and_then(|phrase| phrase.account_key());
        let key = match from_phrase {
            Ok(key) if key.address() == self.0.account() && self.has_password() => key,
            _ => self.unlock(old, channel)?,
        };
        self.update(|state| {
            state.logins.retain(|login| !login.by_password);
            state.codes.clear();
            Ok(())
        })?;
        // Two changes at once would share the keystore's temporary file.
        let _lock = State::lock(self.0.home().path())?;
        keystore::replace(&self.0.home().keystore_path(), &key, new)?;
        crate::recovery::backup::automatic::change_password(self.0.home(), new);
        Ok(())
    }

    /// Decrypts the account key, within the rate limit of the channel that the password came by.
    ///
    /// # Errors
    /// [`AccessError`]: a wrong password, or too many.
    pub fn unlock(self, password: &str, channel: Channel) -> Result<SecretKey, AccessError> {
        if !self.has_password() {
            return Err(AccessError::NoPassword);
        }
        let open = || Ok(keystore::open(&self.0.home().keystore_path(), password)?);
        self.0
            .password_attempts
            .attempt(channel, self.0.now(), open)
    }

    fn update<T>(
        self,
        change: impl FnOnce(&mut State) -> Result<T, AccessError>,
    ) -> Result<T, AccessError> {
        disk::make_room(self.0.home().path(), Need::Delete);
        State::update(self.0.home().path(), change).inspect(|_| self.0.refresh_clients())
    }
}

impl Devices<'_> {
    /// Restarts the node without its account, for a recovery. Returns where the data directory will be.
    pub fn retire(self) -> Result<PathBuf, RetireError> {
        let destination = retire::destination(self.0.home())?;
        retire::request(self.0.home())?;
        self.0.daemon().restart();
        Ok(destination)
    }
}
