//! Nostr: signed events on relays. Every event is verified before it is used.

mod account;
mod event;
mod exchange;
mod lists;
mod mutes;
mod names;
mod parse;
mod read;
mod relays;
mod write;

pub(crate) use self::{
    account::sign_in,
    read::read,
    write::{change, publish},
};
