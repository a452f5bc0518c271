//! The connectivity report in words. The Network page and `doctor` both show these sentences, so
//! they cannot disagree.

use ourspace_node::{
    home::health::{ServiceHealth, ServiceState},
    sync::{
        connectivity::{Connectivity, Dht, DhtState, Invite, Party, Reach, ThirdParty},
        discovery::{Method, Outcome, Search},
        gittorrent::GitTorrentView,
        tor::TorView,
    },
};
use ourspace_protocol::{
    seams::{TorProblem, TorState, TorStatus},
    time::Millis,
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::i18n::Locale;

/// Pending follows that are listed among the findings.
const PENDING: usize = 10;

/// One check and its result.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Finding {
    /// What was checked.
    pub what: &'static str,
    /// Whether the check passed.
    pub ok: bool,
    /// The result, and what to do about it.
    pub text: String,
}

/// Puts connectivity into the words of one language.
#[derive(Clone, Copy, Debug)]
pub struct Explain(pub(crate) Locale);

impl Explain {
    /// In English, for the command line.
    #[must_use]
    pub fn english() -> Self {
        Self(Locale::english())
    }

    /// Everything: status, follows that need attention, and third parties.
    #[must_use]
    pub fn findings(self, report: &Connectivity, now: Millis) -> Vec<Finding> {
        let mut all = self.status(report);
        if report.tor.url.is_some() {
            all.extend(self.tor(&report.tor));
        }
        if report.gittorrent.url.is_some() {
            all.extend(self.gittorrent(&report.gittorrent, now));
        }
        let pending = report.searches.iter().filter(|search| search.pending);
        all.extend(pending.take(PENDING).map(|search| {
            let mut attempts = search.attempts.iter();
            Finding {
                what: "follow",
                ok: !attempts.any(|attempt| attempt.outcome == Outcome::Unreachable),
                text: format!("{}: {}", search.account, self.search(search, now).join(" ")),
            }
        }));
        all.extend(
            report
                .media_waiting
                .iter()
                .take(PENDING)
                .map(|account| Finding {
                    what: "media",
                    ok: true,
                    text: format!("{account}: {}", self.media_waiting()),
                }),
        );
        all.extend(self.third_parties(report).into_iter().map(|text| Finding {
            what: "privacy",
            ok: true,
            text,
        }));
        all
    }

    /// The services that have failed since the node started.
    #[must_use]
    pub fn services(self, health: &[ServiceHealth]) -> Vec<Finding> {
        let finding = |service: &ServiceHealth| {
            let key = match service.state {
                ServiceState::Running => "health-recovered",
                ServiceState::Restarting => "health-restarting",
                _ => "health-failed",
            };
            Finding {
                what: "service",
                ok: service.state == ServiceState::Running,
                text: self.0.x(key, &service.name),
            }
        };
        health
            .iter()
            .filter(|service| service.failures > 0)
            .map(finding)
            .collect()
    }

    /// Reachability and the two DHTs.
    pub(crate) fn status(self, report: &Connectivity) -> Vec<Finding> {
        if matches!(report.reach, Reach::Offline | Reach::Tor) {
            return Vec::new();
        }
        let mut all = vec![self.reach(report)];
        if !report.failed_external_addresses.is_empty() {
            let addresses = report.failed_external_addresses.join(", ");
            all.push(Finding {
                what: "external",
                ok: false,
                text: self.0.x("reach-external-failed", &addresses),
            });
        }
        let ipfs = match (report.ipfs.state, report.ipfs.announced) {
            (DhtState::Off, _) => "ipfs-off",
            (DhtState::NoPeers, _) => "ipfs-no-peers",
            (DhtState::Joining, _) => "ipfs-joining",
            (DhtState::Joined, _) if report.hidden => "ipfs-hidden",
            (DhtState::Joined, Some(_)) => "ipfs-announced",
            (DhtState::Joined, None) => "ipfs-joined",
            (DhtState::Failed, _) => "ipfs-failed",
        };
        let mainline = match (report.mainline.state, report.mainline.announced) {
            (DhtState::Off, _) => "mainline-off",
            (DhtState::NoPeers, _) => "mainline-no-peers",
            (DhtState::Joining, _) => "mainline-joining",
            (DhtState::Joined, _) if report.hidden => "mainline-hidden",
            (DhtState::Joined, Some(_)) => "mainline-announced",
            (DhtState::Joined, None) => "mainline-joined",
            (DhtState::Failed, _) => "mainline-failed",
        };
        all.push(self.dht("ipfs", ipfs, &report.ipfs));
        all.push(self.dht("mainline", mainline, &report.mainline));
        all
    }

