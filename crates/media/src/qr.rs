//! Renders QR codes for the terminal, as SVG and as PNG, and decodes them from photos.

use std::{fmt::Write as _, io::Cursor};

use image::{GrayImage, ImageFormat, Luma};
use qrcodegen::{QrCode, QrCodeEcc};
use rqrr::PreparedImage;

use crate::MediaError;

/// Width of the quiet zone that scanners need, in modules (ISO/IEC 18004).
const QUIET: i32 = 4;
/// Module size in a PNG, in pixels.
const PIXELS: u32 = 8;
/// Black on white from the 256-color palette, regardless of the terminal's theme.
const COLOURS: &str = "\x1b[38;5;16;48;5;231m";
const PLAIN: &str = "\x1b[0m";

/// A QR code with its quiet zone.
#[derive(Clone)]
pub struct Qr(QrCode);

impl std::fmt::Debug for Qr {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Qr(of {} modules a side)", self.0.size())
    }
}

impl Qr {
    /// Encodes up to about 2,300 bytes of text.
    ///
    /// # Errors
    /// [`MediaError::LongCode`].
    pub fn of(text: &str) -> Result<Self, MediaError> {
        QrCode::encode_text(text, QrCodeEcc::Medium)
            .map(Self)
            .map_err(|_| MediaError::LongCode)
    }

    /// Side length in modules.
    fn side(&self) -> i32 {
        self.0.size() + 2 * QUIET
    }

    fn dark(&self, x: i32, y: i32) -> bool {
        self.0.get_module(x - QUIET, y - QUIET)
    }

    /// Renders black-on-white half blocks for a 256-color terminal.
    #[must_use]
    pub fn terminal(&self) -> String {
        let mut text = String::new();
        for row in self.half_blocks() {
            text.push_str(COLOURS);
            text.push_str(&row);
            text.push_str(PLAIN);
            text.push('\n');
        }
        text
    }

    /// Renders two rows of modules per line.
    fn half_blocks(&self) -> Vec<String> {
        let block = |x, y| match (self.dark(x, y), self.dark(x, y + 1)) {
            (true, true) => '█',
            (true, false) => '▀',
            (false, true) => '▄',
            (false, false) => ' ',
        };
        let rows = (0..self.side()).step_by(2);
        rows.map(|y| (0..self.side()).map(|x| block(x, y)).collect())
            .collect()
    }

    /// Renders a scalable SVG image.
    #[must_use]
    pub fn svg(&self) -> String {
        let side = self.side();
        let mut path = String::new();
        for y in 0..side {
            let mut x = 0;
            while x < side {
                let run = (x..side).take_while(|x| self.dark(*x, y)).count();
                let run = i32::try_from(run).unwrap_or(0);
                if run > 0 {
                    // Writing to a `String` cannot fail.
                    write!(path, "M{x},{y}h{run}v1h-{run}z").unwrap_or(());
                }
                x += run.max(1);
            }
        }
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {side} {side}\" \
             shape-rendering=\"crispEdges\"><rect width=\"{side}\" height=\"{side}\" \
             fill=\"#fff\"/><path d=\"{path}\" fill=\"#000\"/></svg>\n"
        )
    }

    /// Renders a PNG at eight pixels per module.
    ///
    /// # Errors
    /// [`MediaError::Encode`].
    pub fn png(&self) -> Result<Vec<u8>, MediaError> {
        let side = self.side().unsigned_abs() * PIXELS;
        let at = |pixel: u32| i32::try_from(pixel / PIXELS).unwrap_or(0);
        let picture = GrayImage::from_fn(side, side, |x, y| {
            Luma([if self.dark(at(x), at(y)) { 0 } else { 255 }])
        });
        let mut bytes = Cursor::new(Vec::new());
        let written = picture.write_to(&mut bytes, ImageFormat::Png);
        written.map_err(|error| MediaError::Encode(error.to_string()))?;
        Ok(bytes.into_inner())
    }
}

