//! Plain DNS, over sockets of its own.

use std::{
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use hickory_resolver::{
    TokioResolver,
    config::{LookupIpStrategy, NameServerConfig, ResolveHosts, ResolverConfig},
    net::{NetError, runtime::TokioRuntimeProvider},
};
use ourspace_protocol::seams::{BoxFuture, Dns, DnsError};

use crate::{MAX_RECORDS, absolute, text};

/// Timeout of one query to one name server. It is repeated once.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// Where queries go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resolver {
    /// To the system's name servers, as configured at the time of the query.
    System,
    /// To this name server.
    Server(SocketAddr),
    /// Nowhere: every lookup fails with this reason.
    Off(&'static str),
}

impl Resolver {
    /// The IP addresses of a host. Empty if there are none.
    ///
    /// # Errors
    /// [`DnsError`] if the resolver gave no answer.
    pub async fn addresses(self, host: &str) -> Result<Vec<IpAddr>, DnsError> {
        let found = self.client()?.lookup_ip(absolute(host)?).await;
        or_empty(found.map(|found| found.iter().take(MAX_RECORDS).collect()))
    }

    fn client(self) -> Result<TokioResolver, DnsError> {
        let unconfigured = |_| DnsError("no DNS server is configured".to_owned());
        let mut builder = match self {
            Self::Off(reason) => return Err(DnsError(reason.to_owned())),
            Self::System => TokioResolver::builder_tokio().map_err(unconfigured)?,
            Self::Server(address) => {
                let mut server = NameServerConfig::udp_and_tcp(address.ip());
                for connection in &mut server.connections {
                    connection.port = address.port();
                }
                let config = ResolverConfig::from_parts(None, Vec::new(), vec![server]);
                TokioResolver::builder_with_config(config, TokioRuntimeProvider::default())
            }
        };
        let options = builder.options_mut();
        options.timeout = QUERY_TIMEOUT;
        options.attempts = 1;
        options.ip_strategy = LookupIpStrategy::Ipv4AndIpv6;
        options.use_hosts_file = ResolveHosts::Never;
        builder.build().map_err(unconfigured)
    }
}

impl Dns for Resolver {
    fn txt<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Vec<String>, DnsError>> {
        Box::pin(async move {
            let found = self.client()?.txt_lookup(absolute(host)?).await;
            or_empty(found.map(|found| {
                let texts = found.answers().iter().filter_map(|one| text(&one.data));
                texts.take(MAX_RECORDS).collect()
            }))
        })
    }
}

fn or_empty<T>(result: Result<Vec<T>, NetError>) -> Result<Vec<T>, DnsError> {
    match result {
        Err(error) if error.is_no_records_found() => Ok(Vec::new()),
        result => result.map_err(|error| DnsError(format!("DNS lookup failed: {error}"))),
    }
}