    pub(crate) fn reach(self, report: &Connectivity) -> Finding {
        let no_internet =
            report.ipfs.state == DhtState::Failed && report.mainline.state == DhtState::Failed;
        let mut text = self.0.t(match report.reach {
            Reach::Unknown | Reach::Unreachable if no_internet => "reach-no-internet",
            Reach::Offline => "network-off",
            Reach::Local => "reach-local",
            Reach::Tor => "tor-only",
            Reach::Direct => "reach-direct",
            Reach::Relayed => "reach-relayed",
            Reach::Ipv6Only => "reach-ipv6",
            Reach::Unknown => "reach-unknown",
            Reach::Unreachable => "reach-unreachable",
        });
        let lacks_relay = report.reach.lacks_relay();
        let cause = match report.ipfs.state {
            _ if !lacks_relay || no_internet => None,
            DhtState::Joining => None,
            DhtState::Failed => Some("no-relay-bootstrap"),
            DhtState::Off | DhtState::NoPeers => Some("no-relay-ipfs-off"),
            DhtState::Joined => Some("no-relay-accepted"),
        };
        let advice = report.suggests_tor().then_some("no-relay-tor");
        for key in cause.into_iter().chain(advice) {
            text = format!("{text} {}", self.0.t(key));
        }
        if let Some(error) = report.relay_error.as_ref().filter(|_| lacks_relay) {
            text = format!("{text} {}", self.0.x("reach-relay-error", error));
        }
        Finding {
            what: "reach",
            ok: report.reach != Reach::Unreachable,
            text,
        }
    }

    fn dht(self, what: &'static str, key: &str, dht: &Dht) -> Finding {
        let mut text = self.0.t(key);
        if dht.state == DhtState::Failed && !dht.errors.is_empty() {
            text = format!("{text} {}", self.0.x("dht-causes", &dht.errors.join("; ")));
        }
        let ok = dht.state != DhtState::Failed;
        Finding { what, ok, text }
    }

    /// Tor's status, the feed's onion address, and what Tor-only mode means.
    #[must_use]
    pub fn tor(self, view: &TorView) -> Vec<Finding> {
        let words = self.0;
        let status = &view.status;
        let finding = |ok, text| Finding {
            what: "tor",
            ok,
            text,
        };
        let mut all = vec![match status.state {
            TorState::Off if view.enabled => finding(true, words.t("tor-with-node")),
            _ => finding(status.problem.is_none(), self.tor_status(status)),
        }];
        all.extend(
            view.url
                .iter()
                .map(|url| finding(true, words.x("tor-address", url))),
        );
        if view.only {
            all.push(finding(true, words.t("tor-only")));
        }
        if view.only && status.is_ready() {
            all.push(match (view.waiting, view.relayed) {
                (true, _) => finding(false, words.t("tor-waiting")),
                (false, true) => finding(true, words.t("tor-relayed")),
                (false, false) => finding(true, words.t("tor-no-relay")),
            });
        }
        all
    }

    /// How far Tor has come, or what is wrong and what to do.
    #[must_use]
    pub fn tor_status(self, status: &TorStatus) -> String {
        let detail = status.detail.as_deref().unwrap_or_default();
        let key = match (status.problem, status.state) {
            (Some(TorProblem::Network), _) => "tor-no-network",
            (Some(TorProblem::Clock), _) => "tor-clock",
            (Some(TorProblem::Permissions), _) => "tor-permissions",
            (Some(TorProblem::Config), _) => "tor-config",
            (Some(TorProblem::Local), _) => "tor-local",
            (Some(TorProblem::Stopped), _) => "tor-stopped",
            (Some(TorProblem::Other), _) | (None, TorState::Failed) => "tor-failed",
            (None, TorState::Off) => "tor-is-off",
            (None, TorState::Connecting) => {
                return self.0.x("tor-connecting", &status.progress.to_string());
            }
            (None, TorState::Publishing) => "tor-publishing",
            (None, TorState::Online) => "tor-online",
        };
        self.0.x(key, detail)
    }

    /// What to know before turning GitTorrent on.
    #[must_use]
    pub fn gittorrent_warning(self) -> String {
        self.0.t("gittorrent-warning")
    }

