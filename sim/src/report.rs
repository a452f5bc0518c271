//! Builds the report tables and checks the goals.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use ourspace_protocol::{
    machine::dht::{Config, ROUTINE_BUDGET},
    time::Millis,
};

use crate::{
    cover,
    figures::{Report, Values, number, percent},
    node::Id,
    push::{Spread, random_links},
    real::{
        self, Measured,
        traffic::{FEW_CONNECTIONS, Traffic},
    },
    scenario::{self, FOLLOWS, Found, Lived, Lookups},
    swarm::Followers,
    tally::{LISTED_ON_LOOPBACK, Tally, Why},
    world::{Delay, Rules, Trips},
};

/// One-way link latency for the real nodes and the model that is compared with them.
const LINK: Millis = 50;
/// One node in so many has many follows.
const MANY_EVERY: u32 = 50;
/// The most upkeep with few and with many follows, in megabytes a day.
const MOST_UPKEEP: [f64; 2] = [35.0, 200.0];
/// The median time to the first record with libp2p's lookups, under churn.
const FIRST_RECORD: f64 = 202.0;

/// The size of a simulation.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// Simulated nodes online at a time.
    pub nodes: usize,
    /// Number of real nodes; zero skips them.
    pub real: usize,
    /// Hours to simulate.
    pub hours: u64,
}

/// Model parameters measured from the real nodes in the same run.
#[derive(Clone, Copy, Debug)]
struct Calibrated {
    trips: Trips,
    /// Milliseconds per announcement hop, in addition to link latency.
    hop: Millis,
}

impl Calibrated {
    fn by(measured: Option<&Measured>) -> Self {
        let Some(measured) = measured else {
            return Self {
                trips: Trips::USUAL,
                hop: 0,
            };
        };
        let trip = LINK as f64 * 2.0;
        // Most nodes are directly connected, so the median lookup takes one hop.
        let hop = measured.after.mean() / measured.hops.mean() - LINK as f64;
        Self {
            trips: Trips {
                dial: (measured.dial / trip).max(1.0),
                ask: (measured.first.at(0.5) / trip).max(1.0),
            },
            hop: hop.max(0.0).round() as Millis,
        }
    }

    fn slowed(self, delay: Delay) -> Delay {
        match delay {
            Delay::Fixed(delay) => Delay::Fixed(delay + self.hop),
            Delay::Between(least, most) => Delay::Between(least + self.hop, most + self.hop),
        }
    }
}

/// The simulation's results.
#[derive(Debug, Default)]
pub struct Reports {
    /// The tables.
    pub all: Vec<Report>,
    missed: Vec<String>,
}

impl Reports {
    /// Runs all scenarios.
    ///
    /// # Errors
    /// If real nodes fail to start or a record fails verification.
    pub fn make(plan: Plan) -> Result<Self> {
        let mut reports = Self::default();
        let measured = match plan.real {
            0 => None,
            real => {
                let delay = Duration::from_millis(LINK);
                let runtime = tokio::runtime::Runtime::new()?;
                Some(runtime.block_on(real::measure(real, delay))?)
            }
        };
        if plan.real > 0 {
            reports.traffic(plan.real, real::traffic::measure(plan.real)?);
        }
        // Calibrate the model with the real nodes' timings.
        let calibrated = Calibrated::by(measured.as_ref());
        let rules = Rules {
            trips: calibrated.trips,
            ..Rules::real()
        };
        // Use two cores: one for the long scenario and one for the short ones.
        let living =
            std::thread::spawn(move || scenario::live(plan.nodes, MANY_EVERY, plan.hours, rules));
        if let Some(measured) = measured {
            reports.beside(plan.real, &measured, calibrated)?;
        }
        reports.swarms(plan.nodes, calibrated)?;
        reports.hostile(plan.nodes, rules);
        let lived = living.join();
        let lived = lived.ok().context("the long life has ended too soon")?;
        reports.lived(&lived);
        reports.all.push(cover::report());
        Ok(reports)
    }

    /// Runs only the attacks, which take far less time and memory than churn.
    #[must_use]
    pub fn attacks(nodes: usize) -> Self {
        let mut reports = Self::default();
        reports.hostile(nodes, Rules::real());
        reports
    }

    /// Checks that all goals were met.
    ///
    /// # Errors
    /// Lists the missed goals.
    pub fn check(&self) -> Result<()> {
        ensure!(self.missed.is_empty(), "missed: {}", self.missed.join("; "));
        Ok(())
    }

