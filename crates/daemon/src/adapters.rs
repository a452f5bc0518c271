//! Assembles the adapters for the web, payments and names, for the daemon and for commands.

use std::{env, fs, sync::Arc};

use ourspace_dns::{DOH_SERVERS, Doh, Resolver};
use ourspace_http::{
    client::{Client, Proxies, certificates},
    site::Sites,
};
use ourspace_node::sync::services::Services;
use ourspace_protocol::{
    onion::Onion,
    seams::{Dns, social::Social},
};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use crate::{
    egress::{Egress, Purpose},
    error::Result,
    net,
};

/// The HTTP client. It also trusts the certificate authorities in `SSL_CERT_FILE`, and uses the
/// environment's proxies unless it is kept to this computer or to Tor.
pub(crate) fn http_client(egress: &Egress, purpose: Purpose) -> Result<Client> {
    let pem = env::var_os("SSL_CERT_FILE").and_then(|path| fs::read(path).ok());
    let client = Client::new(egress.net(purpose), &certificates(&pem.unwrap_or_default()))?;
    let proxies = (!egress.local && !egress.tor_only).then(Proxies::from_env);
    Ok(client.through_tor(egress.tor_only).with_proxies(proxies))
}

/// Exported sites as a resolver and a transport.
pub(crate) fn sites(client: Client, egress: &Egress) -> Arc<Sites> {
    let sites = Sites::new(client, &[]);
    Arc::new(if egress.local {
        sites.in_private_networks()
    } else {
        sites
    })
}

/// The DNS over HTTPS resolvers of a Tor-only home: the one in `OURSPACE_DOH`, or the built-in ones.
pub fn doh_servers() -> Result<Vec<String>> {
    let url = env::var_os("OURSPACE_DOH").unwrap_or_default();
    let url = url.to_string_lossy();
    let is_onion = |url: &str| matches!(Onion::of_url(url), Ok(Some(_)));
    match url.trim() {
        "" => Ok(DOH_SERVERS.map(str::to_owned).into()),
        url if url.starts_with("https://") || url.starts_with("http://") && is_onion(url) => {
            Ok(vec![url.to_owned()])
        }
        _ => Err(anyhow::Error::msg(
            "OURSPACE_DOH must be an https:// URL or the URL of an onion service",
        )),
    }
}

/// The adapters.
pub(crate) fn services(
    egress: &Egress,
    runtime: Handle,
    stop: CancellationToken,
) -> Result<Services> {
    let Egress {
        local, tor_only, ..
    } = *egress;
    let client = Arc::new(http_client(egress, Purpose::Services)?.without_backoff());
    let dns: Arc<dyn Dns> = match net::name_server()? {
        _ if tor_only => Arc::new(Doh {
            web: client.clone(),
            servers: doh_servers()?,
        }),
        Some(server) if !local || server.ip().is_loopback() => Arc::new(Resolver::Server(server)),
        _ if local => Arc::new(Resolver::Off("the node is in --local mode")),
        _ => Arc::new(Resolver::System),
    };
    Ok(Services {
        ethereum: Arc::new(ourspace_chain::Client::new(client.clone())),
        dns,
        web: client,
        local,
        tor_only,
        runtime,
        stop,
    })
}

/// Creates the HTTP client and the adapter for feeds on web hosts.
pub(crate) fn web(egress: &Egress) -> Result<(Client, Arc<Sites>)> {
    let client = http_client(egress, Purpose::Feeds)?;
    Ok((client.clone(), sites(client, egress)))
}

/// The adapter for Bluesky, Mastodon and Nostr. The environment can replace its default servers.
pub(crate) fn social(egress: &Egress) -> Result<Arc<dyn Social>> {
    let url = |text: &str| text.trim().trim_end_matches('/').to_owned();
    let variable = |name| {
        env::var(name)
            .ok()
            .map(|text| url(&text))
            .filter(|text| !text.is_empty())
    };
    let defaults = ourspace_social::Config::default();
    let config = ourspace_social::Config {
        appview: variable("OURSPACE_BLUESKY_APPVIEW").unwrap_or(defaults.appview),
        plc: variable("OURSPACE_BLUESKY_PLC").unwrap_or(defaults.plc),
        relays: variable("OURSPACE_NOSTR_RELAYS")
            .map_or(defaults.relays, |list| list.split(',').map(url).collect()),
        local: egress.local,
        tor_only: egress.tor_only,
    };
    let client = http_client(egress, Purpose::Social)?.without_backoff();
    Ok(ourspace_social::adapter(Arc::new(client), config))
}