/// Decodes the first code found in an image. `grey` returns each pixel's brightness.
pub(crate) fn read(
    width: usize,
    height: usize,
    grey: impl Fn(usize, usize) -> u8,
) -> Option<String> {
    let mut prepared = PreparedImage::prepare_from_greyscale(width, height, grey);
    let grids = prepared.detect_grids();
    grids.iter().find_map(|grid| Some(grid.decode().ok()?.1))
}

#[cfg(test)]
mod tests {
    use image::imageops;

    use super::*;

    const TEXT: &str = "ethereum:0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266@1";

    /// Decodes an image with an independent decoder.
    fn read(picture: &GrayImage) -> String {
        // One pixel per module is too small for the decoder.
        let width = picture.width() * 4;
        let height = picture.height() * 4;
        let larger = GrayImage::from_fn(width, height, |x, y| *picture.get_pixel(x / 4, y / 4));
        let mut picture = PreparedImage::prepare(larger);
        let grids = picture.detect_grids();
        assert_eq!(grids.len(), 1);
        grids[0].decode().unwrap().1
    }

    #[test]
    fn terminal_qr_code_decodes() {
        let rows = Qr::of(TEXT).unwrap().half_blocks();
        let width = rows[0].chars().count() as u32;
        let rows: Vec<Vec<char>> = rows.iter().map(|row| row.chars().collect()).collect();
        let picture = GrayImage::from_fn(width, rows.len() as u32 * 2, |x, y| {
            let block = rows[y as usize / 2][x as usize];
            let dark = block == '█' || block == if y % 2 == 0 { '▀' } else { '▄' };
            Luma([if dark { 0 } else { 255 }])
        });
        assert_eq!(read(&picture), TEXT);
    }

    #[test]
    fn png_decodes_and_has_quiet_zone() {
        let picture = image::load_from_memory(&Qr::of(TEXT).unwrap().png().unwrap()).unwrap();
        let picture = picture.to_luma8();
        let quiet = QUIET as u32 * PIXELS;
        let edge = picture
            .enumerate_pixels()
            .filter(|(x, y, _)| x.min(y) < &quiet);
        assert!(edge.into_iter().all(|(_, _, pixel)| pixel.0 == [255]));
        assert_eq!(picture.get_pixel(quiet, quiet).0, [0]);
        assert_eq!(read(&picture), TEXT);
    }

    #[test]
    fn the_svg_can_be_read() {
        let svg = Qr::of(TEXT).unwrap().svg();
        let (_, path) = svg.split_once("path d=\"").unwrap();
        let (path, _) = path.split_once('"').unwrap();
        let side = Qr::of(TEXT).unwrap().side() as u32;
        let mut picture = GrayImage::from_pixel(side, side, Luma([255]));
        for run in path.split('M').skip(1) {
            let numbers: Vec<u32> = run
                .split(|c: char| !c.is_ascii_digit())
                .filter_map(|number| number.parse().ok())
                .collect();
            for x in numbers[0]..numbers[0] + numbers[2] {
                picture.put_pixel(x, numbers[1], Luma([0]));
            }
        }
        assert_eq!(read(&picture), TEXT);
    }

    mod slow {
        use super::*;

        #[test]
        fn long_link_decodes_from_small_blurry_photo() {
            let link = TEXT.repeat(6);
            let code = image::load_from_memory(&Qr::of(&link).unwrap().png().unwrap()).unwrap();
            for side in [200, 230, 260] {
                let mut photo = GrayImage::from_pixel(640, 480, Luma([128]));
                let small = code.resize(side, side, imageops::Lanczos3).blur(0.7);
                imageops::overlay(&mut photo, &small.to_luma8(), 150, 100);
                let mut bytes = Cursor::new(Vec::new());
                photo.write_to(&mut bytes, ImageFormat::Png).unwrap();
                let read = crate::read_code(bytes.get_ref()).unwrap();
                assert_eq!(read.as_ref(), Some(&link), "{side}");
            }
        }
    }
}
