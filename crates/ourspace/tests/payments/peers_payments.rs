//! Payments from the CLI and the API on anvil. viem reads back every transfer.

use serde_json::{Value, json};

use crate::{
    chain::{Chain, STRANGER, account, pay, payments, text},
    nodes::{Node, until},
    owner::Phrases,
    schema,
    served::{Guest, Program},
    support::{PASSWORD, Shell},
};

#[test]
fn ether_and_tokens_arrive_on_whatever_chain_the_endpoint_reports() {
    let mut chain = Chain::start(&[]);
    let shell = Shell::new();
    let own = account(&shell);
    let url = chain.0.url.clone();
    let token = chain.0.token.clone();
    chain.call("fund", json!([own, "10", "100"]));
    let first = pay(&shell, &[STRANGER, "0,5", "--rpc", &url]);
    assert_eq!(first["chain_id"], 31337);
    assert_eq!(
        [&first["to"], &first["amount"], &first["status"]],
        [STRANGER, "0.5", "confirmed"]
    );
    // The same again is a second payment, since the first one's outcome was shown.
    chain.call("configure", json!([{ "noBatches": true }]));
    let second = pay(&shell, &[STRANGER, "0.5", "--rpc", &url]);
    let third = pay(
        &shell,
        &[STRANGER, "12.345678", "--rpc", &url, "--token", &token],
    );
    assert_eq!(third["warnings"][0]["kind"], "unlisted_token");
    assert_eq!(
        chain.call("transfers", json!([STRANGER])),
        json!([
            [first["tx_hash"], own, "0.5 ETH"],
            [second["tx_hash"], own, "0.5 ETH"],
            [third["tx_hash"], own, "12.345678 TUSD"],
        ])
    );
    let number = |value: &Value| text(value).parse::<f64>().unwrap();
    assert!(number(&third["fee"]) <= number(&third["max_fee"]));
    let hashes: Vec<Value> = payments(&shell)
        .iter()
        .map(|one| one["tx_hash"].clone())
        .collect();
    assert_eq!(
        hashes,
        [&third, &second, &first].map(|one| one["tx_hash"].clone())
    );

    chain.join(&shell);
    let wallet = shell.json(&["balance"]);
    schema::holds("balance", &wallet);
    let held = &wallet["chains"][0]["balances"];
    assert_eq!(
        [&held[0]["amount"], &held[1]["amount"]],
        ["10", "187.654322"]
    );
    assert!(
        text(&wallet["chains"][1]["error"]).contains("publicnode"),
        "{wallet}"
    );
}

#[test]
fn a_chain_without_eip_1559_gets_legacy_transactions() {
    let mut chain = Chain::start(&["--chain-id", "8453"]);
    let shell = Shell::new();
    chain.call("fund", json!([account(&shell), "1"]));
    chain.call("configure", json!([{ "legacy": true }]));
    let paid = pay(
        &shell,
        &[STRANGER, "0.25", "--chain", "base", "--rpc", &chain.0.url],
    );
    assert_eq!(paid["chain"], "Base");
    // USDC has no contract here, which hides no other balance.
    let wallet = shell.json(&["balance", "--rpc", &chain.0.url]);
    assert!(text(&wallet["chains"][0]["balances"][0]["amount"]).starts_with("0.74"));
    let sent = chain.call("rpc", json!(["eth_getTransactionByHash", paid["tx_hash"]]));
    assert_eq!([&sent["type"], &sent["chainId"]], ["0x0", "0x2105"]);
    assert_eq!(chain.received(STRANGER), ["0.25 ETH"]);
}

