//! Churn model: the lengths of online sessions and offline periods.
//!
//! Both are Weibull distributed, as measured over months in KAD, a Kademlia network of personal
//! computers (Steiner, En-Najjary, Biersack, "Long term study of peer behavior in the KAD DHT",
//! IEEE/ACM Transactions on Networking 17, 2009). Sessions have scale 169.5 minutes and shape
//! 0.615: the mean is about four hours, many last minutes and few last days. Offline periods use
//! the same distribution here, so half of all nodes are online.

use ourspace_protocol::{machine::rng::Rng, time::Millis};

const SCALE_MINUTES: f64 = 169.5;
const SHAPE: f64 = 0.615;

/// Samples the length of a session or offline period.
pub fn span(dice: &mut Rng) -> Millis {
    // 53 random bits; never zero.
    let chance = ((dice.roll() >> 11) as f64 + 1.0) / (1_u64 << 53) as f64;
    let minutes = SCALE_MINUTES * (-chance.ln()).powf(1.0 / SHAPE);
    (minutes * 60_000.0) as Millis + 1_000
}

/// Samples the remainder of a period in progress. Long periods are more likely to be in progress.
pub fn rest(dice: &mut Rng) -> Millis {
    let longest = (0..8).map(|_| span(dice)).max().unwrap_or(0);
    dice.below(longest) + 1_000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sessions_last_four_hours_on_average_and_mostly_less_than_two() {
        let mut dice = Rng::new(4);
        let mut all: Vec<Millis> = (0..20_000).map(|_| span(&mut dice)).collect();
        all.sort_unstable();
        let mean = all.iter().sum::<Millis>() as f64 / all.len() as f64 / 60_000.0;
        let median = all[all.len() / 2] as f64 / 60_000.0;
        assert!((230.0..265.0).contains(&mean), "{mean}");
        assert!((88.0..98.0).contains(&median), "{median}");
    }
}
