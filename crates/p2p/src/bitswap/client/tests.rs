use ourspace_protocol::dag::Codec;

use super::*;

fn block(n: u8) -> Block {
    Block::new(Codec::Raw, vec![n; 9])
}

/// A client with a session that asks peer 1 for the blocks 0, 1 and 2.
fn client() -> Client<u8> {
    let mut client = Client::new(Limits::default());
    give(&mut client, Input::Up(1));
    give(&mut client, Input::Open(7));
    give(&mut client, Input::Providers(7, vec![1]));
    let cids = (0..3).map(|n| block(n).cid()).collect();
    let effects = give(&mut client, Input::Want(7, cids, false));
    let [Effect::Send(1, entries, true)] = &effects[..] else {
        panic!("{effects:?}");
    };
    assert_eq!(entries.len(), 3);
    client
}

fn give(client: &mut Client<u8>, input: Input<u8>) -> Vec<Effect<u8>> {
    client.handle(input, Time::ZERO)
}

fn blocks(list: &[u8]) -> Received {
    Received {
        blocks: list.iter().map(|n| block(*n)).collect(),
        ..Received::default()
    }
}

#[test]
fn blocks_are_delivered_to_every_requesting_session() {
    let mut client = client();
    give(&mut client, Input::Open(8));
    give(&mut client, Input::Providers(8, vec![1]));
    // The block is already requested, so nothing is sent.
    let effects = give(&mut client, Input::Want(8, vec![block(1).cid()], false));
    assert!(effects.is_empty(), "{effects:?}");
    let effects = give(&mut client, Input::Received(1, blocks(&[1, 0])));
    let mut got: Vec<(Id, Arrival)> = Vec::new();
    for effect in effects {
        if let Effect::Deliver(id, arrival) = effect {
            got.push((id, arrival));
        }
    }
    let expected = [(7, 1), (7, 0), (8, 1)].map(|(id, n)| (id, Arrival::Block(block(n))));
    assert_eq!(got, expected);
}

#[test]
fn want_shared_with_another_session_is_not_canceled() {
    let mut client = client();
    give(&mut client, Input::Open(8));
    give(&mut client, Input::Providers(8, vec![1]));
    give(&mut client, Input::Want(8, vec![block(1).cid()], false));
    let effects = give(&mut client, Input::Close(7));
    let [Effect::Send(1, entries, false)] = &effects[..] else {
        panic!("{effects:?}");
    };
    assert_eq!(entries.len(), 2);
    assert!(entries.iter().all(|entry| entry.ask == Ask::Cancel));
    let effects = give(&mut client, Input::Close(8));
    assert_eq!(effects.len(), 2, "{effects:?}");
    assert!(matches!(effects[0], Effect::Need(1, false)));
}

#[test]
fn unsolicited_block_is_reported_and_its_sender_dropped() {
    let mut client = client();
    let effects = give(&mut client, Input::Received(1, blocks(&[99])));
    assert!(
        matches!(effects[0], Effect::Unasked(1, 9, true)),
        "{effects:?}"
    );
    assert!(matches!(effects[1], Effect::Search(7)), "{effects:?}");
    let effects = give(&mut client, Input::Received(2, blocks(&[99])));
    assert!(matches!(effects[..], [Effect::Unasked(2, 9, false)]));
}

#[test]
fn late_blocks_count_as_duplicates_not_as_unsolicited() {
    let mut client = client();
    give(&mut client, Input::Cancel(7, vec![block(0).cid()]));
    let effects = give(&mut client, Input::Received(1, blocks(&[0])));
    assert!(effects.is_empty(), "{effects:?}");
    assert_eq!(client.figures(7).unwrap().duplicates, 1);
    // Late blocks are tolerated after the session closes, too.
    give(&mut client, Input::Close(7));
    let effects = give(&mut client, Input::Received(1, blocks(&[1, 2])));
    assert!(effects.is_empty(), "{effects:?}");
    // But each only once.
    let effects = give(&mut client, Input::Received(1, blocks(&[1])));
    assert!(matches!(effects[..], [Effect::Unasked(1, 9, false)]));
}

#[test]
fn unanswered_wants_are_resent_to_the_only_provider() {
    let mut client = client();
    let ticks = (1..8).flat_map(|second| client.handle(Input::Tick, Time::from_secs(second)));
    let sent: Vec<Entry> = ticks
        .filter_map(|effect| match effect {
            Effect::Send(1, entries, _) => Some(entries),
            _ => None,
        })
        .flatten()
        .collect();
    let response = sent.iter().filter(|entry| entry.ask == Ask::Block);
    assert!(response.count() >= 2, "{sent:?}");
}

#[test]
fn lost_connection_is_redialed_and_wants_are_resent() {
    let mut client = client();
    let effects = give(&mut client, Input::Down(1));
    assert!(matches!(effects[..], [Effect::Dial(1)]), "{effects:?}");
    let effects = give(&mut client, Input::Up(1));
    let sent = effects.iter().find_map(|effect| match effect {
        Effect::Send(1, entries, true) => Some(entries.len()),
        _ => None,
    });
    assert_eq!(sent, Some(3), "{effects:?}");
}

#[test]
fn connection_failover_resends_wants_and_tolerates_duplicates() {
    let mut client = client();
    let effects = give(&mut client, Input::Moved(1));
    let [Effect::Send(1, entries, true)] = &effects[..] else {
        panic!("{effects:?}");
    };
    assert_eq!(entries.len(), 3);
    for _ in 0..2 {
        let effects = give(&mut client, Input::Received(1, blocks(&[0, 1, 2])));
        let lies = |effect: &Effect<u8>| matches!(effect, Effect::Unasked(..));
        assert!(!effects.iter().any(lies), "{effects:?}");
    }
    assert_eq!(client.figures(7).unwrap().duplicates, 3);
}

#[test]
fn media_waits_until_a_limited_circuit_is_replaced() {
    let mut client = Client::new(Limits::default());
    let mut request = |input| {
        let effects = client.handle(input, Time::ZERO);
        let sends = |effect: &&Effect<u8>| matches!(effect, Effect::Send(..));
        effects.iter().filter(sends).count()
    };
    let text = 1;
    let media = 2;
    for input in [
        Input::Limited(7, true),
        Input::Up(7),
        Input::Open(text),
        Input::Open(media),
        Input::Bulk(media),
        Input::Providers(text, vec![7]),
        Input::Providers(media, vec![7]),
    ] {
        request(input);
    }
    assert_eq!(request(Input::Want(text, vec![block(1).cid()], false)), 1);
    assert_eq!(request(Input::Want(media, vec![block(2).cid()], false)), 0);
    assert_eq!(request(Input::Limited(7, false)), 1);
}
