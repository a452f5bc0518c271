//! The interface to Bluesky, Mastodon and Nostr. Internal to the workspace.

use core::{fmt, time::Duration};
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::BoxFuture;
use crate::{
    feed::model::Kind,
    foreign::{LinkPreview, Network, Person, PersonRef, Post, PostRef},
    time::Millis,
};

pub type Outcome<'a, T> = BoxFuture<'a, Result<T, SocialError>>;

/// The other networks. Calls may renew the session's tokens, even if they fail.
pub trait Social: Send + Sync {
    /// Takes the next step of signing in.
    fn sign_in<'a>(&'a self, call: Call<'a>, login: &'a Login) -> Outcome<'a, SignIn>;

    fn read<'a>(&'a self, call: Call<'a>, query: Query<'a>) -> Outcome<'a, Page>;

    /// Creates a post, like or repost, or edits a post.
    fn publish<'a>(&'a self, call: Call<'a>, post: &'a NewPost) -> Outcome<'a, PostRef>;

    /// Makes an idempotent change.
    fn change<'a>(&'a self, call: Call<'a>, change: Change<'a>) -> Outcome<'a, ()>;

    /// The HTTP URL of a media file, and whether its host may be on a private network.
    fn locate<'a>(&'a self, call: Call<'a>, url: &'a str) -> Outcome<'a, (String, bool)>;

    /// This adapter with the user's saved lists, unless it needs none. With `is_quiet`, calls are about a
    /// quiet follow, and no relay may learn who asks.
    fn scoped<'a>(
        &self,
        _history: &'a dyn History,
        _is_quiet: bool,
    ) -> Option<Box<dyn Social + 'a>> {
        None
    }
}

/// The context of a call.
pub struct Call<'a> {
    pub network: Network,
    pub session: &'a mut Session,
    pub now: Millis,
    /// Servers that are trusted like those of the session.
    pub trusted: &'a [String],
    /// Whether the post with this ID is cached.
    pub is_cached: &'a (dyn Fn(&str) -> bool + Sync),
}

/// The versions of the user's Nostr follow list and profile that this device has seen.
pub trait History: Sync {
    /// Those of a public key and an event kind, newest first.
    fn versions(&self, user: &str, kind: u32) -> Result<Vec<Version>, SocialError>;

    /// Saves one, unless it is known.
    fn keep(&self, user: &str, version: &Version) -> Result<(), SocialError>;
}

#[derive(Clone, Debug)]
pub struct Version {
    pub id: String,
    pub kind: u32,
    pub date: Millis,
    /// The number of follows, or of fields in the profile.
    pub entries: u32,
    /// Whether this device signed it.
    pub is_own: bool,
    /// The signed event in JSON.
    pub event: String,
}

/// What the user has muted on a network that leaves it to clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Mutes {
    pub words: Vec<MutedWord>,
    /// The IDs of people, posts and threads.
    pub ids: BTreeSet<String>,
    /// The date of the Nostr list, which an older one does not replace.
    pub date: Millis,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MutedWord {
    /// A word, a phrase or a `#tag`.
    pub text: String,
    pub except_followed: bool,
    pub expires: Option<Millis>,
}

/// What a Mastodon server says about its limits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Limits {
    /// The characters that any link counts as.
    pub link_chars: Option<usize>,
    pub alt_chars: Option<usize>,
    pub video_bytes: Option<u64>,
}

/// The last failure of one of the user's relays.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RelayProblem {
    pub cause: String,
    /// The kind of event that it refused. Only accepting one of that kind ends the problem.
    pub refused_kind: Option<u32>,
}

/// A signed-in account. The default is anonymous.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Session {
    pub user: PersonRef,
    /// The account's server, or its Nostr relays.
    pub servers: Vec<String>,
    /// The Blossom server for Nostr uploads.
    pub media_server: Option<String>,
    /// The URLs that the user typed. Only these may be on a private network.
    pub trusted: Vec<String>,
    /// The most characters in a post.
    pub max_chars: usize,
    /// The access token, or the Nostr key.
    pub token: String,
    /// What else the adapter keeps, including secrets.
    pub state: serde_json::Map<String, Value>,
    pub limits: Option<Limits>,
    pub mutes: Mutes,
    pub relay_problems: BTreeMap<String, RelayProblem>,
    /// The relays that the user has given up on. They are not contacted.
    pub skipped_relays: BTreeSet<String>,
    /// What else is incomplete, by topic.
    pub warnings: BTreeMap<String, String>,
}

