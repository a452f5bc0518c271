//! Searches for unavailable blocks terminate, whatever lookups and providers report.

use ourspace_protocol::dag::Codec;

use super::*;

fn cid() -> Cid {
    Cid::of(Codec::Raw, b"wanted")
}

/// Feeds an input to the session and returns its effects.
fn after(session: &mut Session<u8>, input: Input<u8>) -> Vec<Effect<u8>> {
    session.handle(input, Duration::from_secs(1))
}

#[test]
fn unreachable_provider_is_dialed_once() {
    let mut session = Session::new(Limits::default());
    assert_eq!(
        after(&mut session, Input::Want(vec![cid()])),
        [Effect::Search]
    );
    let named = || Input::Providers(vec![(1, false)]);
    assert_eq!(after(&mut session, named()), [Effect::Dial(1)]);
    assert_eq!(after(&mut session, Input::Unusable(1)), [Effect::Search]);
    assert_eq!(after(&mut session, named()), []);
    let over = after(&mut session, Input::SearchOver);
    assert_eq!(over, [Effect::Missing(cid())]);
    // The provider is used again once it reconnects.
    after(&mut session, Input::Want(vec![cid()]));
    let back = after(&mut session, Input::Providers(vec![(1, true)]));
    assert_eq!(back, [Effect::Ask(1, cid(), false)]);
}

#[test]
fn peer_alternating_have_and_dont_have_is_trusted_once() {
    let mut session = Session::new(Limits::default());
    after(&mut session, Input::Providers(vec![(1, true)]));
    after(&mut session, Input::Want(vec![cid()]));
    let says = |here| Input::Presences(1, vec![(cid(), here)]);
    let mut searches = 0;
    for _ in 0..10 {
        for here in [false, true] {
            let effects = after(&mut session, says(here));
            searches += effects.iter().filter(|one| **one == Effect::Search).count();
        }
    }
    assert_eq!(searches, 2);
    let over = after(&mut session, Input::SearchOver);
    assert!(over.contains(&Effect::Missing(cid())), "{over:?}");
}
