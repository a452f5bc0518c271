//! Recognizes the handles of other networks.

use ourspace_protocol::{foreign::Network, name::Name};

/// A text that may name a person on another network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Handle {
    pub(crate) network: Network,
    pub(crate) name: String,
    /// The domain, if it may name an OurSpace account or a website instead.
    pub(crate) domain: Option<Name>,
}

impl Handle {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let text = text
            .trim_matches(|c: char| !c.is_ascii_graphic() && !c.is_alphanumeric())
            .to_lowercase();
        let handle = |network, name: &str| {
            let is_valid = name.len() <= 1024
                && name
                    .chars()
                    .all(|c| c.is_alphanumeric() || "@._-:".contains(c));
            is_valid.then(|| Self {
                network,
                name: name.to_owned(),
                domain: None,
            })
        };
        if let Some(rest) = text
            .trim_start_matches("https://")
            .strip_prefix("bsky.app/profile/")
        {
            return handle(
                Network::Bluesky,
                &format!("@{}", rest.split(['?', '#']).next()?.trim_end_matches('/')),
            );
        }
        let nostr = text
            .trim_start_matches("nostr:")
            .trim_start_matches("https://njump.me/");
        let bare = text.trim_start_matches('@');
        let has_at = text.starts_with('@');
        let is_key = |text: &str| {
            (text.starts_with("npub1") || text.starts_with("nprofile1")) && !text.contains('.')
        };
        let has_domain = |text: &str| {
            text.split_once('@').is_some_and(|(user, host)| {
                !user.contains(':') && (host.contains('.') || host.starts_with("localhost"))
            })
        };
        match () {
            () if is_key(nostr.trim_start_matches('@')) => {
                handle(Network::Nostr, nostr.trim_start_matches('@'))
            }
            () if has_at && has_domain(bare) => handle(Network::Mastodon, &text),
            () if !has_at && has_domain(nostr) => handle(Network::Nostr, nostr),
            () if bare.ends_with(".bsky.social") || bare.starts_with("did:plc:") => {
                handle(Network::Bluesky, &format!("@{bare}"))
            }
            () => {
                let domain = text
                    .parse()
                    .ok()
                    .filter(|name: &Name| has_at && !name.is_ens())?;
                Some(Self {
                    domain: Some(domain),
                    ..handle(Network::Bluesky, &text)?
                })
            }
        }
    }

    /// The URLs of the host in a Mastodon handle or a NIP-05 name.
    pub(crate) fn servers(&self) -> Vec<String> {
        let host = self.name.trim_start_matches('@').split_once('@');
        host.map(|(_, host)| format!("https://{host}"))
            .into_iter()
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn handles_are_told_apart() {
        for (text, expected) in [
            (
                "\u{202a}@Ada.bsky.social\u{202c}",
                "Bluesky @ada.bsky.social",
            ),
            (
                "https://bsky.app/profile/did:plc:abc/?ref=x",
                "Bluesky @did:plc:abc",
            ),
            ("@ada.example", "Bluesky @ada.example"),
            (" @Ada@toot.example\r\n", "Mastodon @ada@toot.example"),
            ("ada@example.org", "Nostr ada@example.org"),
            ("nostr:NPUB1abc", "Nostr npub1abc"),
            ("ada.example", ""),
            ("@ada.eth", ""),
            ("https://me:secret@example.org", ""),
            ("https://toot.example/@ada.rss", ""),
            ("0x52908400098527886E0F7030069857D2E4169EE7@10", ""),
            ("nsec1abc", ""),
        ] {
            let parsed = Handle::parse(text).map(|one| format!("{} {}", one.network, one.name));
            assert_eq!(parsed.unwrap_or_default(), expected, "{text}");
        }
    }
}
