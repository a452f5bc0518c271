//! A Markdown file with front matter, and the images beside it.

use std::{
    collections::BTreeMap,
    io::Read as _,
    path::{Path, PathBuf},
};

use jiff::tz::TimeZone;
use ourspace_import::{
    archives::markdown::dialect_of,
    dates,
    document::{self, Dialect, Document},
};
use ourspace_media::PICTURE_BYTES;
use ourspace_protocol::{
    feed::{clean, markdown::is_safe_link},
    limits,
    time::Millis,
};
use ourspace_text::markdown_source;
use percent_encoding::percent_decode_str;

use super::{
    drafts::{self, Content},
    error::{ArticleError, Result},
    fields::Article,
};
use crate::publishing::attach::{self, AttachError};

const MAX_BYTES: u64 = 4 * limits::TEXT_BYTES as u64;
/// Where editors keep the images of a file, relative to it.
const IMAGE_FOLDERS: [&str; 5] = ["", "attachments", "Attachments", "assets", "images"];

/// An article as a file has it.
#[derive(Default)]
pub struct ArticleFile {
    /// Its text and metadata.
    pub content: Content,
    /// Its date. One in the future schedules it.
    pub date: Option<Millis>,
    /// A time to publish it at, which overrides its date and an earlier schedule.
    pub publish_at: Option<Millis>,
    /// Whether it is marked as a draft, or as not public.
    pub is_draft: bool,
    /// What will not look as in other programs.
    pub warnings: Vec<String>,
    /// The time after which it must not be shown.
    pub(crate) expiry: Option<Millis>,
    pub(crate) path: PathBuf,
    pub(crate) images: BTreeMap<String, Vec<u8>>,
}

ourspace_store::redacted_debug!(ArticleFile);

fn invalid(why: impl Into<String>) -> ArticleError {
    ArticleError::Invalid(why.into())
}

/// A file's canonical path and content.
fn read(path: &Path, limit: u64) -> Result<(PathBuf, Vec<u8>)> {
    let failed = |source| AttachError::Read {
        path: path.to_owned(),
        source,
    };
    let mut bytes = Vec::new();
    attach::open(path)?
        .take(limit + 1)
        .read_to_end(&mut bytes)
        .map_err(failed)?;
    if bytes.len() as u64 > limit {
        return Err(invalid(format!(
            "{} is too large (limit {limit} bytes)",
            path.display()
        )));
    }
    Ok((path.canonicalize().map_err(failed)?, bytes))
}

fn decode(bytes: &[u8]) -> Result<String> {
    let (text, _, is_damaged) = ourspace_text::charset::detect(bytes, None, None).decode(bytes);
    match is_damaged || text.contains('\0') {
        true => Err(invalid(
            "this is not a text file; save it as Markdown in UTF-8",
        )),
        false => Ok(clean::text(&text)),
    }
}

fn date(document: &Document) -> Result<Option<Millis>> {
    let date = document.fields.first("publishdate publishat").or(document.fields.first(document::DATE)).map(|date| {
            dates::parse(date).ok_or_else(|| invalid(format!("the date {date:?} is not valid; write it like 2026-11-24 or 2026-11-24T09:00:00+01:00")))
        });
    date.transpose()
}