    fn goal(&mut self, what: &str, met: bool) -> String {
        if met {
            return "met".to_owned();
        }
        self.missed.push(what.to_owned());
        "**missed**".to_owned()
    }

    fn beside(&mut self, nodes: usize, real: &Measured, by: Calibrated) -> Result<()> {
        let fixed = Rules {
            delay: Delay::Fixed(LINK),
            trips: by.trips,
            ..Rules::real()
        };
        let degree = real.degree.round() as usize;
        let model = scenario::honest(nodes, 60, degree, fixed).first;
        let (spread, _) = scenario::news(&random_links(nodes, degree), by.slowed(fixed.delay))?;
        let pairs = [
            (real.questions, model.questions.mean()),
            (real.first.at(0.5), model.first.at(0.5)),
            (real.hops.mean(), spread.hops.mean()),
            (real.after.mean(), spread.after.mean()),
            (real.copies as f64, spread.sent.copies as f64),
        ];
        let title = format!("{nodes} real nodes beside the model, links of {LINK} ms one way");
        let mut report = Report::new(&title, &["real", "model"]);
        let mut line = |what: &str, real: String, model: String| report.line(what, &[real, model]);
        calibration(&mut line, real, by);
        lookups_beside(&mut line, real, &model);
        line(
            "news reached",
            percent(real.reached, nodes - 1),
            percent(spread.reached, nodes - 1),
        );
        for (what, share) in [("50 %", 0.5), ("99 %", 0.99)] {
            line(
                &format!("news at {what} of the followers"),
                format!("{} ms", number(real.after.at(share), 0)),
                format!("{} ms", number(spread.after.at(share), 0)),
            );
        }
        line(
            "copies of it",
            real.copies.to_string(),
            spread.sent.copies.to_string(),
        );
        line(
            "hops of it, mean",
            number(real.hops.mean(), 1),
            number(spread.hops.mean(), 1),
        );
        let met = real.reached == nodes - 1 && real.after.at(0.99) <= 500.0;
        let goal = self.goal("news at 99 % of the real nodes in 500 ms", met);
        report.line("99 % within 500 ms", &[goal, String::new()]);
        let what = "questions, delays, hops and copies of the model within a quarter";
        let alike = |(real, model): &(f64, f64)| (model / real - 1.0).abs() <= 0.25;
        let goal = self.goal(what, pairs.iter().all(alike));
        report.line(what, &[String::new(), goal]);
        self.all.push(report);
        Ok(())
    }

    fn traffic(&mut self, nodes: usize, real: Traffic) {
        let connections = FEW_CONNECTIONS as usize;
        let rules = Rules {
            connections,
            node_bytes: LISTED_ON_LOOPBACK,
            delay: Delay::Fixed(1),
            ..Rules::real()
        };
        let cost = scenario::honest(nodes, 60, connections, rules).cost;
        let title = format!(
            "A lookup among {nodes} real nodes with {connections} connections each, over TCP"
        );
        let mut report = Report::new(&title, &["real", "model"]);
        let mut is_alike = true;
        for (what, real, model) in [
            ("requests", real.requests, cost.requests),
            ("dials", real.dials, cost.dials),
            ("IP bytes", real.bytes, cost.bytes),
        ] {
            let model = model as f64 / cost.queries as f64;
            is_alike &= (model / real - 1.0).abs() <= 0.25;
            report.line(what, &[number(real, 1), number(model, 1)]);
        }
        let what = "requests, dials and bytes of the model within a quarter";
        let goal = self.goal(what, is_alike);
        report.line(what, &[String::new(), goal]);
        self.all.push(report);
    }

