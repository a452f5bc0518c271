//! What GitTorrent's peers send.

use ourspace_protocol::{
    account::Account,
    gittorrent::{
        delta,
        manifest::VerifiedManifest,
        object::{Commit, Kind, encode_tree, is_allowed, parse_tree},
        request::Request,
    },
    time::MAX_MILLIS,
    verify::Context,
};

/// Splits off the account that the corpora's files start with.
fn account(bytes: &[u8]) -> (Account, &[u8]) {
    let (account, rest) = bytes.split_first_chunk().unwrap_or((&[0; 20], bytes));
    (Account(*account), rest)
}

/// An account, then a manifest.
pub fn manifest(bytes: &[u8]) {
    let (account, bytes) = account(bytes);
    let context = Context {
        now: MAX_MILLIS,
        highest_epoch: 0,
    };
    if let Ok(manifest) = VerifiedManifest::verify(bytes, account, context) {
        let ends = manifest
            .get()
            .placed()
            .map(|(start, pack)| start + pack.bytes);
        assert_eq!(ends.last(), Some(manifest.get().bytes()));
    }
}

/// An account, then the pack entries of a history.
pub fn entries(bytes: &[u8]) {
    let (account, bytes) = account(bytes);
    drop(ourspace_node::sync::gittorrent::last_commit(bytes, account));
}

/// An account, then an inflated commit, root tree or delta. A delta's base is 4 KiB of zeros.
pub fn object(bytes: &[u8]) {
    let (account, bytes) = account(bytes);
    if let Ok(commit) = Commit::parse(bytes, account) {
        assert_eq!(commit.to_bytes(account), bytes);
    }
    if let Ok(mut entries) = parse_tree(bytes, "") {
        assert!(
            entries
                .iter()
                .all(|it| it.kind != Kind::Commit && is_allowed(it.name, it.kind))
        );
        assert_eq!(encode_tree(&mut entries), bytes);
    }
    let base = [0; 4096];
    if let Ok(target) = delta::apply(&base, bytes, 1 << 16) {
        assert_eq!(
            delta::apply(&base, &delta::encode(&base, &target), 1 << 16),
            Ok(target)
        );
    }
}

/// A request to the record service.
pub fn request(bytes: &[u8]) {
    if let Ok(request) = Request::from_bytes(bytes) {
        assert_eq!(request.to_bytes(), bytes);
    }
}
