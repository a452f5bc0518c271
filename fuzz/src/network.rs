//! Fuzz targets for data received from peers.

use ourspace_e2ee::{invitation::Invitation, link_keys::ShortLink};
use ourspace_p2p::bitswap::{
    message::{Message, Version},
    messages_of,
};
use ourspace_protocol::{
    link::{self, Link},
    machine::rows::{self, Room, Rows, Situation},
    message,
    onion::Onion,
    time::MAX_MILLIS,
};

/// A Bitswap message without its length prefix.
pub fn bitswap(bytes: &[u8]) {
    let Ok(message) = Message::decode(bytes.to_vec().into()) else {
        return;
    };
    let again = read_back(&message, Version::V1_2);
    let foreign = 0;
    assert_eq!(
        again,
        Some(Message {
            foreign,
            ..message.clone()
        }),
        "one message, two readings"
    );
    for version in [Version::V1_0, Version::V1_1] {
        assert!(
            read_back(&message, version).is_some(),
            "written and not read"
        );
    }
}

fn read_back(message: &Message, version: Version) -> Option<Message> {
    let bytes = message.encode(version).concat();
    // Skip the varint length prefix, whose last byte has no continuation bit.
    let start = bytes.iter().position(|byte| byte & 0x80 == 0)? + 1;
    Message::decode(bytes.get(start..)?.to_vec().into()).ok()
}

/// A Bitswap stream of length-prefixed messages.
pub fn messages(bytes: &[u8]) {
    let all = messages_of(bytes);
    let again: Vec<u8> = all
        .iter()
        .flat_map(|one| one.encode(Version::V1_2).concat())
        .collect();
    let foreign = 0;
    let known = |one: Message| Message { foreign, ..one };
    let all: Vec<Message> = all.into_iter().map(known).collect();
    assert_eq!(messages_of(&again), all, "some messages, two readings");
}

/// A peer protocol stream of length-prefixed frames.
pub fn frames(bytes: &[u8]) {
    let Ok(frames) = ourspace_p2p::frames(bytes) else {
        return;
    };
    let mut again = Vec::new();
    for frame in &frames {
        let mut length = frame.len();
        while length >= 0x80 {
            again.push(0x80 | (length & 0x7f) as u8);
            length >>= 7;
        }
        again.push(length as u8);
        again.extend(frame);
    }
    assert_eq!(again, bytes, "some frames, two spellings");
}

/// A `_dnsaddr` TXT record, and the same text as an address that a user types.
pub fn dnsaddr(bytes: &[u8]) {
    if let Some(address) = ourspace_p2p::dnsaddr_record(bytes) {
        let again = ourspace_p2p::dnsaddr_record(format!("dnsaddr={address}").as_bytes());
        assert_eq!(again, Some(address), "written and not read");
    }
    let text = String::from_utf8_lossy(bytes.strip_prefix(b"dnsaddr=").unwrap_or(bytes));
    for address in ourspace_p2p::external_addresses(&text, 4011).unwrap_or_default() {
        assert!(ourspace_p2p::check_address(&address).is_ok(), "{address}");
    }
}

/// A URL that may name an onion service.
pub fn onion(bytes: &[u8]) {
    if let Ok(Some(onion)) = Onion::of_url(&String::from_utf8_lossy(bytes)) {
        assert_eq!(Onion::of_url(&onion.url()), Ok(Some(onion)));
    }
}

/// The response of a DNS over HTTPS resolver.
pub fn doh(bytes: &[u8]) {
    assert!(ourspace_dns::doh_texts(bytes).unwrap_or_default().len() <= 32);
}

/// A DHT request or response, of which at most 40 nodes with 8 addresses each are taken.
pub fn kademlia(bytes: &[u8]) {
    let message = ourspace_p2p::first_dht_message(bytes);
    assert!(message.is_none_or(|(_, addresses)| addresses <= 320));
}

/// A request for a range of a block, or the response.
pub fn range(bytes: &[u8]) {
    if let Some(length) = ourspace_p2p::first_range(bytes) {
        assert!(length <= 32 << 10 && length + 8 <= bytes.len());
    }
}

/// A message between nodes.
pub fn message(bytes: &[u8]) {
    if let Ok(hint) = message::returned::Returned::from_bytes(bytes) {
        assert_eq!(hint.to_bytes(), bytes, "one hint, two spellings");
    }
    if let Ok(ack) = message::ack::Ack::from_bytes(bytes) {
        assert_eq!(ack.to_bytes(), bytes, "one acknowledgment, two spellings");
    }
    if let Ok(proof) = message::proof::Proof::from_bytes(bytes) {
        assert_eq!(proof.to_bytes(), bytes, "one proof, two spellings");
        assert_eq!(ourspace_protocol::host::pass::verify(&proof.pass, ""), None);
    }
    if let Ok(referral) = message::referral::Referral::from_bytes(bytes) {
        assert_eq!(referral.to_bytes(), bytes, "one referral, two spellings");
    }
    if let Ok(message) = ourspace_protocol::thread_sync::Message::from_bytes(bytes) {
        assert_eq!(message.to_bytes(), bytes, "one message, two spellings");
    }
    if let Ok(message) = message::Message::from_bytes(bytes) {
        assert_eq!(message.to_bytes(), bytes, "one message, two spellings");
    }
}

/// A DHT entry. Once accepted, it must read back as the same entry.
pub fn row(bytes: &[u8]) {
    let Some((first, rest)) = bytes.split_first_chunk::<20>() else {
        return;
    };
    let key = rows::key_of(ourspace_protocol::account::Account(*first));
    let situation = Situation {
        now: MAX_MILLIS,
        nearer: 0,
        followed: false,
    };
    let mut holder = Rows::new([0; 32], Room::default());
    let mut gone = Vec::new();
    if holder.put(key, rest, situation, &mut gone).is_ok() {
        let kept = holder.get(&key).map(<[u8]>::to_vec).unwrap_or_default();
        let again = holder.put(key, &kept, situation, &mut gone);
        assert_eq!(again, Ok(rows::Put::Known), "a row that is not itself");
    }
}

/// An invite link or an invitation, which must round-trip.
pub fn link(bytes: &[u8]) {
    let Ok(text) = core::str::from_utf8(bytes) else {
        return;
    };
    if let Some(found) = Invitation::find(text) {
        assert_eq!(
            Invitation::find(&found.encode()).map(|again| again.ticket),
            Some(found.ticket)
        );
    }
    if let Some(short) = ShortLink::find(text) {
        assert_eq!(ShortLink::find(&short.encode()), Some(short));
    }
    if let Ok(link) = text.parse::<Link>() {
        let again = link.to_string();
        assert!(again.len() <= link::BYTES && link.peers().len() <= link::PEERS);
        assert_eq!(again.parse(), Ok(link), "one link, two readings");
    }
}
