//! Outboxes, hints, erased slots, and which of two versions of a record counts.

use ourspace_e2ee::{
    Invalid, Key, Type,
    call::{self, Sdp},
    chat::{self, DirectMessage},
    contact::{Hasher, Topic},
    details::{Details, Event, Waveform},
    envelope,
    group::Payload,
    invitation::Ticket,
    link_keys::ShortSecret,
    message::{AudienceId, Group, Membership, Message, Packet, Preference, Status},
    prekey, share,
};

use crate::samples::{ACCOUNT, ID, MESSAGE, person, rng};

#[test]
fn an_outbox_ends_at_a_zero_length() {
    let envelopes = [vec![1; 3], vec![2; 4_100]];
    let mut padded = chat::pack(&envelopes);
    padded.resize(8_192, 0);
    assert_eq!(chat::unpack(&padded).unwrap(), envelopes);
    assert_eq!(chat::pack(&envelopes[..1]), [6, 0, 3, 1, 1, 1]);
    assert_eq!(chat::unpack(&[6, 0, 2, 1]), Err(Invalid::Format));
}

#[test]
fn a_payload_names_its_type() {
    assert_eq!(Type::of(&[3, 9]), Some(Type::Envelope));
    assert_eq!((Type::of(&[]), Type::of(&[0])), (None, None));
}

fn keys(range: std::ops::Range<u16>) -> Vec<Key> {
    Vec::from_iter(range.map(|at| Key(Key([0; 32]).derive(&[&at.to_be_bytes()]))))
}

fn seal(pairs: &[Key], hints: &[Key]) -> Vec<u8> {
    let device = person("ada").device;
    let place = (ACCOUNT, ID);
    envelope::seal_with_hints(
        &Message::default(),
        pairs,
        hints,
        place,
        &device,
        &mut rng(),
    )
    .unwrap()
}

#[test]
fn a_hint_is_found_but_opens_nothing() {
    let pairs = keys(0..10);
    let hints = keys(10..17);
    let payload = seal(&pairs, &hints);
    assert_eq!(payload[17..19], [0, 64]);
    assert_eq!(envelope::salt(&payload).unwrap(), &payload[1..17]);
    assert!(
        hints
            .iter()
            .all(|hint| envelope::find_slot(&payload, hint).is_some())
    );
    assert_eq!(envelope::find_slot(&payload, &Key([9; 32])), None);
    let opened = envelope::open(&payload, &hints, (ACCOUNT, ID));
    assert_eq!(opened, Err(Invalid::Authentication));
    assert_eq!(seal(&pairs, &hints[..6])[17..19], [0, 16]);
}

#[test]
fn hints_never_make_more_than_256_slots() {
    let hints = keys(300..310);
    let payload = seal(&keys(0..250), &hints);
    assert_eq!(payload[17..19], [1, 0]);
    let found = hints
        .iter()
        .filter_map(|hint| envelope::find_slot(&payload, hint));
    assert_eq!(found.count(), 6);
}

#[test]
fn an_erased_slot_locks_out_only_its_reader() {
    let pairs = keys(0..16);
    let mut payload = seal(&pairs, &[]);
    let before = payload.clone();
    let at = envelope::find_slot(&payload, &pairs[3]).unwrap();
    envelope::erase_slot(&mut payload, at, &mut rng());
    let erased = 19 + at * 56 + 4..19 + (at + 1) * 56;
    assert_eq!(payload[..erased.start], before[..erased.start]);
    assert_eq!(payload[erased.end..], before[erased.end..]);
    for (number, pair) in pairs.chunks(1).enumerate() {
        let opened = envelope::open(&payload, pair, (ACCOUNT, ID)).unwrap();
        assert_eq!(opened.is_none(), number == 3);
    }
}

#[test]
fn a_call_has_a_hint_key_of_its_own() {
    let direct = Key([1; 32]);
    let expected = Key(direct.derive(&[b"ourspace/call-hint/1"]));
    assert_eq!(call::hint_key(&direct), expected);
}

#[test]
fn a_prekey_reveals_its_devices_signing_key() {
    let ada = person("ada");
    let payload = prekey::sign(&ada.secret, 1, (&ada.grant, &ada.device)).unwrap();
    let digest = [5; 32];
    let expected = ada.device.sign(&digest).public_key(&digest);
    assert_eq!(prekey::signing_key(&payload).unwrap(), expected.unwrap());
}

