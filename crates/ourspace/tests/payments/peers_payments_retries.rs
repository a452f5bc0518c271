//! Payments that are interrupted, delayed, rejected or replaced, on anvil.

use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::{
    chain::{Chain, STRANGER, list, pay, payments, text},
    nodes::{Node, until},
    served::Guest,
    support::Shell,
};

/// Kills a command with SIGKILL at a step. Each RPC request is two steps: just before the chain gets
/// it, and just after. False if the command ended before that step.
fn kill_at(chain: &mut Chain, mut command: Command, step: usize) -> bool {
    chain.call(
        "configure",
        json!([{ "hold": step / 2, "forward": step % 2 == 1 }]),
    );
    let mut child = command.stdout(Stdio::null()).spawn().unwrap();
    let mut held = false;
    until("the step or the end", || {
        held = chain.call("proxy", json!([]))["held"] == true;
        held || child.try_wait().unwrap().is_some()
    });
    child.kill().unwrap();
    child.wait().unwrap();
    held
}

#[test]
fn a_payment_that_is_killed_at_any_step_is_made_exactly_once() {
    let mut chain = Chain::start(&[]);
    let mut ada = Node::new();
    let mut bea = Node::new();
    let post = ada.post(&["Worth a tip"]);
    bea.follow(&ada.account, &ada);
    until("the post", || !bea.texts(&ada.account).is_empty());
    bea.wait_for_feed(&ada);
    ada.kill();
    bea.kill();
    chain.join(&bea.shell);
    let arguments = [
        "pay",
        &ada.account,
        "0.1",
        "--post",
        &post,
        "--yes",
        "--json",
    ];
    let mut made = 0;
    let mut resumed = 0;
    for step in 0.. {
        let held = kill_at(&mut chain, bea.shell.command(&arguments), step);
        made += 1;
        if !held {
            break;
        }
        chain.call("configure", json!([{}]));
        let again = bea.shell.run(&arguments).json();
        assert_eq!(
            [&again["status"], &again["announcement"]],
            ["confirmed", "published"]
        );
        resumed += usize::from(again["resumed"] == true);
        assert_eq!(chain.received(&ada.account).len(), made, "step {step}");
    }
    assert!(resumed >= 4 && made > resumed + 1, "{resumed} of {made}");
    let transfers = chain.call("transfers", json!([ada.account]));
    let on_chain: Vec<&Value> = list(&transfers).iter().map(|one| &one[0]).collect();
    let history = payments(&bea.shell);
    assert_eq!(
        on_chain,
        history
            .iter()
            .rev()
            .map(|one| &one["tx_hash"])
            .collect::<Vec<_>>()
    );
    ada.start();
    bea.start();
    bea.dial(&ada);
    let tips = || {
        ada.unread()
            .iter()
            .filter(|one| one["tip"].is_object())
            .count()
    };
    until("one notification for each tip", || tips() == made);
}

#[test]
fn a_rejected_payment_that_is_repeated_is_listed_once() {
    let mut chain = Chain::start(&[]);
    let shell = Shell::new();
    chain.join(&shell);
    chain.call(
        "configure",
        json!([{ "reject": "insufficient funds for gas" }]),
    );
    shell.run(&["pay", STRANGER, "1", "--yes"]).refused(1);
    let rejected = payments(&shell).remove(0);
    chain.call("configure", json!([{}]));
    assert_eq!(
        pay(&shell, &[STRANGER, "1"])["tx_hash"],
        rejected["tx_hash"]
    );
    assert_eq!(payments(&shell).len(), 1);
}

#[test]
fn a_payment_that_another_wallet_speeds_up_is_not_paid_again() {
    let mut chain = Chain::start(&[]);
    let shell = Shell::new();
    let own = chain.join(&shell);
    chain.call("rpc", json!(["evm_setAutomine", false]));
    let slow = pay(&shell, &[STRANGER, "1", "--wait", "0"]);
    assert_eq!(
        [&slow["status"], &slow["nonce"]],
        [&json!("pending"), &json!(0)]
    );
    chain.call("rpc", json!(["anvil_impersonateAccount", own]));
    let faster = json!({ "from": own, "to": STRANGER, "value": "0xde0b6b3a7640000", "nonce": "0x0", "gasPrice": "0x174876e800" });
    let faster = chain.call("rpc", json!(["eth_sendTransaction", faster]));
    chain.call("rpc", json!(["evm_mine"]));
    // An endpoint may lag, so nothing is concluded in the first minute.
    assert_eq!(payments(&shell)[0]["status"], "pending");
    let store = ourspace_store::Store::open(&shell.home()).unwrap();
    let key = format!("payment/{}", text(&slow["id"]));
    let mut stored: Value = store.read().unwrap().setting(&key).unwrap().unwrap();
    stored["progress"]["since"] = json!(stored["progress"]["since"].as_u64().unwrap() - 61_000);
    store
        .write(|writer| writer.put_setting(&key, &stored))
        .unwrap();
    drop(store);
    assert!(
        shell
            .run(&["pay", STRANGER, "1", "--yes"])
            .refused(1)
            .contains("replaced it")
    );
    assert_eq!(payments(&shell)[0]["status"], "replaced");
    let history = shell.json(&["payments", "--id", text(&slow["id"]), "--tx", text(&faster)]);
    assert_eq!(
        [&history[0]["status"], &history[0]["tx_hash"]],
        [&json!("confirmed"), &faster]
    );
    assert_eq!(chain.received(STRANGER), ["1 ETH"]);
}

