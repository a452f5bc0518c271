//! Derives globally unique ids from a source's post identifiers.
//!
//! URLs, tag URIs and URNs are already unique. A number or word (`42`, `post-42`) is unique only
//! within its feed, so it is combined with the feed's name. The file name is not used, because
//! files get renamed and moved.

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};
use url::Url;

/// A feed's metadata.
#[derive(Debug, Default)]
pub struct Scope {
    /// The feed's URL (`feed_url` or a `self` link).
    pub address: Option<String>,
    /// The URL of its home page.
    pub home: Option<String>,
    /// The Atom id.
    pub id: Option<String>,
    pub title: Option<String>,
    /// Cache lifetime in minutes (RSS `ttl`).
    pub minutes: Option<u32>,
}

impl Scope {
    /// The feed's name: the first available of its URL, home page, id and title, normalized to
    /// survive a move to HTTPS.
    fn name(&self) -> String {
        let names = [&self.address, &self.home, &self.id, &self.title];
        let mut names = names.into_iter().flatten().map(|name| name.trim());
        let name = names.find(|name| !name.is_empty()).unwrap_or_default();
        let Some(url) = Url::parse(name).ok().filter(Url::has_host) else {
            return name.to_owned();
        };
        let mut name = url.host_str().unwrap_or_default().to_owned();
        if let Some(port) = url.port() {
            name.push_str(&format!(":{port}"));
        }
        name.push_str(url.path().trim_end_matches('/'));
        if let Some(query) = url.query() {
            name.push_str(&format!("?{query}"));
        }
        name
    }

    /// Derives an id from the feed-local identifier `bare`.
    pub(super) fn id_of(&self, bare: &str) -> ItemId {
        ItemId::of_import(&format!("{}\n{bare}", self.name()))
    }
}

/// Derives an id from a globally unique `identity`. Returns `None` if it is feed-local.
pub(super) fn everywhere(account: Account, identity: &str) -> Option<ItemId> {
    if let Ok(Target::Item(owner, id)) = identity.parse()
        && owner == account
    {
        return Some(id);
    }
    let url = Url::parse(identity).ok()?;
    let unique = match url.scheme() {
        "http" | "https" | "at" => url.has_host(),
        "tag" | "urn" | "ourspace" => true,
        _ => false,
    };
    unique.then(|| ItemId::of_import(identity))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_globally_unique_uris_get_unscoped_ids() {
        let account = Account([1; 20]);
        for name in [
            "https://a.example/1",
            "http://a.example/?p=1",
            "tag:a.example,2020:1",
            "urn:uuid:60a76c80-d399-11d9-b93c-0003939e0af6",
        ] {
            assert_eq!(
                everywhere(account, name),
                Some(ItemId::of_import(name)),
                "{name}"
            );
        }
        for name in ["1", "post-1", "post:1", "12:30", "https:", "/p/1", "a b"] {
            assert_eq!(everywhere(account, name), None, "{name}");
        }
    }

    #[test]
    fn scope_name_prefers_feed_url_then_home_page_id_and_title() {
        let text = |text: &str| Some(text.to_owned());
        let mut scope = Scope {
            title: text("T"),
            ..Scope::default()
        };
        assert_eq!(scope.name(), "T");
        scope.id = text("tag:a,1");
        assert_eq!(scope.name(), "tag:a,1");
        scope.home = text("https://A.example:8080/x/#y");
        assert_eq!(scope.name(), "a.example:8080/x");
        scope.address = text("http://a.example/feed/?tag=b");
        assert_eq!(scope.name(), "a.example/feed?tag=b");
        scope.address = text(" ");
        assert_eq!(scope.name(), "a.example:8080/x");
    }
}
