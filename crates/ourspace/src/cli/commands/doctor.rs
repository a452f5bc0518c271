//! `ourspace doctor`: diagnoses problems and suggests fixes.

use std::{
    io::{self, Write as _},
    path::Path,
    process::ExitCode,
};

use clap::Args;
use ourspace_daemon::{
    control::{self, Client, Request},
    invite_link::relayed,
    status::NetworkView,
};
use ourspace_node::{
    account,
    publishing::verify,
    recovery::{repair, status},
    sync::{connectivity::DhtState, tor::TorView},
};
use ourspace_web::{Explain, Finding};

use super::Outcome;
use crate::{
    cli::{context::Context, format},
    failure::Failure,
};

/// Tolerated clock skew, in milliseconds.
const MAX_CLOCK_SKEW: i64 = 2 * 60 * 1000;

/// Size of the disk write test, in bytes.
const WRITE_TEST_BYTES: usize = 1 << 20;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  ourspace doctor\n  ourspace doctor --json")]
pub(crate) struct Arguments {}

/// Checks the node's services and network.
fn node(context: &Context) -> Result<Vec<Finding>, Failure> {
    Ok(match Client::connect(&context.home)? {
        None => {
            // Report a missing data directory first.
            let tor = TorView::stored(&context.open_reader()?)?;
            let mut findings = vec![Finding {
                what: "node",
                ok: false,
                text: "the node is not running, so nothing is synced or served: start it with \
                       `ourspace`"
                    .to_owned(),
            }];
            if tor.enabled {
                findings.extend(Explain::english().tor(&tor));
            }
            findings
        }
        Some(mut node) => {
            let health = context.read_only_node().map(|node| node.daemon().health());
            let mut findings = Explain::english().services(&health.unwrap_or_default());
            match node.one(&Request::Network) {
                Ok(json) => findings.extend(look(&serde_json::from_value(json)?, context.now()?)),
                // The failed service explains it.
                Err(_) if findings.iter().any(|one| !one.ok) => {}
                Err(error) => return Err(error.into()),
            }
            findings
        }
    })
}

