//! Decodes a source by its declared encoding, counts its bytes and limits the size of each post.

use std::{
    cell::Cell,
    io::{self, BufRead, Read},
};

use encoding_rs::{Decoder, Encoding, UTF_8};
use ourspace_text::charset;

/// Maximum bytes per source post, including markup. Larger posts are rejected, whereas text over an
/// item's much smaller limit is only truncated.
pub(super) const POST_BYTES: u64 = 32 * 1024 * 1024;

/// Byte counters shared with a reader that a parser owns.
#[derive(Debug, Default)]
pub(super) struct Meter {
    since: Cell<u64>,
    total: Cell<u64>,
    /// The encoding that was guessed, and whether some bytes became U+FFFD.
    assumed: Cell<Option<&'static Encoding>>,
    is_damaged: Cell<bool>,
}

impl Meter {
    /// Resets the per-post byte count.
    pub(super) fn next_post(&self) {
        self.since.set(0);
    }

    /// Total bytes read.
    pub(super) fn total(&self) -> u64 {
        self.total.get()
    }

    /// Warnings about the character encoding of the source.
    pub(super) fn encoding_warnings(&self) -> Vec<String> {
        let assumed = self.assumed.get().map(|encoding| {
            let name = encoding.name();
            format!("some text is not valid UTF-8 and was read as {name}: check its accented and non-Latin letters")
        });
        let lost = self
            .is_damaged
            .get()
            .then(|| "some characters are damaged in the source and were lost".to_owned());
        assumed.into_iter().chain(lost).collect()
    }

    fn count(&self, bytes: usize) {
        let bytes = bytes as u64;
        self.since.set(self.since.get() + bytes);
        self.total.set(self.total.get() + bytes);
    }

    fn check(&self) -> io::Result<()> {
        if self.since.get() <= POST_BYTES {
            return Ok(());
        }
        let text = format!("it contains a post larger than {} MiB", POST_BYTES >> 20);
        Err(io::Error::new(io::ErrorKind::FileTooLarge, text))
    }
}

/// A source as UTF-8, whatever it is written in.
pub(super) struct Decoded<'m, R> {
    inner: R,
    meter: &'m Meter,
    declared: Option<&'static Encoding>,
    /// `None` until the first buffer that is not ASCII, so that the source is read only once.
    decoder: Option<Decoder>,
    /// Bytes that are not decoded yet.
    raw: Vec<u8>,
    ended: bool,
    out: String,
    out_at: usize,
}

const BUFFER: u64 = 64 * 1024;

impl<'m, R: Read> Decoded<'m, R> {
    /// Decodes a file.
    ///
    /// # Errors
    /// If `inner` cannot be read.
    pub(super) fn new(inner: R, meter: &'m Meter) -> io::Result<Self> {
        Self::served(inner, None, meter)
    }

    /// Decodes a response whose header may name a `charset`.
    ///
    /// # Errors
    /// If `inner` cannot be read.
    pub(super) fn served(
        mut inner: R,
        charset: Option<&str>,
        meter: &'m Meter,
    ) -> io::Result<Self> {
        let mut raw = Vec::new();
        meter.count(inner.by_ref().take(BUFFER).read_to_end(&mut raw)?);
        let header = charset.and_then(|label| Encoding::for_label_no_replacement(label.as_bytes()));
        let declared = [declared_encoding(&raw), header]
            .into_iter()
            .flatten()
            .find(|one| *one != UTF_8);
        Ok(Self {
            inner,
            meter,
            declared,
            decoder: None,
            raw,
            ended: false,
            out: String::new(),
            out_at: 0,
        })
    }

    fn decode_more(&mut self) -> io::Result<()> {
        while self.out_at == self.out.len() && !self.ended {
            let read = self
                .inner
                .by_ref()
                .take(BUFFER)
                .read_to_end(&mut self.raw)?;
            self.meter.count(read);
            self.meter.check()?;
            self.ended = (read as u64) < BUFFER;
            self.out.clear();
            self.out_at = 0;
            let consumed = self.decode();
            self.raw.drain(..consumed);
        }
        Ok(())
    }

