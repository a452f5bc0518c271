//! Code shared by the image parsers: their result type, EXIF orientation (the only field kept), and
//! color profile anonymization.

use crate::{
    Type,
    source::{be16, be32, le16, le32},
};

/// An image file without metadata, and its parsed properties.
#[derive(Debug)]
pub(crate) struct Stripped {
    /// The whole file, with unchanged pixel data.
    pub(crate) bytes: Vec<u8>,
    pub(crate) media: Type,
    /// Width in pixels as stored, before orientation.
    pub(crate) width: u32,
    /// Height in pixels as stored.
    pub(crate) height: u32,
    /// EXIF orientation, 1 (upright) to 8.
    pub(crate) orientation: u8,
    /// The ICC color profile.
    pub(crate) icc: Option<Vec<u8>>,
    /// Number of frames; 1 for a still image.
    pub(crate) frames: u32,
    /// Upper estimate of the bytes needed to decode, excluding the file itself.
    pub(crate) memory: u64,
    /// Whether a JPEG stopped within a scan, and its end marker was added. It may be truncated.
    pub(crate) lacks_end: bool,
}

/// The orientation (1 to 8) in an EXIF block, with or without its `Exif` preamble. Returns 1
/// (upright) if the block is malformed.
pub(crate) fn orientation(exif: &[u8]) -> u8 {
    let tiff = exif.strip_prefix(b"Exif\0\0").unwrap_or(exif);
    first_directory(tiff).unwrap_or(1)
}

fn first_directory(tiff: &[u8]) -> Option<u8> {
    let little = match tiff.get(..4)? {
        b"II*\0" => true,
        b"MM\0*" => false,
        _ => return None,
    };
    let short = |at| {
        if little {
            le16(tiff, at)
        } else {
            be16(tiff, at)
        }
    };
    let start = if little { le32(tiff, 4) } else { be32(tiff, 4) }? as usize;
    let entries = usize::from(short(start)?);
    let first = start.checked_add(2)?;
    (0..entries).find_map(|index| {
        let at = first.checked_add(index * 12)?;
        let value = short(at + 8)?;
        (short(at)? == 0x0112 && (1..=8).contains(&value)).then_some(value as u8)
    })
}

/// An EXIF block (TIFF) that holds an orientation and nothing else.
pub(crate) fn only_orientation(value: u8) -> [u8; 26] {
    let mut tiff = *b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\0\0\0\0\0\0\0";
    tiff[19] = value;
    tiff
}

/// Zeroes the identifying fields of an ICC header: date, device manufacturer, model, creator, and
/// the checksum over them (zero means "not computed"). None affects color conversion.
pub(crate) fn anonymous(profile: &mut [u8]) {
    for range in [24..36, 48..56, 80..100] {
        if let Some(field) = profile.get_mut(range) {
            field.fill(0);
        }
    }
}