    fn swarms(&mut self, nodes: usize, by: Calibrated) -> Result<()> {
        let title = format!(
            "News in a swarm of {nodes} followers, tree built, links of 50 ms and of 10 to 90 ms one way"
        );
        let columns = [
            "providers alone",
            "with referrals",
            "with referrals, 10-90 ms",
            "20 random links",
        ];
        let mut report = Report::new(&title, &columns);
        let fixed = Delay::Fixed(LINK);
        let [alone, referred] = [false, true].map(|refers| Followers::join(nodes, refers).links);
        let median = |links: &[Vec<Id>]| {
            number(
                Values::from_iter(links.iter().map(|one| one.len() as f64)).at(0.5),
                0,
            )
        };
        report.line(
            "links, median",
            &[
                median(&alone),
                median(&referred),
                median(&referred),
                "20".to_owned(),
            ],
        );
        let mut all: Vec<(Spread, f64)> = Vec::new();
        for (links, delay) in [
            (&alone, fixed),
            (&referred, fixed),
            (&referred, Delay::Between(10, 90)),
            (&random_links(nodes, 20), fixed),
        ] {
            all.push(scenario::news(links, by.slowed(delay))?);
        }
        let mut line = |what: &str, value: &dyn Fn(&(Spread, f64)) -> String| {
            report.line(what, &all.iter().map(value).collect::<Vec<_>>());
        };
        line("reached", &|(spread, _)| percent(spread.reached, nodes - 1));
        line("50 % after", &|(spread, _)| {
            format!("{} ms", number(spread.after.at(0.5), 0))
        });
        line("99 % after", &|(spread, _)| {
            format!("{} ms", number(spread.after.at(0.99), 0))
        });
        line("the last after", &|(spread, _)| {
            format!("{} ms", number(spread.after.at(1.0), 0))
        });
        line("hops, mean", &|(spread, _)| number(spread.hops.mean(), 1));
        line("hops, most", &|(spread, _)| number(spread.hops.at(1.0), 0));
        line("copies for each node", &|(spread, _)| {
            number(spread.sent.copies as f64 / (nodes - 1) as f64, 3)
        });
        line("IP bytes for each node", &|(spread, _)| {
            number(spread.sent.bytes as f64 / nodes as f64, 0)
        });
        line("IP bytes of a silent minute", &|(_, idle)| number(*idle, 0));
        let fast = |(spread, _): &(Spread, f64)| {
            spread.reached == nodes - 1 && spread.after.at(0.99) <= 1_000.0
        };
        let met = all.iter().skip(1).all(fast);
        let goal = self.goal("news at 99 % of a swarm in 1 s", met);
        report.line("99 % within 1 s, except with providers alone", &[goal]);
        self.all.push(report);
        Ok(())
    }

    fn hostile(&mut self, nodes: usize, rules: Rules) {
        let old = |old, searches_regions| Rules {
            old,
            dht: Config {
                searches_regions,
                ..rules.dht
            },
            ..rules
        };
        let tried = [
            (
                "a tenth hostile, silent",
                scenario::tenth_hostile(nodes, 200, old(false, true)),
            ),
            (
                "a tenth hostile, tell the old",
                scenario::tenth_hostile(nodes, 200, old(true, true)),
            ),
            (
                "40 nearest hostile, silent",
                scenario::crowded(nodes, 10, old(false, true)),
            ),
            (
                "40 nearest hostile, tell the old",
                scenario::crowded(nodes, 10, old(true, true)),
            ),
            (
                "the last, without regions",
                scenario::crowded(nodes, 10, old(true, false)),
            ),
        ];
        let title = format!("Hostile nodes in a network of {nodes}, links of 10 to 90 ms one way");
        let columns = [
            "newest found",
            "first valid, median",
            "95 %",
            "requests",
            "newest found by routine checks",
            "their requests",
        ];
        let mut report = Report::new(&title, &columns);
        for (what, found) in &tried {
            report.line(what, &lookup_line(found));
        }
        let is_enough = |found: &Lookups| found.newest * 100 >= found.all * 99;
        let mut attacks = tried.iter().take(4);
        let met = attacks.all(|(_, found)| is_enough(&found.first) && is_enough(&found.routine));
        let goal = self.goal("the newest found by 99 % beside hostile nodes", met);
        report.line("99 % find the newest", &[goal]);
        let hasty = scenario::hasty_authors(nodes, 200, 30_000, rules);
        let what = "the second of two posts, 3 s before going offline";
        let goal = self.goal(what, is_enough(&hasty));
        report.line(what, &[percent(hasty.newest, hasty.all), goal]);
        self.all.push(report);
    }

