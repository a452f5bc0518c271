//! Verifies a git checkout of a feed, which has only the source files and the record.

use ourspace_protocol::{
    feed::tree::link_of,
    gittorrent::object::{self, Kind},
    limits,
};

use super::faults::{CHANGED, Faults};
use crate::{
    publishing::site::{
        BLOCKS, RECORD, RECORD_JSON,
        folder::{FileError, Folder, Found},
    },
    reading::sources::Listing,
};

/// Whether a folder has none of the files that tell an exported site from a checkout.
pub(super) fn is_checkout(folder: &Folder) -> Result<bool, FileError> {
    for path in ["index.html", "feed.xml", RECORD_JSON, BLOCKS] {
        if !matches!(folder.find(path)?, Found::Nothing) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Compares the folder's files with the sources of the signed tree.
pub(super) fn compare(
    folder: &Folder,
    signed: &Listing,
    faults: &mut Faults,
) -> Result<(), FileError> {
    for (path, cid) in signed {
        let bytes = folder.read(path, limits::JSON_BYTES as u64)?;
        if bytes.is_none_or(|bytes| link_of(&bytes).cid != *cid) {
            faults.add(path, CHANGED);
        }
    }
    find_extras(folder, "", signed, faults)
}

fn find_extras(
    folder: &Folder,
    below: &str,
    signed: &Listing,
    faults: &mut Faults,
) -> Result<(), FileError> {
    folder.names(below, &mut |name, _| {
        let path = object::join(below, name);
        if object::is_allowed(&path, Kind::Tree) && matches!(folder.find(&path)?, Found::Folder) {
            return find_extras(folder, &path, signed, faults);
        }
        if !signed.contains_key(&path) && path != RECORD && path != ".git" && name != ".DS_Store" {
            faults.add_extra(&path);
        }
        Ok(())
    })
}
