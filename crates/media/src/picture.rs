//! Image processing for a feed: upright WebP variants in sRGB, a thumbhash, and the original
//! without metadata.
//!
//! The order of steps guards against decompression bombs: detect the type from the content, parse
//! the file without a decoder ([`crate::strip`]), check the header's dimensions and the memory
//! needed to decode them, and only then decode, one image at a time per process.

mod animate;
mod decode;
mod encode;
mod pixels;

use std::sync::{Mutex, PoisonError};

use self::encode::webp;
use self::pixels::Pixels;
use crate::{
    Encoded, Kind, MediaError, Picture, Type,
    limits::{PICTURE_BYTES, PICTURE_PIXELS, PICTURE_SIDE},
    qr, sniff,
    strip::{self, Stripped},
};

/// Longest side of the wide variant, in pixels.
const WIDE: u32 = 1600;
/// Longest side of the small variant and side of an avatar, in pixels.
const SMALL: u32 = 480;
/// The side of a podcast's cover, in pixels.
const COVER: u32 = 1400;
/// The longest side of a link preview's image, in pixels.
const LINK_PREVIEW: u32 = 1200;
/// Memory limit in bytes for decoding one image, including its file. With resizing and encoding,
/// the total stays below 1 GB.
const MEMORY: u64 = 830_000_000;
/// The memory limit for decoding a picture that the user did not choose.
const REMOTE_MEMORY: u64 = 330_000_000;
/// A picture whose sides differ by more than this, in tenths, is long: a scrolling screenshot or
/// a panorama. It is scaled by its shorter side, so that text stays readable.
const LONG_RATIO: u64 = 25;
const SCREENSHOT_RATIO: u64 = 15;
const LONG_WIDTH: u64 = 1080;
/// A long result takes more memory to encode, which leaves this much for decoding.
const LONG_MEMORY: u64 = 550_000_000;
/// The longest side that WebP allows.
const WEBP_SIDE: u64 = 16_383;

/// Decoders need most of the memory that a node uses, so only one runs at a time.
static DECODER: Mutex<()> = Mutex::new(());

/// Generates the variants of an image that a feed displays.
///
/// `bytes` is a JPEG, PNG, GIF or WebP of at most [`PICTURE_BYTES`] and [`PICTURE_PIXELS`].
/// Variants are upright (EXIF orientation applied), sRGB, lossy WebP with alpha and no metadata.
/// `wide` stays animated if the animation is small enough, and otherwise shows the first frame.
/// `small` is always still.
///
/// `keep_original` also keeps the original coded pixels, with no metadata except the orientation
/// and an anonymized color profile.
///
/// # Errors
/// [`MediaError`] if the file is unsupported, damaged, truncated or too large.
pub fn picture(bytes: &[u8], keep_original: bool) -> Result<Picture, MediaError> {
    variants(bytes, keep_original, MEMORY, longest_side)
}

/// Like [`picture`], for the top of a profile: never wider than 1600 px.
///
/// # Errors
/// As [`picture`].
pub fn banner(bytes: &[u8]) -> Result<Picture, MediaError> {
    variants(bytes, false, MEMORY, |_| WIDE)
}

/// Like [`banner`], with less memory, for a picture from a web host.
///
/// # Errors
/// As [`picture`].
pub fn remote_picture(bytes: &[u8]) -> Result<Picture, MediaError> {
    variants(bytes, false, REMOTE_MEMORY, |_| WIDE)
}

fn longest_side(file: &Stripped) -> u32 {
    let width = u64::from(file.width);
    let height = u64::from(file.height);
    let long = width.max(height);
    let short = width.min(height);
    let is_screenshot = file.media == Type::PNG && height > width;
    let ratio = if is_screenshot {
        SCREENSHOT_RATIO
    } else {
        LONG_RATIO
    };
    let side = match long * 10 > short * ratio && file.memory <= LONG_MEMORY {
        true => (long * short.min(LONG_WIDTH) / short).min(WEBP_SIDE),
        false => 0,
    };
    WIDE.max(side as u32)
}

