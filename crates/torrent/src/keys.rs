//! Derives the rotating 20-byte DHT keys for rendezvous. Pure: no I/O.

use ourspace_protocol::{account::Account, hash::sha256, time::Millis};

/// Length of a DHT key in bytes.
pub const KEY_BYTES: usize = 20;
/// Number of shards under which OurSpace nodes find each other.
pub const SHARDS: u8 = 16;

const HOUR: Millis = 60 * 60 * 1000;
const WEEK: Millis = 7 * 24 * HOUR;

/// How long after a period's end its key is still looked up: announcements live for about
/// half an hour, and clocks differ.
const AFTER: Millis = HOUR / 2;
/// How early the next period's key is looked up, to allow for a slow clock.
const BEFORE: Millis = HOUR / 12;

/// A DHT key (infohash).
pub type Key = [u8; KEY_BYTES];

/// The weekly key for providers of an account's feed: the first 20 bytes of
/// `SHA-256("ourspace/rec/1" || account || week)`. The week is 8 bytes, big-endian, counted from
/// 1970-01-01T00:00:00Z.
///
/// Rotation keeps an attacker from staying close to an account's key for long.
#[must_use]
pub fn of_account(account: Account, week: u64) -> Key {
    first(&[b"ourspace/rec/1", &account.0, &week.to_be_bytes()])
}

/// The key of an account's GitTorrent seeders in a week: as [`of_account`], with the prefix
/// `ourspace/git/1`.
#[must_use]
pub fn of_seeders(account: Account, week: u64) -> Key {
    first(&[b"ourspace/git/1", &account.0, &week.to_be_bytes()])
}

/// The hourly key for discovering OurSpace nodes: the first 20 bytes of
/// `SHA-256("ourspace/boot/1" || shard || hour)`. The shard is one byte below [`SHARDS`]; the hour
/// is 8 bytes, big-endian, counted from 1970-01-01T00:00:00Z.
#[must_use]
pub fn of_shard(shard: u8, hour: u64) -> Key {
    first(&[b"ourspace/boot/1", &[shard % SHARDS], &hour.to_be_bytes()])
}

/// The week to announce under.
#[must_use]
pub const fn week(now: Millis) -> u64 {
    now / WEEK
}

/// The hour to announce under.
#[must_use]
pub const fn hour(now: Millis) -> u64 {
    now / HOUR
}

/// The weeks to search for providers: the current one, then the adjacent one if near a boundary.
#[must_use]
pub fn weeks(now: Millis) -> Vec<u64> {
    around(now, WEEK)
}

/// The hours to search for nodes: the current one, then the adjacent one if near a boundary.
#[must_use]
pub fn hours(now: Millis) -> Vec<u64> {
    around(now, HOUR)
}

fn around(now: Millis, period: Millis) -> Vec<u64> {
    let current = now / period;
    let mut periods = vec![current];
    if now % period < AFTER {
        periods.extend(current.checked_sub(1));
    }
    if now % period >= period - BEFORE {
        periods.push(current + 1);
    }
    periods
}

fn first(parts: &[&[u8]]) -> Key {
    let hash = sha256(&parts.concat());
    let mut key = [0; KEY_BYTES];
    key.copy_from_slice(&hash[..KEY_BYTES]);
    key
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hex(key: Key) -> String {
        key.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    #[test]
    fn keys_match_reference_values() {
        // Computed by Python's hashlib.
        let account = Account([0x11; 20]);
        assert_eq!(
            hex(of_account(account, 2916)),
            "28f3d861a3f5d187f586873d5d9ff9959d78e938"
        );
        assert_eq!(
            hex(of_shard(3, 490_000)),
            "1ed161dc42e33d1410936d1f67901eef2e604f59"
        );
        assert_eq!(of_shard(3 + SHARDS, 490_000), of_shard(3, 490_000));
        assert_ne!(of_account(account, 2916), of_account(account, 2917));
        assert_ne!(
            of_account(account, 2916),
            of_account(Account([0x12; 20]), 2916)
        );
    }

    #[test]
    fn lookups_cover_both_periods_near_a_boundary() {
        let start = 2916 * WEEK;
        assert_eq!(weeks(start), [2916, 2915]);
        assert_eq!(weeks(start + AFTER - 1), [2916, 2915]);
        assert_eq!(weeks(start + AFTER), [2916]);
        assert_eq!(weeks(start + WEEK - BEFORE - 1), [2916]);
        assert_eq!(weeks(start + WEEK - BEFORE), [2916, 2917]);
        assert_eq!(weeks(start + WEEK - 1), [2916, 2917]);
        assert_eq!(hours(start), [2916 * 168, 2916 * 168 - 1]);
        assert_eq!(weeks(0), [0]);
        // An announcement made just before the boundary is found just after it, and vice versa with
        // a slow clock.
        assert!(weeks(start + 1).contains(&week(start - 1)));
        assert!(weeks(start - 1).contains(&week(start + 1)));
    }
}
