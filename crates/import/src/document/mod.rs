//! Reads one Markdown file, for both `import` and `article`.

mod front_matter;
mod syntax;
mod template;

use jiff::tz::TimeZone;
use ourspace_protocol::{feed::markdown::note_html, time::Millis};
use ourspace_text::{
    formulas,
    html::{self, Token, Urls},
    markdown_source,
};

pub use self::template::Dialect;
use super::{
    audience::{self, Restriction},
    dates, losses,
    metadata::Metadata,
};

const COVER: &str = "cover image coverimage featuredimage featureimage heroimage";
/// The fields with the date of publication.
pub const DATE: &str = "date publishdate publishat pubdate pubdatetime";

/// A Markdown file.
pub struct Document {
    pub fields: Metadata,
    /// Whether the file's header was understood.
    pub is_understood: bool,
    /// The title of the front matter, or else the leading heading. It may be empty.
    pub title: String,
    /// The text in the renderer's dialect, apart from footnotes.
    pub text: String,
    /// What was left out, or will look different.
    pub notes: Vec<String>,
    /// Why the post may not be public, apart from its dates.
    pub restriction: Option<Restriction>,
}

/// The front matter alone; `None` if it is not understood.
pub fn fields(source: &str) -> Option<Metadata> {
    let parts = front_matter::split(source);
    parts.is_understood.then_some(parts.fields)
}

/// The time after which a post is no longer shown. An unreadable date counts as past.
pub fn expiry(fields: &Metadata, zone: &TimeZone) -> Option<Millis> {
    fields
        .all("expirydate expires expiresat expiry expiredate expirationdate unpublishdate")
        .map(|date| dates::parse_in(date, zone).unwrap_or(0))
        .min()
}

/// Why a post is not shown at this time.
pub fn schedule(fields: &Metadata, zone: &TimeZone, now: Millis) -> Option<Restriction> {
    if expiry(fields, zone).is_some_and(|date| date <= now) {
        return Some(Restriction::certain("it has expired"));
    }
    let mut dates = fields
        .all(DATE)
        .chain(fields.all("published publishedat publishon publishafter scheduled"));
    if dates.any(|date| dates::parse_in(date, zone) > Some(now)) {
        return Some(Restriction::certain("its date is in the future"));
    }
    fields
        .all(DATE)
        .any(|date| dates::parse(date).is_none())
        .then(|| Restriction::possible("its date cannot be read, and may be in the future"))
}

impl Document {
    /// Parses a Markdown file. Links that start with `/` are resolved against `origin`, if that is known.
    pub fn parse(source: &str, dialect: Dialect, origin: Option<&str>) -> Self {
        let parts = front_matter::split(source);
        let rendered = template::render(&parts.body, dialect);
        let (title, body) = split_title(
            parts.fields.first("title").unwrap_or_default(),
            &rendered.text,
        );
        let has_tooltips = syntax::has_image_title(body);
        let body = syntax::images(&formulas::protect(body));
        let text = markdown_source::unwrap_lines(syntax::without_html(&body).trim_matches('\n'));
        let text = syntax::absolute_links(text, origin);
        let original = reference_html(&body);
        let mut notes = Vec::from_iter(rendered.notes);
        notes.extend(
            has_tooltips.then(|| "lost the title of an image; its alt text is kept".to_owned()),
        );
        notes.extend(
            markdown_source::unsupported(&text)
                .into_iter()
                .map(str::to_owned),
        );
        notes.extend(losses::compare(
            &original,
            &markdown_source::keep_footnotes(&text),
        ));
        let mark = front_matter::stray_mark(&parts.body)
            .map(str::to_owned)
            .or_else(|| private_mark(&original));
        let restrictions = [
            audience::of_front_matter(&parts.fields),
            (!parts.is_understood).then(|| Restriction::possible("its front matter is not valid")),
            mark.map(|mark| {
                Restriction::possible(format!("`{mark:.60}` in its text may mark it as private"))
            }),
            rendered.restriction,
        ];
        Self {
            restriction: restrictions.into_iter().flatten().max(),
            fields: parts.fields,
            is_understood: parts.is_understood,
            title,
            text,
            notes,
        }
    }

