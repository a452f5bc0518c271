//! Reads the files of an archive, within the size limit of a post.

use std::io::BufRead as _;

use serde_json::Value;

use crate::{collector::Collector, error::SourceError, input::Decoded, json};

/// A path's folder, with its trailing slash, and its file name.
pub(super) fn split(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |at| at + 1))
}

/// The folders that contain a path, innermost first.
pub(super) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    path.rmatch_indices('/')
        .map(|(at, _)| &path[..=at])
        .chain([""])
}

/// A text file with line feeds; empty if it is missing.
pub(super) fn text(collector: &Collector<'_>, name: &str) -> Result<String, SourceError> {
    let Some(file) = collector.open(name)? else {
        return Ok(String::new());
    };
    collector.meter.next_post();
    let text = Decoded::new(file, collector.meter)
        .and_then(std::io::read_to_string)
        .map_err(SourceError::Read)?;
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}

/// Passes on the elements of a file's first array, which may follow an assignment or a key.
pub(super) fn each(
    collector: &mut Collector<'_>,
    name: &str,
    mut take: impl FnMut(&mut Collector<'_>, &Value) -> Result<(), SourceError>,
) -> Result<(), SourceError> {
    let (Some(file), meter) = (collector.open(name)?, collector.meter) else {
        return Ok(());
    };
    meter.next_post();
    let mut input = Decoded::new(file, meter).map_err(SourceError::Read)?;
    let head = input.fill_buf().map_err(SourceError::Read)?;
    let start = head
        .iter()
        .position(|byte| *byte == b'[')
        .ok_or(SourceError::Truncated)?;
    // Meta writes a single post without a list around it.
    let is_key = |key: &[u8]| {
        [
            &b"timestamp"[..],
            b"media",
            b"data",
            b"attachments",
            b"title",
            b"label_values",
        ]
        .contains(&key)
    };
    if head[..start].split(|byte| *byte == b'"').any(is_key) {
        return take(
            collector,
            &serde_json::from_reader(input).map_err(json::syntax)?,
        );
    }
    input.consume(start);
    json::read_array(input, meter, &mut |value, _| take(collector, &value))
}
