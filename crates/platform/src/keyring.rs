//! The system's keyring: the Secret Service, the macOS Keychain or the Windows Credential Manager.

use std::{env, sync::mpsc, thread, time::Duration};

use zeroize::Zeroizing;

use crate::keyring_backend as backend;
pub use crate::types::KeyringError;

/// The environment variable that disables the keyring if it is `off`.
pub const VARIABLE: &str = "OURSPACE_KEYRING";
/// The timeout of a request. The Keychain may prompt the user, as it does after an update of the program.
const TIMEOUT: Duration = Duration::from_secs(if cfg!(target_os = "macos") { 60 } else { 5 });
/// How long the user has to answer the keyring's prompt.
const PROMPT_TIMEOUT: Duration = Duration::from_secs(60);

/// Checks that a secret could be stored.
pub fn check() -> Result<(), KeyringError> {
    call("", TIMEOUT, |_| backend::check())
}

pub(crate) fn get(name: &str) -> Result<Zeroizing<Vec<u8>>, KeyringError> {
    call(name, TIMEOUT, |name| backend::get(name).map(Zeroizing::new))
}

/// Like [`get`], but asks the keyring to unlock the secret, for which it may prompt.
pub(crate) fn unlock(name: &str) -> Result<Zeroizing<Vec<u8>>, KeyringError> {
    // Over SSH, the prompt would be on another screen.
    let timeout = match env::var_os("SSH_CONNECTION") {
        Some(_) => TIMEOUT,
        None => PROMPT_TIMEOUT,
    };
    call(name, timeout, |name| {
        backend::unlock(name).map(Zeroizing::new)
    })
}

pub(crate) fn set(name: &str, secret: Zeroizing<String>) -> Result<(), KeyringError> {
    call(name, TIMEOUT, move |name| {
        backend::set(name, secret.as_bytes())
    })
}

pub(crate) fn delete(name: &str) -> Result<(), KeyringError> {
    call(name, TIMEOUT, backend::delete)
}

/// Runs a request on its own thread, which is abandoned if the keyring hangs.
fn call<T: Send + 'static>(
    name: &str,
    timeout: Duration,
    request: impl FnOnce(&str) -> Result<T, KeyringError> + Send + 'static,
) -> Result<T, KeyringError> {
    if env::var_os(VARIABLE).is_some_and(|value| value.eq_ignore_ascii_case("off")) {
        return Err(KeyringError::Missing);
    }
    if crate::IN_BROWSER {
        return request(name);
    }
    let name = name.to_owned();
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new()
        .spawn(move || drop(sender.send(request(&name))))
        .map_err(|_| KeyringError::Unresponsive)?;
    receiver
        .recv_timeout(timeout)
        .unwrap_or(Err(KeyringError::Unresponsive))
}
