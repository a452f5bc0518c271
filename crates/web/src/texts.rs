//! Long texts that few requests need. The program embeds them; the browser app has them in files of its bundle.

use std::sync::OnceLock;

/// Reads a text by its path in the repository. The browser app sets this before it serves a page.
pub static TEXT_READER: OnceLock<fn(&str) -> String> = OnceLock::new();

/// Returns a text.
pub(crate) type Text = fn() -> &'static str;

/// The [`Text`] of a file, by the parts of its path in the repository.
#[cfg(not(target_family = "wasm"))]
macro_rules! text {
    ($($part:literal),+) => {
        || include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../", $($part),+))
    };
}

#[cfg(target_family = "wasm")]
macro_rules! text {
    ($($part:literal),+) => {
        || {
            static TEXT: std::sync::OnceLock<String> = std::sync::OnceLock::new();
            let reader = $crate::texts::TEXT_READER.get();
            reader.map_or("", |read| TEXT.get_or_init(|| read(concat!($($part),+))))
        }
    };
}

pub(crate) use text;