#[test]
fn bad_input_gets_a_clear_error_and_moves_no_money() {
    let mut chain = Chain::start(&[]);
    let shell = Shell::new();
    let own = chain.join(&shell);
    let url = chain.0.url.clone();
    let token = chain.0.token.clone();
    let feed = shell.json(&["follow", "https://example.org/feed.xml"])["account"].clone();
    let request = format!("ethereum:{token}@31337/transfer?address={STRANGER}&uint256=1");
    for (arguments, error) in [
        ("TO 0.0000001 --token tusd", "too many decimals"),
        ("TO -1", "greater than zero"),
        ("TO 0", "greater than zero"),
        ("TO 1,000", "can mean 1000 or 1"),
        ("TO 10", "transaction fee"),
        ("TO 11", "insufficient funds"),
        ("TO 101 --token TUSD", "you have 100 TUSD"),
        ("TO 1 --token DOGE", "unknown token"),
        ("TO 1 --token TO", "unknown token"),
        ("TO 1 --chain moon", "unknown blockchain"),
        (
            "TO 1 --rpc http://127.0.0.1:2/secret",
            "127.0.0.1:2 is not working",
        ),
        (
            &format!("TO 1 --chain base --rpc {url}"),
            "on chain 31337, not on chain 8453",
        ),
        ("0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD 1", "checksum"),
        (&format!("0x{} 1", "0".repeat(40)), "zero address"),
        (&format!("{token} 1"), "token's contract"),
        (
            "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913 1",
            "token's contract",
        ),
        (&format!("{} 1", text(&feed)), "web feed"),
        (&format!("{request} 1"), "amount 0.000001"),
        (
            "ethereum:TO@31337?value=2e18 1",
            "another blockchain or amount",
        ),
        (
            "ethereum:TO@1 1 --chain local",
            "another blockchain or amount",
        ),
    ] {
        let arguments = format!("pay --yes {}", arguments.replace("TO", STRANGER));
        let done = shell.run(&arguments.split(' ').collect::<Vec<_>>());
        assert!(
            done.code > 0 && done.err.contains(error),
            "{arguments}: {}",
            done.err
        );
        assert!(!done.err.contains("secret"), "{}", done.err);
    }
    assert!(
        shell
            .run(&["follow", &request])
            .refused(2)
            .contains("not an account")
    );
    assert_eq!(
        chain.call("rpc", json!(["eth_getTransactionCount", own, "pending"])),
        "0x0"
    );
}

#[test]
fn nothing_is_sent_without_consent_or_to_another_chain() {
    let mut chain = Chain::start(&[]);
    let shell = Shell::new();
    let own = chain.join(&shell);
    let unasked = shell.run(&["pay", STRANGER, "1"]);
    assert!(unasked.refused(2).contains(STRANGER) && unasked.err.contains("Total"));
    let mut wrong = shell.command(&["pay", STRANGER, "1", "--yes"]);
    assert!(
        !wrong
            .env("OURSPACE_PASSWORD", "no")
            .output()
            .unwrap()
            .status
            .success()
    );

    // A configured endpoint that later turns out to be on another chain.
    let other = Chain::start(&["--chain-id", "5"]);
    chain.call("configure", json!([{ "upstream": other.0.direct }]));
    let moved = shell.run(&["pay", STRANGER, "1", "--yes"]);
    assert!(moved.refused(1).contains("on chain 5, not on chain 31337"));
    assert_eq!(
        chain.call("rpc", json!(["eth_getTransactionCount", own, "pending"])),
        "0x0"
    );
    assert!(payments(&shell).is_empty());
}

#[test]
fn a_token_prepares_a_payment_but_cannot_sign_it() {
    let mut chain = Chain::start(&[]);
    let node = Node::new();
    chain.join(&node.shell);
    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "shop"), ("writes", "1")]);
    let draft = json!({ "to": STRANGER, "amount": "0.25" }).to_string();
    let prepared = program.json("POST /api/v1/payments", "", &draft);
    // As after the Back button: there is still only one payment to confirm.
    assert_eq!(
        program.json("POST /api/v1/payments", "", &draft)["id"],
        prepared["id"]
    );
    schema::holds("payment", &prepared);
    assert_eq!(prepared["status"], "prepared");
    assert_eq!(
        prepared["request"]["uri"],
        format!("ethereum:{STRANGER}@31337?value=250000000000000000")
    );
    let path = text(&prepared["confirm_path"]);
    let form = "Content-Type: application/x-www-form-urlencoded\r\n";
    let quoted = crate::served::after(&guest.page(path), "name=\"quoted_at\" value=\"").to_owned();
    let fields = format!("password={}&quoted_at={quoted}", PASSWORD.replace(' ', "+"));
    for line in [
        format!("POST {path}/sign"),
        format!("POST /api/v1{path}/sign"),
        "POST /settings/chains".to_owned(),
    ] {
        assert!(
            (401..=404).contains(&program.call(&line, form, &fields).status),
            "{line}"
        );
    }
    let reader = Program::new(&guest, &[("name", "reader")]);
    assert_eq!(reader.call("POST /api/v1/payments", "", &draft).status, 403);
    assert!(chain.received(STRANGER).is_empty());

    // The user confirms it; a double click pays once.
    let sign = |quoted: &str| {
        guest.send(
            &format!("{path}/sign"),
            &[("password", PASSWORD), ("quoted_at", quoted)],
        )
    };
    assert_eq!(sign("1").status, 422);
    std::thread::scope(|scope| {
        let clicks = [(); 2].map(|()| scope.spawn(|| sign(&quoted).status));
        assert_eq!(clicks.map(|click| click.join().unwrap()), [303; 2]);
    });
    assert_eq!(chain.received(STRANGER), ["0.25 ETH"]);
    assert_eq!(
        program
            .call(&format!("DELETE /api/v1{path}"), "", "")
            .status,
        422
    );
}

