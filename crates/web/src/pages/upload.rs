//! Multipart forms, with files streamed to the data directory. With JavaScript, a page uploads its
//! files first and the form references them.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{Seek as _, SeekFrom},
    path::Path,
};

use axum::extract::{Multipart, multipart::Field};
use jiff::tz::TimeZone;
use ourspace_node::publishing::when::Reader;
use ourspace_protocol::limits;

use super::error::PageError;
use crate::uploads::{self, Upload};

/// Maximum size of a text field in bytes, allowing for browsers' CRLF line endings.
const TEXT: usize = 2 * limits::TEXT_BYTES;
/// Maximum fields per form: two per file, plus some extra.
const FIELDS: usize = 2 * limits::ATTACHMENTS + 64;

/// A parsed form.
#[derive(Debug, Default)]
pub(super) struct Form {
    texts: BTreeMap<String, String>,
    /// The selected files with their alt text. They are anonymous and are deleted on close.
    pub(super) files: Vec<(File, String)>,
    /// The names of the selected files.
    pub(super) file_names: Vec<String>,
    /// The further posts of a thread.
    pub(super) thread: Vec<String>,
    /// The profile banner, which is not among them.
    pub(super) banner: Option<File>,
    /// The files that were sent before the form.
    uploads: Vec<Upload>,
}

impl Form {
    /// Reads a form. Each `alt` field describes the preceding `file` or `upload` ID.
    pub(super) async fn read(mut body: Multipart, scratch: &Path) -> Result<Self, PageError> {
        let mut form = Self::default();
        let mut chosen = false;
        for _ in 0..FIELDS {
            let Some(field) = body.next_field().await.map_err(PageError::refused)? else {
                return Ok(form);
            };
            match field.name() {
                Some("file") => {
                    let name = field.file_name().unwrap_or_default().to_owned();
                    let file = file(field, scratch).await?;
                    chosen = file.is_some();
                    form.file_names.extend(chosen.then_some(name));
                    form.files.extend(file.map(|file| (file, String::new())));
                }
                Some("banner") => form.banner = file(field, scratch).await?,
                Some("upload") => {
                    let upload = Upload::find(scratch, &text(field).await?)?;
                    form.files.push((upload.open()?, String::new()));
                    form.uploads.push(upload);
                    chosen = true;
                }
                Some("then") => form.thread.push(text(field).await?.replace("\r\n", "\n")),
                Some("alt") => {
                    let alt = text(field).await?;
                    if let (true, Some((_, known))) = (chosen, form.files.last_mut()) {
                        *known = alt;
                    }
                }
                Some(name) => {
                    let name = name.to_owned();
                    form.texts.insert(name, text(field).await?);
                }
                None => {}
            }
            if form.files.len() > limits::ATTACHMENTS {
                return Err(PageError::known("write-too-many"));
            }
        }
        Err(PageError::refused("this form has too many fields"))
    }

    /// The time in the field `at`. Without a script, it is in UTC.
    pub(super) fn time(&self) -> Result<u64, PageError> {
        let at = Reader::new(TimeZone::UTC, 0).instant(self.text("at"));
        at.map_err(|_| PageError::known("article-past"))
    }

    /// Removes the form's uploads after publishing.
    pub(super) fn done(&self) {
        self.uploads.iter().for_each(Upload::forget);
    }

    pub(super) fn fields(&self) -> &BTreeMap<String, String> {
        &self.texts
    }

    /// A field's value; empty if missing.
    pub(super) fn text(&self, name: &str) -> &str {
        self.texts.get(name).map_or("", String::as_str)
    }

    /// A field that the form has, even if it is empty.
    pub(super) fn field(&self, name: &str) -> Option<&str> {
        self.texts.get(name).map(String::as_str)
    }

    /// A field's trimmed value, unless it is blank.
    pub(super) fn given(&self, name: &str) -> Option<&str> {
        Some(self.text(name).trim()).filter(|text| !text.is_empty())
    }
}

async fn text(mut field: Field<'_>) -> Result<String, PageError> {
    let mut bytes = Vec::new();
    while let Some(piece) = field.chunk().await.map_err(PageError::refused)? {
        if bytes.len() + piece.len() > TEXT {
            return Err(PageError::known("write-long"));
        }
        bytes.extend_from_slice(&piece);
    }
    String::from_utf8(bytes).map_err(|_| PageError::refused("this text is not valid UTF-8"))
}

/// Saves a file field. `None` if it is empty, which browsers send when no file is selected.
async fn file(mut field: Field<'_>, scratch: &Path) -> Result<Option<File>, PageError> {
    let mut file: Option<File> = None;
    while let Some(piece) = field.chunk().await.map_err(PageError::refused)? {
        if piece.is_empty() {
            continue;
        }
        let open = match file.take() {
            Some(file) => file,
            None => tempfile::tempfile_in(scratch)?,
        };
        file = Some(uploads::write(open, piece).await?);
    }
    if let Some(file) = &mut file {
        file.seek(SeekFrom::Start(0))?;
    }
    Ok(file)
}
