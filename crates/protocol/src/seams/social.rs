//! The interface to Bluesky, Mastodon and Nostr. Internal to the workspace.

use core::{fmt, time::Duration};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::BoxFuture;
use crate::{
    feed::model::Kind,
    foreign::{Network, Person, PersonRef, Post, PostRef},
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
