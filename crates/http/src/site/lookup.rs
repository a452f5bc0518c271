//! Fetches the newest record from a feed's web hosts.

use ourspace_protocol::{
    limits::RECORD_BYTES,
    seams::{BoxFuture, Candidate, Lookup},
};
use tokio::task::JoinSet;
use url::Url;

use super::gate::Gate;
use crate::client::Limits;

/// A record or an error message.
type LookupResult = Result<Candidate, String>;

/// A concurrent lookup at several locations.
pub(super) struct WebLookup {
    asked: JoinSet<LookupResult>,
    trouble: Option<String>,
}

impl WebLookup {
    pub(super) fn new(gate: &Gate, records: impl Iterator<Item = Url>) -> Self {
        let mut asked = JoinSet::new();
        for url in records {
            let gate = gate.clone();
            asked.spawn(async move { record(&gate, url).await });
        }
        Self {
            asked,
            trouble: None,
        }
    }
}

impl Lookup for WebLookup {
    fn next(&mut self) -> BoxFuture<'_, Option<Candidate>> {
        Box::pin(async move {
            while let Some(asked) = self.asked.join_next().await {
                match asked {
                    Ok(Ok(candidate)) => return Some(candidate),
                    Ok(Err(trouble)) => self.trouble = Some(trouble),
                    Err(_) => {}
                }
            }
            None
        })
    }

    fn trouble(&self) -> Option<String> {
        self.trouble.clone()
    }
}

async fn record(gate: &Gate, url: Url) -> LookupResult {
    let limits = Limits::bytes(RECORD_BYTES as u64);
    let whole = async {
        let answer = gate.client.get(gate.ask(&url, limits)).await?;
        match answer.head.status {
            200 => answer.body.whole().await.map(Ok),
            status => Ok(Err(status)),
        }
    };
    match whole.await {
        Ok(Ok(bytes)) => Ok(Candidate {
            bytes,
            from: url.into(),
        }),
        Ok(Err(404)) => Err(format!(
            "{url} returned 404; `ourspace export` writes a signed record there, but some hosts \
             and upload tools skip folders whose names start with a dot"
        )),
        Ok(Err(status)) => Err(format!(
            "{url} returned {status}; expected the signed record that `ourspace export` writes \
             there"
        )),
        Err(error) => Err(format!("{url}: {error}")),
    }
}