fn variants(
    bytes: &[u8],
    keep_original: bool,
    memory: u64,
    side: fn(&Stripped) -> u32,
) -> Result<Picture, MediaError> {
    let _one_at_a_time = DECODER.lock().unwrap_or_else(PoisonError::into_inner);
    let stripped = open_within(bytes, memory)?;
    let wide = decode::still(&stripped)?.fit(side(&stripped))?;
    let wide = wide.finish(&stripped)?;
    let small = match wide.width.max(wide.height) > SMALL {
        true => Some(wide.clone().fit(SMALL)?),
        false => None,
    };
    let thumbhash = encode::thumbhash(&wide)?;
    let moving = animate::webp(&stripped);
    Ok(Picture {
        wide: match moving {
            Some(animation) => animation,
            None => webp(&wide)?,
        },
        small: small.as_ref().map(webp).transpose()?,
        thumbhash,
        original: keep_original.then(|| original(stripped)),
    })
}

/// Whether a picture has several frames.
#[must_use]
pub fn is_animated(bytes: &[u8]) -> bool {
    open(bytes).is_ok_and(|file| file.frames > 1)
}

/// An animated WebP as a GIF, unless that has more than `limit` bytes.
#[must_use]
pub fn animated_gif(bytes: &[u8], limit: usize) -> Option<Vec<u8>> {
    let _one_at_a_time = DECODER.lock().unwrap_or_else(PoisonError::into_inner);
    animate::gif(&open(bytes).ok()?, limit)
}

/// Copies a picture without its metadata, and without decoding it.
///
/// # Errors
/// [`MediaError`] if it is not a picture, or is damaged or too large.
pub fn without_metadata(bytes: &[u8]) -> Result<Vec<u8>, MediaError> {
    open(bytes).map(|stripped| stripped.bytes)
}

/// The width and height of a picture as it is stored, without decoding it.
///
/// # Errors
/// As [`without_metadata`].
pub fn dimensions(bytes: &[u8]) -> Result<(u32, u32), MediaError> {
    open(bytes).map(|stripped| (stripped.width, stripped.height))
}

/// Makes the cover of a podcast as directories require it: a square JPEG of 1400 px.
///
/// # Errors
/// As [`picture`].
pub fn podcast_cover(bytes: &[u8]) -> Result<Vec<u8>, MediaError> {
    let _one_at_a_time = DECODER.lock().unwrap_or_else(PoisonError::into_inner);
    let stripped = open_within(bytes, REMOTE_MEMORY)?;
    let square = decode::still(&stripped)?.square(COVER)?.scale(COVER)?;
    encode::jpeg(&square.finish(&stripped)?)
}

/// Makes the image of a link preview in a format that all apps show: a JPEG of at most 1200 px.
///
/// # Errors
/// As [`picture`].
pub fn link_preview(bytes: &[u8]) -> Result<Vec<u8>, MediaError> {
    let _one_at_a_time = DECODER.lock().unwrap_or_else(PoisonError::into_inner);
    let stripped = open_within(bytes, REMOTE_MEMORY)?;
    encode::jpeg(
        &decode::still(&stripped)?
            .fit(LINK_PREVIEW)?
            .finish(&stripped)?,
    )
}

/// Makes an avatar: the centred square of a picture, at most 480 px, never enlarged.
///
/// `wide` is the square; `small` and `original` are `None`.
///
/// # Errors
/// As [`picture`].
pub fn avatar(bytes: &[u8]) -> Result<Picture, MediaError> {
    let _one_at_a_time = DECODER.lock().unwrap_or_else(PoisonError::into_inner);
    let stripped = open(bytes)?;
    let square = decode::still(&stripped)?.square(SMALL)?.finish(&stripped)?;
    Ok(Picture {
        wide: webp(&square)?,
        small: None,
        thumbhash: encode::thumbhash(&square)?,
        original: None,
    })
}

/// The centred square of a picture as WebP, with at most `side` pixels per side.
///
/// # Errors
/// As [`picture`].
pub fn icon(bytes: &[u8], side: u32) -> Result<Vec<u8>, MediaError> {
    let _one_at_a_time = DECODER.lock().unwrap_or_else(PoisonError::into_inner);
    let stripped = open(bytes)?;
    Ok(webp(&decode::still(&stripped)?.square(side)?.finish(&stripped)?)?.bytes)
}

