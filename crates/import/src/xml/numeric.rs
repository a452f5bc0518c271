//! Numeric character references, including the invalid ones that publishing systems write.

use encoding_rs::WINDOWS_1252;

fn code(reference: &str) -> Option<u32> {
    let digits = reference.strip_prefix('#')?;
    match digits.strip_prefix(['x', 'X']) {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => digits.parse().ok(),
    }
}

/// The character of `&reference;`. For the second half of a UTF-16 pair, the unresolved first half
/// is taken from the end of `before`.
pub(super) fn character(reference: &str, before: &mut String) -> Option<char> {
    match code(reference)? {
        0 => None,
        // As in HTML, these are not control characters.
        byte @ 0x80..=0x9F => {
            let bytes = [byte as u8];
            WINDOWS_1252
                .decode_without_bom_handling(&bytes)
                .0
                .chars()
                .next()
        }
        low @ 0xDC00..=0xDFFF => {
            let from_end = before
                .bytes()
                .rev()
                .take(10)
                .position(|byte| byte == b'&')?;
            let start = before.len() - from_end - 1;
            let high = code(before.get(start + 1..)?.strip_suffix(';')?)?;
            let units = [u16::try_from(high).ok()?, low as u16];
            let character = char::decode_utf16(units)
                .next()?
                .ok()
                .filter(|c| c.len_utf16() == 2)?;
            before.truncate(start);
            Some(character)
        }
        code => char::from_u32(code),
    }
}
