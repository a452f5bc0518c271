//! Lowers the video quality when the processor or the network is overloaded, and raises it again.

use std::time::{Duration, Instant};

use ourspace_protocol::call::Quality;

const LEVELS: [Quality; 4] = [
    Quality::BEST,
    Quality { size: 480, fps: 15 },
    Quality { size: 320, fps: 10 },
    Quality { size: 160, fps: 5 },
];
/// The load is judged once in this time.
const WINDOW: Duration = Duration::from_secs(2);
/// Encoding delays audio. Above this share of the time, a window counts as overloaded, and the
/// quality falls from the second one in a row.
const OVERLOADED: f64 = 0.6;
/// After this many windows below this share, it rises.
const CALM_WINDOWS: u32 = 5;
const CALM: f64 = 0.25;

pub(crate) struct Governor {
    level: usize,
    calm_windows: u32,
    was_overloaded: bool,
    start: Instant,
    load: Load,
}

#[derive(Default)]
struct Load {
    encoding: Duration,
    sent: u32,
    dropped: u32,
    has_loss: bool,
}

impl Governor {
    pub(crate) fn new(start: Instant) -> Self {
        Self {
            level: 0,
            calm_windows: 0,
            was_overloaded: false,
            start,
            load: Load::default(),
        }
    }

    pub(crate) fn quality(&self) -> Quality {
        LEVELS[self.level]
    }

    pub(crate) fn dropped(&mut self) {
        self.load.dropped += 1;
    }

    pub(crate) fn lost_packets(&mut self) {
        self.load.has_loss = true;
    }

    /// Records the time that a picture took, and returns the quality if it has changed.
    pub(crate) fn encoded(&mut self, start: Instant, end: Instant) -> Option<Quality> {
        self.load.encoding += end - start;
        self.load.sent += 1;
        let elapsed = Some(end - self.start).filter(|elapsed| *elapsed >= WINDOW)?;
        let load = std::mem::take(&mut self.load);
        let before = self.level;
        let share = load.encoding.div_duration_f64(elapsed);
        self.start = end;
        let is_overloaded = load.has_loss || share > OVERLOADED || load.dropped * 4 > load.sent;
        if std::mem::replace(&mut self.was_overloaded, is_overloaded) && is_overloaded {
            (self.level, self.calm_windows) = ((before + 1).min(LEVELS.len() - 1), 0);
        } else if is_overloaded || share > CALM {
            self.calm_windows = 0;
        } else if self.calm_windows + 1 < CALM_WINDOWS {
            self.calm_windows += 1;
        } else {
            (self.level, self.calm_windows) = (before.saturating_sub(1), 0);
        }
        (self.level != before).then(|| self.quality())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn load_and_loss_lower_the_quality_until_they_end() {
        let mut now = Instant::now();
        let mut governor = Governor::new(now);
        // Ten pictures a second, and the resulting sizes.
        let mut run = |governor: &mut Governor, seconds: u32, millis| {
            let picture = |_| {
                now += Duration::from_millis(100);
                governor.encoded(now - Duration::from_millis(millis), now)
            };
            (0..seconds * 10)
                .filter_map(picture)
                .map(|quality| quality.size)
                .collect::<Vec<_>>()
        };
        assert_eq!(run(&mut governor, 20, 10), [0; 0]);
        assert_eq!(run(&mut governor, 10, 90), [480, 320, 160]);
        assert_eq!(run(&mut governor, 20, 40), [0; 0]);
        assert_eq!(run(&mut governor, 30, 10), [320, 480, 640]);
        governor.lost_packets();
        assert_eq!(run(&mut governor, 2, 10), [0; 0]);
        (0..6).for_each(|_| governor.dropped());
        assert_eq!(run(&mut governor, 4, 10), [480]);
    }
}
