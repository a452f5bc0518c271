//! Incremental body decompression with an output limit.

use std::{
    fmt,
    io::{self, Write},
};

use flate2::write::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use hyper::body::Bytes;

/// Compressed bytes per step. They expand to at most about 2 MB before the limit is checked.
const STEP: usize = 2048;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DecodeError {
    /// The output exceeds the limit.
    TooLarge,
    /// The data is truncated or does not match its declared encoding.
    Broken,
    /// The encoding is not one that was requested.
    Unknown,
}

/// A size-limited output buffer.
#[derive(Debug)]
struct BoundedBuffer {
    bytes: Vec<u8>,
    left: u64,
    full: bool,
}

impl BoundedBuffer {
    const fn new(limit: u64) -> Self {
        Self {
            bytes: Vec::new(),
            left: limit,
            full: false,
        }
    }
}

impl Write for BoundedBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.left.checked_sub(bytes.len() as u64) {
            Some(left) => self.left = left,
            None => {
                self.full = true;
                return Err(io::Error::other("size limit exceeded"));
            }
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Decoder state for each content encoding.
enum Codec {
    None(u64),
    Gzip(MultiGzDecoder<BoundedBuffer>),
    /// "deflate" means zlib (RFC 9110, 8.4.1.2), but some servers send raw deflate. The first two
    /// bytes distinguish them.
    Unsure(Vec<u8>, BoundedBuffer),
    Zlib(ZlibDecoder<BoundedBuffer>),
    Bare(DeflateDecoder<BoundedBuffer>),
    Over,
}

/// Decompresses one body.
pub(crate) struct Decoder {
    packing: Codec,
    begun: bool,
}

impl fmt::Debug for Decoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Decoder")
    }
}

impl Decoder {
    /// Creates a decoder for a `Content-Encoding`, with at most `limit` bytes of output.
    pub(crate) fn new(encoding: &str, limit: u64) -> Result<Self, DecodeError> {
        let packing = match encoding.trim().to_ascii_lowercase().as_str() {
            "" | "identity" => Codec::None(limit),
            "gzip" | "x-gzip" => Codec::Gzip(MultiGzDecoder::new(BoundedBuffer::new(limit))),
            "deflate" => Codec::Unsure(Vec::new(), BoundedBuffer::new(limit)),
            _ => return Err(DecodeError::Unknown),
        };
        Ok(Self {
            packing,
            begun: false,
        })
    }

    /// The most bytes to push at once, so that a reader who stops early has decompressed little.
    pub(crate) fn input_limit(&self) -> usize {
        match self.packing {
            Codec::None(_) => usize::MAX,
            _ => STEP,
        }
    }

    /// Decodes more input. The output may be empty.
    pub(crate) fn push(&mut self, input: Bytes) -> Result<Bytes, DecodeError> {
        if let Codec::None(left) = &mut self.packing {
            let len = input.len() as u64;
            *left = left.checked_sub(len).ok_or(DecodeError::TooLarge)?;
            return Ok(input);
        }
        self.begun |= !input.is_empty();
        let mut input = input.to_vec();
        self.decide(&mut input);
        let mut out = Vec::new();
        for step in input.chunks(STEP) {
            out.append(&mut self.step(step)?);
        }
        Ok(out.into())
    }

    /// Returns the remaining output at the end of the body.
    pub(crate) fn finish(&mut self) -> Result<Bytes, DecodeError> {
        // An empty body is valid: responses such as 304 have none.
        let finished = match std::mem::replace(&mut self.packing, Codec::Over) {
            _ if !self.begun => return Ok(Bytes::new()),
            Codec::None(_) | Codec::Over => return Ok(Bytes::new()),
            Codec::Unsure(..) => return Err(DecodeError::Broken),
            Codec::Gzip(decoder) => decoder.finish(),
            Codec::Zlib(decoder) => decoder.finish(),
            Codec::Bare(decoder) => decoder.finish(),
        };
        // The buffer's overflow flag is lost with the decoder. Little output remains after the last
        // input byte, so assume that size was not the cause.
        finished
            .map(|basin| basin.bytes.into())
            .map_err(|_| DecodeError::Broken)
    }

    fn decide(&mut self, input: &mut Vec<u8>) {
        let Codec::Unsure(head, basin) = &mut self.packing else {
            return;
        };
        head.append(input);
        let [first, second, ..] = **head else { return };
        *input = std::mem::take(head);
        let basin = std::mem::replace(basin, BoundedBuffer::new(0));
        let zlib = first & 0x0f == 8 && u16::from_be_bytes([first, second]).is_multiple_of(31);
        self.packing = match zlib {
            true => Codec::Zlib(ZlibDecoder::new(basin)),
            false => Codec::Bare(DeflateDecoder::new(basin)),
        };
    }

