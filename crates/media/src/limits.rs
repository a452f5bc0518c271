//! Input limits.

/// Maximum image file size in bytes.
pub const PICTURE_BYTES: u64 = 96 * 1024 * 1024;
/// The most pixels that are decoded. Sensors sold as 200 megapixels have slightly more. The browser
/// app has less memory.
pub const PICTURE_PIXELS: u64 = if cfg!(target_family = "wasm") {
    26_000_000
} else {
    202_000_000
};
/// Maximum image width or height in pixels.
pub(crate) const PICTURE_SIDE: u32 = 65_535;
