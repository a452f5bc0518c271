//! A payment on anvil beside viem's, and a name lookup beside a bare DNS query.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{Goal, TABLE, line, median};
use ourspace_dns::Resolver;
use ourspace_node::{
    Home,
    api::{Daemon, Node, Who},
    home::put_account,
    payments::{Approval, PayRequest, Status},
    sync::services::Services,
};
use ourspace_protocol::time::Millis;
use ourspace_testkit::{
    loopback::Loopback,
    peers::{Anvil, Dnsmasq},
};
use ourspace_wallet::SecretKey;
use serde_json::json;
use tokio::runtime::Runtime;
use tokio_util::sync::CancellationToken;

const ROUNDS: usize = 100;
const RECIPIENT: &str = "0x52908400098527886E0F7030069857D2E4169EE7";

struct Adapters(Services, Instant);

impl Daemon for Adapters {
    fn now(&self) -> Millis {
        self.1.elapsed().as_millis().try_into().unwrap_or_default()
    }

    fn services(&self) -> Option<&Services> {
        Some(&self.0)
    }
}

fn main() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let runtime = Runtime::new()?;
    let key = SecretKey::generate()?;
    let dns = Dnsmasq::start(&[format!(
        "txt-record=_ourspace.ada.example,v=1; a=eip155:1:{RECIPIENT}"
    )])?;
    let http = Arc::new(ourspace_http::client::Client::new(Arc::new(Loopback), &[])?);
    let services = Services {
        ethereum: Arc::new(ourspace_chain::Client::new(http.clone())),
        dns: Arc::new(Resolver::Server(dns.address)),
        web: http,
        local: true,
        tor_only: false,
        runtime: runtime.handle().clone(),
        stop: CancellationToken::new(),
    };
    let home = Home::open_or_make(&folder.path().join("home"))?;
    home.store()
        .write(|writer| put_account(writer, key.address()))?;
    let node = Node::new(Arc::new(home), Arc::new(Adapters(services, Instant::now())))?;
    let (ours, viem) = payments(&node, &key, &mut Anvil::start(folder.path(), &[])?)?;
    let (lookup, query) = lookups(&node, &dns)?;
    println!("{TABLE}");
    line("payment, confirmation to receipt", ours, "ms", None);
    line("the same with viem", viem, "ms", None);
    line("ratio", ours / viem, "", Some(Goal::AtMost(1.2)));
    line("name lookup", lookup, "ms", None);
    line("bare DNS query", query, "ms", None);
    line("difference", lookup - query, "ms", Some(Goal::AtMost(10.0)));
    ensure!(
        ours <= 1.2 * viem && lookup <= query + 10.0,
        "a target was missed"
    );
    Ok(())
}

fn millis(start: Instant) -> f64 {
    start.elapsed().as_secs_f64() * 1e3
}

/// The medians of alternating payments. Both sides know the fee and have the key beforehand.
fn payments(node: &Node, key: &SecretKey, anvil: &mut Anvil) -> Result<(f64, f64)> {
    anvil.call("fund", &json!([key.address(), "100"]))?;
    let request = PayRequest {
        to: RECIPIENT.to_owned(),
        amount: "0.01".to_owned(),
        rpc: Some(anvil.direct.clone()),
        ..PayRequest::default()
    };
    let mut ours = Vec::new();
    let mut viem = Vec::new();
    for _ in 0..ROUNDS {
        let payment = node.quote_payment(&request)?;
        let approval = Approval {
            key,
            quoted_at: payment.quote.at,
            accepts_warnings: false,
        };
        let start = Instant::now();
        let sent = node.send_payment(&payment, approval)?;
        let done = node.await_payment(sent, Duration::from_secs(10));
        ours.push(millis(start));
        ensure!(
            done.id == payment.id && done.progress.status == Status::Confirmed,
            "{done:?}"
        );
        node.acknowledge_payment(&done)?;
        let paid = anvil.call("pay", &json!([RECIPIENT, "0.01"]))?;
        viem.push(paid["time"].as_f64().context("no time")?);
    }
    let transfers = anvil.call("transfers", &json!([RECIPIENT]))?;
    ensure!(
        transfers.as_array().map(Vec::len) == Some(2 * ROUNDS),
        "transfers are missing"
    );
    Ok((median(ours), median(viem)))
}

/// The medians of alternating lookups. Each of ours must be exactly one query.
fn lookups(node: &Node, dns: &Dnsmasq) -> Result<(f64, f64)> {
    let name = Who::Name("ada.example".parse()?);
    let mut ours = Vec::new();
    let mut bare = Vec::new();
    for _ in 0..ROUNDS {
        let start = Instant::now();
        let account = node.account_of(&name)?;
        ours.push(millis(start));
        ensure!(account.to_string() == RECIPIENT, "{account}");
        let start = Instant::now();
        dns.ask_txt("_ourspace.ada.example")?;
        bare.push(millis(start));
    }
    ensure!(dns.queries()? == 2 * ROUNDS, "a lookup was not one query");
    Ok((median(ours), median(bare)))
}
