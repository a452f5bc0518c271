//! Uncompressed audio and video of a call, as a client and its node exchange them (spec 12.8).

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const HEADER: usize = 8;
const MAX_PIXELS: usize = 1_920 * 1_080;
/// The longest audio frame, in milliseconds.
const MAX_AUDIO: usize = 120;
const RATES: [u32; 5] = [8_000, 12_000, 16_000, 24_000, 48_000];

/// The size of the largest encoded frame.
pub const MAX_FRAME: usize = HEADER + MAX_PIXELS * 3 / 2;

/// What one side of a call sends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Tracks {
    /// Whether its microphone is on.
    pub audio: bool,
    /// Whether its camera is on.
    pub video: bool,
}

/// The most video that a client should send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Quality {
    /// The pixels of the longer side.
    pub size: u16,
    /// Frames per second.
    pub fps: u8,
}

impl Quality {
    /// The quality at the start of a call.
    pub const BEST: Self = Self { size: 640, fps: 20 };
}

/// The layout of a frame's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    /// Interleaved, little-endian 16-bit samples.
    Audio {
        /// 1 or 2.
        channels: u8,
        /// A sample rate that Opus supports, in hertz.
        rate: u32,
    },
    /// The three planes of I420, without padding.
    Video {
        /// An even width.
        width: u16,
        /// An even height.
        height: u16,
    },
}

impl Format {
    /// Whether a frame of this format can have this many bytes.
    #[must_use]
    pub fn allows(self, bytes: usize) -> bool {
        match self {
            Self::Audio { channels, rate } => {
                let sample = 2 * usize::from(channels);
                (1..=2).contains(&channels)
                    && RATES.contains(&rate)
                    && bytes.is_multiple_of(sample)
                    && (1..=rate as usize / 1_000 * MAX_AUDIO).contains(&(bytes / sample))
            }
            Self::Video { width, height } => {
                let pixels = usize::from(width) * usize::from(height);
                (width | height) & 1 == 0
                    && (1..=MAX_PIXELS).contains(&pixels)
                    && bytes == pixels * 3 / 2
            }
        }
    }
}

/// A picture, or a few milliseconds of sound.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    /// Its layout.
    pub format: Format,
    /// Its samples or planes.
    #[serde(with = "serde_bytes")]
    pub data: Vec<u8>,
}

impl fmt::Debug for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.format.fmt(f)
    }
}

impl Frame {
    /// Decodes a frame; `None` if its header is unknown or does not match its length.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let (header, data) = bytes.split_first_chunk::<HEADER>()?;
        let format = match *header {
            [1, channels, 0, 0, a, b, c, d] => Format::Audio {
                channels,
                rate: u32::from_le_bytes([a, b, c, d]),
            },
            [2, 0, 0, 0, a, b, c, d] => Format::Video {
                width: u16::from_le_bytes([a, b]),
                height: u16::from_le_bytes([c, d]),
            },
            _ => return None,
        };
        format.allows(data.len()).then(|| Self {
            format,
            data: data.to_vec(),
        })
    }

    /// The inverse of [`parse`](Self::parse).
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let (kind, last) = match self.format {
            Format::Audio { channels, rate } => ([1, channels, 0, 0], rate),
            Format::Video { width, height } => {
                ([2, 0, 0, 0], u32::from(width) | u32::from(height) << 16)
            }
        };
        [&kind[..], &last.to_le_bytes(), &self.data].concat()
    }

    /// Whether it is a picture.
    #[must_use]
    pub fn is_video(&self) -> bool {
        matches!(self.format, Format::Video { .. })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_must_have_the_length_that_its_header_implies() {
        for (header, length, is_valid) in [
            ([1, 1, 0, 0, 0x80, 0xbb, 0, 0], 1_920, true),
            ([1, 2, 0, 0, 0x80, 0xbb, 0, 0], 1_922, false),
            ([1, 0, 0, 0, 0x80, 0xbb, 0, 0], 1_920, false),
            ([1, 1, 0, 0, 0x80, 0xbb, 0, 0], 11_522, false),
            ([1, 1, 0, 0, 0x44, 0xac, 0, 0], 1_764, false),
            ([2, 0, 0, 0, 4, 0, 2, 0], 12, true),
            ([2, 0, 0, 0, 4, 0, 2, 0], 11, false),
            ([2, 0, 0, 0, 3, 0, 2, 0], 9, false),
            ([2, 0, 0, 0, 0, 0, 2, 0], 0, false),
            ([3, 0, 0, 0, 4, 0, 2, 0], 12, false),
        ] {
            let bytes = [&header[..], &vec![7; length]].concat();
            let again = Frame::parse(&bytes).map(|frame| frame.to_bytes());
            assert_eq!(again, is_valid.then_some(bytes), "{header:?}");
        }
    }
}
