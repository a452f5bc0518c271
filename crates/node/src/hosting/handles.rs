//! Handles: the names of the users' websites on one mirror (spec 15.7).

use ourspace_protocol::{account::Account, host::Refusal};
use ourspace_store::{Reader, StoreError, Writer};
use url::Url;

use super::HostError;

/// Visitors would take these for the operator's.
const RESERVED: [&str; 6] = [
    "abuse", "admin", "mirror", "operator", "ourspace", "support",
];

/// Ignores letter case and a leading `@`.
pub(crate) fn parse(text: &str) -> Result<String, HostError> {
    let handle = text.trim().trim_start_matches('@').to_ascii_lowercase();
    let is_valid = (2..=30).contains(&handle.len())
        && handle.starts_with(|c: char| c.is_ascii_lowercase())
        && handle
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    is_valid.then_some(handle).ok_or(HostError::Handle)
}

/// What handles that look alike have in common.
fn skeleton(handle: &str) -> String {
    handle
        .replace(['-', '_'], "")
        .replace(['1', 'i'], "l")
        .replace('0', "o")
        .replace('m', "rn")
        .replace('w', "vv")
}

pub(super) fn claim(writer: &Writer<'_>, user: Account, handle: &str) -> Result<(), HostError> {
    let handle = parse(handle).map_err(|_| Refusal::Handle)?;
    let shape = skeleton(&handle);
    let is_free = !RESERVED.map(skeleton).contains(&shape)
        && writer.private().claim_handle(user, &handle, &shape)?;
    Ok(is_free.then_some(()).ok_or(Refusal::Handle)?)
}

/// The account that a handle or an address names, and the URL to which its website has moved.
pub(crate) fn owner(
    reader: &Reader<'_>,
    name: &str,
) -> Result<Option<(Account, Option<String>)>, StoreError> {
    match parse(name) {
        Ok(handle) => reader.private()?.handle_owner(&handle),
        Err(_) if let Ok(account) = name.parse::<Account>() => Ok(reader
            .private()?
            .handle_owner(&account.to_string())?
            .or(Some((account, None)))),
        Err(_) => Ok(None),
    }
}

/// The URL of a user's website. Without a handle, it has their address.
pub(crate) fn website(origin: &str, user: Account, handle: Option<&str>) -> String {
    format!(
        "{origin}/@{}/",
        handle.map_or_else(|| user.to_string(), str::to_owned)
    )
}

/// Whether a text from another node has the form of [`website`].
pub(crate) fn is_website(text: &str) -> bool {
    text.strip_suffix('/')
        .and_then(|text| text.split_once("/@"))
        .is_some_and(|(origin, name)| {
            text.len() <= 320
                && [origin, name].iter().all(|part| {
                    part.bytes()
                        .all(|byte| byte.is_ascii_alphanumeric() || b"-_.:/".contains(&byte))
                })
                && Url::parse(origin).is_ok_and(|url| {
                    url.scheme() == "https" && url.origin().ascii_serialization() == origin
                })
                && (parse(name).is_ok() || name.parse::<Account>().is_ok())
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_url_of_a_handle_is_a_website() {
        assert!(is_website("https://club.example:8443/@ada/"));
        for url in [
            "http://a.example/@ada/",
            "javascript:1/@ada/",
            "https://a.example/x/@ada/",
            "https://a.example/@ada/x/",
            "https://a.example/@ada\n/",
            "https://b@a.example/@ada/",
        ] {
            assert!(!is_website(url), "{url}");
        }
    }
}
