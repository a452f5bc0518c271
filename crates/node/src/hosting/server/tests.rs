//! A mirror at its limits.

use ourspace_protocol::host::{Blob, MESSAGE_BYTES, alerts::Rules};
use tempfile::TempDir;

use super::*;

fn account(user: u8, feed: u8) -> Account {
    Account(std::array::from_fn(|at| [0xaa, user, feed][at % 3]))
}

fn mirror() -> (TempDir, Home) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("mirror");
    init(&path).unwrap();
    (folder, Home::open(&path).unwrap())
}

fn code(home: &Home) -> [u8; 16] {
    home.write(|writer| create_code(writer, None, 1)).unwrap().0
}

fn ask(home: &Home, user: u8, fill: impl FnOnce(&mut Request)) -> Result<bool, HostError> {
    let grant = Grant {
        account: account(user, 0),
        device: account(user, 0),
        encryption_key_hash: [0; 32],
        successor_hash: [0; 32],
        scope: String::new(),
        issued_at: 0,
        expires_at: 2,
        epoch: 0,
    };
    let mut request = Request::default();
    fill(&mut request);
    handle(home, &(request, grant), "peer", 1)
}

#[test]
fn a_mirror_admits_250_users_with_10_000_feeds_and_no_more() {
    let (_folder, home) = &mirror();
    let join = |user, secret| {
        ask(home, user, |request| request.pair = Some(secret))?;
        ask(home, user, |request| {
            request
                .accounts
                .extend((1..40).map(|feed| account(user, feed)))
        })
    };
    for user in 0..250 {
        join(user, code(home)).unwrap();
    }
    let last = code(home);
    assert!(matches!(
        join(250, last),
        Err(HostError::Refused(Refusal::Full))
    ));
    set_quota(home, account(0, 0), None, 1).unwrap();
    join(250, last).unwrap();
    assert_eq!(
        home.store().read().unwrap().follows().unwrap().len(),
        10_000
    );
}

#[test]
fn the_last_100_lookups_are_kept() {
    let (_folder, home) = &mirror();
    ask(home, 0, |request| request.pair = Some(code(home))).unwrap();
    for feed in 0..=100 {
        ask(home, 0, |request| {
            request.action = Some(Action::Resolve(account(1, feed)))
        })
        .unwrap();
    }
    let reader = home.store().read().unwrap();
    assert!(
        (0..=100)
            .filter(|feed| reader.follow(account(1, *feed)).unwrap().is_some())
            .eq(1..=100)
    );
}

#[test]
fn rules_for_600_senders_and_200_groups_fit_in_a_request() {
    let (_folder, home) = &mirror();
    ask(home, 0, |request| request.pair = Some(code(home))).unwrap();
    let is_accepted = |(senders, groups)| {
        let keys = |count| vec![Blob(vec![7; 32]); count];
        let senders = (0..senders)
            .map(u16::to_be_bytes)
            .map(|[high, low]| (account(high, low), keys(1)))
            .collect();
        let rules = Rules {
            version: Blob(random::<12>().unwrap().into()),
            senders,
            groups: keys(groups),
            ..Rules::default()
        };
        assert!(serde_json::to_vec(&rules).unwrap().len() < MESSAGE_BYTES * 3 / 4);
        ask(home, 0, |request| {
            request.action = Some(Action::Rules(rules))
        })
        .is_ok()
    };
    assert_eq!(
        [(600, 200), (601, 200), (600, 201)].map(is_accepted),
        [true, false, false]
    );
}

#[test]
fn the_operator_sees_500_open_reports() {
    let (_folder, home) = &mirror();
    let add = |writer: &Writer<'_>| {
        (0..501)
            .map(|_| writer.private().add_report("/@ada/", "Spam", 1))
            .collect::<Result<Vec<_>, _>>()
    };
    assert_eq!(home.store().write(add).unwrap()[499..], [true, false]);
    assert_eq!(status::status(home, None).unwrap().reports.len(), 500);
}
