//! What the ticket of an invitation derives: its short form, and the keys of its link (spec 16.11).

use std::fmt;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use data_encoding::{BASE32_NOPAD, HEXLOWER};
use ourspace_protocol::{hash::sha256, host::invitation::LinkId};

use crate::{
    Invalid, Key,
    invitation::Ticket,
    pasted::{self, BREAK},
};

/// The path of a short link, whose fragment is the secret.
pub const JOIN_PATH: &str = "/join";
const MARKER: &str = "/join#";
/// How many fragments of a text are examined.
const MAX_FRAGMENTS: usize = 32;
const SECRET_DIGITS: usize = 26;
/// The longest origin of a short link.
const ORIGIN_BYTES: usize = 300;

fn derive<const N: usize>(purpose: &str, secret: &[u8]) -> [u8; N] {
    let hash = sha256(&[b"ourspace/invite/", purpose.as_bytes(), b"\n", secret].concat());
    std::array::from_fn(|at| hash.get(at).copied().unwrap_or_default())
}

impl Ticket {
    /// The secret of the link's short form.
    pub fn short_secret(self) -> ShortSecret {
        ShortSecret(derive("short", self.as_bytes()))
    }

    /// The key of the link's log, and of its applicants' notes.
    pub fn log_key(self) -> Key {
        Key(derive("log", self.as_bytes()))
    }

    /// The secp256k1 secret key that signs a joiner's pass.
    pub fn link_key(self) -> Key {
        Key(derive("sign", self.as_bytes()))
    }

    /// The secret with which the link's users get the keys of a private community.
    pub fn community_secret(self) -> Key {
        Key(derive("community", self.as_bytes()))
    }
}

/// The secret in a short link's fragment. Its mirror never learns it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ShortSecret(pub [u8; 16]);

impl fmt::Debug for ShortSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ShortSecret(..)")
    }
}

impl ShortSecret {
    /// The secret of the link's guest code, which a joiner shows to the mirror.
    pub fn guest_secret(self) -> [u8; 16] {
        derive("guest", &self.0)
    }

    pub fn id(self) -> LinkId {
        sha256(&self.guest_secret())
    }

    /// The key that encrypts the long form.
    pub fn key(self) -> Key {
        Key(derive("open", &self.0))
    }
}

/// A short link: `ORIGIN/join#SECRET`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShortLink {
    /// The origin of the mirror's web server.
    pub origin: String,
    pub secret: ShortSecret,
}

impl ShortLink {
    /// Whether a text contains the start of a short link, which may be cut.
    pub fn is_meant(text: &str) -> bool {
        Self::split(text).is_some()
    }

    /// What precedes the link's path, and its fragment, in lower case.
    fn split(text: &str) -> Option<(String, String)> {
        let split = |text: &str| {
            let text = text.to_ascii_lowercase();
            let mut hashes = text.match_indices('#').take(MAX_FRAGMENTS);
            hashes.find_map(|(at, _)| {
                Some((
                    before_path(text.get(..at)?)?.to_owned(),
                    text.get(at + 1..)?.to_owned(),
                ))
            })
        };
        split(&pasted::unwrapped(text, |text| split(text).is_some())?)
    }

    /// The short link in a message, whatever a messenger or an email program has made of it. Without a scheme, as on a
    /// poster, it is `https`.
    pub fn find(text: &str) -> Option<Self> {
        let (before, fragment) = Self::split(text)?;
        let digits =
            |text: &str| Vec::from_iter(text.replace(BREAK, "").bytes().take(SECRET_DIGITS));
        let fragment = pasted::unwrapped(&fragment, |text| !digits(text).contains(&b'%'))?;
        let secret = BASE32_NOPAD
            .decode(&digits(&fragment).to_ascii_uppercase())
            .ok()?;
        Some(Self {
            origin: origin_at_end(&before)?,
            secret: ShortSecret(secret.try_into().ok()?),
        })
    }

    /// The link, with its secret.
    pub fn encode(&self) -> String {
        let secret = BASE32_NOPAD.encode(&self.secret.0).to_lowercase();
        format!("{}{MARKER}{secret}", self.origin)
    }

    /// The URL at which the mirror serves the encrypted long form.
    pub fn preview_url(&self) -> String {
        let id = HEXLOWER.encode(&self.secret.id());
        format!("{}{JOIN_PATH}/{id}", self.origin)
    }
}

/// A text without its end, which may have line breaks in it.
fn strip_end<'t>(text: &'t str, end: &str) -> Option<&'t str> {
    (end.chars().rev()).try_fold(text, |text, c| text.trim_end_matches(BREAK).strip_suffix(c))
}

/// What precedes the path at the end of a text. A slash or a tracking query may follow that path.
fn before_path(text: &str) -> Option<&str> {
    let query = text
        .rsplit_once('?')
        .filter(|(_, query)| !query.contains('/'));
    let path = query.map_or(text, |(path, _)| path);
    strip_end(strip_end(path, "/").unwrap_or(path), JOIN_PATH)
}

/// The origin at the end of a text. A host that follows a scheme may be broken once.
fn origin_at_end(text: &str) -> Option<String> {
    let is_host = |c: char| c.is_ascii_alphanumeric() || "-.:".contains(c);
    let text = text.trim_end_matches(BREAK);
    let start = text.trim_end_matches(|c| is_host(c) || c == BREAK);
    let words = Vec::from_iter(
        text.get(start.len()..)?
            .split(BREAK)
            .filter(|word| !word.is_empty()),
    );
    let has_scheme = |scheme: &&str| strip_end(start, &format!("{scheme}://")).is_some();
    let (scheme, host) = match (["https", "http"].into_iter().find(has_scheme), &words[..]) {
        (Some(scheme), [_] | [_, _]) => (scheme, words.concat()),
        (None, [.., host]) if !start.ends_with('/') => ("https", (*host).to_owned()),
        _ => return None,
    };
    (host.len() <= ORIGIN_BYTES).then(|| format!("{scheme}://{host}"))
}

