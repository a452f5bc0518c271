//! Parses what a user types to name an account or a web feed.

use std::{net::Ipv4Addr, str::FromStr};

use ourspace_e2ee::{invitation::Invitation, link_keys::ShortLink};
use ourspace_protocol::{
    account::{Account, AccountError},
    feed::model::Target,
    link::{self, Address, Link, LinkError},
    name::Name,
    onion::{Onion, OnionError},
    payment::{PaymentRequest, RequestError},
};

use crate::{people::contacts::Identifier, sync::webfeeds::handles};

/// The EIP-3770 prefixes of the built-in networks.
const SHORT_NAMES: [(&str, u64); 4] = [("eth", 1), ("base", 8453), ("oeth", 10), ("arb1", 42161)];

/// Something that can be followed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FollowTarget {
    /// `0x…`, `@0x…`, or a wallet's `ethereum:0x…` (EIP-681).
    Account(Account),
    /// An invite link.
    Invite(Link),
    /// A domain or ENS name, with the peers of an invite link that has it in place of the address.
    /// A domain that names no account stands for its website.
    Name(Name, Vec<Address>),
    /// `@example.org`: the domain's account, or else its Bluesky account, or else its website.
    Handle(Name),
    /// The URL of a website or its feed. Without a scheme, `https://` is assumed, or `http://`
    /// for an onion service. A Mastodon or `.bsky.social` handle stands for its RSS feed.
    WebFeed(String),
}

/// An account, by address or by name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Who {
    /// An address.
    Account(Account),
    /// A domain or ENS name.
    Name(Name),
}