    /// Appends the text of `raw` to `out`, and returns the bytes consumed.
    fn decode(&mut self) -> usize {
        // A character that the buffer's end has cut must not count against UTF-8.
        let end = self
            .raw
            .iter()
            .rposition(u8::is_ascii)
            .filter(|_| !self.ended);
        let sample = end.map_or(&self.raw[..], |last| &self.raw[..=last]);
        if self.decoder.is_none()
            && sample.is_ascii()
            && self.declared.is_none_or(Encoding::is_ascii_compatible)
        {
            self.out.push_str(&String::from_utf8_lossy(sample));
            return sample.len();
        }
        let decoder = self.decoder.get_or_insert_with(|| {
            let encoding = charset::detect(sample, self.declared, None);
            self.meter
                .assumed
                .set(Some(encoding).filter(|one| *one != UTF_8 && self.declared.is_none()));
            encoding.new_decoder()
        });
        self.out
            .reserve(decoder.max_utf8_buffer_length(self.raw.len()).unwrap_or(0));
        let (.., is_damaged) = decoder.decode_to_string(&self.raw, &mut self.out, self.ended);
        self.meter.is_damaged.update(|before| before || is_damaged);
        self.raw.len()
    }
}

impl<R: Read> BufRead for Decoded<'_, R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.decode_more()?;
        Ok(self.out.as_bytes().get(self.out_at..).unwrap_or_default())
    }

    fn consume(&mut self, amount: usize) {
        self.out_at = (self.out_at + amount).min(self.out.len());
    }
}

impl<R: Read> Read for Decoded<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let ready = self.fill_buf()?;
        let size = ready.len().min(buffer.len());
        if let (Some(to), Some(from)) = (buffer.get_mut(..size), ready.get(..size)) {
            to.copy_from_slice(from);
        }
        self.consume(size);
        Ok(size)
    }
}

/// The encoding that a byte order mark, the first character or an XML declaration indicates.
pub(super) fn declared_encoding(head: &[u8]) -> Option<&'static Encoding> {
    charset::marked(head).or_else(|| {
        let label = declared(head.get(..head.len().min(1024))?)?;
        // The declaration was readable as ASCII, so this is not UTF-16.
        Encoding::for_label_no_replacement(label).map(Encoding::output_encoding)
    })
}

/// The value of `encoding` in an XML declaration.
fn declared(head: &[u8]) -> Option<&[u8]> {
    let start = head.windows(5).position(|five| five == b"<?xml")?;
    let rest = head.get(start..)?;
    let end = rest.windows(2).position(|two| two == b"?>")?;
    let declaration = rest.get(..end)?;
    let at = declaration
        .windows(8)
        .position(|name| name == b"encoding")?;
    let mut values = declaration
        .get(at + 8..)?
        .split(|b| matches!(b, b'"' | b'\''));
    let equals = values.next()?;
    equals
        .iter()
        .all(|b| b.is_ascii_whitespace() || *b == b'=')
        .then(|| values.next())?
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decoded(bytes: &[u8]) -> String {
        let meter = Meter::default();
        let mut text = String::new();
        let mut reader = Decoded::new(bytes, &meter).unwrap();
        reader.read_to_string(&mut text).unwrap();
        text
    }

    #[test]
    fn character_encodings_are_detected_and_decoded() {
        assert_eq!(
            decoded(b"<?xml version='1.0'?>\xc3\xa4"),
            "<?xml version='1.0'?>ä"
        );
        let latin = b"<?xml version='1.0' encoding=\"windows-1252\"?>\xe4\x80";
        assert!(decoded(latin).ends_with("?>ä€"));
        let lying = b"<?xml version='1.0' encoding='utf-16'?>\xc3\xa4";
        assert!(decoded(lying).ends_with('ä'));
        assert_eq!(decoded(b"\xff\xfe<\0a\0>\0"), "<a>");
        assert_eq!(decoded(b"\0<\0a\0>"), "<a>");
        assert_eq!(decoded(b"\xef\xbb\xbf{}"), "{}");
        assert_eq!(decoded(b"<a>\xff</a>"), "<a>ÿ</a>");
        assert_eq!(decoded(b"\xc3\xa4 \xe2\x80."), "ä \u{fffd}.");
        let late = [&[b'x'; 131_071][..], "€ and ".as_bytes(), b"\xe4"].concat();
        assert!(decoded(&late).ends_with("x€ and \u{fffd}"));
        assert_eq!(decoded(b""), "");
        assert_eq!(decoded("ä".repeat(100_000).as_bytes()).len(), 200_000);
    }

    #[test]
    fn size_limit_applies_per_post() {
        let meter = Meter::default();
        let endless = io::repeat(b'x').take(POST_BYTES + 200_000);
        let read = io::copy(&mut Decoded::new(endless, &meter).unwrap(), &mut io::sink());
        assert!(read.unwrap_err().to_string().contains("larger than 32 MiB"));
        meter.next_post();
        let fine = io::repeat(b'x').take(POST_BYTES - 200_000);
        let read = io::copy(&mut Decoded::new(fine, &meter).unwrap(), &mut io::sink());
        assert_eq!(read.unwrap(), POST_BYTES - 200_000);
    }
}
