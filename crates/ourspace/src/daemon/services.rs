//! Assembles the adapters for payments and names, for the daemon and for commands.

use std::{env, fs, sync::Arc};

use ourspace_dns::Resolver;
use ourspace_http::client::{Client, certificates};
use ourspace_node::services::Services;
use ourspace_protocol::seams;
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use crate::{
    failure::Failure,
    net::{self, Net, ThisMachine},
};

/// The HTTP client. It also trusts the certificate authorities in `SSL_CERT_FILE`.
pub(crate) fn http_client(local: bool) -> Result<Client, Failure> {
    let net: Arc<dyn seams::Net> = match local {
        true => Arc::new(ThisMachine),
        false => Arc::new(Net),
    };
    let pem = env::var_os("SSL_CERT_FILE").and_then(|path| fs::read(path).ok());
    Ok(Client::new(net, &certificates(&pem.unwrap_or_default()))?)
}

/// The adapters. If `local`, they reach only this computer.
pub(crate) fn services(
    local: bool,
    runtime: Handle,
    stop: CancellationToken,
) -> Result<Services, Failure> {
    let client = Arc::new(http_client(local)?.without_backoff());
    let dns = match net::name_server()? {
        Some(server) if !local || server.ip().is_loopback() => Resolver::Server(server),
        _ if local => Resolver::Off("the node is in --local mode"),
        _ => Resolver::System,
    };
    Ok(Services {
        ethereum: Arc::new(ourspace_chain::Client::new(client.clone())),
        dns: Arc::new(dns),
        web: client,
        local,
        runtime,
        stop,
    })
}
