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