    /// GitTorrent's status and problems.
    #[must_use]
    pub fn gittorrent(self, view: &GitTorrentView, now: Millis) -> Vec<Finding> {
        let words = self.0;
        let seeded = view.histories.iter().filter(|it| it.seeding).count();
        let mut all = match view.port {
            _ if !view.available => vec![words.t("gittorrent-tor-only")],
            Some(port) => vec![words.x("gittorrent-seeding", &port.to_string())],
            None if view.enabled => vec![words.t("gittorrent-with-node")],
            None => vec![words.t("gittorrent-is-off")],
        };
        all.extend((seeded > 0).then(|| words.n("gittorrent-feeds", seeded)));
        let hours = |at: Millis| at.saturating_sub(now).div_ceil(60 * 60 * 1000);
        all.extend(
            view.restart_at
                .map(|at| words.n("gittorrent-restart", hours(at))),
        );
        let failures = view.failures.iter().take(PENDING);
        let failures = failures.map(|it| {
            words.x(
                "gittorrent-failure",
                &format!("{}: {}", it.account.short(), it.problem),
            )
        });
        // Other transports may have the feed, so a failed download is not this node's problem.
        let all = all.into_iter().chain(failures).map(|text| (true, text));
        let problem = view
            .problem
            .iter()
            .map(|why| (false, words.x("gittorrent-problem", why)));
        let what = "gittorrent";
        all.chain(problem)
            .map(|(ok, text)| Finding { what, ok, text })
            .collect()
    }

    /// One sentence for each kind of third party, with what it learns.
    pub(crate) fn third_parties(self, report: &Connectivity) -> Vec<String> {
        let sentence = |party: &ThirdParty| {
            let key = match party.kind {
                Party::IpfsBootstrap => "party-ipfs-bootstrap",
                Party::IpfsDht => "party-ipfs-dht",
                Party::Relays => "party-relays",
                Party::MainlineBootstrap => "party-mainline-bootstrap",
                Party::MainlineDht => "party-mainline-dht",
                Party::Peers => "party-peers",
                Party::BittorrentPeers => "party-bittorrent",
                Party::LocalNetwork => "party-local-network",
                Party::Router => "party-router",
                Party::WebHosts => "party-web-hosts",
                Party::Tor => "party-tor",
                Party::TorExits => "party-tor-exits",
                Party::DohResolvers => "party-doh",
            };
            self.0.x(key, &party.hosts.join(", "))
        };
        report.third_parties.iter().map(sentence).collect()
    }

    /// What was tried to find an account and when, then what happens next.
    #[must_use]
    pub fn search(self, search: &Search, now: Millis) -> Vec<String> {
        let words = self.0;
        let attempts = search.attempts.iter().map(|attempt| {
            let method = words.t(match attempt.method {
                Method::Peers => "search-peers",
                Method::Ipfs => "search-ipfs",
                Method::Mainline => "search-mainline",
                Method::Tor => "search-tor",
            });
            let outcome = words.t(match attempt.outcome {
                Outcome::Searching => "search-running",
                Outcome::Offline => "search-offline",
                Outcome::NotFound => "search-not-found",
                Outcome::Unreachable => "search-unreachable",
                Outcome::Connected => "search-connected",
            });
            let ago = words.x(
                "search-ago",
                &self.span(now.saturating_sub(attempt.timestamp)),
            );
            format!("{method}: {outcome} ({ago}).")
        });
        let next = search.next_timestamp.filter(|next| *next > now);
        let next = next.map(|next| words.x("search-next", &self.span(next - now + 999)));
        let mut lines: Vec<String> = attempts.chain(next).collect();
        if lines.is_empty() {
            lines.push(words.t("search-waiting"));
        }
        lines
    }

    fn span(self, millis: Millis) -> String {
        match millis / 1_000 {
            seconds @ 0..90 => self.0.n("time-seconds", seconds),
            seconds @ 90..5_400 => self.0.n("time-minutes", seconds / 60),
            seconds => self.0.n("time-hours", seconds / 3_600),
        }
    }

    /// Why media does not arrive.
    #[must_use]
    pub fn media_waiting(self) -> String {
        self.0.t("media-relayed")
    }

    /// Whether an invite works outside the local network.
    #[must_use]
    pub fn invite(self, invite: &Invite) -> String {
        let text = self.0.t(match invite.reach {
            Reach::Tor => "invite-tor",
            Reach::Direct => "invite-direct",
            Reach::Relayed => "invite-relayed",
            _ if invite.works_outside_lan => "invite-mirror",
            Reach::Ipv6Only => "invite-ipv6",
            Reach::Unknown | Reach::Unreachable => "invite-lan",
            Reach::Local => "invite-local",
            Reach::Offline => "invite-offline",
        });
        match invite.has_onion() && invite.reach != Reach::Tor {
            true => format!("{text} {}", self.0.t("invite-onion")),
            false => text,
        }
    }
}
