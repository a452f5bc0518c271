//! Prepares images, audio and video for a feed: detects the file type, accepts or rejects the file,
//! and makes a copy without metadata.
//!
//! This crate takes bytes or readers and returns bytes or writes to a writer. It uses no network,
//! clock or terminal and knows nothing about feeds. It runs only when an attachment is added, never
//! when a feed is read: other users' images are never decoded here on behalf of a reader.
//!
//! - [`sniff()`] detects the file type from its content and rejects what browsers cannot display.
//! - [`picture()`] and [`avatar`] produce upright WebP variants in sRGB and, on request, a copy of
//!   the original without metadata.
//! - [`Qr`] renders QR codes, and [`read_code`] decodes one from a user's photo.
//! - [`clean()`] copies video and audio: the same streams, without metadata.
//!
//! Every file is untrusted input: each length is checked against the available data, no size field
//! can cause an allocation beyond the stated limits, and only one image is decoded at a time.

mod clean;
mod codec;
mod error;
mod heif;
mod limits;
mod mp4;
mod picture;
mod qr;
mod sniff;
mod sound;
mod source;
mod strip;
mod title;
mod types;
mod webm;

pub use crate::{
    clean::{clean, clean_stream},
    codec::{H264_IN_WEBM, codec_names},
    error::MediaError,
    heif::Heif,
    limits::{PICTURE_BYTES, PICTURE_PIXELS},
    picture::{
        animated_gif, avatar, banner, dimensions, icon, is_animated, link_preview, picture,
        podcast_cover, preview, read_code, remote_picture, without_metadata,
    },
    qr::Qr,
    sniff::{may_have_location, sniff},
    strip::png::is_hdr,
    types::{Clean, Encoded, Kind, Picture, Stream, Type},
};
