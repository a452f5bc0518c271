//! File names that every system accepts.

use std::borrow::Cow;

const FORBIDDEN: &str = "<>:\"/\\|?*";

/// Changes a name so that Windows takes it for an ordinary file: not a device, a drive or a stream.
#[must_use]
pub fn portable(name: &str) -> String {
    let name = name.trim_end_matches(['.', ' ']);
    let name = name.replace(|c| c < ' ' || FORBIDDEN.contains(c), "_");
    match name.is_empty() || is_device(&name) {
        true => format!("_{name}"),
        false => name,
    }
}

/// The name under which this system can save a file. `name` has no folders.
#[must_use]
pub fn local(name: &str) -> Cow<'_, str> {
    match cfg!(windows) {
        true => portable(name).into(),
        false => name.into(),
    }
}

/// Windows ignores the extension and the letter case of device names.
fn is_device(name: &str) -> bool {
    let stem = name
        .split('.')
        .next()
        .unwrap_or_default()
        .trim_end()
        .to_ascii_uppercase();
    match stem.strip_prefix("COM").or(stem.strip_prefix("LPT")) {
        Some(port) => matches!(port.parse(), Ok('0'..='9' | '¹' | '²' | '³')),
        None => ["CON", "PRN", "AUX", "NUL", "CONIN$", "CONOUT$"].contains(&stem.as_str()),
    }
}
