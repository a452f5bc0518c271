//! Strips metadata from audio files: MP3, AAC, OGG (Vorbis, Opus, FLAC), FLAC and WAV.
//!
//! Each submodule parses its format's framing and copies only the audio frames, which drops tags of
//! any kind before, between or after them. M4A is an MP4 container and is handled in `mp4`.

pub(crate) mod adts;
mod comment;
mod flac;
mod flac_end;
mod flac_info;
pub(crate) mod frames;
pub(crate) mod id3;
pub(crate) mod mpeg;
mod ogg;
mod page;
mod wav;

use std::io::{Read, Seek, Write};

use crate::{
    Clean, MediaError, Type,
    source::{Sink, Source},
};

/// Copies an audio file without metadata. `media` is its sniffed type.
pub(crate) fn clean<R: Read + Seek, W: Write>(
    source: &mut Source<R>,
    out: &mut Sink<'_, W>,
    media: Type,
) -> Result<Clean, MediaError> {
    if media == Type::WAV {
        source.name("WAV file");
        return wav::clean(source, out);
    }
    if media == Type::OGG || media == Type::OPUS {
        source.name("OGG file");
        return ogg::clean(source, out);
    }
    source.name("audio file");
    let tag = id3::skip(source)?;
    let head = source.head(tag.end, 8)?;
    let mut clean = if head.starts_with(b"fLaC") {
        source.name("FLAC file");
        flac::clean(source, out, tag.end)?
    } else if media == Type::AAC || adts::parse(&head).is_some() {
        source.name("AAC file");
        adts::clean(source, out, tag.end)?
    } else {
        source.name("MP3 file");
        mpeg::clean(source, out, tag.end)?
    };
    clean.title = clean.title.or(tag.title);
    Ok(clean)
}
