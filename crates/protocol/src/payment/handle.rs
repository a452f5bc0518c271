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

/// All of them.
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
        let (lengths, punctuation) = match self.kind {
            "bitcoin" => (26..=90, ""),
            _ => (1..=40, "-_"),
        };
        let allowed = |c: char| c.is_ascii_alphanumeric() || punctuation.contains(c);
        (lengths.contains(&handle.len()) && handle.chars().all(allowed)).then_some(handle)
    }

    /// The link that pays a handle. It always leads to the service itself.
    #[must_use]
    pub fn link(&self, text: &str) -> Option<String> {
        Some(format!("{}{}", self.link, self.handle(text)?))
    }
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
        for text in [
            "",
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
