//! A successor, or a restored device, gets an account's communities and groups back.

use std::sync::Arc;

use ourspace_e2ee::{
    community::{Body, Content, Presence},
    group::{GroupId, Pass},
    invitation::Invitation,
};
use ourspace_node::{Home, api};
use ourspace_protocol::{
    grant::SignedGrant,
    host::{
        Blob,
        community::{Action, Call, Rejection},
        invitation::Denial,
    },
    signature::Scheme,
    succession::{Succession, claim, successor_hash},
    time::Millis,
};
use ourspace_testkit::signing::{NOW, TestKey, grant, sign_grant, sign_succession};
use ourspace_wallet::SecretKey;
use serde_json::json;

use super::{
    private,
    public::{self, community, join, link, post, reaches, show},
    scale::Clock,
};
use crate::{
    chain::{list, text},
    invitations::links::{self, open, person},
    messages::{chats, direct::without_tox},
    mirrors::hosting::{code, mirror},
    nodes::{Node, until},
    owner::{Phrases, beside, vault_has},
    tox::{last, send},
};

fn founder() -> (Phrases, Node) {
    let (phrases, shell) = Phrases::create();
    (phrases, without_tox(shell))
}

#[test]
fn a_successor_keeps_memberships_and_rank_and_the_old_key_loses_them() {
    let mirror = mirror();
    let (phrases, stolen) = founder();
    stolen
        .shell
        .run(&["host", "add", &code(&mirror.shell)])
        .ok();
    stolen.shell.run(&["profile", "--name", "Ada"]).ok();
    let bea = person("Bea");
    let all = [private::found(&stolen), public::found(&stolen)];
    for id in &all {
        join(&bea, &link(&stolen, id));
        post(&stolen, id, "Before");
        show(&[&bea], id, &["Before"]);
    }
    let group = &links::choir(&stolen);
    open(
        &bea,
        "accept",
        &links::create(&stolen, &["--group", group])["url"],
    );
    chats::agree(&[&stolen, &bea]);

    // Bea does not follow the old account.
    let ada = beside(phrases.recover().1, &mirror);
    for id in &all {
        reaches(&bea, id, "moderators", &json!([ada.account]));
        reaches(&stolen, id, "state", &json!("banned"));
        show(&[&ada], id, &["Before"]);
        post(&ada, id, "After");
        show(&[&ada, &bea], id, &["Before", "After"]);
        stolen
            .shell
            .run(&["community", "ban", id, &bea.account])
            .refused(1);
        reaches(&ada, id, "banned", &json!([]));
        chats::refuses(
            &ada.shell,
            &["community", "unban", id, &stolen.account],
            "has moved",
        );
    }
    chats::agree(&[&ada, &bea]);
    let lines = bea.shell.run(&["message", "events", group]).out;
    assert!(
        lines.contains("moved to a new account") && !lines.contains("was removed"),
        "{lines}"
    );
    let members = chats::group(&bea)["members"].clone();
    let successor = list(&members)
        .iter()
        .find(|member| member["account"] == ada.account);
    assert_eq!(successor.unwrap()["display_name"], "Ada");
    assert_eq!(chats::group(&bea)["owner"], ada.account);
    send(&ada, group, "It's me again");
    until("the message", || {
        last(&bea, group)["text"] == "It's me again"
    });
    until("the removal", || {
        chats::group(&stolen)["state"] == "removed"
    });
    until("the name", || {
        chats::group(&ada)["name"] == chats::group(&bea)["name"]
    });
    show(&[&stolen], &all[0], &["Before"]);
}

/// A member whose phrase is stolen, and the successors that its owner and the thief have committed to.
struct Theft {
    id: GroupId,
    pass: Pass,
    member: TestKey,
}

impl Theft {
    fn grant(&self, successor: &TestKey) -> SignedGrant {
        let mut grant = grant(&self.member, &self.member);
        grant.successor_hash = successor_hash(&successor.address(), &[1; 32]);
        sign_grant(grant, &self.member)
    }

    /// An entry of the member's, under a grant that commits to a successor.
    fn entry(&self, successor: &TestKey, date: Millis) -> Blob {
        let body = Body::Member {
            name: String::new(),
            presence: Presence::Shown,
        };
        let content = Content {
            pass: Some(self.pass),
            ..Content::new(self.id, body)
        };
        Blob(
            content
                .sign(date, &self.grant(successor), &self.member)
                .unwrap(),
        )
    }

