//! Resizing, sRGB conversion and orientation of decoded pixels.
//!
//! Pixels keep their decoded layout until they are downscaled, because the full-size buffer
//! determines peak memory.

use fast_image_resize::{
    FilterType, MulDiv, PixelTrait, ResizeAlg, ResizeOptions, Resizer, images::TypedImage, pixels,
};
use image::{DynamicImage, RgbImage, RgbaImage, metadata::Orientation};
use moxcms::{ColorProfile, DataColorSpace, Layout, TransformOptions};

use crate::{MediaError, strip::Stripped};

/// Pixels with 8 bits per channel, in unpadded top-down rows.
#[derive(Clone)]
pub(crate) struct Pixels {
    pub(crate) width: u32,
    pub(crate) height: u32,
    /// Channels: 1 gray, 2 gray and alpha, 3 RGB, 4 RGBA.
    pub(crate) channels: u8,
    /// `width * height * channels` bytes.
    pub(crate) data: Vec<u8>,
}

fn failed(error: impl std::fmt::Display) -> MediaError {
    MediaError::Encode(error.to_string())
}

impl Pixels {
    fn alpha(&self) -> bool {
        self.channels.is_multiple_of(2)
    }

    /// Makes the longer side at most `side` pixels; never enlarges.
    pub(crate) fn fit(self, side: u32) -> Result<Self, MediaError> {
        let side = side.min(self.width.max(self.height));
        self.scale(side)
    }

    /// Scales the longer side up or down to `side` pixels.
    pub(crate) fn scale(self, side: u32) -> Result<Self, MediaError> {
        let longer = self.width.max(self.height);
        if longer == side {
            return Ok(self);
        }
        let scale = f64::from(side) / f64::from(longer);
        let scaled = |length: u32| ((f64::from(length) * scale).round() as u32).clamp(1, side);
        let width = scaled(self.width);
        let height = scaled(self.height);
        self.resize(width, height, &ResizeOptions::new())
    }

    /// Crops to the centered square, at most `side` pixels; never enlarges.
    pub(crate) fn square(self, side: u32) -> Result<Self, MediaError> {
        let shorter = self.width.min(self.height);
        let side = side.min(shorter);
        let left = f64::from((self.width - shorter) / 2);
        let top = f64::from((self.height - shorter) / 2);
        let shorter = f64::from(shorter);
        self.resize(
            side,
            side,
            &ResizeOptions::new().crop(left, top, shorter, shorter),
        )
    }

    /// Names the pixel types, because compiling the resizer for all that it knows takes minutes.
    fn resize(self, width: u32, height: u32, options: &ResizeOptions) -> Result<Self, MediaError> {
        match self.channels {
            1 => self.resize_as::<pixels::U8>(width, height, options),
            2 => self.resize_as::<pixels::U8x2>(width, height, options),
            3 => self.resize_as::<pixels::U8x3>(width, height, options),
            _ => self.resize_as::<pixels::U8x4>(width, height, options),
        }
    }

    /// Premultiplies alpha in place, since the resizer would do it on a copy.
    fn resize_as<P: PixelTrait>(
        mut self,
        width: u32,
        height: u32,
        options: &ResizeOptions,
    ) -> Result<Self, MediaError> {
        let channels = self.channels;
        let alpha = self.alpha();
        let mut from = TypedImage::<P>::from_buffer(self.width, self.height, &mut self.data)
            .map_err(failed)?;
        let mut data = vec![0; width as usize * height as usize * size_of::<P>()];
        let mut to = TypedImage::<P>::from_buffer(width, height, &mut data).map_err(failed)?;
        if alpha {
            MulDiv::new()
                .multiply_alpha_inplace_typed(&mut from)
                .map_err(failed)?;
        }
        let options = options
            .resize_alg(ResizeAlg::Convolution(FilterType::Lanczos3))
            .use_alpha(false);
        Resizer::new()
            .resize_typed(&from, &mut to, &options)
            .map_err(failed)?;
        if alpha {
            MulDiv::new()
                .divide_alpha_inplace_typed(&mut to)
                .map_err(failed)?;
        }
        Ok(Self {
            width,
            height,
            channels,
            data,
        })
    }

    /// Converts to sRGB (RGB or RGBA) and applies the orientation.
    pub(crate) fn finish(self, file: &Stripped) -> Result<Self, MediaError> {
        let converted = file.icc.as_deref().and_then(|icc| self.converted(icc));
        converted
            .unwrap_or_else(|| self.coloured())
            .upright(file.orientation)
    }

    /// Expands grayscale to RGB.
    fn coloured(self) -> Self {
        let data = match self.channels {
            1 => self.data.iter().flat_map(|grey| [*grey; 3]).collect(),
            2 => {
                let pairs = self.data.chunks_exact(2);
                pairs
                    .flat_map(|pair| [pair[0], pair[0], pair[0], pair[1]])
                    .collect()
            }
            _ => self.data,
        };
        let channels = if self.channels.is_multiple_of(2) {
            4
        } else {
            3
        };
        Self {
            channels,
            data,
            ..self
        }
    }

    /// Converts to sRGB. Returns `None` if the profile is invalid or for another color space (such
    /// as CMYK, which the decoder turns into RGB). The pixels are then assumed to be sRGB.
    fn converted(&self, icc: &[u8]) -> Option<Self> {
        let profile = ColorProfile::new_from_slice(icc).ok()?;
        let (from, space) = match self.channels {
            1 => (Layout::Gray, DataColorSpace::Gray),
            2 => (Layout::GrayAlpha, DataColorSpace::Gray),
            3 => (Layout::Rgb, DataColorSpace::Rgb),
            _ => (Layout::Rgba, DataColorSpace::Rgb),
        };
        if profile.color_space != space {
            return None;
        }
        let (to, channels) = match self.alpha() {
            true => (Layout::Rgba, 4_u8),
            false => (Layout::Rgb, 3),
        };
        let srgb = ColorProfile::new_srgb();
        let transform = profile
            .create_transform_8bit(from, &srgb, to, TransformOptions::default())
            .ok()?;
        let pixels = self.data.len() / usize::from(self.channels);
        let mut data = vec![0; pixels * usize::from(channels)];
        transform.transform(&self.data, &mut data).ok()?;
        Some(Self {
            channels,
            data,
            ..*self
        })
    }

    fn upright(self, orientation: u8) -> Result<Self, MediaError> {
        let turn = Orientation::from_exif(orientation).unwrap_or(Orientation::NoTransforms);
        if turn == Orientation::NoTransforms {
            return Ok(self);
        }
        let width = self.width;
        let height = self.height;
        let channels = self.channels;
        let image = if channels == 4 {
            RgbaImage::from_raw(width, height, self.data).map(DynamicImage::ImageRgba8)
        } else {
            RgbImage::from_raw(width, height, self.data).map(DynamicImage::ImageRgb8)
        };
        let mut image = image.ok_or_else(|| failed("a row is missing"))?;
        image.apply_orientation(turn);
        Ok(Self {
            width: image.width(),
            height: image.height(),
            channels,
            data: image.into_bytes(),
        })
    }
}
