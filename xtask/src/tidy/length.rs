//! A length limit that keeps a file to one job, also in tests. Clippy limits functions.

use super::{Complaints, source::Source};

const FILE_LINES: usize = 500;

pub(super) fn check(source: &Source) -> Complaints {
    let lines = source.text.lines().count();
    let path = &source.path;
    let complaint = || format!("{path}: {lines} lines, at most {FILE_LINES}: split it");
    Complaints::from_iter((lines > FILE_LINES).then(complaint))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(text: &str) -> Complaints {
        check(&Source::parse("a.rs", text, true).unwrap())
    }

    #[test]
    fn long_files_are_reported() {
        assert!(said(&"// a\n".repeat(500)).is_empty());
        let complaints = said(&"// a\n".repeat(501));
        assert_eq!(complaints, ["a.rs: 501 lines, at most 500: split it"]);
    }
}
