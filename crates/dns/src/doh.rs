//! DNS over HTTPS (RFC 8484), for the browser app and Tor-only homes. Neither has UDP, and a Tor exit could
//! forge the answer to a plain query, which may decide who is paid.

use std::{fmt, sync::Arc};

use data_encoding::BASE64URL_NOPAD;
use hickory_proto::{
    op::{Message, MessageType, Query, ResponseCode},
    rr::{Name, RecordType},
};
use ourspace_protocol::seams::{BoxFuture, Dns, DnsError, Web, WebAsk};

use crate::{MAX_RECORDS, absolute, text};

/// Public resolvers that accept HTTP/1.1.
pub const DOH_SERVERS: [&str; 2] = [
    "https://cloudflare-dns.com/dns-query",
    "https://dns.google/dns-query",
];

/// A resolver that asks its servers in turn, until one answers.
pub struct Doh {
    /// The HTTP client.
    pub web: Arc<dyn Web>,
    /// The servers' URLs.
    pub servers: Vec<String>,
}

impl fmt::Debug for Doh {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Doh").finish_non_exhaustive()
    }
}

impl Doh {
    async fn ask(&self, server: &str, query: &str) -> Result<Vec<String>, DnsError> {
        let separator = if server.contains('?') { '&' } else { '?' };
        let ask = WebAsk {
            url: &format!("{server}{separator}dns={query}"),
            accept: "application/dns-message",
            etag: None,
            last_modified: None,
            limit: u16::MAX.into(),
            private: false,
        };
        let mut body = Vec::new();
        match self.web.fetch(ask, &mut body).await.map_err(failed)?.status {
            200 => doh_texts(&body),
            status => Err(failed(format_args!("the resolver returned HTTP {status}"))),
        }
    }
}

impl Dns for Doh {
    fn txt<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Vec<String>, DnsError>> {
        Box::pin(async move {
            let query = BASE64URL_NOPAD.encode(&query(host)?);
            let mut result = Err(failed("no resolver is configured"));
            for server in &self.servers {
                result = self.ask(server, &query).await;
                if result.is_ok() {
                    break;
                }
            }
            result
        })
    }
}

fn query(host: &str) -> Result<Vec<u8>, DnsError> {
    let name = Name::from_ascii(absolute(host)?).map_err(failed)?;
    let mut message = Message::query();
    (message.metadata.id, message.metadata.recursion_desired) = (0, true);
    message.add_query(Query::query(name, RecordType::TXT));
    message.to_vec().map_err(failed)
}

/// The TXT records in a resolver's response.
///
/// # Errors
/// [`DnsError`] if it is malformed or reports a failure.
pub fn doh_texts(response: &[u8]) -> Result<Vec<String>, DnsError> {
    let message = Message::from_vec(response).ok();
    let message = message.filter(|message| message.metadata.message_type == MessageType::Response);
    let message = message.ok_or_else(|| failed("the response is malformed"))?;
    match message.metadata.response_code {
        ResponseCode::NoError | ResponseCode::NXDomain => {
            let texts = message.answers.iter().filter_map(|one| text(&one.data));
            Ok(texts.take(MAX_RECORDS).collect())
        }
        code => Err(failed(code)),
    }
}

fn failed(why: impl fmt::Display) -> DnsError {
    DnsError(format!("DNS lookup failed: {why}"))
}