#[test]
fn an_empty_more_key_is_left_out_of_a_packet() {
    let mut packet = Packet::new(ACCOUNT);
    assert!(serde_json::to_value(&packet).unwrap().get("more").is_none());
    packet.more.prekey = vec![1];
    assert_eq!(
        serde_json::to_value(&packet).unwrap()["more"]["prekey"],
        "AQ"
    );
}

#[test]
fn a_waveform_is_read_as_it_is_written() {
    let text = format!("61-{}", "0f".repeat(32));
    assert_eq!(text.parse::<Waveform>().unwrap().to_string(), text);
    assert!(text[..text.len() - 2].parse::<Waveform>().is_err());
}

#[test]
fn an_event_names_its_target() {
    let target = |event| {
        Details {
            event,
            ..Details::default()
        }
        .target()
    };
    assert_eq!(
        target(Some(Event::Delete { target: MESSAGE })),
        Some(MESSAGE)
    );
    assert_eq!(target(Some(Event::Timer { seconds: 1 })), None);
}

/// Asserts that each version supersedes exactly those before it.
#[track_caller]
fn assert_order<T>(versions: &[T], supersedes: fn(&T, &T) -> bool) {
    for (new_at, new) in versions.iter().enumerate() {
        for (old_at, old) in versions.iter().enumerate() {
            assert_eq!(
                supersedes(new, old),
                new_at > old_at,
                "{new_at} and {old_at}"
            );
        }
    }
}

#[test]
fn an_ending_beats_a_concurrent_friendship_or_membership() {
    let status = |(since, active, ack)| Status {
        account: ACCOUNT,
        since,
        ack,
        active,
    };
    let versions = [(1, true, 0), (1, true, 5), (1, false, 0), (2, true, 0)];
    assert_order(&versions.map(status), Status::supersedes);
    let membership = |(active, since, changed, devices)| Membership {
        audience: AudienceId::FRIENDS,
        account: ACCOUNT,
        active,
        history: false,
        since,
        changed,
        ended: 0,
        devices: vec![ACCOUNT; devices],
    };
    let versions = [
        (true, 2, 2, 1),
        (true, 2, 2, 0),
        (true, 2, 9, 1),
        (false, 1, 2, 1),
        (true, 3, 3, 1),
    ];
    assert_order(&versions.map(membership), Membership::supersedes);
}

#[test]
fn the_later_preference_or_group_counts_and_ties_have_one_winner() {
    let preference = |(version, value): (_, Option<&str>)| Preference {
        key: "key".to_owned(),
        value: value.map(str::to_owned),
        version,
    };
    let versions = [(1, None), (1, Some("b")), (2, Some("a"))];
    assert_order(&versions.map(preference), Preference::supersedes);
    let group = |(changed, deleted, name): (_, _, &str)| Group {
        id: AudienceId::FRIENDS,
        name: name.to_owned(),
        deleted,
        changed,
    };
    let versions = [
        (1, false, "a"),
        (1, false, "b"),
        (1, true, "a"),
        (2, false, "a"),
    ];
    assert_order(&versions.map(group), Group::supersedes);
}

#[test]
fn debug_output_names_the_type_and_hides_the_content() {
    let message = DirectMessage {
        id: MESSAGE,
        from: ACCOUNT,
        to: ACCOUNT,
        date: 0,
        text: "secret".to_owned(),
        file: None,
    };
    assert_eq!(
        format!("{message:?}"),
        format!("DirectMessage({MESSAGE:?})")
    );
    let shares = share::split((ACCOUNT, &[0; 32]), &[1; 32], (2, 2), &mut rng()).unwrap();
    assert_eq!(format!("{:?}", shares[0]), format!("Share({ACCOUNT})"));
    let hidden: [(&dyn std::fmt::Debug, _); 7] = [
        (&Sdp("secret".to_owned()), "Sdp"),
        (&Event::Unknown, "Event"),
        (&Payload(vec![1]), "Payload"),
        (&Ticket::new(&[1; 32], 0, [2; 6]), "Ticket"),
        (&ShortSecret([1; 16]), "ShortSecret"),
        (&Topic::Public("secret"), "Topic"),
        (&Hasher::new().unwrap(), "Hasher"),
    ];
    for (value, name) in hidden {
        assert_eq!(format!("{value:?}"), format!("{name}(..)"));
    }
}
