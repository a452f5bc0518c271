//! People and posts of other networks, in one form. Internal to the workspace.

use core::{fmt, ops::Range, str::FromStr};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{account::Account, feed::model::Kind, hash::sha256, time::Millis, web_links};

/// The first bytes of a placeholder account.
const PLACEHOLDER: [u8; 7] = *b"\0\0\0\0ext";

/// Another social network.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Network {
    /// Bluesky.
    Bluesky = 1,
    /// Mastodon, or another server with its client API.
    Mastodon = 2,
    /// Nostr.
    Nostr = 3,
}

impl Network {
    /// Every network.
    pub fn all() -> impl Iterator<Item = Self> {
        [Self::Bluesky, Self::Mastodon, Self::Nostr].into_iter()
    }

    /// Its name in JSON and in commands.
    #[must_use]
    pub fn key(self) -> String {
        self.to_string().to_lowercase()
    }

    /// The network of a placeholder account. The address alone tells, so that nothing is ever paid
    /// or published to one, even after its posts have left the cache.
    #[must_use]
    pub fn of(account: Account) -> Option<Self> {
        Self::all().find(|network| account.0.starts_with(&network.prefix()))
    }

    /// The first bytes of its placeholder accounts.
    #[must_use]
    pub fn prefix(self) -> [u8; 8] {
        let mut prefix = [self as u8; 8];
        prefix[..7].copy_from_slice(&PLACEHOLDER);
        prefix
    }

    /// The keyless account under which a person's posts are stored.
    #[must_use]
    pub fn account(self, person_id: &str) -> Account {
        let mut account = [0; 20];
        account[..8].copy_from_slice(&self.prefix());
        account[8..].copy_from_slice(&sha256(person_id.as_bytes())[..12]);
        Account(account)
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl FromStr for Network {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::all()
            .find(|network| network.key().eq_ignore_ascii_case(text.trim()))
            .ok_or("expected bluesky, mastodon or nostr")
    }
}

/// Untrusted text in its format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Text {
    /// Literal text without markup.
    Plain(String),
    Html(String),
    Markdown(String),
}

impl Text {
    /// The raw text.
    #[must_use]
    pub fn source(&self) -> &str {
        match self {
            Self::Plain(text) | Self::Html(text) | Self::Markdown(text) => text,
        }
    }
}

/// What identifies a person.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonRef {
    /// A DID, a profile URL or a public key.
    pub id: String,
    pub handle: String,
    /// The permanent URL of the profile page.
    pub url: String,
    /// Nostr write relays, or the account's URL in a Mastodon server's API.
    pub sources: Vec<String>,
}

/// A person. What the response did not include is `None`.
#[derive(Clone, Debug, Default)]
pub struct Person {
    pub reference: PersonRef,
    pub name: Option<String>,
    pub avatar: Option<String>,
    pub bio: Option<Text>,
}

/// Who can read a post.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Visibility {
    #[default]
    Public,
    Unlisted,
    /// Followers only.
    Private,
    Direct,
}

/// What it takes to reply to, like, edit or delete a post.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostRef {
    /// An AT URI, an event ID, or the post's URL in a Mastodon server's API.
    pub id: String,
    /// Its web page.
    pub url: String,
    pub visibility: Visibility,
    /// The handles that a reply must mention to be delivered.
    pub mentions: Vec<String>,
    /// Fields that only the adapter reads.
    pub data: Value,
}

impl PostRef {
    /// Whether its author does not let the user reply.
    #[must_use]
    pub fn refuses_replies(&self) -> bool {
        self.data["closed"] == true
    }
}

/// Why a response has a post.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// Another post refers to it.
    #[default]
    Context,
    Timeline,
    Notification,
}

/// The post that another one replies to, quotes, reposts or likes.
#[derive(Clone, Debug)]
pub struct Relation {
    pub kind: Kind,
    pub id: String,
    pub url: String,
    /// The ID of the thread's first post.
    pub root: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct Media {
    pub url: String,
    /// `image`, `video` or `audio`.
    pub kind: &'static str,
    pub alt: String,
    pub pixels: Option<(u32, u32)>,
    pub poster: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct LinkPreview {
    pub url: String,
    pub title: String,
    pub description: String,
    pub image: Option<String>,
}

/// A server's counts, without the user's own like and repost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub replies: u32,
    pub reposts: u32,
    pub likes: u32,
}

/// A post, repost or like.
#[derive(Clone, Debug, Default)]
pub struct Post {
    pub reference: PostRef,
    /// A name that is the same on every server and in every version, if the ID is not.
    pub uri: Option<String>,
    pub author: Person,
    pub role: Role,
    pub date: Millis,
    pub relation: Option<Relation>,
    pub title: Option<String>,
    pub text: Option<Text>,
    pub language: Option<String>,
    pub warning: Option<String>,
    pub media: Vec<Media>,
    pub preview: Option<LinkPreview>,
    pub counts: Counts,
    /// The shortcodes of custom emoji, and the URLs of their images.
    pub emoji: Vec<(String, String)>,
}

impl Post {
    /// A like or repost of `target`.
    #[must_use]
    pub fn reaction(kind: Kind, author: Person, target: &PostRef, date: Millis) -> Self {
        let id = format!("{} {kind:?} {}", target.id, author.reference.id);
        Self {
            reference: PostRef {
                id,
                visibility: target.visibility,
                ..PostRef::default()
            },
            relation: Some(Relation {
                kind,
                id: target.id.clone(),
                url: target.url.clone(),
                root: None,
            }),
            author,
            date,
            ..Self::default()
        }
    }

