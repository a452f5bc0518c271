//! Fixture: a follower of the `filled` feed, and its stored files.

use ourspace_node::follows::{AccountOptions, follow};
use ourspace_protocol::dag::Cid;
use ourspace_testkit::signing::NOW;

use crate::{
    peer::{pull, served, tell},
    place::Place,
};

pub(crate) fn follower(author: &Place, options: AccountOptions<'_>) -> Place {
    let place = Place::of("follower");
    follows(&place, author, options);
    place
}

/// Follows an author and downloads the current feed, without media.
pub(crate) fn follows(place: &Place, author: &Place, options: AccountOptions<'_>) {
    follow(&place.home, NOW, author.account(), options).unwrap();
    tell(&author.home, &place.home, author.account());
    pull(&served(&author.home), &place.home, author.account()).unwrap();
}

pub(crate) fn files(place: &Place) -> Vec<(Cid, u64)> {
    let mut files = Vec::new();
    let reader = place.home.store().read().unwrap();
    reader
        .files::<ourspace_store::StoreError>(|cid, size| {
            files.push((cid, size));
            Ok(())
        })
        .unwrap();
    files.sort_unstable();
    files
}

pub(crate) fn bytes(place: &Place) -> u64 {
    files(place).iter().map(|file| file.1).sum()
}

pub(crate) const SMALL: u64 = 3_000;
pub(crate) const LARGE: u64 = 1_100_000;
