//! Payments that name a network, and payments that are canceled, sped up or expire, on anvil.

use serde_json::{Value, json};

use crate::{
    chain::{Chain, STRANGER, account, pay, payments, text},
    nodes::Node,
    owner::set_clock,
    served::Guest,
    support::Shell,
};

/// Ethereum and Base, with 10 ETH on each.
fn two_networks(shell: &Shell) -> [Chain; 2] {
    [("ethereum", "1"), ("base", "8453")].map(|(name, id)| {
        let mut chain = Chain::start(&["--chain-id", id]);
        chain.call("fund", json!([account(shell), "10", "100"]));
        shell
            .run(&[
                "chain",
                "set",
                name,
                "--rpc",
                &chain.0.url,
                "--add-token",
                &chain.0.token,
            ])
            .ok();
        chain
    })
}

#[test]
fn an_address_that_may_be_nobodys_on_the_paying_network_needs_consent() {
    let shell = Shell::new();
    let [mut ethereum, mut base] = two_networks(&shell);
    let registry = ethereum.call("register", json!(["ada.eth", STRANGER]));
    shell
        .run(&[
            "chain",
            "set",
            "ethereum",
            "--ens-registry",
            text(&registry),
        ])
        .ok();
    let refusal = |to: &str| {
        shell
            .run(&["pay", to, "1", "--chain", "base", "--yes"])
            .refused(1)
            .to_owned()
    };
    assert!(refusal("ada.eth").contains("no address for this blockchain"));
    ethereum.call("rpc", json!(["anvil_setCode", STRANGER, "0x00"]));
    assert!(refusal(STRANGER).contains("contract on Ethereum"));
    assert!(base.received(STRANGER).is_empty());
    pay(
        &shell,
        &[STRANGER, "1", "--chain", "base", "--ignore-warnings"],
    );
    assert_eq!(base.received(STRANGER), ["1 ETH"]);

    // The record for all chains (ENSIP-19), then Base's own (ENSIP-11).
    for (digit, coin_type) in [("4", 0x8000_0000_u32), ("5", 0x8000_0000 + 8453)] {
        let address = format!("0x{}", digit.repeat(40));
        ethereum.call("register", json!(["ada.eth", address, coin_type]));
        pay(&shell, &["ada.eth", "2", "--chain", "base"]);
        assert_eq!(base.received(&address), ["2 ETH"]);
    }
}

#[test]
fn unusual_symbols_are_listed_and_a_rate_limited_request_is_repeated() {
    let mut chain = Chain::start(&[]);
    let shell = Shell::new();
    chain.join(&shell);
    chain.call("configure", json!([{ "rateLimited": 1_000 }]));
    let refused = shell.run(&["pay", STRANGER, "1", "--yes"]);
    assert!(refused.refused(1).contains("rate limit"), "{}", refused.err);
    chain.call("configure", json!([{ "rateLimited": 2 }]));
    pay(&shell, &[STRANGER, "1"]);
    chain.call(
        "configure",
        json!([{ "rateLimited": 1, "headers": { "retry-after": "2" } }]),
    );
    pay(&shell, &[STRANGER, "2"]);
    assert_eq!(chain.received(STRANGER), ["1 ETH", "2 ETH"]);
    for (contract, symbol) in [("Bytes32Token", "MKR"), ("TugrikToken", "USD₮0")] {
        let token = chain.call("deploy", json!([contract]));
        let listed = shell.json(&["chain", "set", "local", "--add-token", text(&token)]);
        assert!(
            listed.to_string().contains(&format!("\"{symbol}\"")),
            "{listed}"
        );
    }
}

#[test]
fn a_signed_payment_can_be_canceled_or_sped_up_and_expires_if_it_never_left() {
    let mut chain = Chain::start(&[]);
    let mut shell = Shell::new();
    chain.join(&shell);
    chain.call("rpc", json!(["evm_setAutomine", false]));
    let mut replace = |amount, how| -> Value {
        let slow = pay(&shell, &[STRANGER, amount, "--wait", "0"]);
        shell
            .run(&["payments", "--id", text(&slow["id"]), how, "--yes"])
            .ok();
        chain.call("rpc", json!(["evm_mine"]));
        let settled = payments(&shell).remove(0);
        assert_ne!(settled["tx_hash"], slow["tx_hash"]);
        shell
            .run(&["payments", "--id", text(&slow["id"]), how, "--yes"])
            .refused(1);
        settled["status"].clone()
    };
    assert_eq!(
        [replace("1", "--cancel"), replace("2", "--speed-up")],
        ["failed", "confirmed"]
    );

    chain.call("rpc", json!(["evm_setAutomine", true]));
    chain.call("configure", json!([{ "reject": "try again" }]));
    shell.run(&["pay", STRANGER, "3", "--yes", "--wait", "0"]);
    assert_eq!(payments(&shell)[0]["status"], "pending");
    chain.call("configure", json!([{}]));
    set_clock(&mut shell, "+2d");
    assert!(text(&payments(&shell)[0]["error"]).contains("no longer being sent"));
    assert_eq!(chain.received(STRANGER), ["2 ETH"]);
}