impl ArticleFile {
    /// Parses a file's bytes, without reading its images.
    ///
    /// # Errors
    /// [`ArticleError::Invalid`], which names the cause.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        Self::parse_as(bytes, Dialect::Notes)
    }

    fn parse_as(bytes: &[u8], dialect: Dialect) -> Result<Self> {
        let document = Document::parse(&decode(bytes)?, dialect, None);
        let fields = &document.fields;
        if !document.is_understood {
            return Err(invalid(
                "the front matter is not valid: it must be YAML between two `---` lines or TOML between two `+++` lines, at the top of the file; put quotes around a value that contains a colon",
            ));
        }
        if fields
            .first("audience")
            .is_some_and(|audience| !audience.eq_ignore_ascii_case("public"))
        {
            return Err(invalid(
                "articles are public; for friends, use `ourspace post --audience friends --title TITLE`",
            ));
        }
        if document.title.is_empty() {
            return Err(invalid(
                "the article has no title; add `title:` to its front matter, or start it with `# Title`",
            ));
        }
        let (cover, cover_alt) = document.cover().unwrap_or_default();
        let replies = fields.first("replies").map(str::parse).transpose();
        let content = Content {
            title: document.title.clone(),
            text: document.text.clone(),
            fields: Article {
                slug: fields.first("slug").unwrap_or_default().to_owned(),
                summary: document.summary().to_owned(),
                cover: cover.to_owned(),
            },
            cover_alt: cover_alt.to_owned(),
            tags: document.tags(),
            language: document.language().unwrap_or_default().to_owned(),
            replies: replies
                .map_err(|why| invalid(format!("`replies` in the front matter: {why}")))?
                .unwrap_or_default(),
        };
        let expiry = document::expiry(fields, &TimeZone::UTC);
        let doubt = document
            .restriction
            .iter()
            .filter(|found| !found.is_certain);
        let mut warnings = document.notes.clone();
        warnings.extend(
            doubt.map(|found| format!("it is only saved as a draft, because {}", found.reason)),
        );
        warnings.extend(expiry.map(|_| "once its expiry date has passed, it is only saved as a draft; a published article does not expire".to_owned()));
        Ok(Self {
            content,
            date: date(&document)?,
            is_draft: document.restriction.is_some(),
            warnings,
            expiry,
            ..Self::default()
        })
    }

    /// Reads a file and its images, which must be in its folder or below.
    ///
    /// # Errors
    /// [`ArticleError`], which names the file and the cause.
    pub fn read(path: &Path) -> Result<Self> {
        let (path, bytes) = read(path, MAX_BYTES)?;
        let dialect = dialect_of(&path);
        let mut file = Self {
            path,
            ..Self::parse_as(&bytes, dialect)?
        };
        let Content { text, fields, .. } = file.content.clone();
        let mut failure = Ok(());
        if !fields.cover.is_empty() {
            file.content.fields.cover = file.add_image(&fields.cover)?.unwrap_or_default();
        }
        let mut names = BTreeMap::new();
        file.content.text = markdown_source::map_images(&text, |url, _| {
            failure.as_ref().ok()?;
            let add = || {
                file.add_image(url)
                    .map_err(|error| failure = Err(error))
                    .ok()?
            };
            names.entry(url.to_owned()).or_insert_with(add).clone()
        });
        failure.map(|()| file)
    }

    /// The image's new name, unless it is on the web.
    fn add_image(&mut self, url: &str) -> Result<Option<String>> {
        if is_safe_link(url) {
            self.warnings.push(format!("{url:?} is not shown as an image, because readers load nothing from other sites; save it beside the article"));
            return Ok(None);
        }
        if self.images.len() > limits::ATTACHMENTS {
            return Err(drafts::too_many_images());
        }
        let folder = self.path.parent().unwrap_or(&self.path);
        let spellings = [
            url.to_owned(),
            percent_decode_str(url)
                .decode_utf8_lossy()
                .replace('\\', "/"),
        ];
        let path = IMAGE_FOLDERS.iter().find_map(|inner| {
            spellings
                .iter()
                .find_map(|name| folder.join(inner).join(name).canonicalize().ok())
        });
        let path = path.ok_or_else(|| {
            invalid(format!(
                "the image {url:?} was not found in {}",
                folder.display()
            ))
        })?;
        if !path.starts_with(folder) {
            return Err(invalid(format!(
                "the image {url:?} is outside the article's folder; copy it into {}",
                folder.display()
            )));
        }
        let (name, bytes) = drafts::prepare_image(read(&path, PICTURE_BYTES)?.1)
            .map_err(|error| invalid(format!("{url:?}: {error}")))?;
        self.images.insert(name.clone(), bytes);
        Ok(Some(name))
    }
}
