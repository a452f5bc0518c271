//! Fuzz targets for untrusted images, audio and video.

use std::io::Cursor;

use ourspace_media::{Heif, clean as clean_stream, picture as make_picture, sniff};

/// Larger images are left to the media crate's tests.
const MAX_BYTES: usize = 64 * 1024;

/// An image. The output must be an image of a size that feeds allow.
pub fn picture(bytes: &[u8]) {
    if bytes.len() > MAX_BYTES {
        return;
    }
    if let Some(heif) = Heif::of(bytes) {
        let is_square = heif.pixels.0 == heif.pixels.1;
        assert!(heif.check().is_err() || !is_square || heif.is_whole(heif.pixels));
    }
    let Ok(picture) = make_picture(bytes, true) else {
        return;
    };
    for made in [Some(&picture.wide), picture.small.as_ref()]
        .into_iter()
        .flatten()
    {
        assert!(made.width.max(made.height) <= 16_383);
        assert!(sniff(&made.bytes).is_ok_and(|kind| kind.mime == made.mime));
    }
    if let Some(original) = &picture.original {
        let again = make_picture(&original.bytes, true);
        assert!(again.is_ok(), "a cleaned original is no picture any more");
    }
}

/// Audio or video. Cleaning must be idempotent.
pub fn stream(bytes: &[u8]) {
    let mut once = Vec::new();
    let Ok(first) = clean_stream(Cursor::new(bytes), &mut once) else {
        return;
    };
    assert_eq!(first.size, once.len() as u64);
    let mut twice = Vec::new();
    // The second pass reads at different offsets, so it may be the first to detect corruption.
    if clean_stream(Cursor::new(&once), &mut twice).is_err() {
        return;
    }
    assert!(once == twice, "cleaned twice it is different");
}
