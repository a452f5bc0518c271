//! Text that people type or paste.

use ourspace_node::publishing::when::{self, Reader};
use ourspace_protocol::time::{MAX_MILLIS, rfc3339};

/// A time or a span, on a clock with daylight saving time.
pub fn time(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let zone = when::zone(&text).or_else(|_| when::zone("Europe/Berlin"));
    assert!(zone.is_ok());
    let Ok(zone) = zone else { return };
    let reader = Reader::new(zone, 1_900_000_000_000);
    if let Ok(at) = reader.instant(&text) {
        assert!(at <= MAX_MILLIS);
        assert_eq!(reader.instant(&rfc3339(at)), Ok(at));
    }
}
