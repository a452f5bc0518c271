//! Keys and event IDs in bech32 (NIP-19).

use bech32::{FromBase32 as _, ToBase32 as _, Variant};
use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};

/// The website that shows a profile or an event to people without a Nostr app.
pub(super) const GATEWAY: &str = "https://njump.me/";

/// What a name stands for.
pub(super) struct Entity {
    pub(super) is_person: bool,
    pub(super) hex: String,
    pub(super) relays: Vec<String>,
}

/// Whether a text is a public key or an event ID.
pub(super) fn is_hex(text: &str) -> bool {
    text.len() == 64 && HEXLOWER.decode(text.as_bytes()).is_ok()
}

pub(super) fn encode(prefix: &str, hex: &str) -> String {
    let bytes = HEXLOWER.decode(hex.as_bytes()).unwrap_or_default();
    bech32::encode(prefix, bytes.to_base32(), Variant::Bech32).unwrap_or_default()
}

pub(super) fn url(prefix: &str, hex: &str) -> String {
    format!("{GATEWAY}{}", encode(prefix, hex))
}

fn bytes(name: &str) -> Option<(String, Vec<u8>)> {
    let (prefix, data, _) = bech32::decode(name).ok()?;
    Some((prefix, Vec::from_base32(&data).ok()?))
}

/// Parses an `nsec` or a key in hex.
pub(super) fn secret_key(text: &str) -> Option<[u8; 32]> {
    let key = match bytes(text) {
        Some((prefix, key)) => (prefix == "nsec").then_some(key)?,
        None => HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()?,
    };
    key.try_into().ok()
}

/// Parses an `npub`, `nprofile`, `note` or `nevent`.
pub(super) fn decode(name: &str) -> Option<Entity> {
    let (prefix, data) = bytes(name)?;
    let mut entity = Entity {
        is_person: prefix.starts_with("np"),
        hex: String::new(),
        relays: Vec::new(),
    };
    match prefix.as_str() {
        "npub" | "note" => entity.hex = HEXLOWER.encode(&data),
        "nprofile" | "nevent" => {
            let mut rest = data.as_slice();
            while let [kind, length, tail @ ..] = rest {
                let (value, tail) = tail.split_at_checked(usize::from(*length))?;
                match kind {
                    0 => entity.hex = HEXLOWER.encode(value),
                    1 => entity
                        .relays
                        .push(String::from_utf8_lossy(value).into_owned()),
                    _ => {}
                }
                rest = tail;
            }
        }
        _ => return None,
    }
    is_hex(&entity.hex).then_some(entity)
}
