//! Asks a name's sources: DNS, the website and ENS.

use std::time::Duration;

use ourspace_protocol::{
    name::{Name, parse_record},
    seams::{ChainError, WebAsk},
    verify::{Context, KnownGrants, verify},
};
use url::Url;

use super::{
    page::linked_accounts,
    report::{LookupError, Outcome, Source, Step},
};
use crate::{
    payments::chains::{self, Chain},
    sync::services::Online,
};

/// Timeout for a website. Many domains have none, and some of those drop connections silently.
const WEB_TIMEOUT: Duration = Duration::from_secs(5);
const TOR_WEB_TIMEOUT: Duration = Duration::from_secs(20);
/// The largest home page.
const PAGE_BYTES: u64 = 4 << 20;
/// Where an exported site has its signed record (spec, chapter 7).
const RECORD_PATH: &str = ".well-known/ourspace/record.cbor";

/// How to look up a name.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Lookup<'a> {
    /// Skip the website if DNS answers. Sources that disagree then go unnoticed.
    pub(crate) quick: bool,
    /// A chain whose endpoint the user gave for this operation. ENS is tried there first.
    pub(crate) via: Option<&'a Chain>,
}

pub(super) async fn ask(
    online: Online<'_>,
    name: &Name,
    how: Lookup<'_>,
) -> Result<Vec<Step>, LookupError> {
    if name.is_ens() {
        return Ok(vec![ens(online, name, how.via).await?]);
    }
    let web = async { tokio::join!(site(online, name), page(online, name)) };
    let steps = async {
        let (mut steps, (site, page)) = if how.quick {
            let steps = dns(online, name).await;
            if steps.iter().any(|step| step.outcome != Outcome::Absent) {
                return steps;
            }
            (steps, web.await)
        } else {
            tokio::join!(dns(online, name), web)
        };
        steps.extend([site, page]);
        steps
    };
    Ok(online.run(Box::pin(steps)).await?)
}

/// One step for each record.
async fn dns(online: Online<'_>, name: &Name) -> Vec<Step> {
    let host = name.record_host();
    let location = format!("the TXT record of {host}");
    let step = |outcome, detail| Step::new(Source::Dns, outcome, detail);
    let records = match online.services.dns.txt(&host).await {
        Ok(records) => records,
        Err(error) => return vec![step(Outcome::Unreachable, error.to_string())],
    };
    let parsed = records.iter().filter_map(|record| parse_record(record));
    let mut steps: Vec<Step> = parsed
        .map(|parsed| match parsed {
            Ok(account) => Step::found(Source::Dns, account, &location),
            Err(error) => step(Outcome::Invalid, format!("in {location}, {error}")),
        })
        .collect();
    if steps.is_empty() {
        let detail = format!("{host} has no TXT record of the form v=1; a=eip155:1:0x…");
        steps.push(step(Outcome::Absent, detail));
    }
    steps
}

async fn site(online: Online<'_>, name: &Name) -> Step {
    let absent = || {
        Step::new(
            Source::Site,
            Outcome::Absent,
            format!("{name} hosts no exported site"),
        )
    };
    let bytes = match fetch(online, name, RECORD_PATH).await {
        Ok(Some(bytes)) => bytes,
        Ok(None) => return absent(),
        Err(why) => return Step::new(Source::Site, Outcome::Unreachable, why),
    };
    let context = Context {
        now: online.now,
        highest_epoch: 0,
    };
    // Many hosts answer every path with a page.
    verify(&bytes, context, &mut KnownGrants::new()).map_or_else(
        |_| absent(),
        |record| {
            let location = format!("the exported site at {name}");
            Step::found(Source::Site, record.record().account, &location)
        },
    )
}

async fn page(online: Online<'_>, name: &Name) -> Step {
    let location = format!("the home page of {name}");
    let step = |outcome, detail| Step::new(Source::Page, outcome, detail);
    let page = match fetch(online, name, "").await {
        Ok(page) => page.unwrap_or_default(),
        Err(why) => return step(Outcome::Unreachable, why),
    };
    match linked_accounts(&page)[..] {
        [] => step(Outcome::Absent, format!("{location} links to no account")),
        [account] => Step::found(Source::Page, account, &location),
        _ => step(
            Outcome::Invalid,
            format!("{location} links to several accounts; exactly one needs rel=\"me\""),
        ),
    }
}

/// A file of the domain's website, over HTTPS. `None` if it has none, or redirects to another
/// domain, whose pages say nothing about this one.
async fn fetch(online: Online<'_>, name: &Name, path: &str) -> Result<Option<Vec<u8>>, String> {
    let url = format!("https://{name}/{path}");
    let mut body = Vec::new();
    let ask = WebAsk {
        url: &url,
        accept: "text/html, */*;q=0.5",
        etag: None,
        last_modified: None,
        limit: PAGE_BYTES,
        private: online.services.local,
    };
    let timeout = if online.services.tor_only {
        TOR_WEB_TIMEOUT
    } else {
        WEB_TIMEOUT
    };
    let fetched = tokio::time::timeout(timeout, online.services.web.fetch(ask, &mut body)).await;
    let answer = fetched.map_err(|_| format!("https://{name}/ did not answer in time"))?;
    let answer = answer.map_err(|error| error.text)?;
    let at_home = Url::parse(&answer.url).is_ok_and(|url| {
        let host = url.host_str().unwrap_or_default();
        url.scheme() == "https" && (host == name.as_str() || host == format!("www.{name}"))
    });
    match answer.status {
        200 => Ok(at_home.then_some(body)),
        status @ (429 | 500..) => Err(format!("https://{name}/ answered with status {status}")),
        _ => Ok(None),
    }
}

pub(crate) async fn ens(
    online: Online<'_>,
    name: &Name,
    via: Option<&Chain>,
) -> Result<Step, LookupError> {
    let chains = chains::all(&online.home.store().read()?)?;
    let configured = chains::with_ens(&chains);
    let listed = |via: &Chain| chains.iter().any(|chain| chain.id() == via.id());
    let via = via.filter(|via| via.has_ens() || !listed(via));
    let step = |outcome, detail| Step::new(Source::Ens, outcome, detail);
    let mut failure = "Ethereum is not among your blockchains".to_owned();
    for chain in via.into_iter().chain(configured) {
        let call = online
            .ethereum()
            .resolve_ens(&chain.endpoint, chain.ens_registry, name);
        match online.call(call).await {
            Ok(Some(account)) => return Ok(Step::found(Source::Ens, account, "ENS")),
            Ok(None) => {
                return Ok(step(
                    Outcome::Absent,
                    format!("ENS has no address for {name}"),
                ));
            }
            Err(error @ ChainError::NoEns(_)) => failure = error.to_string(),
            Err(error) => return Ok(step(Outcome::Unreachable, error.to_string())),
        }
    }
    Ok(step(Outcome::Unreachable, failure))
}