    pub fn summary(&self) -> &str {
        self.fields
            .first("summary description subtitle excerpt")
            .unwrap_or_default()
    }

    pub fn language(&self) -> Option<&str> {
        self.fields.first("lang language")
    }

    /// The path and the alt text of the cover image.
    pub fn cover(&self) -> Option<(&str, &str)> {
        self.fields.get(COVER).find_map(|cover| {
            let path = match cover {
                Metadata::Map(_) => cover.first("image src path url feature")?,
                other => other.scalars().first()?,
            };
            let alt = cover
                .first("alt")
                .or_else(|| self.fields.first("coveralt imagealt"));
            path.contains(['.', '/'])
                .then(|| (path.trim_matches(['!', '[', ']']), alt.unwrap_or_default()))
        })
    }

    /// The tags and categories. In a single string, commas separate them, or else spaces.
    pub fn tags(&self) -> Vec<String> {
        const COMMAS: [char; 4] = [',', ';', '，', '、'];
        let mut tags: Vec<&str> = self.fields.all("tag category").collect();
        for value in self.fields.get("tags categories taxonomies") {
            for text in value.scalars() {
                let by_space = text.contains(" #")
                    || matches!(value, Metadata::Text(_)) && !text.contains(COMMAS);
                tags.extend(
                    text.split(|c: char| COMMAS.contains(&c) || by_space && c.is_whitespace()),
                );
            }
        }
        tags.into_iter()
            .map(|tag| {
                tag.trim()
                    .trim_start_matches(['#', '＃'])
                    .replace('#', "sharp")
            })
            .filter(|tag| !tag.is_empty())
            .collect()
    }
}

/// The title and the rest. A leading `# Heading` is the title, unless the front matter has another.
fn split_title<'b>(title: &str, body: &'b str) -> (String, &'b str) {
    let (first, rest) = body
        .trim_start()
        .split_once('\n')
        .unwrap_or((body.trim_start(), ""));
    let heading = first.starts_with("# ").then(|| {
        html::text(
            &note_html(&markdown_source::keep_literals(first)),
            Urls::Omitted,
        )
    });
    match heading.filter(|heading| title.is_empty() || title == heading) {
        // A title has no links or images.
        Some(heading) => (heading, if first.contains("](") { body } else { rest }),
        None => (title.to_owned(), body),
    }
}

/// The text as site generators render it, with footnotes and raw HTML. It is never shown.
fn reference_html(text: &str) -> String {
    let mut options = markdown_source::dialect();
    options.extension.footnotes = true;
    options.extension.tasklist = true;
    options.render.r#unsafe = true;
    let arena = comrak::Arena::new();
    let mut html = String::new();
    let root = markdown_source::parse(&arena, text, &options);
    match root.map(|root| comrak::format_html(root, &options, &mut html)) {
        Some(Ok(())) => html,
        _ => text.to_owned(),
    }
}

/// A tag such as `#private`, a callout or container of that name, or a hidden element.
pub(super) fn private_mark(html: &str) -> Option<String> {
    let mut in_code = false;
    html::tokens(html).find_map(|(token, source)| match token {
        Token::Start(tag) => {
            in_code |= tag.name == "code";
            let is_hidden = tag.get("hidden").is_some()
                || tag
                    .get("style")
                    .is_some_and(|style| style.replace(' ', "").contains("display:none"))
                || tag
                    .get("class")
                    .is_some_and(|all| all.split(' ').any(audience::is_private_word));
            (is_hidden || tag.name.len() > 3 && audience::is_suspect(&tag.name))
                .then(|| format!("<{}>", tag.name))
        }
        Token::End(name) => {
            in_code &= name != "code";
            None
        }
        Token::Text if !in_code && source.contains(['#', '!', ':']) => {
            let is_mark = |word: &&str| {
                ["#", "[!", ":::"].iter().any(|sign| word.starts_with(sign))
                    && audience::is_private_word(word)
            };
            source
                .replace("::: ", ":::")
                .split_whitespace()
                .find(is_mark)
                .map(str::to_owned)
        }
        _ => None,
    })
}