    #[must_use]
    pub fn kind(&self) -> Kind {
        self.relation
            .as_ref()
            .map_or(Kind::Post, |relation| relation.kind)
    }
}

/// A JSON string; empty for any other value.
#[must_use]
pub fn string(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// A JSON string that is not empty.
#[must_use]
pub fn optional(value: &Value) -> Option<String> {
    value
        .as_str()
        .filter(|text| !text.is_empty())
        .map(str::to_owned)
}

/// The elements of a JSON array; none for any other value.
#[must_use]
pub fn array(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// The web page of a Bluesky post.
#[must_use]
pub fn bluesky_url(at_uri: &str) -> String {
    let path = at_uri
        .trim_start_matches("at://")
        .replace("/app.bsky.feed.post/", "/post/");
    format!("https://bsky.app/profile/{path}")
}

/// The handle or DID and the record key in the web page of a Bluesky post.
#[must_use]
pub fn bluesky_post(url: &str) -> Option<(&str, &str)> {
    let path = url
        .strip_prefix("https://bsky.app/profile/")?
        .split(['?', '#'])
        .next()?;
    path.trim_end_matches('/')
        .split_once("/post/")
        .filter(|(_, key)| !key.contains('/'))
}

/// A text with its long links shortened as Bluesky shows them, and each link's range and URL.
#[must_use]
pub fn with_short_links(text: &str) -> (String, Vec<(Range<usize>, String)>) {
    let mut out = String::new();
    let mut links = Vec::new();
    let mut done = 0;
    for link in web_links::find(text) {
        out.push_str(&text[done..link.range.start]);
        let start = out.len();
        out.push_str(&link.label());
        links.push((start..out.len(), link.url()));
        done = link.range.end;
    }
    (out + &text[done..], links)
}

/// The text of a Bluesky post record, with its shortened links written out.
#[must_use]
pub fn bluesky_text(record: &Value) -> String {
    let text = string(&record["text"]);
    let links = array(&record["facets"]).iter().filter_map(|facet| {
        let offset = |name| usize::try_from(facet["index"][name].as_u64()?).ok();
        let url = array(&facet["features"])
            .iter()
            .find_map(|one| one["uri"].as_str())?;
        Some((offset("byteStart")?, offset("byteEnd")?, url))
    });
    let mut links: Vec<_> = links.collect();
    links.sort_unstable();
    let mut out = String::new();
    let mut done = 0;
    for (start, end, url) in links {
        if let (Some(before), Some(label)) = (text.get(done..start), text.get(start..end)) {
            match label.contains(['.', '/']) && url.contains(label.trim_end_matches(['.', '…'])) {
                true => out.extend([before, url]),
                false => out.extend([before, label, " (", url, ")"]),
            }
            done = end;
        }
    }
    out + text.get(done..).unwrap_or_default()
}

/// The extension field that maps the custom emoji of another network's post to media paths.
pub const EMOJI: &str = "emoji";

/// The extension field that names the audience of another network's post, unless it is public.
pub const RESTRICTED: &str = "restricted";

/// The audience of another network's post, unless it is public.
#[must_use]
pub fn restriction(account: Account, item: &crate::feed::model::Item) -> Option<&str> {
    Network::of(account)
        .and(item.more.get(RESTRICTED))
        .map(String::as_str)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn link_facets_are_expanded_and_invalid_ranges_ignored() {
        let facet = |start, end| json!({"index": {"byteStart": start, "byteEnd": end}, "features": [{"uri": "https://a.example/long"}]});
        let facets = [
            facet(18, 22),
            facet(3, 17),
            facet(1, 2),
            facet(5, 900),
            facet(9, 4),
        ];
        let record = json!({"text": "é a.example/l... here", "facets": facets});
        assert_eq!(
            bluesky_text(&record),
            "é https://a.example/long here (https://a.example/long)"
        );
    }
}