#[test]
fn a_payment_that_was_canceled_in_the_wallet_can_be_made_again() {
    let mut chain = Chain::start(&[]);
    let node = Node::new();
    chain.join(&node.shell);
    let guest = Guest::enter(&node.app);
    let prepare = || {
        guest
            .send("/pay", &[("to", STRANGER), ("amount", "1")])
            .headers["location"]
            .clone()
    };
    let path = prepare();
    let hash = format!("0x{}", "7".repeat(64));
    let ask_wallet = || {
        guest
            .send(&format!("{path}/wallet"), &[("awaiting", "true")])
            .status
    };
    assert_eq!(
        [ask_wallet(), ask_wallet()],
        [303, 422],
        "two windows cannot both ask"
    );
    guest.send(
        &format!("{path}/transaction"),
        &[("hash", &hash), ("from_wallet", "true")],
    );
    assert_eq!(prepare(), format!("{path}?resumed=1"));
    assert!(guest.page(&path).contains("I canceled it in my wallet"));
    assert_eq!(guest.send(&format!("{path}/discard"), &[]).status, 303);
    assert!(guest.page(&prepare()).contains("Confirm payment"));
}

mod slow {
    use super::*;

    #[test]
    fn payments_survive_slow_blocks_and_endpoints_that_fail() {
        let mut chain = Chain::start(&[]);
        let shell = Shell::new();
        chain.join(&shell);
        let status = |amount: &str| {
            let done = shell.run(&["pay", STRANGER, amount, "--yes", "--json", "--wait", "0"]);
            serde_json::from_str::<Value>(&done.out).unwrap()["status"].clone()
        };
        // A real rejection fails the payment, and frees its nonce.
        chain.call(
            "configure",
            json!([{ "reject": "insufficient funds for gas" }]),
        );
        assert_eq!(status("1"), "failed");
        // Any other error may hide a success, so the same bytes are sent again later.
        chain.call("rpc", json!(["evm_setAutomine", false]));
        chain.call("configure", json!([{ "reject": "rate limited" }]));
        assert_eq!([status("2"), status("2"), status("3")], ["pending"; 3]);
        chain.call("configure", json!([{}]));
        chain.call("rpc", json!(["evm_setAutomine", true]));
        let node = Node::of(shell);
        until("the node's rebroadcast", || {
            chain.received(STRANGER) == ["2 ETH", "3 ETH"]
        });
        let statuses = || {
            payments(&node.shell)
                .iter()
                .map(|one| one["status"].clone())
                .collect::<Vec<_>>()
        };
        assert_eq!(statuses(), ["confirmed", "confirmed", "failed"]);
        // An endpoint that reports a rejection although it took the transaction.
        chain.call(
            "configure",
            json!([{ "reject": "nonce too low", "forward": true }]),
        );
        assert_eq!(pay(&node.shell, &[STRANGER, "0.5"])["status"], "confirmed");
    }

    #[test]
    fn a_copy_sends_a_pending_payment_only_after_its_review() {
        let mut chain = Chain::start(&[]);
        let original = Shell::new();
        chain.join(&original);
        chain.call("configure", json!([{ "reject": "rate limited" }]));
        original.run(&["pay", STRANGER, "1", "--yes", "--wait", "0"]);
        chain.call("configure", json!([{}]));
        let node = Node::of(crate::recovery::copies::copy(&original));
        // A quote broadcasts the pending payments of its network.
        node.shell.run(&["pay", STRANGER, "2"]);
        assert_eq!(chain.received(STRANGER), [""; 0]);
        assert_eq!(node.shell.json(&["held"])["items"][0]["text"], "1 ETH");
        node.shell.run(&["held", "send", "--all"]).ok();
        until("the payment", || chain.received(STRANGER) == ["1 ETH"]);
    }
}
