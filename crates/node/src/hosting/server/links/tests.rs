//! Tests of the limits of a mirror's links.

use super::*;

const NOW: Millis = 1_800_000_000_000;
const ISSUER: Account = Account([255; 20]);

fn account(number: u16) -> Account {
    let mut bytes = [0; 20];
    bytes[..2].copy_from_slice(&number.to_be_bytes());
    Account(bytes)
}

fn register(home: &Home, secret: u8, approve: bool) -> Result<Sync, HostError> {
    let new = Offer {
        id: sha256(&[secret; 16]),
        token: [7; 32],
        sealed: Blob(vec![1; 100]),
        uses: MAX_USES,
        expires: NOW + 1_000,
        approve,
    };
    let sync = Sync {
        id: new.id,
        token: new.token,
        applicants: true,
        ..Sync::default()
    };
    home.store()
        .write(|writer| offer(writer, ISSUER, new, NOW))?;
    Ok(sync)
}

fn log(home: &Home, call: &Sync) -> Log {
    match sync(home, call).unwrap() {
        Reply::Log(log) => log,
        _ => panic!("the mirror has no such link"),
    }
}

#[test]
fn a_flood_of_requests_spends_no_use_and_wakes_no_member() {
    let folder = tempfile::tempdir().unwrap();
    let home = &Home::open_or_make(folder.path()).unwrap();
    let call = register(home, 1, true).unwrap();
    let before = log(home, &call).version.log;
    let ask = |number| enter(home, account(number), [1; 16], &Blob::default(), NOW).unwrap();
    let replies = Vec::from_iter((0..150).map(ask));
    assert!(
        replies[..100]
            .iter()
            .all(|one| matches!(one, Reply::Pending(_)))
    );
    assert!(
        replies[100..]
            .iter()
            .all(|one| *one == Reply::Denied(Denial::TooManyRequests))
    );
    let state = log(home, &call);
    assert_eq!(
        (
            state.applicants.len(),
            state.admitted.len(),
            state.version.log
        ),
        (100, 0, before)
    );

    let decide = vec![(account(0), true), (account(1), false)];
    let stranger = Sync {
        token: [8; 32],
        decide: decide.clone(),
        ..call.clone()
    };
    assert_eq!(
        sync(home, &stranger).unwrap(),
        Reply::Denied(Denial::NotFound)
    );
    assert!(matches!(ask(0), Reply::Pending(_)));
    log(home, &Sync { decide, ..call });
    assert_eq!(ask(0), Reply::Admitted);
    assert_eq!(ask(1), Reply::Denied(Denial::Declined));
    assert!(matches!(ask(149), Reply::Pending(_)));
}

#[test]
fn a_link_has_at_most_1000_uses_and_a_user_200_links() {
    let folder = tempfile::tempdir().unwrap();
    let home = &Home::open_or_make(folder.path()).unwrap();
    for secret in 0..200 {
        register(home, secret, false).unwrap();
    }
    assert!(matches!(
        register(home, 200, false),
        Err(HostError::Refused(Refusal::Quota))
    ));
    let ask = |number| enter(home, account(number), [0; 16], &Blob::default(), NOW).unwrap();
    assert!(
        (0..1_000)
            .chain([0])
            .map(ask)
            .all(|one| matches!(one, Reply::Admitted))
    );
    assert_eq!(ask(1_000), Reply::Denied(Denial::UsedUp));
    // A link that is used up makes room.
    register(home, 200, false).unwrap();
}
