//! Why a file is refused, in sentences for the person who chose it.

use std::io;

/// A file that is not taken, or could not be read or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MediaError {
    /// A kind of file that is not taken.
    #[error("{found} is not supported: {advice}")]
    NotTaken {
        /// What the file is.
        found: &'static str,
        /// What to do instead.
        advice: &'static str,
    },
    /// The file ends before what it announces.
    #[error("the {what} is truncated; copy or export it again")]
    CutOff {
        /// The kind of file.
        what: &'static str,
    },
    /// The file contradicts itself or its format.
    #[error("the {what} is damaged ({detail}); open it in another program and export it again")]
    Damaged {
        /// The kind of file.
        what: &'static str,
        /// What is wrong with it.
        detail: &'static str,
    },
    /// More pixels than are decoded.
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
    /// Decoding would need more memory than is given to one picture.
    #[error(
        "decoding the image would need {needed} MB of memory, over the {limit} MB limit: {advice}"
    )]
    TooMuchMemory {
        /// Estimated need in MB.
        needed: u64,
        /// The limit in MB.
        limit: u64,
        /// What to do.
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
    /// The picture could not be decoded.
    #[error("could not decode the image ({0}); open it in another program and export it again")]
    Decode(String),
    /// A variant could not be made.
    #[error("could not convert the image to WebP ({0}); please report this and include the image")]
    Encode(String),
    /// A text that no QR code holds.
    #[error("the text is too long for a QR code")]
    LongCode,
    /// The file could not be read.
    #[error("could not read the file: {0}")]
    Read(#[source] io::Error),
    /// The copy could not be written.
    #[error("could not write the copy: {0}")]
    Write(#[source] io::Error),
}
