//! How fast news is passed on: well below what a peer takes before it hangs up (spec 8.5).

use crate::time::Millis;

/// One piece in so many milliseconds, and so many at once after a pause.
#[derive(Clone, Copy)]
struct Rate(Millis, u64);

/// So much of a topic goes whatever the others do.
const FREE: Rate = Rate(1_000, 10);
/// What all topics have beyond that, together.
const SHARED: Rate = Rate(50, 1_000);

/// Until when what was passed on is paid for.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Paid(Millis);

impl Paid {
    fn take(&mut self, Rate(each, at_once): Rate, now: Millis) -> bool {
        let most = now + each * at_once;
        // The clock may have been set back.
        self.0 = self.0.clamp(now, most);
        let may = self.0 + each <= most;
        self.0 += if may { each } else { 0 };
        may
    }
}

/// Whether one more piece of a topic may be passed on now; it counts as done then.
pub(super) fn may(topic: &mut Paid, all: &mut Paid, now: Millis) -> bool {
    topic.take(FREE, now) || all.take(SHARED, now)
}
