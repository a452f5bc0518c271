//! Encodes pixels as lossy WebP and thumbhashes.

use webp::{Encoder, WebPMemory};

use super::pixels::Pixels;
use crate::{Encoded, MediaError, Type};

/// The size that a variant should not exceed, in bytes.
const TARGET: usize = 350_000;
/// Qualities to try, best first. Photographs nearly always stay below the target with the
/// first; the last is taken whatever its size.
const QUALITIES: [f32; 5] = [78.0, 62.0, 45.0, 25.0, 8.0];

/// Encodes a still image at `quality` (0 to 100).
pub(crate) fn still(pixels: &Pixels, quality: f32) -> Result<WebPMemory, MediaError> {
    let width = pixels.width;
    let height = pixels.height;
    let encoder = match pixels.channels {
        4 => Encoder::from_rgba(&pixels.data, width, height),
        _ => Encoder::from_rgb(&pixels.data, width, height),
    };
    encoder
        .encode_simple(false, quality)
        .map_err(|error| MediaError::Encode(format!("{error:?}")))
}

/// Encodes lossy WebP, lowering the quality to fit [`TARGET`] bytes if possible.
pub(crate) fn webp(pixels: &Pixels) -> Result<Encoded, MediaError> {
    // A long picture may take as much for each 1600 x 1600 pixels.
    let area = pixels.width as usize * pixels.height as usize;
    let target = TARGET * area.div_ceil(1600 * 1600);
    let mut made = still(pixels, QUALITIES[0])?;
    for quality in &QUALITIES[1..] {
        if made.len() <= target {
            break;
        }
        made = still(pixels, *quality)?;
    }
    Ok(encoded(made.to_vec(), pixels))
}

/// RGB or RGBA pixels as a JPEG, on white.
pub(crate) fn jpeg(pixels: &Pixels) -> Result<Vec<u8>, MediaError> {
    let on_white = |pixel: &[u8]| {
        let alpha = u16::from(pixel.get(3).copied().unwrap_or(255));
        [0, 1, 2].map(|at| (255 - u16::from(255 - pixel[at]) * alpha / 255) as u8)
    };
    let all = pixels.data.chunks_exact(usize::from(pixels.channels));
    let rgb: Vec<u8> = all.flat_map(on_white).collect();
    let mut bytes = Vec::new();
    let layout = image::ExtendedColorType::Rgb8;
    image::codecs::jpeg::JpegEncoder::new_with_quality(&mut bytes, 85)
        .encode(&rgb, pixels.width, pixels.height, layout)
        .map_err(|error| MediaError::Encode(error.to_string()))?;
    Ok(bytes)
}

/// Wraps WebP bytes with their type and dimensions.
pub(crate) fn encoded(bytes: Vec<u8>, pixels: &Pixels) -> Encoded {
    Encoded {
        bytes,
        mime: Type::WEBP.mime,
        extension: Type::WEBP.extension,
        width: pixels.width,
        height: pixels.height,
    }
}

/// Computes the thumbhash from at most 100 px per side, as the format requires.
pub(crate) fn thumbhash(pixels: &Pixels) -> Result<Vec<u8>, MediaError> {
    let tiny = pixels.clone().fit(100)?;
    let rgba: Vec<u8> = match tiny.channels {
        4 => tiny.data,
        _ => {
            let colours = tiny.data.chunks_exact(3);
            colours
                .flat_map(|rgb| [rgb[0], rgb[1], rgb[2], 255])
                .collect()
        }
    };
    Ok(thumbhash::rgba_to_thumb_hash(
        tiny.width as usize,
        tiny.height as usize,
        &rgba,
    ))
}

/// Renders a thumbhash as a PNG of at most 32 px per side.
pub(crate) fn preview(hash: &[u8]) -> Result<Vec<u8>, MediaError> {
    let wrong = |_| MediaError::Decode("invalid thumbhash".to_owned());
    let (width, height, data) = thumbhash::thumb_hash_to_rgba(hash).map_err(wrong)?;
    let [width, height] = [width, height].map(|side| u32::try_from(side).unwrap_or(0));
    let picture = image::RgbaImage::from_raw(width, height, data);
    let picture = picture.ok_or_else(|| MediaError::Decode("a row is missing".to_owned()))?;
    let mut bytes = std::io::Cursor::new(Vec::new());
    let written = picture.write_to(&mut bytes, image::ImageFormat::Png);
    written.map_err(|error| MediaError::Encode(error.to_string()))?;
    Ok(bytes.into_inner())
}
