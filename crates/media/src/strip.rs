//! Strips metadata from image files.
//!
//! A parser for each format walks its segments, chunks or blocks and copies those that determine
//! the pixels, their colours and their orientation (the only EXIF field kept). Everything else,
//! recognised or not, is dropped, as is trailing data. The coded pixels are copied byte for byte.
//! The parser requires the format's end marker, so a truncated file is detected here, before a
//! decoder would fill the rest with grey.
//!
//! Decoders receive only the stripped bytes, so no decoder ever parses untrusted metadata.

mod gif;
pub(crate) mod jpeg;
mod parts;
pub(crate) mod png;
mod webp;

pub(crate) use self::parts::{Stripped, only_orientation};
use crate::{MediaError, Type};

/// Strips an image of a known type.
pub(crate) fn strip(bytes: &[u8], media: Type) -> Result<Stripped, MediaError> {
    if media == Type::JPEG {
        jpeg::strip(bytes)
    } else if media == Type::PNG {
        png::strip(bytes)
    } else if media == Type::GIF {
        gif::strip(bytes)
    } else {
        webp::strip(bytes)
    }
}
