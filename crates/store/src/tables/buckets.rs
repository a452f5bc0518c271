//! Compact hash index from digest prefixes to numbers, a few bytes per entry: the in-memory form of
//! the rows of table `served`.
//!
//! A digest's first bits select a bucket; the following bits, up to [`PRECISION`] in total, are
//! stored in the bucket with the number they map to. A lookup therefore returns candidates, of
//! which one in several hundred is a false positive: the caller must compare the full digest.

use super::dir_codec::{put_number, take_number};

/// Number of digest bits that are indexed.
const PRECISION: u32 = 30;
/// Log2 of the maximum bucket count.
const MAX_BITS: u32 = 16;
/// Average entries per bucket at which the bucket count doubles. A row is then half a kilobyte,
/// which packs well into database pages.
pub(crate) const FULL: u64 = 128;

/// The first bits of a digest.
pub(crate) fn prefix(digest: &[u8; 32]) -> u32 {
    let [a, b, c, d, ..] = *digest;
    u32::from_be_bytes([a, b, c, d]) >> (32 - PRECISION)
}

/// Log2 of the bucket count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Bits(u32);

impl Bits {
    pub(crate) fn new(bits: u32) -> Self {
        Self(bits.min(MAX_BITS))
    }

    pub(crate) fn get(self) -> u32 {
        self.0
    }

    /// Doubles the bucket count, up to the maximum.
    pub(crate) fn doubled(self) -> Self {
        Self::new(self.0 + 1)
    }

    /// Whether the bucket count should double to hold `entries`.
    pub(crate) fn are_full(self, entries: u64) -> bool {
        self.0 < MAX_BITS && entries > FULL << self.0
    }

    pub(crate) fn bucket(self, prefix: u32) -> i64 {
        i64::from(prefix >> (PRECISION - self.0))
    }

    /// The bits of a prefix that are stored in its bucket.
    fn rest(self, prefix: u32) -> u32 {
        prefix & ((1 << (PRECISION - self.0)) - 1)
    }

    fn rest_bytes(self) -> usize {
        (PRECISION - self.0).div_ceil(8) as usize
    }
}

/// A digest prefix and the number it maps to.
pub(crate) type Entry = (u32, i64);

/// Serializes a bucket, delta-encoding the numbers.
pub(crate) fn encode(bits: Bits, entries: &mut Vec<Entry>) -> Vec<u8> {
    entries.sort_unstable_by_key(|&(prefix, number)| (number, prefix));
    entries.dedup();
    let bytes = bits.rest_bytes();
    let mut out = Vec::with_capacity(entries.len() * (bytes + 5));
    let mut last = 0i64;
    for &(prefix, number) in entries.iter() {
        let rest = bits.rest(prefix).to_be_bytes();
        out.extend_from_slice(rest.get(4 - bytes..).unwrap_or_default());
        put_number(&mut out, number.wrapping_sub(last).cast_unsigned());
        last = number;
    }
    out
}

/// Decodes a bucket, stopping at the first corrupt entry.
pub(crate) fn decode(bits: Bits, bucket: i64, mut bytes: &[u8]) -> Vec<Entry> {
    let size = bits.rest_bytes();
    let high = u32::try_from(bucket).unwrap_or(0) << (PRECISION - bits.0);
    let mut entries = Vec::new();
    let mut last = 0i64;
    while let Some((rest, more)) = bytes.split_at_checked(size) {
        let value = rest
            .iter()
            .fold(0, |value, byte| value << 8 | u32::from(*byte));
        bytes = more;
        let Some(step) = take_number(&mut bytes) else {
            break;
        };
        if size == 0 {
            break;
        }
        last = last.wrapping_add(step.cast_signed());
        entries.push((high | bits.rest(value), last));
    }
    entries
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn entries_round_trip(
            bits in 0u32..20,
            bucket in any::<u32>(),
            some in proptest::collection::vec((any::<u32>(), any::<i64>()), 0..40),
        ) {
            let bits = Bits::new(bits);
            let mask = (1u32 << (PRECISION - bits.get())) - 1;
            let high = (bucket & ((1 << PRECISION) - 1)) & !mask;
            let mut some: Vec<Entry> = some
                .into_iter()
                .map(|(rest, number)| (high | rest & mask, number))
                .collect();
            let bytes = encode(bits, &mut some);
            let place = bits.bucket(high);
            prop_assert!(some.iter().all(|entry| bits.bucket(entry.0) == place));
            prop_assert_eq!(decode(bits, place, &bytes), some);
        }

        #[test]
        fn corrupt_input_never_panics(bits in 0u32..20, bytes in proptest::collection::vec(any::<u8>(), 0..99)) {
            drop(decode(Bits::new(bits), 3, &bytes));
        }
    }

    #[test]
    fn index_entries_are_encoded_compactly() {
        // A million posts over three years, each with two digests.
        let bits = Bits::new(14);
        let mut bytes = 0;
        for bucket in 0..100u32 {
            let mut entries: Vec<Entry> = (0..122u32)
                .map(|n| {
                    let spread = n.wrapping_mul(2_654_435_761) ^ bucket.wrapping_mul(40_503);
                    let number = 6_000_000_000 + i64::from(spread % 370_000_000);
                    ((bucket << 16) | spread >> 16, number)
                })
                .collect();
            bytes += encode(bits, &mut entries).len();
        }
        let each = bytes as f64 / 12_200.0;
        assert!(each < 6.5, "{each} bytes an entry");
    }
}
