//! Runs 200 real nodes, compares the model with them, then simulates 10,000 nodes.
//!
//! Prints Markdown tables and fails if a goal is missed. `simulate NODES` sets the number of
//! simulated nodes; `simulate NODES REAL` also sets the number of real ones. `simulate --attacks NODES`
//! runs only the attacks, for a larger network.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::time::Instant;

use anyhow::Result;
use ourspace_sim::report::{Plan, Reports};

/// The real nodes use the production allocator.
#[cfg(all(feature = "jemalloc", target_os = "linux", target_env = "gnu"))]
#[global_allocator]
static MEMORY: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> Result<()> {
    let mut sizes = std::env::args().skip(1).peekable();
    let only_attacks = sizes.next_if_eq("--attacks").is_some();
    let mut size = |usual: usize| sizes.next().map_or(Ok(usual), |size| size.parse());
    let plan = Plan {
        nodes: size(10_000)?,
        real: size(200)?,
        hours: 2,
    };
    let begin = Instant::now();
    let reports = match only_attacks {
        true => Reports::attacks(plan.nodes),
        false => Reports::make(plan)?,
    };
    for report in &reports.all {
        println!("{report}");
    }
    println!("All of it took {:.0} s.", begin.elapsed().as_secs_f64());
    reports.check()
}
