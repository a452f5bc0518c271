//! The vectors of the entries that groups, chats inside a community and successors add.

use ourspace_e2ee::community::{Admission, Body, Content, Parent};
use ourspace_protocol::{
    signature::Scheme,
    succession::{Succession, claim, successor_hash},
};
use ourspace_testkit::{
    communities::{Cast, Draft, SALT, wallet},
    signing::{NOW, grant, sign_grant, sign_succession},
};

use crate::community_vectors::Case;

/// A claim that the first person has moved to the second, with the salt that the grant commits to.
fn proof(cast: &Cast, committed: [u8; 32]) -> Vec<u8> {
    let [account, successor] = [cast.accounts[0], cast.accounts[1]];
    let succession = Succession {
        account,
        successor,
        salt: [9; 32],
        timestamp: NOW,
    };
    let mut grant = grant(&wallet(0), &wallet(2));
    grant.successor_hash = successor_hash(&successor, &committed);
    let statement = sign_succession(succession, Scheme::TypedData, &wallet(1));
    claim(&statement, Some(&sign_grant(grant, &wallet(0))))
}

fn moves(cast: &Cast) -> Vec<Case> {
    let account = cast.accounts[0];
    let succeed = |author, holder, committed| {
        let pass = Some(cast.pass(holder, 0));
        let proof = proof(cast, committed);
        cast.draft(
            author,
            Body::Succeed {
                account,
                proof,
                pass,
                salt: Some(SALT),
                public: None,
            },
        )
    };
    let retire = |account| {
        cast.draft(
            1,
            Body::Retire {
                account,
                proof: proof(cast, [9; 32]),
                keep: vec![SALT],
            },
        )
    };
    vec![
        ("successor", "valid", succeed(1, 0, [9; 32])),
        (
            "someone else as the successor",
            "content",
            succeed(2, 0, [9; 32]),
        ),
        (
            "successor with their own pass",
            "content",
            succeed(1, 1, [9; 32]),
        ),
        (
            "successor without a commitment",
            "content",
            succeed(1, 0, [8; 32]),
        ),
        ("retirement", "valid", retire(account)),
        (
            "retirement of another account",
            "content",
            retire(cast.accounts[2]),
        ),
    ]
}

fn chats(cast: &Cast) -> Vec<Case> {
    let parent = Parent {
        id: cast.id,
        admission: Admission::Open,
        pass: Some(cast.pass(0, 0)),
        salt: Some(SALT),
    };
    let id = parent.chat_id(cast.accounts[0], SALT);
    let create = |parent| {
        let body = Body::Create {
            salt: SALT,
            psk: None,
            no_history: true,
        };
        let content = Content {
            parent: Some(Box::new(parent)),
            ..Content::new(id, body)
        };
        Draft {
            content,
            ..cast.creation()
        }
    };
    let listing = |name: &str| {
        cast.draft(
            0,
            Body::Chat {
                id,
                name: name.to_owned(),
                everyone: true,
            },
        )
    };
    let expel = Body::Expel {
        account: cast.accounts[1],
        ends: vec![SALT],
        cause: SALT,
    };
    vec![
        ("chat in a community", "valid", create(parent)),
        (
            "chat with another admission",
            "content",
            create(Parent {
                admission: Admission::Everyone,
                ..parent
            }),
        ),
        (
            "chat with another's pass",
            "content",
            create(Parent {
                pass: Some(cast.pass(1, 0)),
                ..parent
            }),
        ),
        ("listing", "valid", listing("Altos")),
        ("listing with two lines", "content", listing("Al\ntos")),
        ("expulsion", "valid", cast.draft(0, expel)),
    ]
}

pub(crate) fn cases(cast: &Cast) -> Vec<Case> {
    let group = Cast::of_group();
    let account = cast.accounts[1];
    let timer = |seconds| group.draft(0, Body::Timer { seconds });
    let own = vec![
        ("group", "valid", group.creation()),
        (
            "addition",
            "valid",
            group.draft(
                0,
                Body::Add {
                    accounts: vec![account],
                    salt: SALT,
                },
            ),
        ),
        (
            "handover",
            "valid",
            group.draft(
                0,
                Body::Handover {
                    account,
                    salt: Some(SALT),
                },
            ),
        ),
        ("claim", "valid", group.draft(1, Body::Claim {})),
        ("timer of 28 days", "valid", timer(2_419_200)),
        ("longer timer", "content", timer(2_419_201)),
    ];
    [own, chats(cast), moves(cast)].concat()
}
