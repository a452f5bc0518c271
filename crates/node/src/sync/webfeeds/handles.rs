//! The public RSS feeds of Mastodon and Bluesky accounts.

use ourspace_protocol::{
    name::Name,
    seams::{Dns, Web, WebAsk},
};
use serde::Deserialize;
use url::Url;

const BLUESKY: &str = "https://bsky.app/profile/";
/// The largest WebFinger response.
const WEBFINGER_BYTES: u64 = 64 * 1024;

fn is_user(user: &str) -> bool {
    !user.is_empty()
        && user
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte))
}

/// The feed of `@user@host`, of a `.bsky.social` handle, or of the URL of a Bluesky profile.
pub(crate) fn feed_of(text: &str) -> Option<String> {
    if let Some(profile) = text
        .trim_start_matches("https://")
        .strip_prefix("bsky.app/profile/")
    {
        let who = profile.split(['?', '#']).next()?.trim_end_matches('/');
        return who
            .split(':')
            .all(is_user)
            .then(|| format!("{BLUESKY}{who}/rss"));
    }
    if let Some((user, host)) = text.strip_prefix('@').and_then(|rest| rest.split_once('@')) {
        let host: Name = host
            .parse()
            .ok()
            .filter(|_| is_user(user) && !host.contains('@'))?;
        return Some(format!("https://{host}/@{}.rss", user.to_ascii_lowercase()));
    }
    let name: Name = text.parse().ok()?;
    name.as_str()
        .ends_with(".bsky.social")
        .then(|| bluesky_feed(&name))
}

/// The feed of a Bluesky handle.
pub(crate) fn bluesky_feed(handle: &Name) -> String {
    format!("{BLUESKY}{handle}/rss")
}

/// Whether a domain says in DNS that it is a Bluesky handle.
pub(crate) async fn is_bluesky_handle(dns: &dyn Dns, domain: &Name) -> bool {
    let records = dns.txt(&format!("_atproto.{domain}")).await;
    records.is_ok_and(|records| records.iter().any(|record| record.starts_with("did=")))
}

#[derive(Deserialize)]
struct WebFinger {
    links: Vec<WebFingerLink>,
}

#[derive(Deserialize)]
struct WebFingerLink {
    rel: String,
    href: Option<String>,
}

/// The profile page behind the feed URL of a Mastodon handle, from WebFinger (RFC 7033). Many
/// servers run on another host than their handles name, or have their feeds at another path.
pub(super) async fn profile_page(web: &dyn Web, feed: &str, private: bool) -> Option<String> {
    let mut url = Url::parse(feed).ok()?;
    let user = url
        .path()
        .strip_prefix("/@")?
        .strip_suffix(".rss")
        .filter(|user| is_user(user))?;
    let resource = format!("acct:{user}@{}", url.host_str()?);
    url.set_path("/.well-known/webfinger");
    url.query_pairs_mut()
        .clear()
        .append_pair("resource", &resource);
    let ask = WebAsk {
        url: url.as_str(),
        accept: "application/jrd+json, application/json",
        etag: None,
        last_modified: None,
        limit: WEBFINGER_BYTES,
        private,
    };
    let mut body = Vec::new();
    web.fetch(ask, &mut body)
        .await
        .ok()
        .filter(|answer| answer.status == 200)?;
    let mut links = serde_json::from_slice::<WebFinger>(&body)
        .ok()?
        .links
        .into_iter();
    super::address::canonical(
        &links
            .find(|link| link.rel == "http://webfinger.net/rel/profile-page")?
            .href?,
    )
}