    fn succession(&self, successor: &TestKey) -> Blob {
        let account = self.member.address();
        let succession = Succession {
            account,
            successor: successor.address(),
            salt: [1; 32],
            timestamp: NOW,
        };
        let statement = sign_succession(succession, Scheme::TypedData, successor);
        let proof = claim(&statement, Some(&self.grant(successor)));
        let body = Body::Succeed {
            account,
            proof,
            pass: Some(self.pass),
            salt: None,
            public: None,
        };
        let grant = sign_grant(grant(successor, successor), successor);
        Blob(
            Content::new(self.id, body)
                .sign(NOW, &grant, successor)
                .unwrap(),
        )
    }
}

#[test]
fn a_thiefs_successor_inherits_nothing_even_if_it_comes_first_and_backdates() {
    let mut ada = person("Ada");
    let link = links::create(&ada, &["--community", &public::found(&ada)]);
    ada.stop();
    let invitation = Invitation::find(text(&link["link"])).unwrap();
    let id = invitation.group.as_ref().unwrap().0;
    let [member, owners, thiefs] = ["member", "owner's", "thief's"].map(TestKey::named);
    let link_key = SecretKey::from_bytes(&invitation.ticket.link_key().0).unwrap();
    let pass = Pass::new(&link_key, id, member.address(), 0).unwrap();
    let theft = Theft { id, pass, member };
    let now = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap();
    let home = Arc::new(Home::open(&ada.shell.home()).unwrap());
    let holder = api::Node::new(home, Arc::new(Clock(now))).unwrap();
    let call = |action| {
        let call = Call {
            id: id.0,
            proof: None,
            action,
        };
        let response = holder.communities().serve(("", ""), &call).unwrap();
        (response.rejection, response.denial)
    };
    for entry in [theft.entry(&owners, now), theft.entry(&thiefs, 1)] {
        assert_eq!(call(Action::Put(vec![entry])), (None, None));
    }
    let rival = theft.succession(&thiefs);
    assert_eq!(
        call(Action::Join(rival.clone())),
        (None, Some(Denial::Declined))
    );
    assert_eq!(
        call(Action::Put(vec![rival])),
        (Some(Rejection::Refused), None)
    );
    assert_eq!(call(Action::Join(theft.succession(&owners))), (None, None));
}

#[test]
fn a_recovery_on_the_same_computer_finds_members_without_a_mirror() {
    let (phrases, mut ada) = founder();
    let bea = person("Bea");
    let id = &private::found(&ada);
    join(&bea, &link(&ada, id));
    post(&bea, id, "Before");
    show(&[&ada], id, &["Before"]);
    until("the holder", || {
        community(&ada, &["show", id])["holders"] == 1
    });
    ada.stop();
    let replace = ["recover", "--yes", "--replace", "--mnemonic", "-"];
    ada.shell.run_with(&replace, &phrases.successor).ok();
    ada.account = text(&ada.shell.json(&["whoami"])["account"]).to_owned();
    ada.start();
    reaches(&ada, id, "name", &json!("Quixotic"));
    assert_eq!(list(&ada.shell.json(&["community", "list"])).len(), 1);
    ada.dial(&bea);
    reaches(&bea, id, "moderators", &json!([ada.account]));
    show(&[&ada], id, &["Before"]);
}

#[test]
fn a_founder_without_a_mirror_gets_her_community_back_from_her_phrase() {
    let (phrases, mut lost) = founder();
    let bea = person("Bea");
    lost.post(&["Hello"]);
    bea.follow(&lost.account, &lost);
    let id = &private::found(&lost);
    join(&bea, &link(&lost, id));
    post(&bea, id, "Before");
    show(&[&lost], id, &["Before"]);
    until("the holder in her vault", || vault_has(&lost, "offered"));
    crate::messages::direct::catches_up(&bea, &lost, "Last");
    lost.kill();
    let ada = beside(phrases.restore().1, &bea);
    reaches(&ada, id, "state", &json!("moderator"));
    show(&[&ada], id, &["Before"]);
}