    fn step(&mut self, input: &[u8]) -> Result<Vec<u8>, DecodeError> {
        let written = match &mut self.packing {
            Codec::Gzip(decoder) => pour(decoder, input),
            Codec::Zlib(decoder) => pour(decoder, input),
            Codec::Bare(decoder) => pour(decoder, input),
            Codec::None(_) | Codec::Unsure(..) | Codec::Over => return Ok(Vec::new()),
        };
        let basin = match &mut self.packing {
            Codec::Gzip(decoder) => decoder.get_mut(),
            Codec::Zlib(decoder) => decoder.get_mut(),
            Codec::Bare(decoder) => decoder.get_mut(),
            Codec::None(_) | Codec::Unsure(..) | Codec::Over => return Ok(Vec::new()),
        };
        match written {
            _ if basin.full => Err(DecodeError::TooLarge),
            Err(_) => Err(DecodeError::Broken),
            Ok(()) => Ok(std::mem::take(&mut basin.bytes)),
        }
    }
}

fn pour(decoder: &mut impl Write, input: &[u8]) -> io::Result<()> {
    decoder.write_all(input)?;
    decoder.flush()
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, write};

    fn text() -> Vec<u8> {
        (0..8_000u32).flat_map(|n| n.to_le_bytes()).collect()
    }

    fn packed(how: &str, bytes: &[u8]) -> Vec<u8> {
        let level = Compression::default();
        match how {
            "gzip" => {
                let mut encoder = write::GzEncoder::new(Vec::new(), level);
                encoder.write_all(bytes).unwrap();
                encoder.finish().unwrap()
            }
            "zlib" => {
                let mut encoder = write::ZlibEncoder::new(Vec::new(), level);
                encoder.write_all(bytes).unwrap();
                encoder.finish().unwrap()
            }
            _ => {
                let mut encoder = write::DeflateEncoder::new(Vec::new(), level);
                encoder.write_all(bytes).unwrap();
                encoder.finish().unwrap()
            }
        }
    }

    fn unpacked(
        encoding: &str,
        input: &[u8],
        limit: u64,
        step: usize,
    ) -> Result<Vec<u8>, DecodeError> {
        let mut decoder = Decoder::new(encoding, limit)?;
        let mut out = Vec::new();
        for part in input.chunks(step) {
            out.extend(decoder.push(Bytes::copy_from_slice(part))?);
        }
        out.extend(decoder.finish()?);
        Ok(out)
    }

    #[test]
    fn all_encodings_decode_with_any_chunk_size() {
        let text = text();
        let size = text.len() as u64;
        for (encoding, how) in [("gzip", "gzip"), ("deflate", "zlib"), ("deflate", "bare")] {
            let input = packed(how, &text);
            for step in [1, 7, 4096, usize::MAX] {
                let out = unpacked(encoding, &input, size, step);
                assert!(out.as_ref() == Ok(&text), "{how} by {step}");
                let less = unpacked(encoding, &input, size - 1, step);
                assert_eq!(less, Err(DecodeError::TooLarge), "{how} by {step}");
            }
            let cut = unpacked(encoding, &input[..input.len() - 9], size, 100);
            assert_eq!(cut, Err(DecodeError::Broken), "{how}");
        }
        assert_eq!(unpacked("", &text, size, 999), Ok(text.clone()));
        let less = unpacked("identity", &text, size - 1, 999);
        assert_eq!(less, Err(DecodeError::TooLarge));
        let twice = [packed("gzip", b"one "), packed("gzip", b"two")].concat();
        assert_eq!(unpacked("x-gzip", &twice, 9, 5), Ok(b"one two".to_vec()));
    }

    #[test]
    fn decompression_stops_at_size_limit() {
        let bomb = packed("gzip", &vec![0; 64 << 20]);
        assert!(bomb.len() < 100_000);
        let mut decoder = Decoder::new("gzip", 1000).unwrap();
        let exploded = decoder.push(bomb.into());
        assert_eq!(exploded, Err(DecodeError::TooLarge));
    }

    #[test]
    fn unknown_encodings_and_corrupt_data_are_rejected() {
        for encoding in ["br", "zstd", "gzip, gzip", "compress"] {
            let refused = Decoder::new(encoding, 9).map(drop);
            assert_eq!(refused, Err(DecodeError::Unknown), "{encoding}");
        }
        for encoding in ["gzip", "deflate"] {
            let broken = unpacked(encoding, b"\xff\xff\xff\xffrubbish", 99, 3);
            assert_eq!(broken, Err(DecodeError::Broken), "{encoding}");
        }
        assert_eq!(unpacked("deflate", b"", 9, 1), Ok(Vec::new()));
        assert_eq!(unpacked("gzip", b"", 9, 1), Ok(Vec::new()));
        assert_eq!(unpacked("deflate", b"x", 9, 1), Err(DecodeError::Broken));
    }
}
