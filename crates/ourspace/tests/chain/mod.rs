//! A chain for tests of payments.

use std::path::Path;

use ourspace_testkit::peers::Anvil;
use serde_json::{Value, json};

use crate::{schema, support::Shell};

/// An address without an account.
pub(crate) const STRANGER: &str = "0x52908400098527886E0F7030069857D2E4169EE7";

pub(crate) struct Chain(pub(crate) Anvil);

impl Chain {
    pub(crate) fn start(options: &[&str]) -> Self {
        let cache = Path::new(env!("CARGO_TARGET_TMPDIR")).join("contracts");
        Self(Anvil::start(&cache, options).unwrap())
    }

    #[expect(
        clippy::needless_pass_by_value,
        reason = "callers write `json!` in place"
    )]
    pub(crate) fn call(&mut self, function: &str, arguments: Value) -> Value {
        self.0.call(function, &arguments).unwrap()
    }

    /// Gives an account 10 ETH and 100 TUSD, and makes this chain its default network.
    pub(crate) fn join(&mut self, shell: &Shell) -> String {
        let account = account(shell);
        self.call("fund", json!([account, "10", "100"]));
        let set = ["chain", "set", "Local", "--default", "--rpc", &self.0.url];
        schema::holds(
            "chain",
            &shell.json(&[&set[..], &["--add-token", &self.0.token]].concat()),
        );
        account
    }

    /// The amounts that viem finds paid to an address.
    pub(crate) fn received(&mut self, to: &str) -> Vec<String> {
        let transfers = self.call("transfers", json!([to]));
        list(&transfers)
            .iter()
            .map(|one| text(&one[2]).to_owned())
            .collect()
    }
}

pub(crate) fn account(shell: &Shell) -> String {
    text(&shell.json(&["whoami"])["account"]).to_owned()
}

/// `pay --yes --json`, which must succeed.
pub(crate) fn pay(shell: &Shell, arguments: &[&str]) -> Value {
    let paid = shell.json(&[&["pay", "--yes"], arguments].concat());
    schema::holds("payment", &paid);
    paid
}

pub(crate) fn payments(shell: &Shell) -> Vec<Value> {
    let all = shell.json(&["payments", "--limit", "100"]);
    schema::holds("payments", &all);
    list(&all).to_vec()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}