/// Decodes a QR code in a photo. Returns `None` if there is no readable code.
///
/// # Errors
/// As [`picture`].
pub fn read_code(bytes: &[u8]) -> Result<Option<String>, MediaError> {
    let _one_at_a_time = DECODER.lock().unwrap_or_else(PoisonError::into_inner);
    let stripped = open(bytes)?;
    let photo = decode::still(&stripped)?.fit(WIDE)?.finish(&stripped)?;
    // Three-pixel modules need upscaling, and blurred ones need a fixed threshold.
    let photo = photo.scale(WIDE)?;
    let mut ways = [None, Some(110), Some(140)].into_iter();
    Ok(match ways.find_map(|white| find_code(&photo, white)) {
        Some(text) => Some(text),
        // Codes captured from a screen decode better when downscaled.
        None => find_code(&photo.fit(WIDE / 2)?, None),
    })
}

/// Gray levels from `white` up count as white, the rest as black. `None` thresholds adaptively.
fn find_code(photo: &Pixels, white: Option<u8>) -> Option<String> {
    let width = photo.width as usize;
    let height = photo.height as usize;
    let channels = usize::from(photo.channels);
    qr::read(width, height, |x, y| {
        let at = (y * width + x) * channels;
        let colours = photo.data.get(at..at + 3).unwrap_or(&[255; 3]);
        let sum: u32 = colours.iter().map(|colour| u32::from(*colour)).sum();
        let grey = u8::try_from(sum / 3).unwrap_or(255);
        white.map_or(grey, |white| u8::from(grey >= white) * 255)
    })
}

/// Renders a thumbhash as a small PNG.
///
/// # Errors
/// [`MediaError::Decode`] if `hash` is invalid.
pub fn preview(hash: &[u8]) -> Result<Vec<u8>, MediaError> {
    encode::preview(hash)
}

/// Parses and validates an image. Only a JPEG without its end marker is decoded for that.
fn open(bytes: &[u8]) -> Result<Stripped, MediaError> {
    open_within(bytes, MEMORY)
}

fn open_within(bytes: &[u8], memory: u64) -> Result<Stripped, MediaError> {
    let size = bytes.len() as u64;
    if size > PICTURE_BYTES {
        return Err(MediaError::TooLarge {
            what: "picture",
            size,
            limit: PICTURE_BYTES,
        });
    }
    let media = sniff(bytes.get(..8192).unwrap_or(bytes))?;
    if media.kind != Kind::Picture {
        return Err(MediaError::NotTaken {
            found: "video or audio in place of an image",
            advice: "choose a JPEG, PNG, GIF or WebP file",
        });
    }
    let stripped = strip::strip(bytes, media)?;
    let width = stripped.width;
    let height = stripped.height;
    if width == 0 || height == 0 {
        return Err(MediaError::Decode("its width or height is zero".to_owned()));
    }
    let pixels = u64::from(width) * u64::from(height);
    if pixels > PICTURE_PIXELS || width.max(height) > PICTURE_SIDE {
        return Err(MediaError::TooManyPixels { width, height });
    }
    let needed = stripped.memory + size + stripped.bytes.len() as u64;
    if needed > memory {
        return Err(MediaError::TooMuchMemory {
            needed: needed / 1_000_000,
            limit: memory / 1_000_000,
            advice: advice(media),
        });
    }
    if stripped.lacks_end && !decode::is_complete_jpeg(&stripped) {
        return Err(strip::jpeg::CUT);
    }
    Ok(stripped)
}

fn advice(media: Type) -> &'static str {
    if media == Type::JPEG {
        "export it as a baseline (not progressive) JPEG, or make it smaller"
    } else if media == Type::PNG {
        "export it with 8 bits per channel, or make it smaller"
    } else {
        "make it smaller"
    }
}

fn original(stripped: Stripped) -> Encoded {
    let turned = stripped.orientation >= 5;
    Encoded {
        mime: stripped.media.mime,
        extension: stripped.media.extension,
        width: if turned {
            stripped.height
        } else {
            stripped.width
        },
        height: if turned {
            stripped.width
        } else {
            stripped.height
        },
        bytes: stripped.bytes,
    }
}
