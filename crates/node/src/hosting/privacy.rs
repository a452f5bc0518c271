//! Derives from the store what the node's peers may learn (spec 8.14).

use std::collections::BTreeSet;

use ourspace_protocol::{account::Account, host::pass, message::proof::Token, seams::Privacy};
use ourspace_store::{Reader, StoreError};

use super::client::{self, Host};
use crate::{
    home::{Home, HomeError, mirrors},
    identity::{Identity, device_trust::OwnDevices, successors},
    people::friends::{FriendState, roster::Roster},
};

/// How many of the newest pair keys from a friend stand in for their token.
const RECEIVED_PAIRS: usize = 4;

/// The current rules for the node with this peer ID.
pub fn privacy(home: &Home, peer: &str) -> Result<Privacy, HomeError> {
    if home.is_mirror_only()? {
        return Ok(Privacy {
            is_mirror: true,
            ..Privacy::default()
        });
    }
    let own = home.account()?;
    let is_hidden = mirrors::is_hidden(home)?;
    // A device without a grant has nothing to prove.
    let pass = Identity::load(home).map(|Identity { device, grant, .. }| {
        pass::sign(grant.get(), peer, |digest| device.sign_digest(digest))
    });
    let reader = home.store().read()?;
    let private = reader.private()?;
    let mut hosts = client::hosts(&reader)?;
    hosts.retain(|host| !host.leaving);

    let states = Roster::load(private, own)?.accounts().into_iter();
    let friends = BTreeSet::from_iter(
        states
            .filter(|(_, state)| *state == FriendState::Friends)
            .map(|(account, _)| account),
    );
    let mut tokens = Vec::new();
    for account in [own].into_iter().chain(friends.iter().copied()) {
        tokens.extend(
            private
                .feed_token(account)?
                .map(|token| (account, Token(token.key.0))),
        );
    }
    let mut pairs = Vec::new();
    for &friend in friends
        .iter()
        .filter(|one| tokens.iter().all(|(owner, _)| owner != *one))
    {
        let sent = private
            .recipients_of(friend)?
            .into_iter()
            .filter_map(|one| one.pair);
        let received = private.pair_keys(friend)?.into_iter().take(RECEIVED_PAIRS);
        pairs.extend(
            sent.chain(received)
                .map(|key| Token(key.derive(&[b"ourspace/pair-token/1"]))),
        );
    }
    let moves = successors::all(private)?.into_iter();
    let devices = OwnDevices::load(private, own)?;
    let peers = private.device_peers()?.into_iter();
    let approved = peers
        .filter(|(device, _)| devices.reads_messages(*device))
        .map(|(_, peer)| peer);
    let with_contacts = hosts
        .iter()
        .filter(|host| host.contacts)
        .map(|host| host.peer.clone());
    Ok(Privacy {
        trusted: approved.chain(with_contacts).collect(),
        pass: pass.unwrap_or_default(),
        friends,
        tokens,
        pairs,
        successors: moves
            .filter_map(|one| Some((one.successor?, one.account)))
            .collect(),

        is_hidden,
        unmirrored: match is_hidden {
            true => unmirrored(&reader, own, &hosts)?,
            false => BTreeSet::new(),
        },
        mirrors: hosts.into_iter().map(|host| host.peer).collect(),
        is_mirror: false,
    })
}

/// The accounts that the user follows or has a notice for, and that no mirror is asked to keep.
fn unmirrored(
    reader: &Reader<'_>,
    own: Account,
    hosts: &[Host],
) -> Result<BTreeSet<Account>, StoreError> {
    let follows = reader.follow_modes()?;
    let mut all = &follows.public | &follows.quiet;
    all.extend(
        reader
            .notice_recipients()?
            .into_iter()
            .map(|(account, _)| account),
    );
    for host in hosts.iter().filter(|host| host.is_active()) {
        for account in host.accounts(reader, own)?.0 {
            all.remove(&account);
        }
    }
    Ok(all)
}