#[test]
fn payment_handles_that_would_send_money_elsewhere_are_refused() {
    let shell = Shell::new();
    for handle in [
        "venmo=https://venmo.com/code?user_id=1234567890123456789&created=1",
        "bitcoin=bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t5",
        &format!("bitcoin={STRANGER}"),
    ] {
        assert_ne!(shell.run(&["profile", "--pay", handle]).code, 0, "{handle}");
    }
    shell
        .run(&[
            "profile",
            "--pay",
            "bitcoin=bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4",
        ])
        .ok();
}

mod slow {
    use super::*;

    #[test]
    fn every_spelling_of_a_link_keeps_its_network_and_amount() {
        let shell = Shell::new();
        let [mut ethereum, mut base] = two_networks(&shell);
        let links = [
            "ethereum://TO@8453?value=1e16",
            "ETHEREUM:UPPER@8453",
            "base:TO",
            "eip155:8453:TO",
        ];
        for link in links.map(|link| {
            link.replace("TO", STRANGER)
                .replace("UPPER", &STRANGER.to_uppercase())
        }) {
            assert_eq!(pay(&shell, &[&link, "0.01"])["chain"], "Base", "{link}");
        }
        let other_amount = shell.run(&[
            "pay",
            "--yes",
            &format!("ethereum://{STRANGER}@8453?value=1e16"),
            "1",
        ]);
        assert!(other_amount.refused(2).contains("amount 0.01"));
        assert!(
            shell
                .run(&["pay", "--yes", &format!("matic:{STRANGER}"), "1"])
                .err
                .contains("matic")
        );
        pay(
            &shell,
            &[
                &format!(
                    "ethereum:{}@8453/transfer?address={STRANGER}&uint256=5000000",
                    base.0.token
                ),
                "5",
            ],
        );
        assert_eq!(
            base.received(STRANGER),
            ["0.01 ETH", "0.01 ETH", "0.01 ETH", "0.01 ETH", "5 TUSD"]
        );
        assert!(ethereum.received(STRANGER).is_empty());
    }

    #[test]
    fn the_hash_of_a_smart_account_or_of_another_network_settles_a_payment() {
        let node = Node::new();
        let [mut ethereum, mut base] = two_networks(&node.shell);
        let relay = format!("0x{}", "7".repeat(40));
        ethereum.call("rpc", json!(["anvil_setCode", relay, "0x00"]));
        let through_contract = ethereum.call("submit", json!([relay, "0"]));
        let on_base = base.call("pay", json!([STRANGER, "2"]))["hash"].clone();
        ethereum.call("rpc", json!(["evm_mine"]));
        for (amount, hash, note) in [
            ("1", through_contract, "could not be checked"),
            ("2", on_base, "paid on Base"),
        ] {
            let link = node
                .shell
                .json(&["pay", STRANGER, amount, "--chain", "ethereum", "--link"]);
            let settled =
                &node
                    .shell
                    .json(&["payments", "--id", text(&link["id"]), "--tx", text(&hash)])[0];
            assert!(
                settled["status"] == "confirmed" && text(&settled["error"]).contains(note),
                "{settled}"
            );
        }
        let headers = [
            "Sec-Fetch-Site: same-origin",
            "Content-Type: application/x-www-form-urlencoded",
            "Accept-Language: de",
        ];
        let thousand = Guest::enter(&node.app).ask(
            "POST /pay",
            &headers,
            format!("to={STRANGER}&amount=1.000").as_bytes(),
        );
        assert_eq!(thousand.status, 422);
    }
}

#[test]
fn amounts_are_read_as_bills_and_wallets_print_them() {
    let shell = Shell::new();
    let mut chain = Chain::start(&[]);
    chain.join(&shell);
    for (typed, wei) in [
        ("1,000.50", "10005"),
        ("1.000,50", "10005"),
        ("1 000", "10000"),
        ("1'000.50", "10005"),
        ("1,000,000", "10000000"),
        ("0.5 ETH", "5"),
        ("５．５", "55"),
        ("0。5", "5"),
    ] {
        let link = shell.json(&["pay", STRANGER, typed, "--link"]).to_string();
        assert!(
            link.contains(&format!("value={wei}{}\"", "0".repeat(17))),
            "{typed}: {link}"
        );
    }
    for refused in ["1,000", "5 USD"] {
        assert_ne!(shell.run(&["pay", STRANGER, refused, "--link"]).code, 0);
    }
}
