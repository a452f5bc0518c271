//! Verification beyond the published vectors: the requests to a mirror, manifests, contact entries and heads.

use ourspace_protocol::{
    contact::{Entry, PAYLOAD_BYTES},
    gittorrent::{
        manifest::{Manifest, Pack, VerifiedManifest},
        object::Id,
    },
    grant::SignedGrant,
    heads::Heads,
    host::{
        Action, Blob, Request,
        backup::{Descriptor, Part, Query},
        call::SignedCall,
        link::Claim,
    },
    record::{Record, SignedRecord},
    signature::{Scheme, Signature},
    succession::{Succession, successor_hash},
    time::MAX_MILLIS,
    verify::{Context, KnownGrants, Refusal, Verified, verify, verify_succession},
};
use ourspace_testkit::signing::{
    DAY, NOW, TestKey, grant, record, sign_grant, sign_record, sign_succession,
};

const PEERS: (&str, &str) = ("device", "mirror");
const OTHER_PEERS: (&str, &str) = ("device", "another mirror");
const CONTEXT: Context = Context {
    now: NOW,
    highest_epoch: 0,
};

fn grant_of(device: &str) -> SignedGrant {
    let wallet = TestKey::named("ada");
    sign_grant(grant(&wallet, &TestKey::named(device)), &wallet)
}

fn by(name: &str) -> impl FnOnce(&[u8; 32]) -> Signature {
    move |hash| TestKey::named(name).sign(hash)
}

#[test]
fn a_request_counts_for_its_device_and_mirror_and_names_at_most_500_accounts() {
    let grant = grant_of("phone");
    let request = |count| Request {
        accounts: vec![grant.grant.account; count],
        ..Request::default()
    };
    let verify = |count, signer, peers| {
        Request::verify(&request(count).sign(&grant, PEERS, by(signer)), peers)
    };
    assert_eq!(
        verify(500, "phone", PEERS),
        Some((request(500), grant.grant.clone()))
    );
    assert_eq!(verify(501, "phone", PEERS), None);
    assert_eq!(verify(1, "thief", PEERS), None);
    assert_eq!(verify(1, "phone", OTHER_PEERS), None);
    let call = SignedCall::List(true).sign(&grant, PEERS, by("phone"));
    assert_eq!(
        SignedCall::verify(&call, PEERS),
        Some((SignedCall::List(true), grant.grant))
    );
    assert_eq!(SignedCall::verify(&call, OTHER_PEERS), None);
}

#[test]
fn a_query_names_its_signer_and_a_claim_is_signed_by_its_device() {
    let [account, device] = ["ada", "phone"].map(|name| TestKey::named(name).address());
    let query = Query::default();
    assert_eq!(
        Query::verify(&query.sign(PEERS, by("ada")), PEERS),
        Some((query, account))
    );
    let claim = Claim {
        account,
        id: [1; 32],
        device,
        proof: [2; 32],
    };
    assert_eq!(Claim::verify(&claim.sign(PEERS, by("thief")), PEERS), None);
    assert_eq!(
        Claim::verify(&claim.sign(PEERS, by("phone")), PEERS),
        Some(claim)
    );
}

#[test]
fn a_descriptor_has_a_valid_date_and_at_most_2_048_bytes() {
    let grant = grant_of("phone");
    let sign = |created, letters| {
        let descriptor = Descriptor {
            created,
            size: 1,
            hash: Blob(vec![1; 32]),
            key: "a".repeat(letters),
            lineage: grant.grant.device,
            messages: 0,
            extends: None,
        };
        descriptor.sign(&grant, by("phone")).0
    };
    let room = 2_048 - sign(MAX_MILLIS, 0).len();
    let signed = [
        (MAX_MILLIS, room),
        (MAX_MILLIS, room + 1),
        (MAX_MILLIS + 1, 0),
    ];
    let is_valid =
        signed.map(|(created, letters)| Descriptor::verify(&sign(created, letters)).is_some());
    assert_eq!(is_valid, [true, false, false]);
}

#[test]
fn an_increment_gives_a_backup_only_its_date_and_messages() {
    let descriptor = |created, size, messages| Descriptor {
        created,
        size,
        hash: Blob(vec![1; 32]),
        key: String::new(),
        lineage: TestKey::named("phone").address(),
        messages,
        extends: None,
    };
    let backup = descriptor(1, 2, 3);
    assert_eq!(backup.clone().extended_by(None), backup);
    assert_eq!(
        backup.extended_by(Some(&descriptor(4, 5, 6))),
        descriptor(4, 2, 6)
    );
}

#[test]
fn a_succession_has_a_valid_date() {
    let account = TestKey::named("ada").address();
    let successor = TestKey::named("ada's successor");
    let salt = [1; 32];
    let commitment = successor_hash(&successor.address(), &salt);
    let refusals = [MAX_MILLIS, MAX_MILLIS + 1].map(|timestamp| {
        let succession = Succession {
            account,
            successor: successor.address(),
            salt,
            timestamp,
        };
        let signed = sign_succession(succession, Scheme::TypedData, &successor);
        verify_succession(&signed.to_bytes(), &account, &commitment, MAX_MILLIS).err()
    });
    assert_eq!(refusals, [None, Some(Refusal::NumberTooLarge)]);
}

