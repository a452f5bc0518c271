//! What a lookup of a signed record costs among real nodes: ours, stock Kubo's and libtorrent's.
//!
//! `lookups NODES` sets the size of each network (200). Kubo needs about 50 MB of memory for each node.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use anyhow::Result;
use ourspace_sim::{
    figures::{Report, number},
    real::traffic::{self, FEW_CONNECTIONS},
};

fn main() -> Result<()> {
    let nodes = std::env::args()
        .nth(1)
        .map_or(Ok(200), |size| size.parse())?;
    let title = format!("A lookup among {nodes} nodes with {FEW_CONNECTIONS} connections each");
    let mut report = Report::new(&title, &["requests", "dials", "kB"]);
    for (name, cost) in [
        ("Kubo, IPNS", traffic::of_peer("kubo", nodes)?),
        ("libtorrent, BEP 44", traffic::of_peer("libtorrent", nodes)?),
        ("OurSpace", traffic::measure(nodes)?),
    ] {
        report.line(
            name,
            &[cost.requests, cost.dials, cost.bytes / 1e3].map(|one| number(one, 1)),
        );
    }
    println!("{report}");
    Ok(())
}
