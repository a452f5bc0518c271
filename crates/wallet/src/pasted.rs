//! Recovery phrases and key files as people save and paste them.

use zeroize::Zeroizing;

use crate::mnemonic::{Mnemonic, words};

/// The text of a file in UTF-8 or, with a byte order mark, UTF-16. `None` if it is neither.
#[must_use]
pub fn text(bytes: &[u8]) -> Option<Zeroizing<String>> {
    let (unit, rest): (fn([u8; 2]) -> u16, _) = match bytes {
        [0xFF, 0xFE, rest @ ..] => (u16::from_le_bytes, rest),
        [0xFE, 0xFF, rest @ ..] => (u16::from_be_bytes, rest),
        _ => {
            let text = str::from_utf8(bytes).ok()?.trim_start_matches('\u{feff}');
            return Some(Zeroizing::new(text.to_owned()));
        }
    };
    let (units, []) = rest.as_chunks() else {
        return None;
    };
    // With room for all of it, no copy is left behind by growing.
    let mut text = Zeroizing::new(String::with_capacity(rest.len() * 2));
    for character in char::decode_utf16(units.iter().copied().map(unit)) {
        text.push(character.ok()?);
    }
    Some(text)
}

/// Splits a text into a recovery phrase and, if there is one, a successor phrase. Each may take one
/// line or several. If no split gives valid phrases, the likeliest one is returned.
#[must_use]
pub fn two_phrases(text: &str) -> (&str, Option<&str>) {
    let is_valid = |text: &str| Mnemonic::parse(text).is_ok();
    let ends = text.match_indices(['\n', '\r']).map(|(at, _)| at);
    let mut splits = ends
        .map(|at| text.split_at(at))
        .take(512)
        .skip_while(|(first, _)| words(first).is_empty());

    let Some((line, rest)) = splits.clone().next() else {
        return (text, None);
    };
    // A mistyped phrase and its successor pass as one long phrase once in 256 times.
    let is_line = is_valid(line) || words(line).len() >= 12 && is_valid(rest);
    if !is_line && is_valid(text) {
        return (text, None);
    }
    let both = |(first, rest): &(&str, &str)| is_valid(first) && is_valid(rest);
    match splits.find(both) {
        Some((first, rest)) => (first, Some(rest)),
        None if words(line).len() >= 12 => {
            (line, Some(rest).filter(|rest| !words(rest).is_empty()))
        }
        None => (text, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: &str = "legal winner thank year wave sausage worth useful legal winner thank yellow";
    const NEXT: &str =
        "letter advice cage absurd amount doctor acoustic avoid letter advice cage above";

    /// Numbered words, three to a line.
    fn table(phrase: &str, order: impl Iterator<Item = usize>) -> String {
        let all: Vec<&str> = phrase.split(' ').collect();
        let cells: Vec<String> = order.map(|at| format!("{}) {}", at + 1, all[at])).collect();
        cells.chunks(3).map(|row| row.join("\t") + "\r\n").collect()
    }

    fn read(text: &str) -> (String, Option<String>) {
        let (own, next) = two_phrases(text);
        (words(own).join(" "), next.map(|next| words(next).join(" ")))
    }

    #[test]
    fn a_phrase_is_read_in_any_layout() {
        let by_columns = table(OWN, (0..12).map(|at| at % 3 * 4 + at / 3));
        let quoted = format!("[\"{}\"]", OWN.replace(' ', "\", \""));
        for text in [
            table(OWN, 0..12),
            by_columns,
            OWN.replace(' ', "\n"),
            quoted,
            format!("Seed phrase: {OWN}"),
        ] {
            assert_eq!(read(&text), (OWN.to_owned(), None), "{text}");
        }
    }

    #[test]
    fn a_successor_phrase_may_follow() {
        for text in [
            format!("\n{OWN}\n\n{NEXT}\n"),
            format!("recovery phrase (12 words):\n{OWN}\n\nsuccessor:\n{NEXT}"),
            table(OWN, 0..12) + &table(NEXT, 0..12),
            format!("{OWN} {NEXT}").replace(' ', "\n"),
        ] {
            assert_eq!(
                read(&text),
                (OWN.to_owned(), Some(NEXT.to_owned())),
                "{text}"
            );
        }
        let mistyped = format!("{OWN}\n{}", NEXT.replace("above", "abov"));
        assert_eq!(read(&mistyped).0, OWN);
    }

    #[test]
    fn files_from_windows_editors_are_read() {
        for bytes in [&b"\xef\xbb\xbf{}"[..], b"\xff\xfe{\0}\0", b"\xfe\xff\0{\0}"] {
            assert_eq!(text(bytes).unwrap().as_str(), "{}");
        }
        assert_eq!(text(b"\xff{}"), None);
    }
}
