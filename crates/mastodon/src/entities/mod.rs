//! The JSON objects of Mastodon's API, under the names in its documentation
//! (<https://docs.joinmastodon.org/entities/>). IDs are decimal strings, and times are RFC 3339.

mod account;
mod instance;
mod notification;
mod oauth;
mod settings;
mod status;

pub(crate) use self::{account::*, instance::*, notification::*, oauth::*, settings::*, status::*};

/// A list that is always `[]`, because OurSpace has no such thing.
pub(crate) type EmptyList = [(); 0];

/// A field that is always `null`, because OurSpace has no such thing.
pub(crate) type Null = ();
