//! Tips between real nodes, on anvil.

use std::time::{SystemTime, UNIX_EPOCH};

use ourspace_node::{
    Home,
    publishing::compose::{self, Draft, Relation},
};
use ourspace_protocol::payment::{Tip, Units};
use serde_json::{Value, json};

use crate::{
    chain::{Chain, STRANGER, pay, payments, text},
    nodes::{Node, until},
    served::Guest,
};

/// An author with a post's link, and a follower who has the post.
fn author_and_follower() -> (Node, String, Node) {
    let ada = Node::new();
    let bea = Node::new();
    let post = format!("ourspace:{}/{}", ada.account, ada.post(&["Worth a tip"]));
    bea.follow(&ada.account, &ada);
    until("the post", || !bea.texts(&ada.account).is_empty());
    (ada, post, bea)
}

fn tips(node: &Node) -> Vec<Value> {
    let all = node.unread().into_iter().map(|mut one| one["tip"].take());
    all.filter(Value::is_object).collect()
}

/// Publishes a claim of so many tenths of an ether, as another program could.
fn claim(node: &Node, post: &str, hash: &Value, tenths: u128) {
    let tip = Tip {
        chain_id: 31337,
        tx_hash: text(hash).parse().unwrap(),
        amount: Units(tenths * 10_u128.pow(17)),
        token: None,
        proof: None,
    };
    let draft = Draft {
        relation: Relation::Like(post.parse().unwrap(), None),
        more: tip.to_more(),
        ..Draft::default()
    };
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap()
        .as_millis();
    let home = Home::open(&node.shell.home()).unwrap();
    compose::post(&home, now.try_into().unwrap(), draft, None).unwrap();
}

#[test]
fn a_tip_is_confirmed_only_by_the_authors_own_check() {
    let mut chain = Chain::start(&[]);
    let (mut ada, post, bea) = author_and_follower();
    chain.join(&bea.shell);
    // A like does not stand in the way of a tip.
    bea.post(&["--like", &post]);
    let wrong = bea
        .shell
        .run(&["pay", STRANGER, "1", "--post", &post, "--yes"]);
    assert!(wrong.refused(2).contains("goes to the post's author"));
    let paid = pay(
        &bea.shell,
        &[&ada.account, "2.5", "--token", "TUSD", "--post", &post],
    );
    until("the notification", || tips(&ada).len() == 1);

    // The author's node knows the endpoint, but its user has never opened a payment feature.
    ada.stop();
    chain.join(&ada.shell);
    let store = ourspace_store::Store::open(&ada.shell.home()).unwrap();
    store
        .write(|writer| writer.remove_setting("payments.used"))
        .unwrap();
    drop(store);
    chain.call("configure", json!([{}]));
    ada.start();
    let guest = Guest::enter(&ada.app);
    assert!(guest.page("/alerts").contains("says they tipped"));
    guest.page("/");
    ada.shell.run(&["timeline"]).ok();
    assert_eq!(tips(&ada)[0]["status"], "unconfirmed");
    assert_eq!(chain.call("proxy", json!([]))["requests"], 0);

    let received = payments(&ada.shell);
    for (key, value) in [
        ("status", "confirmed"),
        ("amount", "2.5"),
        ("asset", "TUSD"),
        ("from", &bea.account),
        ("post", &post),
    ] {
        assert_eq!(received[0][key], value);
    }
    assert_eq!(received[0]["tx_hash"], paid["tx_hash"]);
    assert!(
        ada.shell
            .run(&["notifications"])
            .ok()
            .contains("tipped you 2.5 TUSD on Local (confirmed)")
    );
    // From now on the node checks by itself.
    bea.dial(&ada);
    pay(&bea.shell, &[&ada.account, "0.1", "--post", &post]);
    until("the check", || {
        tips(&ada)
            .iter()
            .any(|tip| tip["amount"] == "0.1" && tip["status"] == "confirmed")
    });
    assert_eq!(chain.received(&ada.account), ["2.5 TUSD", "0.1 ETH"]);
}

#[test]
fn forged_and_replayed_tips_do_not_count() {
    let mut chain = Chain::start(&[]);
    let (ada, post, bea) = author_and_follower();
    let other_post = format!("ourspace:{}/{}", ada.account, ada.post(&["Another"]));
    chain.join(&ada.shell);
    chain.join(&bea.shell);
    let real = pay(&bea.shell, &[&ada.account, "0.1", "--post", &post])["tx_hash"].clone();
    until("the real tip", || tips(&ada).len() == 1);
    // Its notification would be a second honest claim.
    let small = pay(&bea.shell, &[&ada.account, "0.2", "--no-notify"])["tx_hash"].clone();
    let elsewhere = pay(&bea.shell, &[STRANGER, "0.3"])["tx_hash"].clone();
    let foreign = chain.call("pay", json!([ada.account, "0.4"]))["hash"].clone();
    claim(&bea, &other_post, &real, 1);
    claim(&bea, &post, &small, 20);
    claim(&bea, &post, &elsewhere, 3);
    claim(&bea, &post, &foreign, 4);
    claim(&bea, &post, &json!(format!("0x{}", "7".repeat(64))), 5);
    until("all claims", || tips(&ada).len() == 6);
    let confirmed = payments(&ada.shell)
        .into_iter()
        .filter(|tip| tip["status"] == "confirmed");
    assert_eq!(
        confirmed
            .map(|tip| tip["tx_hash"].clone())
            .collect::<Vec<_>>(),
        [real]
    );
    let verdict = |tip: &Value| {
        format!(
            "{} {} {}",
            text(&tip["amount"]),
            text(&tip["status"]),
            tip["error"].as_str().unwrap_or("-")
        )
    };
    let mut verdicts: Vec<String> = tips(&ada).iter().map(verdict).collect();
    verdicts.sort();
    assert_eq!(
        verdicts,
        [
            "0.1 confirmed -",
            "0.1 invalid the transaction was already claimed as a tip",
            "0.3 invalid the transaction did not pay you this amount",
            "0.4 invalid the transaction was sent by somebody else",
            "0.5 unconfirmed the transaction was not found on chain",
            "2 invalid the transaction did not pay you this amount",
        ]
    );
}

#[test]
fn a_recipient_is_told_of_a_payment_with_its_private_note() {
    let mut chain = Chain::start(&[]);
    let (ada, _, bea) = author_and_follower();
    chain.join(&bea.shell);
    chain.join(&ada.shell);
    assert!(
        bea.shell
            .run(&[
                "pay",
                "--yes",
                &ada.account,
                "1",
                "--note",
                &"x".repeat(600)
            ])
            .err
            .contains("512 bytes")
    );
    pay(&bea.shell, &[&ada.account, "0.2", "--no-notify"]);
    // Ada does not follow Bea, so her node has to look up Bea's devices.
    for (from, to) in [(&bea, &ada), (&ada, &bea)] {
        pay(&from.shell, &[&to.account, "0.1", "--note", "For <lunch>"]);
        until("the payment", || {
            tips(to).iter().any(|tip| tip["status"] == "confirmed")
        });
        assert_eq!(
            (tips(to).len(), &payments(&to.shell)[0]["note"]),
            (1, &json!("For <lunch>"))
        );
        crate::schema::holds("notifications", &to.shell.json(&["notifications"]));
        assert!(
            Guest::enter(&to.app)
                .page("/alerts")
                .contains("sent you money")
        );
    }
    bea.shell.run(&["export", "site"]).ok();
    assert_eq!(
        crate::observed::containing(&bea.shell.folder().join("site"), b"lunch"),
        [""; 0]
    );
}
