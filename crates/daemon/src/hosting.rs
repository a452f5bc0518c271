//! Connects always-on mirrors and phone alerts to the network.

use std::{net::IpAddr, time::Duration};

use anyhow::{Context as _, anyhow, ensure};
use ourspace_http::{
    HttpError,
    client::{Ask, Limits},
};
use ourspace_node::{
    hosting::{ALERT_TEXT, HostCall, HttpsCheck, NodeAddresses, PushResponse},
    sync::connectivity::Connectivity,
};
use ourspace_protocol::{
    host::{Blob, MAX_ADDRESSES, addresses_of},
    seams::{
        api_client::{self, ApiClient as _, Request},
        is_public,
    },
};
use ourspace_services::{
    host_calls::{self, FETCH_BYTES, PEER_PATH},
    own_records,
};
use serde_json::{Value, json};

use crate::{
    adapters::http_client,
    egress::Purpose,
    error::{Describe as _, Result},
    invite_link,
    status::NetworkView,
    wiring::Parts,
};

const ALERT_LIMITS: Limits = Limits {
    head: Duration::from_secs(10),
    total: Duration::from_secs(15),
    ..Limits::bytes(64 << 10)
};

pub(crate) async fn call(parts: &Parts, call: HostCall) -> Result<Value> {
    Ok(match call {
        HostCall::Addresses => json!(addresses(parts).await?),
        HostCall::OwnRecords(witnesses) => {
            json!(own_records::ask(&parts.home, &parts.node, &parts.inputs, witnesses).await?)
        }
        HostCall::CheckHttps => match &parts.https {
            Some(https) => json!(https.check(&parts.uplink.tor.egress).await?),
            None => json!(HttpsCheck::default()),
        },
        HostCall::CheckTurn => {
            json!(crate::turn::check(&parts.home, &parts.uplink.tor.egress).await)
        }
        HostCall::Alert { url, private } => json!(
            alert(parts, &url, private)
                .await
                .err()
                .map(|error| error.describe())
        ),
        HostCall::Push {
            url,
            private,
            authorization,
            body,
        } => {
            let fixed = [
                ("content-encoding", "aes128gcm"),
                ("content-type", "application/octet-stream"),
                ("ttl", "86400"),
                ("urgency", "high"),
                ("topic", "news"),
            ];
            let headers = fixed
                .map(|(name, value)| (name, value.to_owned()))
                .into_iter()
                .chain([("authorization", authorization)])
                .collect();
            let response = send(
                parts,
                Request {
                    method: "POST",
                    url,
                    headers,
                    body,
                    private,
                },
            )
            .await;
            json!(
                response
                    .map(|response| PushResponse {
                        status: response.status,
                        retry_after: response.retry_after,
                        text: String::from_utf8_lossy(&response.body).into_owned(),
                    })
                    .map_err(|error| error.describe())
            )
        }
        HostCall::PeerAt(origin) => {
            let response = send(
                parts,
                Request {
                    method: "GET",
                    url: format!("{origin}{PEER_PATH}"),
                    headers: Vec::new(),
                    body: Vec::new(),
                    private: true,
                },
            )
            .await
            .with_context(|| {
                format!("could not connect to {origin}; check its name, and this computer's clock")
            })?;
            ensure!(
                response.status == 200 && response.body.len() < 100,
                "{origin} is not an OurSpace mirror"
            );
            json!(String::from_utf8_lossy(&response.body))
        }
        HostCall::Fetch(url) => {
            let request = Request {
                method: "GET",
                url,
                headers: Vec::new(),
                body: Vec::new(),
                private: true,
            };
            let response = send(parts, request).await;
            let response = response.context("could not reach the link's mirror; check your connection, and this computer's clock")?;
            // An error page is no failure to connect. It only has no file.
            let is_file = response.status == 200 && response.body.len() <= FETCH_BYTES;
            json!(Blob(if is_file {
                response.body.to_vec()
            } else {
                Vec::new()
            }))
        }
        call => host_calls::over_libp2p(&parts.node, call).await?,
    })
}

async fn send(parts: &Parts, mut request: Request) -> Result<api_client::Response> {
    let egress = &parts.uplink.tor.egress;
    request.private |= egress.local;
    Ok(http_client(egress, Purpose::Services)?
        .request(&request)
        .await?)
}

/// The addresses of an invite link, and the DNS names and the onion address, which outlast them.
async fn addresses(parts: &Parts) -> Result<NodeAddresses> {
    let view = NetworkView::new(&parts.node.status().await?, Connectivity::default());
    let configured = parts.uplink.options.internet.external_addresses.iter();
    let names = configured.filter(|one| one.starts_with("/dns")).take(2);
    let mut all = invite_link::own_addresses(&view);
    all.truncate(MAX_ADDRESSES - 4);
    all.extend(parts.https.iter().map(|https| https.multiaddr(&view.peer)));
    all.extend(names.map(|name| format!("{name}/p2p/{}", view.peer)));
    all.extend(
        view.listen
            .into_iter()
            .filter(|one| one.starts_with("/onion3/")),
    );
    let mut node = NodeAddresses {
        addresses: addresses_of(&view.peer, all),
        https: parts.https.as_ref().map(|https| https.status()),
        lan_address: parts
            .home
            .is_mirror_only()
            .unwrap_or(false)
            .then(crate::net::lan_addresses)
            .and_then(|all| Some((*all.first()?).into())),
        ..NodeAddresses::default()
    };
    // A peer in the same network is behind the same firewall.
    let is_near = |address: &str| {
        address
            .split('/')
            .nth(2)
            .and_then(|ip| ip.parse().ok())
            .is_some_and(|ip: IpAddr| !ip.is_loopback() && !is_public(ip))
    };
    let mut direct = view
        .peers
        .iter()
        .filter(|one| !one.relayed && !is_near(&one.address));
    node.websocket_only =
        direct.clone().next().is_some() && direct.all(|one| one.address.contains("/tls/ws"));
    node.connected = view.peers.into_iter().map(|one| one.peer).collect();
    node.peer = view.peer;
    Ok(node)
}

/// Errors leave out the URL, whose topic is a secret.
async fn alert(parts: &Parts, url: &str, private: bool) -> Result<()> {
    let egress = &parts.uplink.tor.egress;
    let url = url.parse()?;
    let request = Ask {
        private: private || egress.local,
        ..Ask::new(&url, ALERT_LIMITS)
    };
    let client = http_client(egress, Purpose::Services)?;
    let response = client
        .post(request, "text/plain", ALERT_TEXT.as_bytes())
        .await;
    let status = response
        .map_err(|error| match error {
            HttpError::Url { why, .. } => anyhow!("invalid URL: {why}"),
            error => error.into(),
        })?
        .head
        .status;
    ensure!(
        (200..300).contains(&status),
        "the server responded with status {status}"
    );
    Ok(())
}
