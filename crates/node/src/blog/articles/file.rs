//! A Markdown file with front matter, and the images beside it.

use std::{
    collections::BTreeMap,
    io::Read as _,
    path::{Path, PathBuf},
};

use ourspace_media::PICTURE_BYTES;
use ourspace_protocol::{
    feed::{
        clean,
        markdown::{is_safe_link, note_html, plain_text_of_html},
    },
    limits,
    time::Millis,
};
use percent_encoding::percent_decode_str;

use super::{
    drafts::{self, Content},
    error::{ArticleError, Result},
    fields::Article,
};
use crate::publishing::{
    attach::{self, AttachError},
    import::{
        archives::{front_matter::FrontMatter, markdown::is_hidden, template},
        dates,
    },
    markdown_source,
};

const MAX_BYTES: u64 = 4 * limits::TEXT_BYTES as u64;
const COVER: [&str; 5] = [
    "cover",
    "image",
    "cover_image",
    "featured_image",
    "heroimage",
];

/// An article as a file has it.
#[derive(Default)]
#[non_exhaustive]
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
    let mut detector = chardetng::EncodingDetector::new(chardetng::Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    // A byte order mark overrides the guess.
    let (text, _, is_damaged) = detector
        .guess(None, chardetng::Utf8Detection::Allow)
        .decode(bytes);
    match is_damaged || text.contains('\0') {
        true => Err(invalid(
            "this is not a text file; save it as Markdown in UTF-8",
        )),
        false => Ok(clean::text(&text)),
    }
}

/// The title and the rest. A leading `# Heading` is the title, unless the front matter has another.
fn split_title(title: String, body: &str) -> (String, &str) {
    let (first, rest) = body
        .trim_start()
        .split_once('\n')
        .unwrap_or((body.trim_start(), ""));
    let heading = plain_text_of_html(&note_html(&markdown_source::keep_literals(first)))
        .trim()
        .to_owned();
    match first.starts_with("# ") && (title.is_empty() || title == heading) {
        true => (heading, rest),
        false => (title, body),
    }
}

fn date(head: &FrontMatter) -> Result<Option<Millis>> {
    let date = head.all(&["publishdate", "publish_at", "date", "pubdate"]).next().map(|date| {
            dates::parse(date).ok_or_else(|| invalid(format!("the date {date:?} is not valid; write it like 2026-11-24 or 2026-11-24T09:00:00+01:00")))
        });
    date.transpose()
}

/// The body without comments, and warnings about it.
fn visible_text(source: &str) -> (String, Vec<String>) {
    let body = template::render(source);
    let mut warnings: Vec<String> = markdown_source::unsupported(&body)
        .into_iter()
        .map(str::to_owned)
        .collect();
    if ["%%", "<!--"]
        .iter()
        .any(|mark| source.matches(mark).count() > body.matches(mark).count())
    {
        warnings.push("comments between <!-- --> or %% %% were left out; put such marks in backticks to keep them".to_owned());
    }
    (body, warnings)
}

impl ArticleFile {
    /// Parses a file's bytes, without reading its images.
    ///
    /// # Errors
    /// [`ArticleError::Invalid`], which names the cause.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        let text = decode(bytes)?;
        let broken = || {
            invalid(
                "the front matter is not valid: it must be YAML between two `---` lines or TOML between two `+++` lines; put quotes around a value that contains a colon",
            )
        };
        let (head, body) = FrontMatter::split(&text)
            .filter(|(head, _)| head.is_mapping())
            .ok_or_else(broken)?;
        let field = |keys: &[&str]| head.all(keys).next().unwrap_or_default().to_owned();
        if !["", "public"].contains(&field(&["audience"]).to_lowercase().as_str()) {
            return Err(invalid(
                "articles are public; for friends, use `ourspace post --audience friends --title TITLE`",
            ));
        }
        let (body, warnings) = visible_text(body);
        let (title, body) = split_title(field(&["title"]), &body);
        if title.is_empty() {
            return Err(invalid(
                "the article has no title; add `title:` to its front matter, or start it with `# Title`",
            ));
        }
        let cover = head.all(&COVER).find(|value| {
            Path::new(value)
                .extension()
                .is_some_and(|extension| extension.len() >= 3)
        });
        let replies = head.all(&["replies"]).next().map(str::parse).transpose();
        let content = Content {
            title,
            text: markdown_source::unwrap_lines(body.trim_matches('\n')),
            fields: Article {
                slug: field(&["slug"]),
                summary: field(&["summary", "description", "subtitle", "excerpt"]),
                cover: cover.map_or_else(|| field(&COVER), str::to_owned),
            },
            cover_alt: field(&["cover_alt"]),
            tags: head
                .all(&["tags", "categories"])
                .flat_map(|tags| tags.split(','))
                .map(|tag| tag.trim().to_owned())
                .collect(),
            language: field(&["lang", "language"]),
            replies: replies
                .map_err(|why| invalid(format!("`replies` in the front matter: {why}")))?
                .unwrap_or_default(),
        };
        Ok(Self {
            content,
            date: date(&head)?,
            is_draft: is_hidden(&head),
            warnings,
            ..Self::default()
        })
    }

    /// Reads a file and its images, which must be in its folder or below.
    ///
    /// # Errors
    /// [`ArticleError`], which names the file and the cause.
    pub fn read(path: &Path) -> Result<Self> {
        let (path, bytes) = read(path, MAX_BYTES)?;
        let mut file = Self {
            path,
            ..Self::parse(&bytes)?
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
        let path = spellings
            .iter()
            .find_map(|name| folder.join(name).canonicalize().ok());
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