/// The text names nothing that can be followed.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    /// It looks like no kind of target.
    #[error("that isn't an address (0x…), a name, an invite link or a URL")]
    Unrecognized,
    /// It is not an account, though it may be a website.
    #[error(
        "not an address: expected 0x followed by 40 hexadecimal digits, or a name like example.org"
    )]
    NoAccount,
    /// It is an email address or a phone number.
    #[error(
        "that looks like an email address or a phone number: search for it with `ourspace contacts find`, write a Mastodon handle as @name@host, or a Nostr name as nostr:name@host"
    )]
    Contact,
    /// It is the short form of an invitation, or a damaged one.
    #[error("that is an invitation; open it with `ourspace invite accept`")]
    Invitation,
    /// It is a link to a post by this account.
    #[error("that is a link to a post; its author is {0}")]
    Post(Account),
    /// It is an EIP-681 request for a token, which begins with the token's contract.
    #[error("that is a request to pay the token {token}, not an account; its recipient is {to}")]
    TokenRequest {
        /// The recipient.
        to: Account,
        /// The token's contract.
        token: Account,
    },
    /// A malformed `ethereum:` link.
    #[error(transparent)]
    Request(RequestError),
    /// A malformed address.
    #[error(transparent)]
    Account(#[from] AccountError),
    /// A malformed invite link.
    #[error(transparent)]
    Link(#[from] LinkError),
    /// A malformed onion address.
    #[error(transparent)]
    Onion(#[from] OnionError),
}

impl FollowTarget {
    /// The link in a pasted invitation, if it has exactly one among other words.
    #[must_use]
    pub fn link_in(text: &str) -> Option<&str> {
        let mut links = text
            .split(is_blank)
            .filter(|word| link::unwrap_url(word).starts_with("ourspace:0x"));
        links
            .next()
            .filter(|link| links.next().is_none() && !text.trim_matches(is_blank).starts_with(link))
    }
}

impl FromStr for FollowTarget {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        if let Some(invitation) = Invitation::find(text) {
            return Ok(Self::Invite(invitation.link));
        }
        // Its secret must not be fetched, or stored as a web feed.
        if ShortLink::is_meant(text) || Invitation::is_meant(text) {
            return Err(TargetError::Invitation);
        }
        let text = Self::link_in(text).unwrap_or(text).trim_matches(is_blank);
        if let Some((page, link)) = link::in_url(text) {
            return Ok(match invite(link)? {
                Self::Invite(link) => Self::Invite(link.on_page(page)),
                other => other,
            });
        }
        if PaymentRequest::is_meant(text) {
            return match payment_uri(text).parse() {
                Ok(PaymentRequest {
                    to,
                    token: Some(token),
                    ..
                }) => Err(TargetError::TokenRequest { to, token }),
                Ok(request) => Ok(Self::Account(request.to)),
                Err(RequestError::Account(error)) => Err(error.into()),
                Err(error) => Err(TargetError::Request(error)),
            };
        }
        if Link::is_meant(text) {
            return invite(text);
        }
        if let Some(address) = without_chain(text) {
            return Ok(Self::Account(address.parse()?));
        }
        if let Some(feed) = handles::feed_of(text) {
            return Ok(Self::WebFeed(feed));
        }
        let onion = Onion::of_url(text)?;
        if text.contains("://") {
            return Ok(Self::WebFeed(text.to_owned()));
        }
        // Onion services are encrypted already, and few have a certificate.
        if onion.is_some() {
            return Ok(Self::WebFeed(format!("http://{text}")));
        }
        match text.parse::<Name>() {
            Ok(name) if text.starts_with('@') && !name.is_ens() => return Ok(Self::Handle(name)),
            Ok(name) => return Ok(Self::Name(name, Vec::new())),
            Err(_) if Identifier::is_meant(text) && !is_ip(text) => {
                return Err(TargetError::Contact);
            }
            Err(_) => {}
        }
        // `name@host` is no website.
        let host = text.split('/').next().unwrap_or(text);
        let is_site =
            host.contains('.') && !host.contains('@') && !text.contains(char::is_whitespace);
        let address = text.trim_start_matches('@');
        match address.parse() {
            Ok(account) => Ok(Self::Account(account)),
            Err(_) if is_site => Ok(Self::WebFeed(format!("https://{text}"))),
            Err(error) if address.starts_with("0x") => Err(TargetError::Account(error)),
            Err(_) => Err(TargetError::Unrecognized),
        }
    }
}

/// White space, and the invisible marks that come with text copied from a page or a chat.
fn is_blank(c: char) -> bool {
    c.is_whitespace()
        || matches!(c, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}')
        || matches!(c, '\u{2066}'..='\u{2069}' | '\u{feff}')
}

/// An `ethereum:` URI without `//`, and in lower case if a QR code had it in capitals.
fn payment_uri(text: &str) -> String {
    let uri = text.replacen("://", ":", 1);
    match uri.contains(char::is_lowercase) {
        true => uri,
        false => uri.to_lowercase(),
    }
}

/// The address in a text that also names a chain: `did:pkh:eip155:137:0x…` (CAIP-10), `oeth:0x…`
/// (EIP-3770) or `0x…@10`. An account is the same on every chain.
fn without_chain(text: &str) -> Option<&str> {
    let is_name = |name: &str| {
        name.chars()
            .all(|c| c.is_ascii_alphanumeric() || ":-".contains(c))
    };
    let (prefix, rest) = text.rsplit_once(':').unwrap_or(("", text));
    let (address, suffix) = rest.split_once('@').unwrap_or((rest, ""));
    let is_address = address.len() == 42 && address.starts_with("0x");
    (is_address && address != text && is_name(prefix) && is_name(suffix)).then_some(address)
}

/// The payment that a text asks for, if it is an `ethereum:` link or an address with a network.
pub(super) fn payment_link(text: &str) -> Result<Option<PaymentRequest>, String> {
    let text = text.trim_matches(is_blank);
    if PaymentRequest::is_meant(text) {
        return payment_uri(text)
            .parse()
            .map(Some)
            .map_err(|error: RequestError| error.to_string());
    }
    // An account's own DID names Ethereum, but stands for it on every network.
    let is_did = text.starts_with("did:") && text.parse::<Account>().is_ok();
    let Some(address) = without_chain(text).filter(|_| !is_did) else {
        return Ok(None);
    };
    let network = text.replacen(address, "", 1).to_ascii_lowercase();
    let network = network.trim_matches([':', '@']);
    let id = network
        .trim_start_matches("did:pkh:")
        .trim_start_matches("eip155:");
    let short = SHORT_NAMES.iter().find(|(name, _)| *name == network);
    let chain_id = short.map(|(_, id)| *id).or_else(|| id.parse().ok()).ok_or_else(|| {
        format!("the address names the unknown blockchain {network:?}; remove that part and choose the blockchain yourself")
    })?;
    Ok(Some(PaymentRequest {
        to: address
            .parse()
            .map_err(|error: AccountError| error.to_string())?,
        chain_id: Some(chain_id),
        token: None,
        amount: None,
    }))
}

/// Whether a text starts with an IPv4 address, which has the characters of a phone number.
fn is_ip(text: &str) -> bool {
    text.split('/')
        .next()
        .is_some_and(|host| host.parse::<Ipv4Addr>().is_ok())
}

fn invite(text: &str) -> Result<FollowTarget, TargetError> {
    if let Ok(Target::Item(author, _)) = text.parse() {
        return Err(TargetError::Post(author));
    }
    let who = text.split([':', '?']).nth(1).unwrap_or_default();
    let Ok(name) = who.parse() else {
        return Ok(FollowTarget::Invite(text.parse()?));
    };
    // The peers are parsed like those of any link.
    let link: Link = text
        .replacen(&format!(":{who}"), &format!(":{}", Account([0; 20])), 1)
        .parse()?;
    Ok(FollowTarget::Name(name, link.peers().to_vec()))
}

impl FromStr for Who {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        if FollowTarget::link_in(text).is_some() {
            return Err(TargetError::NoAccount);
        }
        // A payment must not lose the chain that its recipient has named.
        if !PaymentRequest::is_meant(text) && without_chain(text.trim_matches(is_blank)).is_some() {
            return Ok(Self::Account(text.parse()?));
        }
        match text.parse() {
            Ok(FollowTarget::Account(account)) => Ok(Self::Account(account)),
            Ok(FollowTarget::Invite(link)) => Ok(Self::Account(link.account)),
            Ok(FollowTarget::Name(name, _) | FollowTarget::Handle(name)) => Ok(Self::Name(name)),
            Ok(FollowTarget::WebFeed(_))
            | Err(TargetError::Unrecognized | TargetError::Contact) => Err(TargetError::NoAccount),
            Err(error) => Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADA: &str = "0x52908400098527886E0F7030069857D2E4169EE7";

    fn parse(text: &str) -> Result<FollowTarget, TargetError> {
        text.replace("ADA", ADA).parse()
    }

    #[test]
    fn every_spelling_of_a_target_is_read() {
        let ada = FollowTarget::Account(ADA.parse().unwrap());
        for text in [" ADA\n", "@ADA", "ethereum:ADA@1", "ethereum:ADA?value=1"] {
            assert_eq!(parse(text).unwrap(), ada, "{text}");
        }
        for text in [
            "ethereum:ADA@0xa",
            "did:pkh:eip155:10:ADA",
            "oeth:ADA",
            "ethereum://ADA",
            "\u{200e}ADA\u{202c}",
            "ADA@10",
        ] {
            assert_eq!(parse(text).unwrap(), ada, "{text}");
        }
        assert_eq!(
            parse(&format!("ethereum:{ADA}").to_uppercase()).unwrap(),
            ada
        );
        assert!(format!("oeth:{ADA}").parse::<Who>().is_err());
        assert!(matches!(parse("ourspace:ADA"), Ok(FollowTarget::Invite(_))));
        for text in ["Ada.ETH", "@ada.eth", "ourspace:ada.eth"] {
            let name = "ada.eth".parse().unwrap();
            assert_eq!(parse(text).unwrap(), FollowTarget::Name(name, Vec::new()));
        }
        for (text, url) in [
            ("192.168.1.20", "https://192.168.1.20"),
            ("example.org/", "https://example.org/"),
            ("0xdata.org/@ada.rss", "https://0xdata.org/@ada.rss"),
            ("http://localhost:8080/a", "http://localhost:8080/a"),
            ("@Nina@Mastodon.social", "https://mastodon.social/@nina.rss"),
            (
                "@nina.bsky.social",
                "https://bsky.app/profile/nina.bsky.social/rss",
            ),
            (
                "Nina.bsky.social",
                "https://bsky.app/profile/nina.bsky.social/rss",
            ),
            (
                "https://bsky.app/profile/nina.example/",
                "https://bsky.app/profile/nina.example/rss",
            ),
            (
                "https://bsky.app/profile/did:plc:a1/rss",
                "https://bsky.app/profile/did:plc:a1/rss",
            ),
        ] {
            assert_eq!(parse(text).unwrap(), FollowTarget::WebFeed(url.to_owned()));
        }
    }

    #[test]
    fn mistakes_are_named() {
        for text in [
            "",
            "Ada",
            "see example.org",
            "@nina@mastodon.social/x?y",
            "@a b@example.org",
        ] {
            assert!(
                matches!(parse(text), Err(TargetError::Unrecognized)),
                "{text}"
            );
        }
        for text in ["nina@example.org", "+1 202 555 0143", "202.555.0143"] {
            assert!(matches!(parse(text), Err(TargetError::Contact)), "{text}");
        }
        let wrapped =
            parse("https://safelinks.example/?url=https%3A%2F%2Fclub.example%2Fjoin%23cut");
        assert!(matches!(wrapped, Err(TargetError::Invitation)));
        let token = parse("ethereum:ADA@1/transfer?address=ADA&uint256=1");
        assert!(matches!(token, Err(TargetError::TokenRequest { .. })));
        assert!(matches!(parse("0x5290"), Err(TargetError::Account(_))));
        assert!(matches!(parse("ourspace:0x52"), Err(TargetError::Link(_))));
        let post = parse("ourspace:ADA/k3qxw2plmna4tz7c");
        assert!(matches!(post, Err(TargetError::Post(_))));
    }
}
