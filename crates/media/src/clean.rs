//! Detects the format of a video or sound and passes it to the module for that format.

use std::io::{Read, Seek, Write};

use crate::{
    Clean, Kind, MediaError, Stream, Type, mp4, sniff, sound,
    source::{Sink, Source},
    webm,
};

/// Copies the streams of a video or audio file to `out`, without metadata.
///
/// Coded samples are copied byte for byte. Locations, devices, dates, titles, comments, cover art,
/// chapters, subtitles and timed metadata are removed. MP4 and MOV are reordered so that browsers
/// can play while loading. Only the index, at most 64 MiB, is held in memory, whatever the file
/// size. `input` is read from its start.
///
/// # Errors
/// [`MediaError`] if the file is unsupported (as images are), damaged or truncated. The caller must
/// then discard any partial output.
pub fn clean<R: Read + Seek, W: Write>(input: R, out: &mut W) -> Result<Clean, MediaError> {
    clean_stream(input, out).map(|stream| stream.clean)
}

/// Like [`clean()`], and also says whether browsers will play the copy.
///
/// # Errors
/// As [`clean()`].
pub fn clean_stream<R: Read + Seek, W: Write>(input: R, out: &mut W) -> Result<Stream, MediaError> {
    let mut source = Source::new(input, "file")?;
    let media = sniff(&source.head(0, 8192)?)?;
    if media.kind == Kind::Picture {
        return Err(MediaError::NotTaken {
            found: "an image in place of video or audio",
            advice: "add it as an image",
        });
    }
    let mut sink = Sink::new(out);
    if media == Type::MP4 || media == Type::MOV || media == Type::M4A {
        source.name("MP4 file");
        mp4::clean(&mut source, &mut sink, media)
    } else if media == Type::WEBM {
        source.name("WebM file");
        webm::clean(&mut source, &mut sink)
    } else {
        Ok(Stream {
            clean: sound::clean(&mut source, &mut sink, media)?,
            unplayable: None,
        })
    }
}
