//! Decodes a source whose declared character encoding may be missing or wrong.
//!
//! The choice is made at the first chunk that is not ASCII, so the source is read only once.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Decoder, Encoding, UTF_8, WINDOWS_1252};

/// The detector is trusted with this many non-ASCII bytes, or with a run as long as a short word.
const SAMPLE: usize = 32;
const RUN: usize = 4;

/// A streaming decoder.
pub struct Charset {
    /// The encoding that the source or its server names.
    declared: Option<&'static Encoding>,
    /// The server's encoding, which is preferred to a guess.
    header: Option<&'static Encoding>,
    mode: Mode,
    pub(super) findings: Findings,
}

/// What the user should know about the result.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Findings {
    /// The encoding that was assumed for bytes that are not UTF-8.
    pub assumed: Option<&'static Encoding>,
    /// Whether some bytes became U+FFFD.
    pub lost: bool,
}

enum Mode {
    Undecided,
    /// UTF-8, with a single-byte encoding for the bytes that are not valid in it.
    Utf8(&'static Encoding),
    Legacy(Decoder),
}

impl Charset {
    pub fn new(own: Option<&'static Encoding>, header: Option<&'static Encoding>) -> Self {
        let header = header.filter(|header| *header != UTF_8 && header.is_ascii_compatible());
        let declared = own.or(header);
        let mode = match declared {
            Some(encoding) if !encoding.is_ascii_compatible() => {
                Mode::Legacy(encoding.new_decoder())
            }
            _ => Mode::Undecided,
        };
        Self {
            declared,
            header,
            mode,
            findings: Findings::default(),
        }
    }

    /// Appends the text of `raw` to `out` and returns the bytes consumed. Unless it is the `last`
    /// chunk, the rest is the start of a character.
    pub fn decode(&mut self, raw: &[u8], last: bool, out: &mut String) -> usize {
        let whole = match last {
            true => raw,
            false => without_partial_character(raw),
        };
        if matches!(self.mode, Mode::Undecided) && !whole.is_ascii() {
            self.mode = self.choose(whole);
        }
        let stray = match &mut self.mode {
            Mode::Legacy(decoder) => {
                out.reserve(decoder.max_utf8_buffer_length(raw.len()).unwrap_or(0));
                let (_, read, replaced) = decoder.decode_to_string(raw, out, last);
                self.findings.lost |= replaced;
                return read;
            }
            Mode::Utf8(stray) => *stray,
            Mode::Undecided => WINDOWS_1252,
        };
        for chunk in whole.utf8_chunks() {
            out.push_str(chunk.valid());
            match chunk.invalid() {
                [] => {}
                // A text that was shortened in the middle of a character.
                [_, _, ..] if self.findings.assumed.is_none() => {
                    out.push(char::REPLACEMENT_CHARACTER);
                    self.findings.lost = true;
                }
                bytes => {
                    let (text, replaced) = stray.decode_without_bom_handling(bytes);
                    out.push_str(&text);
                    self.findings.assumed = Some(stray);
                    self.findings.lost |= replaced || text.contains(char::is_control);
                }
            }
        }
        whole.len()
    }

    fn choose(&mut self, sample: &[u8]) -> Mode {
        let mut valid = 0;
        let mut invalid = 0;
        for chunk in sample.utf8_chunks() {
            valid += chunk.valid().chars().filter(|c| !c.is_ascii()).count();
            invalid += usize::from(!chunk.invalid().is_empty());
        }
        let single_byte = self.header.filter(|header| header.is_single_byte());
        match self.declared.filter(|declared| *declared != UTF_8) {
            // Text in a single-byte encoding is practically never valid UTF-8.
            Some(declared) if invalid == 0 && declared.is_single_byte() => Mode::Utf8(declared),
            Some(declared) => Mode::Legacy(declared.new_decoder()),
            None if valid >= invalid => Mode::Utf8(single_byte.unwrap_or(WINDOWS_1252)),
            None => {
                let assumed = self.header.unwrap_or_else(|| guess(sample));
                self.findings.assumed = Some(assumed);
                match assumed == WINDOWS_1252 {
                    // Posts of different years may differ.
                    true => Mode::Utf8(assumed),
                    false => Mode::Legacy(assumed.new_decoder()),
                }
            }
        }
    }
}

fn guess(sample: &[u8]) -> &'static Encoding {
    let runs = || sample.split(u8::is_ascii).map(<[u8]>::len);
    if runs().sum::<usize>() < SAMPLE && runs().all(|run| run < RUN) {
        return WINDOWS_1252;
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(sample, false);
    detector.guess(None, Utf8Detection::Deny)
}

fn without_partial_character(raw: &[u8]) -> &[u8] {
    let is_partial = |start: &usize| {
        let error = str::from_utf8(&raw[*start..]).err();
        error.is_some_and(|error| error.valid_up_to() == 0 && error.error_len().is_none())
    };
    let start = (raw.len().saturating_sub(3)..raw.len()).find(is_partial);
    &raw[..start.unwrap_or(raw.len())]
}