/// What the user gave to sign in.
#[derive(Default)]
pub struct Login {
    /// The Bluesky handle, or the display name for a new Nostr key.
    pub name: String,
    /// The app password, OAuth code or Nostr key.
    pub secret: String,
    pub servers: Vec<String>,
    pub media_server: Option<String>,
    /// The OAuth redirect URI and state. Without them, the server shows the code.
    pub redirect: Option<(String, String)>,
    /// Random bytes for a PKCE verifier or a new key.
    pub entropy: [u8; 32],
}

#[derive(Debug)]
pub enum SignIn {
    Done(Person),
    /// The user must open this URL to get a code.
    Authorize(String),
}

#[derive(Clone, Copy, Debug)]
pub enum Query<'a> {
    /// The home timeline. Nostr builds it from `follows`, and reads back to `since`.
    Home {
        follows: &'a [PersonRef],
        since: Millis,
        cursor: Option<&'a str>,
    },
    Notifications,
    /// Updates the session's mutes and limits.
    Preferences,
    /// The people whom the user follows, from a cursor.
    Follows(Option<&'a str>),
    /// The person with a handle.
    Lookup(&'a str),
    /// A person's newest posts.
    Author(&'a PersonRef),
    Thread(&'a PostRef),
}

#[derive(Debug, Default)]
pub struct Page {
    pub posts: Vec<Post>,
    pub people: Vec<Person>,
    /// The IDs of cached posts that the user is notified of.
    pub notified: Vec<String>,
    /// New followers of the user.
    pub followers: Vec<(Person, Millis)>,
    /// Deletions, as the IDs of a person and a post.
    pub deleted: Vec<(String, String)>,
    /// The IDs of posts that the user's filters now hide.
    pub hidden: Vec<String>,
    pub cursor: Option<String>,
}

#[derive(Debug)]
pub struct NewPost {
    pub kind: Kind,
    /// A random idempotency key. It and the date are the same in every attempt.
    pub key: u64,
    pub date: Millis,
    pub target: Option<PostRef>,
    /// The post that this is an edit of.
    pub replaces: Option<PostRef>,
    pub text: String,
    pub warning: Option<String>,
    pub language: Option<String>,
    pub files: Vec<Upload>,
    /// The web page of the Bluesky post that it quotes.
    pub quote: Option<String>,
    /// A link card, and its image.
    pub card: Option<(LinkPreview, Option<Upload>)>,
    /// Bluesky's label for its media.
    pub label: Option<&'static str>,
    /// The threadgate rules for Bluesky. `None` allows all replies.
    pub repliers: Option<&'static [Repliers]>,
}

#[derive(Clone, Copy, Debug)]
pub enum Repliers {
    Mentioned,
    Following,
}

pub struct Upload {
    pub name: String,
    pub mime: String,
    pub alt: String,
    pub pixels: Option<(u32, u32)>,
    pub bytes: Vec<u8>,
}

#[derive(Clone, Copy, Debug)]
pub enum Change<'a> {
    /// Deletes a post, or the like or repost of `target`.
    Delete {
        kind: Kind,
        post: &'a PostRef,
        target: Option<&'a PostRef>,
    },
    Follow(&'a PersonRef, bool),
    /// Adds a line to the bio, or removes it.
    Bio(&'a str, bool),
    /// Publishes the content of a [`Version`] with this ID again.
    Restore(&'a str),
    SignOut,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SocialError {
    #[error("the login has expired or was revoked; connect the account again")]
    SignedOut,
    /// A temporary failure, and the delay that the server asked for.
    #[error("{0}")]
    Unavailable(String, Option<Duration>),
    #[error("the account or post was not found")]
    NotFound,
    /// Trying again will not help.
    #[error("{0}")]
    Refused(String),
}

macro_rules! opaque_debug {
    ($($name:ty),*) => {$(
        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(stringify!($name))
            }
        }
    )*};
}
opaque_debug!(Call<'_>, Session, Login, Upload, dyn Social);