fn cipher(key: &Key) -> Result<LessSafeKey, Invalid> {
    let key = UnboundKey::new(&AES_256_GCM, &key.0);
    key.map(LessSafeKey::new).map_err(|_| Invalid::Format)
}

/// Encrypts with AES-256-GCM, which browsers have built in. The nonce is derived from the input, so equal
/// records are equal ciphertexts, and a mirror stores them once.
pub fn seal(key: &Key, aad: &[u8], plaintext: &[u8]) -> Result<Vec<u8>, Invalid> {
    let nonce = key.derive(&[b"ourspace/invite/nonce", &sha256(aad), &sha256(plaintext)]);
    let mut body = plaintext.to_vec();
    cipher(key)?
        .seal_in_place_append_tag(
            Nonce::assume_unique_for_key(nonce),
            Aad::from(aad),
            &mut body,
        )
        .map_err(|_| Invalid::Format)?;
    Ok([&nonce[..], &body].concat())
}

/// Reverses [`seal`].
pub fn open(key: &Key, aad: &[u8], sealed: &[u8]) -> Result<Vec<u8>, Invalid> {
    let (nonce, body) = sealed
        .split_first_chunk::<NONCE_LEN>()
        .ok_or(Invalid::Format)?;
    cipher(key)?
        .open_in_place(
            Nonce::assume_unique_for_key(*nonce),
            Aad::from(aad),
            &mut body.to_vec(),
        )
        .map(|plaintext| plaintext.to_vec())
        .map_err(|_| Invalid::Authentication)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_link_is_found_as_people_paste_it_and_a_cut_one_is_not() {
        let link = ShortLink {
            origin: "https://club.example:8443".to_owned(),
            secret: Ticket::new(&[2; 32], 0, [4; 6]).short_secret(),
        };
        let url = link.encode();
        let (start, end) = url.split_at(url.len() - 9);
        for text in [
            format!("Join us: <{url}>. Bye"),
            format!("\u{feff}> {start}\r\n> {end}."),
            url.replace("https://", ""),
            format!("{start}{}", end.to_uppercase()),
            format!("ourspace:{url}"),
        ] {
            assert_eq!(ShortLink::find(&text).as_ref(), Some(&link), "{text}");
        }
        assert!((0..url.len()).all(|end| ShortLink::find(&url[..end]).is_none()));
        assert_eq!(ShortLink::find(&url.replace("/join", "/a/join")), None);
    }

    /// What one program does to a link. `at` is a position in it.
    fn mangled(url: &str, way: usize, at: usize) -> String {
        let quoted = percent_encoding::utf8_percent_encode(url, percent_encoding::NON_ALPHANUMERIC);
        let (start, end) = url.split_at(url.floor_char_boundary(at % url.len().max(1)));
        match way {
            0 => url.replace("/join#", "/join?fbclid=IwAR0abc_d-1#"),
            1 => url.replace("/join#", "/join/#"),
            2 => url.replace('#', "%23"),
            3 => url.to_uppercase(),
            4 => format!("https://safelinks.example/?url={quoted}&data=05%7C02&reserved=0"),
            5 => format!(
                "https://urldefense.com/v3/__{}__;Iw!!x$",
                url.replace('#', "*")
            ),
            6 => format!("Hi!\r\n> {start}\r\n> {end}.\r\nBye"),
            7 => format!("{start} {end}"),
            8 => format!("{start}\u{200b}{end}"),
            9 => format!("{start}\u{ad}{end}"),
            10 => url.replace('#', "＃"),
            11 => format!("{start}=\r\n{end}"),
            _ => format!("{start}."),
        }
    }

    proptest::proptest! {
        #![proptest_config(proptest::prelude::ProptestConfig::with_cases(20_000))]

        #[test]
        fn a_mangled_link_gives_its_invitation_or_a_refusal(
            secret: [u8; 16],
            ways in proptest::collection::vec((0..13_usize, 0..400_usize), 1..4),
        ) {
            let link = ShortLink { origin: "https://my-club.example:8443".to_owned(), secret: ShortSecret(secret) };
            let text = ways.iter().fold(link.encode(), |text, &(way, at)| mangled(&text, way, at));
            let found = ShortLink::find(&text);
            let is_allowed = found.as_ref().map_or(ways.len() > 1 || ways[0].0 == 12, |found| *found == link);
            proptest::prop_assert!(is_allowed, "{:?} gives {:?}", text, found);
        }
    }

    #[test]
    fn a_domain_of_60_characters_gives_a_link_of_100() {
        let link = ShortLink {
            origin: format!("https://{}.example", "a".repeat(52)),
            secret: ShortSecret([255; 16]),
        };
        assert_eq!(link.encode().len(), 100);
    }

    #[test]
    fn a_record_opens_only_with_its_key_and_context() {
        let key = Key([1; 32]);
        let sealed = seal(&key, b"a", b"text").unwrap();
        assert_eq!(sealed, seal(&key, b"a", b"text").unwrap());
        assert_ne!(sealed[..12], seal(&key, b"b", b"text").unwrap()[..12]);
        assert_eq!(open(&key, b"a", &sealed).unwrap(), b"text");
        assert!(open(&key, b"b", &sealed).is_err());
        assert!(open(&Key([2; 32]), b"a", &sealed).is_err());
    }
}