    fn lived(&mut self, lived: &Lived) {
        let title = format!(
            "{} nodes online, with sessions of four hours on average",
            lived.online
        );
        let mut report = Report::new(&title, &["value"]);
        let found = &lived.lookups;
        let mut line = |what: &str, value: String| report.line(what, &[value]);
        line(
            "lookups that found a valid record",
            percent(found.any, found.all),
        );
        line(
            "lookups that found the newest",
            percent(found.newest, found.all),
        );
        line(
            "first valid record, median",
            format!("{} ms", number(found.first.at(0.5), 0)),
        );
        line(
            "first valid record, 95 %",
            format!("{} ms", number(found.first.at(0.95), 0)),
        );
        line(
            "answers that led to it, mean",
            number(found.depth.mean(), 2),
        );
        line(
            "answers that led to it, most",
            number(found.depth.at(1.0), 0),
        );
        line("questions of a lookup", number(found.questions.mean(), 1));
        line("rows that a node keeps", number(lived.rows.mean(), 1));
        line("connections of a node", number(lived.links.mean(), 0));
        let met = found.any * 1000 >= found.all * 999;
        let goal = self.goal("99.9 % of lookups succeed", met);
        report.line("99.9 % of lookups succeed", &[goal]);
        let what = "the first record no later than with libp2p's lookups";
        let goal = self.goal(what, found.first.at(0.5) <= FIRST_RECORD);
        report.line(what, &[goal]);
        self.all.push(report);
        for (class, tally) in lived.tallies.iter().enumerate() {
            self.upkeep(tally, FOLLOWS[class], MOST_UPKEEP[class]);
        }
    }

    /// Daily traffic per node, by cause.
    fn upkeep(&mut self, tally: &Tally, follows: usize, most: f64) {
        let title = format!("A day of a node with {follows} follows");
        let columns = ["queries", "requests", "dials", "failed dials", "MB"];
        let mut report = Report::new(&title, &columns);
        for (why, cost) in tally.costs.iter().filter(|(why, _)| **why != Why::Sample) {
            let counts = [cost.queries, cost.requests, cost.dials, cost.failed_dials];
            let mut values = Vec::from(counts.map(|count| number(count as f64 / tally.days(), 0)));
            values.push(number(cost.bytes as f64 / tally.days() / 1e6, 1));
            report.line(&format!("{why:?}"), &values);
        }
        let megabytes = tally.daily(|cost| cost.bytes) / 1e6;
        let what = format!("MB in all, at most {most}");
        let goal = self.goal(&what, megabytes <= most);
        report.line(&what, &[number(megabytes, 1), goal]);
        let checks = tally.costs.get(&Why::Check).copied().unwrap_or_default();
        let what = format!("requests of a routine lookup, at most {ROUTINE_BUDGET}");
        let goal = self.goal(&what, checks.most_requests <= ROUTINE_BUDGET);
        report.line(&what, &[checks.most_requests.to_string(), goal]);
        let (covered, all) = tally.covered;
        let share = percent(covered as usize, all as usize);
        report.line(
            "follows with a connected follower, if any is online",
            &[share],
        );
        self.all.push(report);
    }
}

/// Reports the parameters calibrated from the real nodes.
fn calibration(line: &mut dyn FnMut(&str, String, String), real: &Measured, by: Calibrated) {
    line(
        "connections of a node",
        number(real.degree, 0),
        number(real.degree, 0),
    );
    line(
        "connected with a new node after",
        format!("{} ms", number(real.dial, 0)),
        format!("{} round trips", number(by.trips.dial, 2)),
    );
    line(
        "a question",
        "-".to_owned(),
        format!("{} round trips", number(by.trips.ask, 2)),
    );
    line(
        "a hop of news, beside the link",
        "-".to_owned(),
        format!("{} ms", by.hop),
    );
}

fn lookups_beside(line: &mut dyn FnMut(&str, String, String), real: &Measured, model: &Lookups) {
    line(
        "lookups that found the record",
        percent(real.first.len(), real.first.len() + real.lost),
        percent(model.any, model.all),
    );
    for (what, share) in [("median", 0.5), ("95 %", 0.95)] {
        line(
            &format!("first valid record, {what}"),
            format!("{} ms", number(real.first.at(share), 0)),
            format!("{} ms", number(model.first.at(share), 0)),
        );
    }
    line(
        "questions of a lookup",
        number(real.questions, 1),
        number(model.questions.mean(), 1),
    );
}

fn lookup_line(Found { first, routine, .. }: &Found) -> [String; 6] {
    [
        percent(first.newest, first.all),
        format!("{} ms", number(first.first.at(0.5), 0)),
        format!("{} ms", number(first.first.at(0.95), 0)),
        number(first.questions.mean(), 1),
        percent(routine.newest, routine.all),
        number(routine.questions.mean(), 1),
    ]
}
