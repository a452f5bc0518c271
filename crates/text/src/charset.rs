//! The character encoding of a file or a page.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// The encoding that a byte order mark shows, or the zero bytes of UTF-16 that lacks one.
#[must_use]
pub fn marked(head: &[u8]) -> Option<&'static Encoding> {
    match head {
        [1..0x80, 0, 1..0x80, 0, ..] => Some(UTF_16LE),
        [0, 1..0x80, 0, 1..0x80, ..] => Some(UTF_16BE),
        _ => Encoding::for_bom(head).map(|(encoding, _)| encoding),
    }
}

/// The encoding of a text: by its [mark](marked), then as `declared`, then as chardetng guesses for a country's `domain`.
///
/// Templates declare UTF-8 or Latin-1 whatever follows, so the bytes decide whether it is UTF-8.
#[must_use]
pub fn detect(
    bytes: &[u8],
    declared: Option<&'static Encoding>,
    domain: Option<&str>,
) -> &'static Encoding {
    let declared = declared.filter(|encoding| *encoding != UTF_8);
    let chunks = || bytes.utf8_chunks();
    let valid = chunks()
        .flat_map(|chunk| chunk.valid().chars())
        .filter(|c| !c.is_ascii())
        .count();
    let invalid = chunks().filter(|chunk| !chunk.invalid().is_empty()).count();
    match (marked(bytes), declared) {
        (Some(encoding), _) => encoding,
        (None, Some(encoding)) if invalid > 0 || !encoding.is_single_byte() => encoding,
        _ if valid >= invalid => UTF_8,
        _ => {
            let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
            detector.feed(&bytes[..bytes.len().min(SAMPLE_BYTES)], false);
            detector.guess(domain.map(str::as_bytes), Utf8Detection::Deny)
        }
    }
}

/// The most bytes that an encoding is guessed from.
const SAMPLE_BYTES: usize = 4 << 20;
