//! Searches a million posts without spaces between words, which are indexed by bigrams.
//!
//! A post has 40 of 3,000 Chinese characters, drawn by Zipf's law. The slowest queries are those of
//! frequent characters that rarely occur together.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::time::Instant;

use anyhow::Result;
use ourspace_bench::{
    Goal, TABLE, line, median,
    place::{NOW, Posts, make},
};
use ourspace_node::publishing::publish::publish;
use ourspace_protocol::feed::{model::Item, set::Changes};
use ourspace_store::Search;
use ourspace_testkit::random::Random;

const BATCHES: u32 = 100;
const BATCH: u32 = 10_000;
const CHARACTERS: f64 = 3_000.0;
const ROUNDS: usize = 11;

/// The characters with these ranks of frequency.
fn text(ranks: impl IntoIterator<Item = u32>) -> String {
    let character = |rank| char::from_u32(0x4E00 + rank);
    ranks.into_iter().filter_map(character).collect()
}

#[expect(clippy::cast_sign_loss, reason = "a power is positive")]
fn rank(random: &mut Random) -> u32 {
    let share = f64::from(random.number() as u32) / f64::from(u32::MAX);
    CHARACTERS.powf(share) as u32
}

fn main() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (home, _) = make(folder.path())?;
    let mut posts = Posts::new()?;
    let mut random = Random::new(1);
    for _ in 0..BATCHES {
        let post = |_| Item {
            text: text((0..40).map(|_| rank(&mut random))),
            ..posts.next_post()
        };
        let changes = Changes {
            items: (0..BATCH).map(post).collect(),
            ..Changes::default()
        };
        publish(&home, NOW, |_| Ok(changes))?;
    }
    println!("{TABLE}");
    let queries: [&[u32]; 7] = [
        &[1],
        &[1, 2],
        &[900, 40],
        &[1, 2, 3],
        &[1, 2, 3, 4],
        &[1, 2, 1, 3, 1, 4],
        &[2_000, 1, 2_500],
    ];
    for ranks in queries {
        let query = text(ranks.iter().copied());
        let search = Search {
            query: &query,
            account: None,
            from: None,
            limit: 20,
        };
        let mut times = Vec::new();
        let mut hits = 0;
        for _ in 0..ROUNDS {
            let start = Instant::now();
            hits = home.store().read()?.search(&search)?.hits.len();
            times.push(start.elapsed().as_secs_f64() * 1e3);
        }
        let name = format!("ranks {ranks:?}, {hits} hits");
        line(&name, median(times), "ms", Some(Goal::AtMost(25.0)));
    }
    Ok(())
}