#[test]
fn a_program_reports_the_transaction_of_another_wallet() {
    let mut chain = Chain::start(&[]);
    let node = Node::new();
    chain.join(&node.shell);
    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "shop"), ("writes", "1")]);
    let draft = json!({ "to": STRANGER, "amount": "3" }).to_string();
    let id = program.json("POST /api/v1/payments", "", &draft)["id"].clone();
    let mut report = |ether: &str| {
        let hash = chain.call("pay", json!([STRANGER, ether]))["hash"].clone();
        let line = format!("PUT /api/v1/payments/{}/transaction", text(&id));
        program.json(&line, "", &json!({ "tx_hash": hash }).to_string())
    };
    assert!(text(&report("2")["detail"]).contains("does not match"));
    chain.call("rpc", json!(["evm_setAutomine", false]));
    let path = format!("/payments/{}", text(&id));
    let paste = |hash: &str| {
        guest
            .send(&format!("{path}/transaction"), &[("hash", hash)])
            .status
    };
    let status = || program.json(&format!("GET /api/v1{path}"), "", "")["status"].clone();
    // A hash that is not mined yet is kept, and checked later.
    for (ether, outcome) in [("2", "failed"), ("3", "confirmed")] {
        let hash = chain.call("submit", json!([STRANGER, ether]));
        assert_eq!(
            paste(&format!("https://etherscan.io/tx/{}", text(&hash))),
            303
        );
        assert_eq!(status(), "pending");
        chain.call("rpc", json!(["evm_mine"]));
        assert_eq!(status(), outcome);
    }
    schema::holds("payments", &program.json("GET /api/v1/payments", "", ""));
    schema::holds(
        "balance",
        &program.json("GET /api/v1/balance?chain=local", "", ""),
    );
}

#[test]
fn an_account_that_has_moved_is_paid_only_after_undo() {
    let mut chain = Chain::start(&[]);
    let (phrases, lost) = Phrases::create();
    let mut ada = Node::of(lost);
    let bea = Node::new();
    ada.post(&["Before the loss"]);
    bea.follow(&ada.account, &ada);
    until("the post", || !bea.texts(&ada.account).is_empty());
    bea.wait_for_feed(&ada);
    ada.kill();
    chain.join(&bea.shell);
    // This one is signed before the move, and has not reached the network.
    chain.call("configure", json!([{ "reject": "try again" }]));
    bea.shell
        .run(&["pay", &ada.account, "1", "--yes", "--wait", "0"]);
    let heir = Node::of(phrases.recover().1);
    heir.dial(&bea);
    until("the warning", || {
        bea.shell.run(&["follows"]).ok().contains(&heir.account)
    });
    chain.call("configure", json!([{}]));
    assert_eq!(payments(&bea.shell)[0]["status"], "pending");

    let refused = bea.shell.run(&["pay", &ada.account, "1", "--yes"]);
    assert!(
        refused
            .refused(1)
            .contains(&format!("has moved to {}", heir.account))
    );
    let guest = Guest::enter(&bea.app);
    let page = guest.send("/pay", &[("to", &ada.account), ("amount", "1")]);
    assert!(page.status == 422 && page.text().contains(&heir.account));
    bea.shell
        .run(&["pay", &ada.account, "1", "--yes", "--ignore-warnings"])
        .refused(1);
    assert!(chain.received(&ada.account).is_empty());
    bea.shell.run(&["moves", "undo", &ada.account]).ok();
    // After Undo it is only a warning, which redirects nothing.
    pay(&bea.shell, &[&ada.account, "1", "--ignore-warnings"]);
    assert_eq!(chain.received(&ada.account), ["1 ETH"]);
}
