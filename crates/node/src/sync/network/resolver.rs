//! Resolves an account by querying all resolvers concurrently, each with a timeout. The first valid
//! record is reported immediately, and newer ones replace it.
//!
//! The resolvers are the account's swarm, the DHT, the web hosts in its record, and GitTorrent
//! seeders.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_protocol::{
    account::Account,
    heads::{Heads, Insert},
    record::SignedRecord,
    seams::{Candidate, Resolver},
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify},
};
use tokio::{sync::mpsc, task::JoinSet};

/// A resolver that is silent for this long is abandoned.
const RESOLVER_TIMEOUT: Duration = Duration::from_secs(20);
/// Capacity of the result channel.
const RESULT_CAPACITY: usize = 64;

/// A record found by a lookup.
#[derive(Clone, Debug)]
pub struct Found {
    /// The record, which is either the first or newer than earlier results.
    pub record: Verified<SignedRecord>,
    /// The resolver that returned it.
    pub source: &'static str,
    /// The sender: a peer ID or URL.
    pub from: String,
    /// Time since the lookup started.
    pub elapsed: Duration,
}

/// A progress event of a lookup.
#[derive(Clone, Debug)]
pub enum ResolverKind {
    /// A previously unknown record.
    Found(Box<Found>),
    /// A response that is not a valid record of the account.
    Refused {
        /// The resolver that returned it.
        source: &'static str,
        /// The sender.
        from: String,
        /// The reason for rejecting it.
        why: String,
        /// Time since the lookup started.
        elapsed: Duration,
    },
    /// A resolver finished.
    Ended {
        /// The resolver's name.
        source: &'static str,
        /// The error, if it failed.
        why: Option<String>,
        /// Time since the lookup started.
        elapsed: Duration,
    },
}

/// Queries all resolvers concurrently and streams their results, skipping `known` records. The
/// channel closes when all have finished.
pub fn resolve(
    ways: &[Arc<dyn Resolver>],
    account: Account,
    (known, locations): (Heads, Vec<String>),
    now: Millis,
) -> mpsc::Receiver<ResolverKind> {
    let (tell, told) = mpsc::channel(RESULT_CAPACITY);
    let ways = ways.to_vec();
    tokio::spawn(async move {
        let judge = Judge {
            account,
            heads: known,
            grants: KnownGrants::new(),
            now,
            begin: Instant::now(),
        };
        run(&ways, &locations, judge, tell).await;
    });
    told
}

struct Judge {
    account: Account,
    heads: Heads,
    grants: KnownGrants,
    now: Millis,
    begin: Instant,
}

/// Formats a resolver's timeout message, naming the hosts for HTTP.
fn silence(source: &str, locations: &str) -> String {
    let silence = format!(
        "timed out after {} s without data",
        RESOLVER_TIMEOUT.as_secs()
    );
    match source {
        "http" if !locations.is_empty() => format!("{locations}: {silence}"),
        _ => silence,
    }
}

async fn run(
    ways: &[Arc<dyn Resolver>],
    locations: &[String],
    mut judge: Judge,
    tell: mpsc::Sender<ResolverKind>,
) {
    let mut tasks = JoinSet::new();
    let (found, mut come) = mpsc::channel(RESULT_CAPACITY);
    for way in ways {
        let source = way.name();
        let mut lookup = way.resolve(judge.account, locations);
        let found = found.clone();
        let asked = locations.join(", ");
        tasks.spawn(async move {
            let why = loop {
                match tokio::time::timeout(RESOLVER_TIMEOUT, lookup.next()).await {
                    Ok(Some(candidate)) => {
                        if found.send((source, Ok(candidate))).await.is_err() {
                            return;
                        }
                    }
                    Ok(None) => break lookup.trouble(),
                    Err(_) => break Some(silence(source, &asked)),
                }
            };
            // The caller may have stopped listening.
            drop(found.send((source, Err(why))).await);
        });
    }
    drop(found);
    while let Some((source, candidate)) = come.recv().await {
        let said = match candidate {
            Ok(candidate) => judge.judge(source, candidate),
            Err(why) => Some(ResolverKind::Ended {
                source,
                why,
                elapsed: judge.begin.elapsed(),
            }),
        };
        if let Some(said) = said
            && tell.send(said).await.is_err()
        {
            return;
        }
    }
}

impl Judge {
    fn judge(&mut self, source: &'static str, candidate: Candidate) -> Option<ResolverKind> {
        let elapsed = self.begin.elapsed();
        let context = Context {
            now: self.now,
            highest_epoch: self.heads.epoch(),
        };
        let refused = |why: String| ResolverKind::Refused {
            source,
            from: candidate.from.clone(),
            why,
            elapsed,
        };
        let record = match verify(&candidate.bytes, context, &mut self.grants) {
            Ok(record) => record,
            Err(refusal) => return Some(refused(refusal.to_string())),
        };
        if record.record().account != self.account {
            return Some(refused(
                "the signed record belongs to another account".to_owned(),
            ));
        }
        (self.heads.insert(record.clone()) == Insert::New).then(|| {
            ResolverKind::Found(Box::new(Found {
                record,
                source,
                from: candidate.from,
                elapsed,
            }))
        })
    }
}
