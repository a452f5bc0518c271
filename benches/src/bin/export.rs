//! The CPU time of exporting a feed of 100,000 posts, and of exporting it again after new posts.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::ops::ControlFlow;

use anyhow::Result;
use ourspace_bench::{
    Cost, Goal, TABLE, line, median,
    place::{NOW, Posts, make},
};
use ourspace_node::publishing::{publish::publish, site::export};
use ourspace_protocol::feed::set::Changes;

const POSTS: u64 = 100_000;
const ROUNDS: usize = 3;

fn main() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (home, _) = make(&folder.path().join("home"))?;
    let site = folder.path().join("site");
    let mut posts = Posts::new()?;
    posts.fill(&home, POSTS)?;
    let mut after = |new: usize| -> Result<f64> {
        for _ in 0..new {
            let items = vec![posts.next_post()];
            publish(&home, NOW, |_| {
                Ok(Changes {
                    items,
                    ..Changes::default()
                })
            })?;
        }
        let (_, cost) =
            Cost::of(|| export(&home, &site, None, &mut |_| ControlFlow::Continue(())))?;
        Ok(cost.cpu.as_secs_f64())
    };
    println!("{TABLE}");
    line("first export", after(0)?, "s CPU", None);
    for (new, goal) in [(1, Some(Goal::AtMost(2.0))), (20, None)] {
        let rounds = (0..ROUNDS).map(|_| after(new)).collect::<Result<_>>()?;
        line(
            &format!("export after {new} more"),
            median(rounds),
            "s CPU",
            goal,
        );
    }
    Ok(())
}
