//! Bluesky: XRPC calls to the user's PDS, or to the public AppView without an account.

mod embed;
mod parse;
mod read;
mod write;
mod xrpc;

pub(crate) use self::{
    read::read,
    write::{change, publish},
    xrpc::{blob_url, sign_in},
};
