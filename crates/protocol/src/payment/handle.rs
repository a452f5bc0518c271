//! Handles of other payment services in a profile, and the links that they lead to (spec 9.4).

/// A payment service whose handles are shown as links.
#[derive(Debug, PartialEq, Eq)]
pub struct Service {
    /// The `kind` of a profile's payment entry.
    pub kind: &'static str,
    /// The service's name.
    pub label: &'static str,
    /// What precedes the handle in a link.
    link: &'static str,
    /// What may precede the handle when people copy it, without `https://www.`.
    prefixes: &'static [&'static str],
}

/// The supported payment services.
pub const SERVICES: [Service; 4] = [
    Service {
        kind: "venmo",
        label: "Venmo",
        link: "https://venmo.com/u/",
        prefixes: &["account.", "venmo.com/", "u/", "@"],
    },
    Service {
        kind: "cashapp",
        label: "Cash App",
        link: "https://cash.app/$",
        prefixes: &["cash.app/", "$", "£"],
    },
    Service {
        kind: "paypal",
        label: "PayPal",
        link: "https://paypal.me/",
        prefixes: &["paypal.me/", "paypal.com/paypalme/", "@"],
    },
    Service {
        kind: "bitcoin",
        label: "Bitcoin",
        link: "bitcoin:",
        prefixes: &["bitcoin:"],
    },
];

impl Service {
    /// The service of a payment entry's kind.
    #[must_use]
    pub fn of(kind: &str) -> Option<&'static Self> {
        let kind = kind.replace('-', "");
        SERVICES.iter().find(|service| service.kind == kind)
    }

    /// The bare handle in what a user typed or pasted, if it can be one.
    #[must_use]
    pub fn handle<'t>(&self, text: &'t str) -> Option<&'t str> {
        let mut rest = text.trim();
        for prefix in ["https://", "http://", "www."].iter().chain(self.prefixes) {
            if let Some((start, after)) = rest.split_at_checked(prefix.len())
                && start.eq_ignore_ascii_case(prefix)
            {
                rest = after;
            }
        }
        let handle = rest.split('?').next()?.trim_end_matches('/');
        let allowed = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
        let is_valid = match self.kind {
            "bitcoin" => is_bitcoin_address(handle),
            // The link in Venmo's QR code names its user by number, in the query.
            "venmo" if handle.eq_ignore_ascii_case("code") && text.contains("user_id") => false,
            _ => (1..=40).contains(&handle.len()) && handle.chars().all(allowed),
        };
        is_valid.then_some(handle)
    }

    /// The link that pays a handle. It always leads to the service itself.
    #[must_use]
    pub fn link(&self, text: &str) -> Option<String> {
        Some(format!("{}{}", self.link, self.handle(text)?))
    }
}

/// Whether a text is a mainnet address with a valid checksum: Base58Check, Bech32 (BIP 173), Bech32m
/// (BIP 350) or a silent payment address (BIP 352).
fn is_bitcoin_address(text: &str) -> bool {
    use bech32::Variant::{Bech32, Bech32m};
    if !(26..=120).contains(&text.len()) {
        return false;
    }
    if let Ok((network, data, variant)) = bech32::decode(text) {
        return matches!(
            (
                network.as_str(),
                data.first().map(|version| version.to_u8()),
                variant
            ),
            ("bc", Some(0), Bech32) | ("bc", Some(1..=16), Bech32m) | ("sp", Some(0), Bech32m)
        );
    }
    let bytes = bs58::decode(text).with_check(None).into_vec();
    bytes.is_ok_and(|bytes| bytes.len() == 21 && matches!(bytes.first(), Some(0 | 5)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_handles_lead_to_their_service_or_nowhere() {
        let link = |kind, text| Service::of(kind).unwrap().link(text);
        for text in ["Ada-L", " @Ada-L", "https://account.venmo.com/u/Ada-L?x=1"] {
            assert_eq!(link("venmo", text).unwrap(), "https://venmo.com/u/Ada-L");
        }
        assert_eq!(link("cash-app", "$ada").unwrap(), "https://cash.app/$ada");
        assert_eq!(
            link("paypal", "PayPal.Me/ada/").unwrap(),
            "https://paypal.me/ada"
        );
        let address = "bitcoin:bc1qar0srrr7xfkvy5l643lydnw9re59gtzzwf5mdq";
        assert_eq!(link("bitcoin", address).unwrap(), address);
        assert!(link("bitcoin", "1A1zP1eP5QGefi2DMPTfTL5SLmv7DivfNa").is_some());
        for text in [
            "",
            "https://venmo.com/code?user_id=1234567890123456789&created=1",
            "bc1qar0srrr7xfkvy5l643lydnw9re59gtzzwf5mdr",
            "0x52908400098527886E0F7030069857D2E4169EE7",
            "../x",
            "https://evil.example/ada",
            "a@b.c",
            "javascript:x",
            "a b",
        ] {
            assert!(
                SERVICES.iter().all(|one| one.link(text).is_none()),
                "{text}"
            );
        }
    }
}
