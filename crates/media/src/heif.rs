//! Recognises HEIC and AVIF images (ISO/IEC 23008-12), which the caller has another program decode.

use crate::{
    MediaError, Type,
    limits::{PICTURE_PIXELS, PICTURE_SIDE},
    sniff::{AVIF, HEIC, sniff},
    source::be32,
    strip::{only_orientation, strip},
};

/// Bytes at the start of a file in which its `meta` box is looked for.
const META_BYTES: usize = 1 << 20;

/// What the header of a HEIC or AVIF image says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heif {
    /// Whether it is AVIF.
    pub is_avif: bool,
    /// The size of its largest image, which is the whole of a photo that is coded in tiles.
    pub pixels: (u32, u32),
    /// Whether it has transparency.
    pub has_alpha: bool,
    /// Whether the container rotates or mirrors it, which overrides its EXIF orientation.
    is_transformed: bool,
    /// Whether the container rotates it by 90 or 270 degrees.
    is_sideways: bool,
}

impl Heif {
    /// Reads the start of a file; `None` for any other format.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Option<Self> {
        let is_avif = match sniff(bytes.get(..8192).unwrap_or(bytes)) {
            Err(MediaError::NotTaken { found, .. }) if [AVIF, HEIC].contains(&found) => {
                found == AVIF
            }
            _ => return None,
        };
        let meta = bytes.get(..META_BYTES).unwrap_or(bytes);
        let sizes = meta
            .windows(20)
            .filter(|one| one.starts_with(b"\0\0\0\x14ispe\0\0\0\0"));
        let sizes = sizes.filter_map(|one| be32(one, 12).zip(be32(one, 16)));
        let has = |name: &[u8]| meta.windows(name.len()).any(|part| part == name);
        Some(Self {
            is_avif,
            pixels: sizes.max_by_key(|size| area(*size)).unwrap_or_default(),
            has_alpha: has(b"auxiliary:alpha") || has(b"hevc:2015:auxid:1\0"),
            is_transformed: has(b"\0\0\0\x09irot") || has(b"\0\0\0\x09imir"),
            is_sideways: has(b"\0\0\0\x09irot\x01") || has(b"\0\0\0\x09irot\x03"),
        })
    }

    /// Checks the size before a decoder is started.
    ///
    /// # Errors
    /// [`MediaError::TooManyPixels`].
    pub fn check(&self) -> Result<(), MediaError> {
        let (width, height) = self.pixels;
        match area(self.pixels) > PICTURE_PIXELS || width.max(height) > PICTURE_SIDE {
            true => Err(MediaError::TooManyPixels { width, height }),
            false => Ok(()),
        }
    }

    /// Whether a decoded image is the whole one, rotated. Some decoders give one tile or the
    /// thumbnail, or ignore the rotation, and all may crop the padding of small images.
    #[must_use]
    pub fn is_whole(&self, decoded: (u32, u32)) -> bool {
        let padded = (decoded.0.saturating_add(64), decoded.1.saturating_add(64));
        let is_unrotated = self.is_sideways && decoded == self.pixels && decoded.0 != decoded.1;
        area(padded) >= area(self.pixels) / 10 * 9 && !is_unrotated
    }

    /// A decoded JPEG or PNG without the EXIF orientation that libheif before 1.16 leaves in it
    /// after it has rotated the pixels.
    #[must_use]
    pub fn upright(&self, decoded: Vec<u8>) -> Vec<u8> {
        let media = sniff(decoded.get(..8192).unwrap_or(&decoded));
        let stripped = media.and_then(|media| strip(&decoded, media));
        let Some(mut file) = stripped.ok().filter(|_| self.is_transformed) else {
            return decoded;
        };
        // The bytes of the segment or chunk before and after its EXIF block.
        let (before, after) = if file.media == Type::JPEG {
            (10, 0)
        } else {
            (8, 4)
        };
        let exif = only_orientation(file.orientation);
        if file.orientation != 1
            && let Some(at) = file.bytes.windows(exif.len()).position(|part| part == exif)
        {
            file.bytes.drain(at - before..at + exif.len() + after);
        }
        file.bytes
    }
}

fn area((width, height): (u32, u32)) -> u64 {
    u64::from(width) * u64::from(height)
}
