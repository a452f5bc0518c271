//! Invitations: invite links with the inviter's name and a secret (spec 16.10).

use std::fmt;

use data_encoding::BASE64URL_NOPAD;
use ourspace_protocol::{feed::clean, hash::sha256, link::Link, time::Millis};
use serde::{Deserialize, Serialize};

use crate::{
    encoding,
    group::{GroupId, MAX_NAME},
    pasted::{self, BREAK},
};

const MARKER: &str = "?invite=";
/// How many equals signs may precede that of the marker.
const MAX_EQUALS: usize = 64;
const MINUTE: Millis = 60_000;
/// The longest name of an inviter, in bytes.
const MAX_INVITER: usize = 60;
/// Precedes the name of a community. It is not UTF-8, so no group's name starts with it.
const COMMUNITY: u8 = 0xff;
const PRIVATE_COMMUNITY: u8 = 0xfe;
/// The longest link that is put together from wrapped lines.
const MAX_BYTES: usize = 2_048;

/// The secret of an invitation: its expiry, a nonce, and a tag that only its issuer can check.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ticket(#[serde(with = "encoding::base64")] [u8; 24]);

impl Ticket {
    pub fn new(key: &[u8; 32], expires: Millis, nonce: [u8; 6]) -> Self {
        let minutes = u32::try_from(expires / MINUTE).unwrap_or(u32::MAX);
        let mut bytes = [0; 24];
        bytes[..4].copy_from_slice(&minutes.to_be_bytes());
        bytes[4..10].copy_from_slice(&nonce);
        Self(bytes).tagged(key)
    }

    fn tagged(mut self, key: &[u8; 32]) -> Self {
        use aws_lc_rs::hmac;
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), &self.0[..10]);
        self.0[10..]
            .iter_mut()
            .zip(tag.as_ref())
            .for_each(|(to, from)| *to = *from);
        self
    }

    pub fn is_issued_with(self, key: &[u8; 32]) -> bool {
        aws_lc_rs::constant_time::verify_slices_are_equal(&self.0, &self.tagged(key).0).is_ok()
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    pub fn expires(self) -> Millis {
        let [a, b, c, d, ..] = self.0;
        Millis::from(u32::from_be_bytes([a, b, c, d])) * MINUTE
    }

    /// An identifier of the ticket that does not reveal its tag.
    pub fn id(self) -> String {
        BASE64URL_NOPAD.encode(&self.0[..10])
    }
}

impl fmt::Debug for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Ticket(..)")
    }
}

/// An invitation to be friends, or to join a group or a community. Nothing proves its names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invitation {
    /// The inviter's account and peers.
    pub link: Link,
    pub name: String,
    pub ticket: Ticket,
    pub group: Option<(GroupId, String)>,
    /// Whether `group` is a community.
    pub is_community: bool,
    /// Whether that is a private one.
    pub is_private: bool,
}

impl Invitation {
    /// Whether a text contains the start of an invitation, which may be damaged.
    pub fn is_meant(text: &str) -> bool {
        Self::unwrapped(text).is_some()
    }

    /// The text in which an invitation starts, without what redirectors and mail programs have added.
    pub fn unwrapped(text: &str) -> Option<String> {
        pasted::unwrapped(text, |text| {
            Self::start(&text.replace(BREAK, "").to_ascii_lowercase()).is_some()
        })
    }

    fn start(text: &str) -> Option<&str> {
        let (before, _) = text.split_once(MARKER)?;
        text.get(before.rfind("ourspace:0x")?..)
    }

    /// The invitation in a message, which an email program may have wrapped or quoted.
    pub fn find(text: &str) -> Option<Self> {
        let is_foreign = |c: char| !c.is_ascii_alphanumeric() && !"-_./:?&=".contains(c);
        let text = Self::unwrapped(text)?;
        // Breaks are kept after the marker, where one may end the link.
        let mut splits = text
            .match_indices('=')
            .take(MAX_EQUALS)
            .map(|(at, _)| text.split_at(at + 1));
        let text = splits.find_map(|(before, after)| {
            Some(before.replace(BREAK, ""))
                .filter(|start| start.ends_with(MARKER))
                .map(|start| start + after)
        })?;
        let mut joined = String::new();
        for piece in Self::start(&text)?
            .replace("&amp;", "&")
            .split(is_foreign)
            .filter(|piece| !piece.is_empty())
        {
            if joined.len() + piece.len() > MAX_BYTES {
                break;
            }
            joined.push_str(piece);
            if let Some(found) = Self::parse(joined.trim_end_matches(['.', '?'])) {
                return Some(found);
            }
        }
        None
    }

