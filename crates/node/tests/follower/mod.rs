//! Fixture: a follower of the `filled` feed, and its stored files.

use ourspace_node::sync::follows::{AccountOptions, follow};
use ourspace_protocol::dag::Cid;
use ourspace_testkit::signing::NOW;

use crate::{
    peer::{pull, served, tell},
    setup::Setup,
};

pub(crate) fn follower(author: &Setup, options: AccountOptions<'_>) -> Setup {
    let setup = Setup::of("follower");
    follows(&setup, author, options);
    setup
}

/// Follows an author and downloads the current feed, without media.
pub(crate) fn follows(setup: &Setup, author: &Setup, options: AccountOptions<'_>) {
    follow(&setup.home, NOW, author.account(), options).unwrap();
    tell(&author.home, &setup.home, author.account());
    pull(&served(&author.home), &setup.home, author.account()).unwrap();
}

pub(crate) fn files(setup: &Setup) -> Vec<(Cid, u64)> {
    let mut files = Vec::new();
    let reader = setup.home.store().read().unwrap();
    reader
        .files::<ourspace_store::StoreError>(|cid, size| {
            files.push((cid, size));
            Ok(())
        })
        .unwrap();
    files.sort_unstable();
    files
}

pub(crate) fn bytes(setup: &Setup) -> u64 {
    files(setup).iter().map(|file| file.1).sum()
}

pub(crate) const SMALL: u64 = 3_000;
pub(crate) const LARGE: u64 = 1_100_000;