#[test]
fn the_s_of_a_signature_is_at_most_half_the_group_order() {
    let hash = [1; 32];
    let mut signature = by("ada")(&hash);
    signature.0[32..48].copy_from_slice(&(u128::MAX / 2).to_be_bytes());
    let low_half = 0x5d57_6e73_57a4_501d_dfe9_2f46_681b_20a0_u128;
    let is_valid = [low_half, low_half + 1].map(|low| {
        signature.0[48..].copy_from_slice(&low.to_be_bytes());
        signature.public_key(&hash).is_ok()
    });
    assert_eq!(is_valid, [true, false]);
}

#[test]
fn a_contact_entry_is_at_most_a_day_ahead_and_lasts_30_days() {
    let owner = TestKey::named("ada");
    let entry = Entry::sign(&[1; 32], NOW, &[7; PAYLOAD_BYTES], &owner).unwrap();
    let clocks = [NOW - DAY - 1, NOW - DAY, NOW + 30 * DAY - 1, NOW + 30 * DAY];
    let is_valid = clocks.map(|now| Entry::verify(&[1; 32], &entry, now).is_ok());
    assert_eq!(is_valid, [false, true, true, false]);
}

fn signed_by(device: &str, parents: Vec<[u8; 32]>) -> SignedRecord {
    let record = Record {
        parents,
        ..record(&TestKey::named("ada"))
    };
    sign_record(record, Some(grant_of(device)), &TestKey::named(device))
}

fn head(device: &str, parents: Vec<[u8; 32]>) -> Verified<SignedRecord> {
    verify(
        &signed_by(device, parents).to_bytes(),
        CONTEXT,
        &mut KnownGrants::new(),
    )
    .unwrap()
}

#[test]
fn a_manifest_is_signed_by_a_device_of_its_account_and_does_not_start_in_the_future() {
    let record = signed_by("phone", Vec::new());
    let is_valid = |account: &str, signer: &str, grant: Option<&[u8]>, started| {
        let manifest = Manifest {
            started,
            deletions: 0,
            head: Id([1; 20]),
            packs: vec![Pack {
                commits: 1,
                objects: 1,
                bytes: 1,
                sha256: [2; 32],
                infohash: Id([3; 20]),
            }],
        };
        let signed = manifest.sign(&record, grant, |hash| Ok::<_, ()>(by(signer)(hash)));
        VerifiedManifest::verify(&signed.unwrap(), TestKey::named(account).address(), CONTEXT)
            .is_ok()
    };
    assert!(is_valid("ada", "phone", None, NOW + 300_000));
    assert!(is_valid(
        "ada",
        "laptop",
        Some(&grant_of("laptop").to_bytes()),
        NOW
    ));
    assert!(!is_valid("ada", "phone", None, NOW + 300_001));
    assert!(!is_valid("ada", "laptop", None, NOW));
    assert!(!is_valid("bea", "phone", None, NOW));
}

#[test]
fn remembered_records_excuse_no_other_signature() {
    let mut known = KnownGrants::with_records();
    let mut record = signed_by("phone", Vec::new());
    assert!(verify(&record.to_bytes(), CONTEXT, &mut known).is_ok());
    record.signature = by("thief")(&[1; 32]);
    for _ in 0..2 {
        let refusal = verify(&record.to_bytes(), CONTEXT, &mut known);
        assert_eq!(refusal, Err(Refusal::NotSignedBySigner));
    }
    assert_eq!(
        format!("{:?}", Signature([0; 64])),
        format!("0x{}", "0".repeat(128))
    );
}

#[test]
fn a_new_record_names_its_own_head_and_the_newest_that_it_includes() {
    let mut heads = Heads::new();
    assert!(heads.is_empty() && heads.newest().is_none());
    let mut all = ["a", "b", "c", "d", "e", "f"].map(|device| head(device, Vec::new()));
    all.sort_by_key(Verified::order);
    for one in &all {
        heads.insert(one.clone());
    }
    assert!(!heads.is_empty() && heads.newest() == all.last());
    let digests = all.each_ref().map(Verified::digest);
    let named = |included: &[[u8; 32]]| {
        let parents = heads.parents(all[0].signer(), included);
        assert!(parents.is_sorted());
        Vec::from_iter((0..6).filter(|at| parents.contains(&digests[*at])))
    };
    assert_eq!(named(&digests[2..3]), [0, 2]);
    assert_eq!(named(&digests), [0, 3, 4, 5]);
}

#[test]
fn a_head_stands_beside_another_unless_that_may_have_merged_it() {
    let [phone, laptop] = ["phone", "laptop"].map(|device| head(device, Vec::new()));
    let stands_beside = |other: &Verified<SignedRecord>| {
        let mut heads = Heads::new();
        heads.insert(phone.clone());
        heads.insert(other.clone());
        heads.stands_beside(phone.signer(), other)
    };
    assert!(stands_beside(&laptop));
    assert!(!stands_beside(&phone));
    assert!(!stands_beside(&head("laptop", vec![phone.digest()])));
    assert!(!stands_beside(&head(
        "laptop",
        Vec::from_iter((1..=4).map(|byte| [byte; 32]))
    )));
}

#[test]
fn a_backups_bytes_follow_the_json_of_its_request() {
    let part = Part {
        descriptor: Blob(vec![0, 1, 0]),
        offset: 7,
        data: Blob(vec![0; 3_000]),
        requested: true,
    };
    let request = Request {
        action: Some(Action::Backup(part)),
        ..Request::default()
    };
    let grant = grant_of("phone");
    let mut signed = request.sign(&grant, PEERS, by("phone"));
    assert!(signed.len() < 3_500);
    assert_eq!(
        Request::verify(&signed, PEERS),
        Some((request, grant.grant))
    );
    signed.pop();
    assert_eq!(Request::verify(&signed, PEERS), None);
}
