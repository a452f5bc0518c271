//! Parses what a user types to name an account or a web feed.

use std::str::FromStr;

use ourspace_protocol::{
    account::{Account, AccountError},
    feed::model::Target,
    link::{Link, LinkError},
};

/// Something that can be followed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FollowTarget {
    /// `0x…`, `@0x…`, or a wallet's `ethereum:0x…` (EIP-681).
    Account(Account),
    /// An invite link.
    Invite(Link),
    /// The URL of a website or its feed. Without a scheme, `https://` is assumed.
    WebFeed(String),
}

/// The text names nothing that can be followed.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    /// It looks like no kind of target.
    #[error("that isn't an address (0x…), an invite link or a URL")]
    Unrecognized,
    /// It is a link to a post by this account.
    #[error("that is a link to a post; to follow its author, use {0}")]
    Post(Account),
    /// It is an ENS name, which would otherwise be taken for a website.
    #[error("ENS names are not supported yet: use the address (0x…) or an invite link")]
    Ens,
    /// A malformed address.
    #[error(transparent)]
    Account(#[from] AccountError),
    /// A malformed invite link.
    #[error(transparent)]
    Link(#[from] LinkError),
}

impl FromStr for FollowTarget {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        let text = text.trim();
        if let Some(payment) = text.strip_prefix("ethereum:") {
            let address = payment.split(['@', '?']).next().unwrap_or(payment);
            return Ok(Self::Account(address.parse()?));
        }
        if Link::is_meant(text) {
            return match text.parse() {
                Ok(Target::Item(author, _)) => Err(TargetError::Post(author)),
                _ => Ok(Self::Invite(text.parse()?)),
            };
        }
        if text.contains("://") {
            return Ok(Self::WebFeed(text.to_owned()));
        }
        // `name@host` is an email or fediverse address, not a website.
        let host = text.split('/').next().unwrap_or(text);
        let is_site =
            host.contains('.') && !host.contains('@') && !text.contains(char::is_whitespace);
        let address = text.trim_start_matches('@');
        match address.parse() {
            Ok(account) => Ok(Self::Account(account)),
            Err(_) if is_site && host.to_lowercase().ends_with(".eth") => Err(TargetError::Ens),
            Err(_) if is_site => Ok(Self::WebFeed(format!("https://{text}"))),
            Err(error) if address.starts_with("0x") => Err(TargetError::Account(error)),
            Err(_) => Err(TargetError::Unrecognized),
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
        assert!(matches!(parse("ourspace:ADA"), Ok(FollowTarget::Invite(_))));
        for (text, url) in [
            ("example.org", "https://example.org"),
            ("0xdata.org/@ada.rss", "https://0xdata.org/@ada.rss"),
            ("http://localhost:8080/a", "http://localhost:8080/a"),
        ] {
            assert_eq!(parse(text).unwrap(), FollowTarget::WebFeed(url.to_owned()));
        }
    }

    #[test]
    fn mistakes_are_named() {
        for text in ["", "Ada", "see example.org", "@nina@mastodon.social"] {
            assert!(
                matches!(parse(text), Err(TargetError::Unrecognized)),
                "{text}"
            );
        }
        assert!(matches!(parse("Ada.ETH"), Err(TargetError::Ens)));
        assert!(matches!(parse("0x5290"), Err(TargetError::Account(_))));
        assert!(matches!(parse("ourspace:0x52"), Err(TargetError::Link(_))));
        let post = parse("ourspace:ADA/k3qxw2plmna4tz7c");
        assert!(matches!(post, Err(TargetError::Post(_))));
    }
}
