//! Mastodon's client API: on the user's server, or anonymously on an author's own.

mod oauth;
mod outbox;
mod parse;
mod read;
mod write;

pub(crate) use self::{
    oauth::sign_in,
    read::read,
    write::{change, publish},
};
