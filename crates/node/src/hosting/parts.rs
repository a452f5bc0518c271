//! Reads and writes the parts in which backups and attachments travel.

use std::{
    fs::File,
    io::{self, Read, Seek as _, SeekFrom, Write as _},
};

use ourspace_protocol::host::{Blob, backup::PART_BYTES};

/// The next part, which is short or empty at the end.
pub(crate) fn read(source: impl Read) -> io::Result<Blob> {
    let mut part = Blob::default();
    source.take(PART_BYTES).read_to_end(&mut part.0)?;
    Ok(part)
}

/// The part that starts `offset` bytes after the file's position.
pub(super) fn read_at(mut file: File, offset: u64) -> io::Result<Blob> {
    file.seek_relative(offset.try_into().map_err(io::Error::other)?)?;
    read(file)
}

pub(super) fn write_at(mut file: &File, position: u64, data: &[u8]) -> io::Result<()> {
    file.seek(SeekFrom::Start(position))?;
    file.write_all(data)
}
