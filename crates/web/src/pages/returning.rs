//! What the forms for an existing account ask besides its key: its mode, and about its old device.

use ourspace_node::{
    account::returning::{self, EarlierDevices, Return},
    recovery::backup::OldDevice,
};
use ourspace_wallet::{Mnemonic, SecretKey};

use super::{
    beginning::{Beginning, Newcomer, wants_tor_only},
    error::PageError,
    upload::Form,
};

/// The answers of such a form, which it keeps when it is shown again.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Returning {
    /// Whether the account is Tor-only; `None` if the user has not said.
    pub(super) tor_only: Option<bool>,
    /// Whether the form has to ask that, because its phrase does not say.
    pub(super) asks_mode: bool,
    pub(super) has_old_device: bool,
}

impl Returning {
    pub(super) fn of(form: &Form) -> Self {
        let tor_only = (!form.text("tor_only").is_empty()).then(|| wants_tor_only(form));
        let is_marked = |phrase: Mnemonic| phrase.is_tor_only().is_some();
        let text = form.text("list");
        let codes = ourspace_node::recovery::guardians::combine(text).ok();
        let phrase = Mnemonic::parse(text)
            .ok()
            .or(codes.map(|(_, phrase)| phrase));
        Self {
            tor_only,
            asks_mode: tor_only.is_some() || phrase.map(is_marked) == Some(false),
            has_old_device: !form.text("has_old_device").is_empty(),
        }
    }

    /// Whether the account is Tor-only, by the user's answer or else by its phrase.
    pub(super) fn mode(self, phrase: Option<&Mnemonic>) -> Result<bool, PageError> {
        match self.tor_only.or(phrase.and_then(Mnemonic::is_tor_only)) {
            None => Err(PageError::known("return-mode-missing")),
            Some(true) if !crate::ON_DESKTOP => Err(PageError::known("return-mode-computer")),
            Some(tor_only) => Ok(tor_only),
        }
    }

    pub(super) fn old_device(self) -> OldDevice {
        match self.has_old_device {
            true => OldDevice::Kept,
            false => OldDevice::Lost,
        }
    }
}

/// Sets this device up from the account key alone.
pub(super) fn come_back(
    beginning: &Beginning,
    mut form: Form,
    key: SecretKey,
    phrase: Option<&Mnemonic>,
) -> Result<(), PageError> {
    let answers = Returning::of(&form);
    let earlier = match answers.has_old_device {
        true => EarlierDevices::Kept,
        false => EarlierDevices::Lost,
    };
    let mut person = Newcomer::of(&mut form)?;
    person.tor_only = answers.mode(phrase)?;
    person.returns = Some(Return::new(
        earlier,
        phrase.and_then(Mnemonic::is_tor_only).is_some(),
    ));
    let made = beginning.make(&key, None, &person, form.text("password"), None);
    made.map_err(PageError::refused)?;
    returning::hold(beginning.home(), key);
    Ok(())
}
