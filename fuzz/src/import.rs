//! Fuzz target for imported feeds and archives.

use ourspace_node::import::{Source, preview};
use ourspace_protocol::{account::Account, feed::check};

/// A fixed current time.
const NOW: u64 = 1_764_000_000_000;

/// A feed or archive. Every imported item must pass validation.
pub fn import(mut bytes: &[u8]) {
    let account = Account([0x42; 20]);
    let source = Source::Pipe(&mut bytes);
    if let Ok(items) = preview((account, NOW), source, &std::env::temp_dir()) {
        for item in &items {
            assert_eq!(check::item(item), Ok(()), "an item came past the check");
        }
    }
}

/// Another service's archive, without the checksums that would stop a mutation early. The files are
/// separated by form feeds, and each starts with a line that names it.
pub fn archive(bytes: &[u8]) {
    let mut tar = tar::Builder::new(Vec::new());
    for file in bytes.split(|byte| *byte == 0x0c).take(16) {
        let mut parts = file.splitn(2, |byte| *byte == b'\n');
        let (name, content) = (
            parts.next().unwrap_or_default(),
            parts.next().unwrap_or_default(),
        );
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        if tar
            .append_data(&mut header, &*String::from_utf8_lossy(name), content)
            .is_err()
        {
            return;
        }
    }
    import(&tar.into_inner().unwrap_or_default());
}
