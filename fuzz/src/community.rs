//! The entries of communities, and the state that they give.

use ourspace_e2ee::community::{
    Body, Community, Content, Entry, FOUNDER, PublicKey, parse_plaintext,
};
use ourspace_protocol::{
    account::Account,
    host::community::{self, Call, Response, Subscription, Update},
};

const AUTHOR: Account = Account([1; 20]);

/// Whatever parses survives a round trip, and no set of entries lists a banned account as a member.
pub fn decode(bytes: &[u8]) {
    messages(bytes);
    let stored = Entry::of_stored(bytes);
    assert!(
        Entry::verify(bytes)
            .ok()
            .is_none_or(|entry| stored == Ok(entry))
    );
    if let Ok(content) = Content::parse(bytes, AUTHOR) {
        let json = serde_json::to_vec(&content).unwrap_or_default();
        assert_eq!(Content::parse(&json, AUTHOR), Ok(content));
    }
    // A setting is no member key.
    let outer = [Body::Setting {}, Body::member_key(PublicKey([0; 32]))];
    assert!(
        outer
            .iter()
            .any(|outer| parse_plaintext(bytes, outer).is_err())
    );
    let entries: Vec<Entry> = serde_json::from_slice(bytes).unwrap_or_default();
    let id = entries.first().map(|one| one.content.community);
    if let Some(state) = id.and_then(|id| Community::of(id, &entries)) {
        assert_eq!(
            state.appointments.get(&FOUNDER).map(|one| one.rank),
            Some(0)
        );
        assert!(
            state
                .members(&entries)
                .keys()
                .all(|one| !state.bans.contains_key(one))
        );
    }
}

/// The messages between a device and a holder.
fn messages(bytes: &[u8]) {
    if let Some(call) = Call::decode(bytes) {
        assert_eq!(Call::decode(&call.encode()).as_ref(), Some(&call));
        let is_valid = |peers| {
            call.proof
                .as_ref()
                .is_some_and(|proof| proof.verify(peers).is_some())
        };
        assert!(!is_valid(("device", "holder")) || !is_valid(("device", "other")));
    }
    let subscription: Option<Subscription> = community::decode(bytes);
    let response: Option<Response> = community::decode(bytes);
    let updates: Option<Vec<Update>> = community::decode(bytes);
    let all = (subscription, response, updates);
    assert_eq!(community::decode(&community::encode(&all)), Some(all));
}