pub(crate) fn run(context: &Context) -> Outcome {
    let is_unresponsive = control::is_unresponsive(&context.home);
    let mut findings = match is_unresponsive {
        true => vec![Finding {
            what: "node",
            ok: false,
            text: control::UNRESPONSIVE.to_owned(),
        }],
        false => node(context)?,
    };
    let has_account = !context.is_mirror_only();
    findings.extend(has_account.then(|| posts(context)));
    findings.extend(files(context));
    if has_account {
        findings.extend(device(context));
        findings.extend(backups(context));
        findings.extend(storage(context));
        findings.extend(export(context));
    }
    if !is_unresponsive
        && let Ok(node) = context.read_only_node()
        && let Ok(view) = node.hosts().status()
    {
        findings.extend(
            view.hosts
                .iter()
                .map(|host| Explain::english().safety(host)),
        );
        findings.extend(
            view.hosts
                .iter()
                .filter_map(|host| Explain::english().host_backup(host)),
        );
        findings.extend(
            view.mirror
                .and_then(|mirror| Explain::english().mirror_full(&mirror)),
        );
        if let Ok(check) = node.operator().and_then(|operator| operator.check_https()) {
            for (what, result) in [
                ("name", check.name),
                ("port", check.port),
                ("certificate", check.certificate),
                ("app", check.app),
            ] {
                findings.extend(result.map(|result| Finding {
                    what,
                    ok: result.is_ok(),
                    text: result.unwrap_or_else(|problem| problem),
                }));
            }
        }
        if let Ok(check) = node.operator().and_then(|operator| operator.check_turn()) {
            let absent = "No TURN server, so most calls between networks fail. See `ourspace host turn --help`.";
            let result = check.unwrap_or_else(|| Ok(absent.to_owned()));
            findings.push(Finding {
                what: "calls",
                ok: result.is_ok(),
                text: result.unwrap_or_else(|problem| problem),
            });
        }
    }
    findings.push(disk(&context.home));
    // Tox is optional, so its absence does not fail the check.
    if has_account
        && !is_unresponsive
        && let Ok((_, text)) = super::message::tox_status(context)
    {
        findings.push(Finding {
            what: "tox",
            ok: true,
            text,
        });
    }
    let width = findings
        .iter()
        .map(|one| one.what.len())
        .fold(8, usize::max);
    let lines: Vec<String> = findings
        .iter()
        .map(|one| {
            format!(
                "{:width$} {:4} {}",
                one.what,
                if one.ok { "ok" } else { "!" },
                one.text
            )
        })
        .collect();
    context.output.answer(&findings, lines.join("\n"))?;
    let well = findings.iter().all(|finding| finding.ok);
    Ok(if well {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Reports an exported folder that the node cannot update.
fn export(context: &Context) -> Option<Finding> {
    let text = context
        .read_only_node()
        .ok()?
        .kept_export()
        .ok()??
        .problem?;
    Some(Finding {
        what: "export",
        ok: false,
        text,
    })
}

/// Checks that the data directory is readable, and its database intact.
fn posts(context: &Context) -> Finding {
    let read = || -> Result<(), Failure> {
        let home = context.open_reader()?;
        if repair::is_damaged(&context.home)? {
            return Err(Failure::refused(
                "the database is damaged: run `ourspace repair`",
            ));
        }
        Ok(status::status(&home, context.now()?).map(drop)?)
    };
    let read = read().map_err(|failure| failure.text());
    Finding {
        what: "home",
        ok: read.is_ok(),
        text: read.map_or_else(|why| why, |()| "the data directory is readable".to_owned()),
    }
}

/// Checks stored files for corruption, if the data directory is readable.
fn files(context: &Context) -> Option<Finding> {
    let kept = verify::kept(&context.open_reader().ok()?).ok()?;
    let damaged = kept.damaged.len() as u64;
    let text = match damaged {
        0 if kept.read == kept.files => "all stored files are intact".to_owned(),
        0 => format!(
            "checked {} of {}, all intact; run `ourspace verify` to check the rest",
            kept.read,
            format::counted(kept.files, "stored file")
        ),
        damaged => format!(
            "{} corrupted: run `ourspace repair` to fetch them again from mirrors, or `ourspace verify` to list them",
            match damaged {
                1 => "1 stored file is".to_owned(),
                more => format!("{more} stored files are"),
            }
        ),
    };
    Some(Finding {
        what: "files",
        ok: damaged == 0,
        text,
    })
}

/// When the last backup was made. Only an automatic one that has failed is a problem.
fn backups(context: &Context) -> Option<Finding> {
    let state = context
        .read_only_node()
        .ok()?
        .snapshot()
        .ok()?
        .backups()
        .ok()?;
    Some(Finding {
        what: "backup",
        ok: state.problem.is_none(),
        text: super::backups::describe(&state),
    })
}

/// Whether the data directory is encrypted, which is the user's choice and no failure.
fn storage(context: &Context) -> Option<Finding> {
    let state = context.read_only_node().ok()?.encryption().ok()?;
    Some(Finding {
        what: "storage",
        ok: !state.pending && state.unencrypted.is_empty(),
        text: super::encryption::describe(&state),
    })
}

/// Checks that this device may publish, if the data directory is readable.
fn device(context: &Context) -> Option<Finding> {
    let home = context.open_reader().ok()?;
    let warnings = account::warnings(&home, context.now().ok()?).ok()?;
    Some(Finding {
        what: "device",
        ok: warnings.is_empty(),
        text: match warnings.is_empty() {
            true => "this device is authorized".to_owned(),
            false => warnings.join("; "),
        },
    })
}

fn look(network: &NetworkView, now: u64) -> Vec<Finding> {
    let shared = Explain::english().findings(&network.connectivity, now);
    let mut findings = vec![ports(network)];
    // A Tor-only node that is waiting says so among the shared findings.
    findings.extend(Some(peers(network)).filter(|_| !network.connectivity.tor.waiting));
    findings.extend(shared);
    findings.push(clock(network));
    findings
}

fn ports(network: &NetworkView) -> Finding {
    let own = network.listen.iter().filter(|address| !relayed(address));
    let own: Vec<&str> = own.map(String::as_str).collect();
    let ok = !own.is_empty();
    Finding {
        what: "ports",
        ok,
        text: match ok {
            true => format!("listening on {}", own.join(", ")),
            false => "not listening on any port: another program may be using it; choose \
                      another with --node-port"
                .to_owned(),
        },
    }
}

fn peers(network: &NetworkView) -> Finding {
    let ours = network.peers.iter().filter(|peer| peer.ourspace).count();
    let away = network.counts.get("named_away").copied().unwrap_or(0);
    let findable = network.connectivity.ipfs.state == DhtState::Joined;
    Finding {
        what: "peers",
        ok: ours > 0 || findable,
        text: match ours {
            0 if findable => "no OurSpace peers connected yet: follow someone, or send a friend \
                              your invite link (`ourspace invite`)"
                .to_owned(),
            0 if network.connectivity.ipfs.state == DhtState::Failed => {
                "no OurSpace peers connected".to_owned()
            }
            0 if away > 0 => format!(
                "could not reach {} that you added or connected to before: check that they are \
                 online and on the same network; the node will keep retrying",
                format::counted(away, "peer")
            ),
            0 if keeps_to_itself(network) => {
                "no known peers, and the node only listens on this computer (--local, or no \
                 network): connect to a local peer with `ourspace peers --dial MULTIADDR`"
                    .to_owned()
            }
            0 => "no known peers: start another node on your local network, or connect to one \
                  with `ourspace peers --dial MULTIADDR`"
                .to_owned(),
            1 => "1 OurSpace peer connected".to_owned(),
            ours => format!("{ours} OurSpace peers connected"),
        },
    }
}

/// Whether the node listens on loopback only.
fn keeps_to_itself(network: &NetworkView) -> bool {
    let here = |address: &String| address.starts_with("/ip4/127.");
    !network.listen.is_empty() && network.listen.iter().all(here)
}

/// Checks that the disk is writable and has free space.
fn disk(home: &Path) -> Finding {
    let written = tempfile::tempfile_in(home).and_then(|mut file| {
        file.write_all(&[0; WRITE_TEST_BYTES])?;
        file.sync_data()
    });
    let little = format::low_disk_warning(home);
    let text = match (&written, &little) {
        (Ok(()), None) => "enough disk space".to_owned(),
        (Ok(()), Some(little)) => little.clone(),
        (Err(error), _) if error.kind() == io::ErrorKind::StorageFull => format!(
            "the disk containing {} is full: free up space to store new posts and media",
            home.display()
        ),
        (Err(error), _) => format!("cannot write to {}: {error}", home.display()),
    };
    Finding {
        what: "disk",
        ok: written.is_ok() && little.is_none(),
        text,
    }
}

/// Fails if the running node's peers say that the clock is wrong.
pub(super) fn check_clock(context: &Context) -> Result<(), Failure> {
    let Some(mut node) = Client::connect(&context.home)? else {
        return Ok(());
    };
    let finding = clock(&super::peers::look(&mut node)?);
    match finding.ok {
        true => Ok(()),
        false => Err(Failure::refused(finding.text)),
    }
}

fn clock(network: &NetworkView) -> Finding {
    let (ok, text) = match network.clock {
        None => (true, "not enough peers to compare clocks".to_owned()),
        Some(ahead) if ahead.abs() <= MAX_CLOCK_SKEW => (true, "in sync with peers".to_owned()),
        Some(ahead) => {
            let seconds = ahead.abs() / 1000;
            let which = if ahead > 0 { "behind" } else { "ahead of" };
            let text = format!(
                "this computer's clock is {seconds} s {which} most peers: correct it, because \
                 everything you sign is timestamped"
            );
            (false, text)
        }
    };
    Finding {
        what: "clock",
        ok,
        text,
    }
}