    fn parse(text: &str) -> Option<Self> {
        let (account, rest) = text.split_once(MARKER)?;
        let (token, link) = match rest.split_once('&') {
            Some((token, peers)) => (token, format!("{account}?{peers}")),
            None => (rest, account.to_owned()),
        };
        let bytes = BASE64URL_NOPAD.decode(token.as_bytes()).ok()?;
        let (payload, _) = bytes
            .split_last_chunk()
            .filter(|(payload, sum)| checksum(&link, payload) == **sum)?;
        let (ticket, rest) = payload.split_first_chunk()?;
        let (length, rest) = rest.split_first()?;
        let (name, rest) = rest.split_at_checked(usize::from(*length))?;
        let line = |bytes, limit| clean::line(str::from_utf8(bytes).ok()?, limit);
        let marker = rest.get(size_of::<GroupId>()).copied();
        let group = match rest.split_first_chunk() {
            Some((id, [COMMUNITY | PRIVATE_COMMUNITY, name @ ..])) => {
                Some((GroupId(*id), line(name, MAX_NAME)?))
            }
            Some((id, name)) => Some((GroupId(*id), line(name, MAX_NAME)?)),
            None if rest.is_empty() => None,
            None => return None,
        };
        Some(Self {
            link: link.parse().ok()?,
            name: line(name, MAX_INVITER).unwrap_or_default(),
            ticket: Ticket(*ticket),
            group,
            is_community: matches!(marker, Some(COMMUNITY | PRIVATE_COMMUNITY)),
            is_private: marker == Some(PRIVATE_COMMUNITY),
        })
    }

    /// The link, with its secret.
    pub fn encode(&self) -> String {
        let link = self.link.to_string();
        let name = clean::line(&self.name, MAX_INVITER).unwrap_or_default();
        let mut bytes = self.ticket.0.to_vec();
        bytes.extend(u8::try_from(name.len()));
        bytes.extend(name.bytes());
        if let Some((id, name)) = &self.group {
            bytes.extend(id.0);
            let marker = if self.is_private {
                PRIVATE_COMMUNITY
            } else {
                COMMUNITY
            };
            bytes.extend(self.is_community.then_some(marker));
            bytes.extend(name.bytes());
        }
        bytes.extend(checksum(&link, &bytes));
        let token = BASE64URL_NOPAD.encode(&bytes);
        match link.split_once('?') {
            Some((account, peers)) => format!("{account}{MARKER}{token}&{peers}"),
            None => format!("{link}{MARKER}{token}"),
        }
    }
}

/// The checksum of an invitation. It covers the link's peers too, so that a truncated link is detected.
fn checksum(link: &str, payload: &[u8]) -> [u8; 4] {
    let [a, b, c, d, ..] = sha256(&[link.as_bytes(), payload].concat());
    [a, b, c, d]
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::account::Account;

    use super::*;

    #[test]
    fn a_wrapped_invitation_is_found_and_a_shortened_one_is_not() {
        let peer = format!("/ip4/192.0.2.1/tcp/4011/p2p/{}", "a".repeat(52));
        let choir = Some((GroupId([3; 32]), "Chœur".to_owned()));
        for (group, is_community, is_private) in [
            (None, false, false),
            (choir.clone(), false, false),
            (choir.clone(), true, false),
            (choir, true, true),
        ] {
            let invitation = Invitation {
                is_community,
                is_private,
                link: Link::new(Account([1; 20]), [peer.as_str(); 2]),
                name: "Zoë".to_owned(),
                ticket: Ticket::new(&[2; 32], 5 * MINUTE, [4; 6]),
                group,
            };
            let link = invitation.encode();
            let (start, end) = link.split_at(72);
            for text in [
                format!("Open <{link}>. Bye"),
                link.replace('&', "&amp;"),
                link.replace("?inv", "?in\nv"),
                format!(
                    "https://safelinks.example/?url={}&data=05",
                    percent_encoding::utf8_percent_encode(
                        &link,
                        percent_encoding::NON_ALPHANUMERIC
                    )
                ),
                format!("\u{feff}> {start}\r\n> {end}.\r\nSent from my phone"),
            ] {
                assert_eq!(Invitation::find(&text).as_ref(), Some(&invitation));
            }
            assert!(Invitation::is_meant(&link.to_uppercase()));
            assert!((0..link.len()).all(|end| Invitation::find(&link[..end]).is_none()));
        }
    }

    #[test]
    fn a_changed_ticket_is_not_the_issuers() {
        let ticket = Ticket::new(&[2; 32], 5 * MINUTE, [4; 6]);
        assert!(ticket.is_issued_with(&[2; 32]) && !ticket.is_issued_with(&[3; 32]));
        for at in 0..24 {
            let mut changed = ticket;
            changed.0[at] ^= 1;
            assert!(!changed.is_issued_with(&[2; 32]));
        }
    }
}
