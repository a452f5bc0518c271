//! Forms with files: read as they come, files straight to the disk of the home. A page that runs a script
//! sends its files before the form, which then names them.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{Seek as _, SeekFrom},
    path::Path,
};

use axum::extract::{Multipart, multipart::Field};
use ourspace_protocol::limits;

use super::error::PageError;
use crate::uploads::{self, Upload};

/// Bytes of a field that is no file: a text and what a browser makes of its line ends.
const TEXT: usize = 2 * limits::TEXT_BYTES;
/// Fields of a form: two for each file, and some more.
const FIELDS: usize = 2 * limits::ATTACHMENTS + 16;

/// A form that was read.
#[derive(Debug, Default)]
pub(super) struct Form {
    texts: BTreeMap<String, String>,
    /// Files that were chosen, each with its description. They have no names and are gone when
    /// they are closed.
    pub(super) files: Vec<(File, String)>,
    /// The profile banner, which is not among them.
    pub(super) banner: Option<File>,
    /// The files that were sent before the form.
    uploads: Vec<Upload>,
}

impl Form {
    /// Reads a form. The field `alt` describes the file before it: a `file`, or the id of an `upload`.
    pub(super) async fn read(mut body: Multipart, scratch: &Path) -> Result<Self, PageError> {
        let mut form = Self::default();
        let mut chosen = false;
        for _ in 0..FIELDS {
            let Some(field) = body.next_field().await.map_err(PageError::refused)? else {
                return Ok(form);
            };
            match field.name() {
                Some("file") => {
                    let file = file(field, scratch).await?;
                    chosen = file.is_some();
                    form.files.extend(file.map(|file| (file, String::new())));
                }
                Some("banner") => form.banner = file(field, scratch).await?,
                Some("upload") => {
                    let upload = Upload::find(scratch, &text(field).await?)?;
                    form.files.push((upload.open()?, String::new()));
                    form.uploads.push(upload);
                    chosen = true;
                }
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
                return Err(PageError::refused(format!(
                    "a post can have at most {} files",
                    limits::ATTACHMENTS
                )));
            }
        }
        Err(PageError::refused("this form has too many fields"))
    }

    /// Forgets the files that were sent before, for they are published.
    pub(super) fn done(&self) {
        self.uploads.iter().for_each(Upload::forget);
    }

    /// A field; empty where it was left out.
    pub(super) fn text(&self, name: &str) -> &str {
        self.texts.get(name).map_or("", String::as_str)
    }

    /// A field that the form has, even if it is empty.
    pub(super) fn field(&self, name: &str) -> Option<&str> {
        self.texts.get(name).map(String::as_str)
    }

    /// A field that was filled in.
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

/// Nothing where no file was chosen: browsers send an empty one then.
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
