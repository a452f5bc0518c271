//! Exports a site as a ZIP file, to keep or to unpack on a web host.

use std::{
    fs::{self, File},
    io::{self, Seek as _},
    path::Path,
};

use zip::{CompressionMethod, ZipWriter, write::SimpleFileOptions};

use super::{error::ExportError, export::Watch, folder::FileError, start::export};
use crate::home::Home;

/// Exports the user's feed to an anonymous ZIP file, which is deleted on close. It is created in
/// `scratch`, which must be outside the data directory and have space for two copies of the site.
///
/// # Errors
/// As [`export`].
pub fn archive(home: &Home, scratch: &Path, watch: &mut Watch<'_>) -> Result<File, ExportError> {
    zipped(scratch, |site| export(home, site, None, watch).map(drop))
}

/// Packs the folder that `write` makes.
pub(crate) fn zipped<E: From<FileError>>(
    scratch: &Path,
    write: impl FnOnce(&Path) -> Result<(), E>,
) -> Result<File, E> {
    let failed = |source: io::Error| {
        E::from(FileError {
            doing: "create the site archive in",
            path: scratch.to_owned(),
            source,
        })
    };
    let folder = tempfile::tempdir_in(scratch).map_err(failed)?;
    let site = folder.path().join("site");
    write(&site)?;
    let file = tempfile::tempfile_in(scratch).map_err(failed)?;
    let mut packed = ZipWriter::new(file);
    pack(&mut packed, &site, "").map_err(failed)?;
    let mut file = packed.finish().map_err(|error| failed(error.into()))?;
    file.rewind().map_err(failed)?;
    Ok(file)
}

fn pack(to: &mut ZipWriter<File>, folder: &Path, name: &str) -> io::Result<()> {
    let mut entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let name = format!("{name}{}", entry.file_name().to_string_lossy());
        if entry.file_type()?.is_dir() {
            pack(to, &entry.path(), &format!("{name}/"))?;
            continue;
        }
        // Media is already compressed.
        let method = match name.contains("media/") {
            true => CompressionMethod::Stored,
            false => CompressionMethod::Deflated,
        };
        let options = SimpleFileOptions::default().compression_method(method);
        to.start_file(
            name,
            options.large_file(entry.metadata()?.len() > u64::from(u32::MAX)),
        )?;
        io::copy(&mut File::open(entry.path())?, to)?;
    }
    Ok(())
}
