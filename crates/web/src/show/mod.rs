//! People and posts as pages show them: everything that a template needs, read from one snapshot of
//! the store. Nothing is fetched, and nothing of an author's own pages is shown.

mod hidden;
mod linked;
mod media;
mod person;
mod post;

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
};

use ourspace_node::{reached, read::ReadError};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Muted, Reader, StoreError};

pub(crate) use person::Person;
pub(crate) use post::{Body, Named, Post};

use crate::{advice::Advice, words::Words};

/// What cannot be shown.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ShowError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    State(#[from] ourspace_protocol::feed::state::StateError),
}

/// One snapshot, looked at by one person.
pub(crate) struct Show<'r> {
    pub(crate) reader: &'r Reader<'r>,
    /// Who looks.
    pub(crate) own: Account,
    pub(crate) words: Words,
    pub(crate) now: Millis,
    people: RefCell<HashMap<Account, Person>>,
    /// What the person does not want to see.
    muted: Vec<Muted>,
    /// What others advise not to show.
    pub(crate) advice: Advice,
    /// Up to when somebody else has the own posts. That one is told of one post, the first that waits.
    reached: Cell<Millis>,
    /// Accounts that are reached only through relays that carry no media.
    pub(crate) relayed: Vec<Account>,
}

impl<'r> Show<'r> {
    pub(crate) fn new(
        reader: &'r Reader<'r>,
        own: Account,
        (words, now): (Words, Millis),
        advice: Advice,
    ) -> Result<Self, StoreError> {
        let muted = reader.muted(now)?.into_iter();
        Ok(Self {
            reader,
            own,
            words,
            now,
            people: RefCell::default(),
            muted: muted.map(|(muted, _)| muted).collect(),
            advice,
            relayed: Vec::new(),
            reached: Cell::new(reached::reached(reader)?.unwrap_or(Millis::MAX)),
        })
    }
}
