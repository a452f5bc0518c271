//! Input limits.

/// Maximum image file size in bytes.
pub const PICTURE_BYTES: u64 = 96 * 1024 * 1024;
/// The most pixels that are decoded. Sensors sold as 200 megapixels have slightly more.
pub const PICTURE_PIXELS: u64 = 202_000_000;
/// Maximum image width or height in pixels.
pub(crate) const PICTURE_SIDE: u32 = 65_535;
