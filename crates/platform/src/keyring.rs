//! The system's keyring: the Secret Service, the macOS Keychain or the Windows Credential Manager.

use std::{env, sync::mpsc, thread, time::Duration};

use zeroize::Zeroizing;

use crate::keyring_backend as backend;
pub use crate::types::KeyringError;

/// With the value `off`, there is no keyring.
pub const VARIABLE: &str = "OURSPACE_KEYRING";
/// The Keychain may ask the user, as it does after an update of the program.
const TIMEOUT: Duration = Duration::from_secs(if cfg!(target_os = "macos") { 60 } else { 5 });

/// Checks that a secret could be stored.
pub fn check() -> Result<(), KeyringError> {
    call("", |_| backend::check())
}

pub(crate) fn get(name: &str) -> Result<Zeroizing<Vec<u8>>, KeyringError> {
    call(name, |name| backend::get(name).map(Zeroizing::new))
}

pub(crate) fn set(name: &str, secret: Zeroizing<String>) -> Result<(), KeyringError> {
    call(name, move |name| backend::set(name, secret.as_bytes()))
}

pub(crate) fn delete(name: &str) -> Result<(), KeyringError> {
    call(name, backend::delete)
}

/// Runs a request on its own thread, which a keyring that hangs can keep.
fn call<T: Send + 'static>(
    name: &str,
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
        .recv_timeout(TIMEOUT)
        .unwrap_or(Err(KeyringError::Unresponsive))
}
