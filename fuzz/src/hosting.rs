//! The parsers of always-on mirrors and of peer exchange.

use std::io::Cursor;

use ourspace_e2ee::{Key, link_keys};
use ourspace_node::recovery::backup::{for_phrase, index_increments};
use ourspace_protocol::{
    account::Account,
    host::{
        Blob, MAX_ACCOUNTS, PairingCode, Request, Response,
        backup::{DESCRIPTOR_BYTES, Descriptor, Query},
        call::{AnonymousCall, Reply, SignedCall},
        invitation::Preview,
        link::{Claim, LinkCode},
    },
    seams::is_public,
};

/// A pairing or link code, a web link, a backup's descriptor, a request, a call or a response.
pub fn host(bytes: &[u8]) {
    if let Ok(code) = String::from_utf8_lossy(bytes).parse::<PairingCode>() {
        assert_eq!(code.to_string().parse(), Ok(code));
    }
    if let Some((page, link)) = ourspace_protocol::link::in_url(&String::from_utf8_lossy(bytes))
        && let Ok(link) = link.parse::<ourspace_protocol::link::Link>()
    {
        assert!(
            link.on_page(page)
                .locations()
                .iter()
                .all(|url| url.len() <= 128)
        );
    }
    if let Some((request, _)) = Request::verify(bytes, ("device", "mirror")) {
        assert!(request.accounts.len() <= MAX_ACCOUNTS);
        assert!(Request::verify(bytes, ("other", "mirror")).is_none());
    }
    if let Ok(code) = String::from_utf8_lossy(bytes).parse::<LinkCode>() {
        assert_eq!(code.to_string().parse(), Ok(code));
    }
    if Claim::verify(bytes, ("device", "mirror")).is_some() {
        assert!(Claim::verify(bytes, ("other", "mirror")).is_none());
    }
    if Descriptor::verify(bytes).is_some() {
        assert!(bytes.len() <= DESCRIPTOR_BYTES);
    }
    if let query @ Some(_) = Query::verify(bytes, ("device", "mirror")) {
        assert_ne!(Query::verify(bytes, ("other", "mirror")), query);
    }
    if let Some(call) = AnonymousCall::decode(bytes) {
        assert!(AnonymousCall::decode(&call.encode()).is_some());
    }
    if SignedCall::verify(bytes, ("device", "mirror")).is_some() {
        assert!(SignedCall::verify(bytes, ("other", "mirror")).is_none());
    }
    if let Ok(reply) = serde_json::from_slice::<Reply>(bytes) {
        let again =
            serde_json::to_vec(&reply).and_then(|json| serde_json::from_slice::<Reply>(&json));
        assert!(again.is_ok());
    }
    if let Ok(preview) = serde_json::from_slice::<Preview>(bytes) {
        assert!(link_keys::open(&Key([1; 32]), &[], &preview.sealed.0).is_err());
    }
    if let Ok(response) = serde_json::from_slice::<Response>(bytes) {
        let again = serde_json::to_vec(&response).and_then(|json| serde_json::from_slice(&json));
        assert_eq!(again.ok(), Some(response));
    }
}

/// A mirror's log of increments or a backup file's header, in which nothing counts without the device's signature.
pub fn increments(bytes: &[u8]) {
    for file in [bytes, &[b"OurSpace backup\n\x83", bytes].concat()] {
        let header = for_phrase::read_header(file).ok();
        assert!(header.is_none_or(|(_, account)| account != Account([1; 20])));
    }
    let backup = Blob(vec![1; 32]);
    let found = index_increments(Cursor::new(bytes), Account([1; 20]), &backup);
    assert_eq!(
        found.ok().map(|all| all.len()),
        bytes.is_empty().then_some(0)
    );
}

/// A list of peers, which leads to few and public hosts.
pub fn peers(bytes: &[u8]) {
    let peers = ourspace_p2p::peer_list(bytes);
    assert!(peers.len() <= 8 && peers.iter().all(|peer| is_public(peer.ip())));
}

/// A TURN server's response, in which an attribute takes at least four bytes.
pub fn stun(bytes: &[u8]) {
    let count = ourspace_daemon::turn::attribute_count(bytes);
    assert!(count.is_none_or(|count| 20 + 4 * count <= bytes.len()));
}
