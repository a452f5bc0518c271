//! Media errors, with messages written for the user.

use std::io;

/// A file was rejected, or could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum MediaError {
    /// The file type is unsupported.
    #[error("{found} is not supported: {advice}")]
    NotTaken {
        /// The detected file type.
        found: &'static str,
        /// What to do instead.
        advice: &'static str,
    },
    /// The file is truncated.
    #[error("the {what} is truncated; copy or export it again")]
    CutOff {
        /// The kind of file.
        what: &'static str,
    },
    /// The file is inconsistent or malformed.
    #[error("the {what} is damaged ({detail}); open it in another program and export it again")]
    Damaged {
        /// The kind of file.
        what: &'static str,
        /// What is wrong with it.
        detail: &'static str,
    },
    /// The image exceeds the pixel limits.
    #[error(
        "the image is {width} x {height} pixels, over the limit ({} megapixels, {} pixels per \
         side); resize it first",
        crate::limits::PICTURE_PIXELS / 1_000_000,
        crate::limits::PICTURE_SIDE
    )]
    TooManyPixels {
        /// Width in pixels.
        width: u32,
        /// Height in pixels.
        height: u32,
    },
    /// Decoding would exceed the per-image memory limit.
    #[error(
        "decoding the image would need {needed} MB of memory, over the {limit} MB limit: {advice}"
    )]
    TooMuchMemory {
        /// Estimated memory use in MB.
        needed: u64,
        /// The limit in MB.
        limit: u64,
        /// The suggested fix.
        advice: &'static str,
    },
    /// A file, or a part of it that must be held in memory, is too large.
    #[error("the {what} is {size} bytes, over the limit of {limit} bytes; make it smaller")]
    TooLarge {
        /// The file or the part.
        what: &'static str,
        /// Its size in bytes.
        size: u64,
        /// The limit in bytes.
        limit: u64,
    },
    /// The image could not be decoded.
    #[error("could not decode the image ({0}); open it in another program and export it again")]
    Decode(String),
    /// A variant could not be encoded.
    #[error("could not convert the image to WebP ({0}); please report this and include the image")]
    Encode(String),
    /// The text is too long for a QR code.
    #[error("the text is too long for a QR code")]
    LongCode,
    /// The file could not be read.
    #[error("could not read the file: {0}")]
    Read(#[source] io::Error),
    /// The copy could not be written.
    #[error("could not write the copy: {0}")]
    Write(#[source] io::Error),
}
