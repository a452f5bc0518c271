//! DNS adapter: TXT records for names, through hickory.
//!
//! Nothing is cached, so that a record is seen as soon as the resolver has it. DNSSEC is left to
//! that resolver. [`Doh`] asks over HTTPS instead.

mod doh;
#[cfg(not(target_os = "wasi"))]
mod resolver;

use hickory_proto::rr::RData;
use ourspace_protocol::{onion::is_onion_host, seams::DnsError};

pub use doh::{DOH_SERVERS, Doh, doh_texts};
#[cfg(not(target_os = "wasi"))]
pub use resolver::Resolver;

/// The most records of an answer that are read.
const MAX_RECORDS: usize = 32;

fn text(record: &RData) -> Option<String> {
    let RData::TXT(txt) = record else {
        return None;
    };
    Some(String::from_utf8_lossy(&txt.txt_data.concat()).into_owned())
}

/// With a final dot, so that search domains are never appended.
fn absolute(host: &str) -> Result<String, DnsError> {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    // RFC 7686: these names must never reach DNS.
    match is_onion_host(&host) {
        true => Err(DnsError("onion addresses are not in DNS".to_owned())),
        false => Ok(host + "."),
    }
}
