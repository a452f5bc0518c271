//! Connects a concurrent writer and reader through a small buffer.

use std::{
    io::{self, Read, Seek as _, Write},
    thread,
};

use ourspace_platform::{IN_BROWSER, fs::temp_dir};
use ourspace_wallet::backup::BackupError as SealError;

use super::BackupError;

/// Runs `write` on its own thread and pipes its output to `read`. Returns the result of `read` once
/// both finish.
///
/// If both fail, one failure caused the other, and the root cause is returned.
pub(super) fn through<T>(
    write: impl FnOnce(&mut dyn Write) -> Result<(), BackupError> + Send,
    read: impl FnOnce(&mut dyn Read) -> Result<T, BackupError>,
) -> Result<T, BackupError> {
    if IN_BROWSER {
        // Without a second thread, a file holds all the output.
        let mut spool = tempfile::tempfile_in(temp_dir()).map_err(SealError::Write)?;
        write(&mut spool)?;
        spool.rewind().map_err(SealError::Read)?;
        return read(&mut spool);
    }
    let (mut reader, mut writer) = io::pipe().map_err(SealError::Read)?;
    thread::scope(|scope| {
        let writing = scope.spawn(move || write(&mut writer));
        // A tar reader stops at the first of its two end blocks, and the second may not be written yet.
        let read = read(&mut reader).and_then(|value| {
            io::copy(&mut reader, &mut io::sink()).map_err(SealError::Read)?;
            Ok(value)
        });
        drop(reader);
        let written = writing
            .join()
            .unwrap_or_else(|_| Err(BackupError::Archive("the writing thread failed".to_owned())));
        match (written, read) {
            (Ok(()), read) => read,
            (Err(written), Err(read)) if is_broken_pipe(&written) => Err(read),
            (Err(written), _) => Err(written),
        }
    })
}

/// Whether the error only means that the reader has closed the pipe.
fn is_broken_pipe(error: &BackupError) -> bool {
    let (BackupError::Seal(SealError::Write(source)) | BackupError::File { source, .. }) = error
    else {
        return false;
    };
    source.kind() == io::ErrorKind::BrokenPipe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_that_needs_no_more_does_not_fail_the_writer() {
        let write =
            |to: &mut dyn Write| Ok(to.write_all(&vec![0; 2 << 20]).map_err(SealError::Write)?);
        assert_eq!(through(write, |_| Ok(7)).unwrap(), 7);
    }
}
