//! Identifies a web feed by its canonical URL and an account derived from it.

use std::net::IpAddr;

use ourspace_protocol::{account::Account, hash::sha256, limits, seams};
use url::{Host, Url};

/// Canonicalizes a web feed URL: drops the fragment and default port, lowercases the host and
/// expands `feed:`. Returns `None` if the URL is not fetchable or contains a password.
#[must_use]
pub fn canonical(text: &str) -> Option<String> {
    let (url, login) = with_login(text)?;
    login.is_none().then_some(url)
}

/// The canonical address of a URL that may have a user name and password and, if it has, the URL
/// to fetch. Only the latter contains them, and it is never shown.
pub(crate) fn with_login(text: &str) -> Option<(String, Option<String>)> {
    let text = text.trim();
    let whole = match text.strip_prefix("feed:") {
        Some(rest) if rest.starts_with("//") => format!("https:{rest}"),
        Some(rest) => rest.to_owned(),
        None => text.to_owned(),
    };
    let mut url = Url::parse(&whole).ok()?;
    if url.username().is_empty() && url.port().is_some() && has_stray_login(&whole) {
        return None;
    }
    let web = matches!(url.scheme(), "http" | "https") && url.has_host();
    url.set_fragment(None);
    let whole = url.to_string();
    url.set_password(None).and(url.set_username("")).ok()?;
    let fits = whole.len() <= limits::URL_BYTES;
    let login = Some(whole).filter(|whole| whole != url.as_str());
    (web && fits).then(|| (url.into(), login))
}

/// Whether `https://me:12/cd@host.example/` was meant as a login, which parses as a host and port.
fn has_stray_login(text: &str) -> bool {
    text.split_once('@').is_some_and(|(before, after)| {
        let host = after.split(['/', '?', '#']).next().unwrap_or_default();
        host.contains('.') && !before.ends_with('/') && !before.contains('=')
    })
}

/// The start of a text that is not a valid URL, without what may be a password.
pub(super) fn redacted(text: &str) -> String {
    let (mark, rest) = text
        .rsplit_once('@')
        .map_or(("", text), |(_, rest)| ("…@", rest));
    mark.chars().chain(rest.chars().take(200)).collect()
}

/// The URL of a feed's file, with the feed's login if both have the same origin.
pub(super) fn with_login_of(feed: &str, file: &str) -> String {
    let merged = || {
        let feed = Url::parse(feed).ok()?;
        let mut url = Url::parse(file).ok()?;
        (feed.origin() == url.origin() && url.username().is_empty()).then_some(())?;
        url.set_username(feed.username()).ok()?;
        url.set_password(feed.password()).ok()?;
        Some(url.into())
    };
    merged().unwrap_or_else(|| file.to_owned())
}

/// Whether the URL's host is literally a loopback or private address. Other host names can only be
/// checked when they are resolved.
#[must_use]
pub(super) fn is_private(canonical: &str) -> bool {
    let url = Url::parse(canonical).ok();
    match url.as_ref().and_then(Url::host) {
        Some(Host::Ipv4(address)) => !seams::is_public(IpAddr::V4(address)),
        Some(Host::Ipv6(address)) => !seams::is_public(IpAddr::V6(address)),
        Some(Host::Domain(name)) => name == "localhost" || name.ends_with(".localhost"),
        None => false,
    }
}

/// Whether two URLs have the same host.
#[must_use]
pub(super) fn of_one_host(one: &str, other: &str) -> bool {
    let host = |text: &str| Some(Url::parse(text).ok()?.host()?.to_owned());
    host(one).is_some_and(|one| host(other) == Some(one))
}

/// The account under which a web feed's posts are stored: the first 20 bytes of
/// `SHA-256("ourspace/webfeed/1" || address)`. It has no known key, so it can never sign.
#[must_use]
pub fn account(canonical: &str) -> Account {
    let hash = sha256(format!("ourspace/webfeed/1{canonical}").as_bytes());
    let mut account = [0; 20];
    account.copy_from_slice(&hash[..20]);
    Account(account)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn feed_urls_are_canonicalized() {
        for text in [
            "https://Blog.Example/feed?x=1",
            " https://blog.example:443/feed?x=1#top ",
            "feed://blog.example/feed?x=1",
            "feed:https://blog.example/feed?x=1",
        ] {
            let address = canonical(text);
            assert_eq!(
                address.as_deref(),
                Some("https://blog.example/feed?x=1"),
                "{text}"
            );
        }
        for text in [
            "",
            "blog.example",
            "ftp://blog.example/",
            "https://me:secret@blog.example/",
            "file:///etc/passwd",
            &format!("https://blog.example/{}", "x".repeat(limits::URL_BYTES)),
        ] {
            assert_eq!(canonical(text), None, "{text}");
        }
    }

    #[test]
    fn a_password_is_never_taken_for_a_port() {
        for password in ["12/cd", "12#cd", "12?cd", "ab/cd"] {
            let text = format!("https://me:{password}@blog.example/rss");
            assert_eq!(with_login(&text), None);
            assert_eq!(redacted(&text), "…@blog.example/rss");
        }
        for text in [
            "https://a.example:8443/@ada.rss",
            "https://a.example:8/?to=a@b.example",
        ] {
            assert_eq!(canonical(text).as_deref(), Some(text));
        }
    }

    #[test]
    fn private_addresses_are_detected() {
        for private in [
            "http://127.0.0.1/",
            "http://[::1]:8/",
            "http://192.168.1.2/f",
            "http://localhost/",
        ] {
            assert!(is_private(private), "{private}");
        }
        for public in ["https://blog.example/", "http://93.184.216.34/"] {
            assert!(!is_private(public), "{public}");
        }
    }

    #[test]
    fn account_is_derived_from_feed_url() {
        // Computed with Python's hashlib.
        let account = account("https://blog.example/feed");
        let hex: String = account.0.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, "7f95921730d0d0caaff87bb4592a4bcea0cb170c");
    }
}
