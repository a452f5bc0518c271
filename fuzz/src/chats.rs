//! Prekeys, the messages of groups, their operations and rosters of version 0.5, and the extension of packets.

use ourspace_e2ee::{
    Key,
    community::ChatMessage,
    group::{Entry, MAX_MEMBERS, Roster, SignedOperation},
    message::Packet,
    prekey,
};
use ourspace_protocol::account::Account;

const ACCOUNT: Account = Account([1; 20]);

/// Whatever parses survives a round trip, and a roster stays within its limit.
pub fn decode(bytes: &[u8]) {
    assert!(Entry::verify(bytes).is_err() || prekey::verify(bytes).is_err());
    drop(prekey::open_pairs(bytes, ACCOUNT, ACCOUNT, &Key([1; 32])));
    assert!(!ourspace_media::may_have_location(bytes) || bytes.len() > 2);
    if let Ok(message) = serde_json::from_slice::<ChatMessage>(bytes)
        && message.is_valid()
    {
        assert_eq!(message.header().event, message.text.is_empty());
    }
    if let Ok(operations) = serde_json::from_slice::<Vec<SignedOperation>>(bytes) {
        let roster = Roster::of(&operations);
        assert!(
            roster.members.len() <= MAX_MEMBERS
                && roster
                    .members
                    .keys()
                    .all(|one| !roster.former.contains_key(one))
        );
    }
    if let Ok(packet) = serde_json::from_slice::<Packet>(bytes) {
        assert_eq!(
            serde_json::from_slice(&serde_json::to_vec(&packet).unwrap_or_default()).ok(),
            Some(packet)
        );
    }
}
