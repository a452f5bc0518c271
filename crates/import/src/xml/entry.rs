//! Builds a draft from a post's XML elements.

use ourspace_protocol::time::Millis;

use super::{
    super::{
        chapters::Chapter,
        dates,
        draft::{Draft, Media, Reference, Text},
        links::{is_web, join},
        plain,
    },
    names::Field,
    visibility::{KIND_SCHEME, Visibility},
    wordpress::WordPress,
};

/// Maximum files read per post; a feed item allows 32.
const FILES: usize = 64;
/// Maximum tags read per post.
const TAGS: usize = 256;
/// Maximum chapters read per post.
const CHAPTERS: usize = 256;

/// The attributes of an element.
#[derive(Debug, Default)]
pub(super) struct Attributes(Vec<(String, String)>);

impl Attributes {
    pub(super) fn push(&mut self, key: &str, value: String) {
        self.0.push((key.to_owned(), value));
    }

    pub(super) fn get(&self, key: &str) -> Option<&str> {
        let found = self.0.iter().find(|(known, _)| known == key);
        found.map(|(_, value)| value.as_str())
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0
            .iter()
            .map(|(key, value)| (key.as_str(), value.as_str()))
    }
}

#[derive(Debug, Default)]
struct Ranks {
    body: u8,
    published: u8,
}

/// A post being read.
#[derive(Debug, Default)]
pub(super) struct Entry {
    draft: Draft,
    /// The ranks of the draft's text and date.
    ranks: Ranks,
    /// The first `media:description`, which is the text of a post that has no other.
    description: Option<Text>,
    /// Whether the identity is also the post's URL.
    permalink: bool,
    /// Whether this is an Atom entry, whose text declares its format.
    is_atom: bool,
    duration: Option<u64>,
    /// URL of the first file's chapters.
    chapters: Option<String>,
    body_base: Option<String>,
    body_language: Option<String>,
    visibility: Visibility,
    wordpress: WordPress,
}

impl Entry {
    /// Starts a post from its opening tag, which holds the post's identifier in RSS 1.0.
    pub(super) fn new(name: &str, attributes: Attributes) -> Self {
        let mut entry = Self {
            is_atom: name.ends_with("entry"),
            ..Self::default()
        };
        let about = attributes.0.into_iter().find(|(key, _)| key == "rdf:about");
        entry.draft.identity = about.map(|(_, value)| value);
        entry
    }

    /// Handles a completed child element.
    pub(super) fn take(
        &mut self,
        field: Field,
        attributes: &Attributes,
        text: String,
        base: Option<&str>,
        language: Option<String>,
    ) {
        match field {
            Field::Title => self.title(attributes, text),
            Field::Link => self.link(attributes, &text, base),
            Field::Identity => self.identity(attributes, text.trim()),
            Field::Body(rank) => {
                if let Some(source) = attributes.get("src").filter(|_| text.trim().is_empty()) {
                    self.file(attributes, source, base);
                } else if rank > self.ranks.body && !text.trim().is_empty() {
                    self.ranks.body = rank;
                    self.draft.body = Some(typed(attributes, text, self.is_atom && rank != 3));
                    self.body_base = base.map(str::to_owned);
                    self.body_language = language;
                }
            }
            Field::Markdown => {
                self.ranks.body = u8::MAX;
                self.draft.body = Some(Text::Markdown(text));
            }
            Field::Published(rank) => {
                if rank > self.ranks.published
                    && let Some(at) = dates::parse(&text)
                {
                    self.ranks.published = rank;
                    self.draft.published = Some(at);
                    self.draft.early = dates::is_early(&text);
                }
            }
            Field::Updated => {
                self.draft.updated = dates::parse(&text).or(self.draft.updated);
                self.draft.early |= self.draft.published.is_none() && dates::is_early(&text);
            }
            Field::Tag if attributes.get("scheme") == Some(KIND_SCHEME) => {
                self.visibility.kind(attributes.get("term").unwrap_or(""));
            }
            Field::Visibility(marker) => self.visibility.mark(marker, &text),
            Field::MetaKey => self.wordpress.key = text,
            Field::MetaValue => self.wordpress.field(text.trim()),
            Field::Slug => self.wordpress.slug = text,
            Field::Tag => {
                let label = attributes.get("label").or_else(|| attributes.get("term"));
                self.tag(label.unwrap_or(&text));
            }
            Field::Tags => text.split(',').for_each(|tag| self.tag(tag)),
            Field::File => self.media(attributes, base),
            Field::FileAlt | Field::FileTitle => self.describe(field, attributes, text),
            Field::Duration => self.duration = duration(text.trim()),
            Field::Chapter => self.chapter(attributes),
            Field::Chapters => self.chapters = attributes.get("url").map(|url| join(base, url)),
            Field::Reply => self.reply(attributes, base),
            Field::Language => self.draft.language = Some(text.trim().to_owned()),
            Field::Rating if text.trim() == "adult" => {
                self.draft.warning = Some("Sensitive content".to_owned())
            }
            Field::Rating | Field::Post | Field::Around | Field::Skip | Field::Ttl => {}
        }
    }

    fn title(&mut self, attributes: &Attributes, text: String) {
        if self.draft.title.is_none() && !text.trim().is_empty() {
            self.draft.title = Some(typed(attributes, text, self.is_atom));
        }
    }

    fn identity(&mut self, attributes: &Attributes, text: &str) {
        if text.is_empty() {
            return;
        }
        // In RSS, a GUID is a permalink by default.
        let address = attributes
            .get("isPermaLink")
            .is_none_or(|v| !v.eq_ignore_ascii_case("false"));
        self.permalink = address && is_web(text);
        self.draft.identity = Some(text.to_owned());
    }

    fn link(&mut self, attributes: &Attributes, text: &str, base: Option<&str>) {
        let href = attributes.get("href").unwrap_or(text).trim();
        if href.is_empty() {
            return;
        }
        match attributes.get("rel").unwrap_or("alternate") {
            "alternate" if self.draft.url.is_none() => self.draft.url = Some(join(base, href)),
            "enclosure" => self.file(attributes, href, base),
            _ => {}
        }
    }

    fn media(&mut self, attributes: &Attributes, base: Option<&str>) {
        if let Some(url) = attributes.get("url").or_else(|| attributes.get("href")) {
            self.file(attributes, url, base);
        }
    }

    fn file(&mut self, attributes: &Attributes, url: &str, base: Option<&str>) {
        let url = join(base, url.trim());
        let known = self.draft.media.iter().any(|media| media.url == url);
        // YouTube still names its Flash player.
        let is_flash = attributes.get("type") == Some("application/x-shockwave-flash");
        if url.is_empty() || known || is_flash || self.draft.media.len() >= FILES {
            return;
        }
        let seconds = attributes.get("duration").and_then(duration);
        self.draft.media.push(Media {
            url,
            local: None,
            mime: attributes.get("type").map(str::to_owned),
            alt: String::new(),
            title: attributes.get("title").map(str::to_owned),
            duration: seconds,
            chapters: None,
        });
    }

    fn chapter(&mut self, attributes: &Attributes) {
        let said = (attributes.get("start"), attributes.get("title"));
        if let (Some(start), Some(title)) = said
            && self.draft.chapters.len() < CHAPTERS
        {
            self.draft.chapters.extend(Chapter::said(start, title));
        }
    }

    fn describe(&mut self, field: Field, attributes: &Attributes, text: String) {
        if field == Field::FileAlt && self.description.is_none() && !text.trim().is_empty() {
            self.description = Some(match attributes.get("type") {
                Some("html") => Text::Html(text.clone()),
                _ => Text::Plain(text.clone()),
            });
        }
        if let Some(media) = self.draft.media.last_mut() {
            match field {
                Field::FileAlt if media.alt.is_empty() => media.alt = text,
                Field::FileTitle if media.title.is_none() => media.title = Some(text),
                _ => {}
            }
        }
    }

    fn reply(&mut self, attributes: &Attributes, base: Option<&str>) {
        let reference = Reference {
            identity: attributes.get("ref").map(str::to_owned),
            url: attributes.get("href").map(|href| join(base, href)),
        };
        if reference != Reference::default() {
            self.draft.about = Some(reference);
        }
    }

    fn tag(&mut self, tag: &str) {
        if !tag.trim().is_empty() && self.draft.tags.len() < TAGS {
            self.draft.tags.push(tag.trim().to_owned());
        }
    }

    /// The post, with the `xml:base`, home page and language of the feed around it.
    pub(super) fn finish(
        self,
        base: Option<&str>,
        home: Option<&str>,
        language: Option<String>,
    ) -> Draft {
        let mut draft = self.draft;
        draft.excluded = self.visibility.excluded();
        if self.visibility.is_exported() && !self.is_atom {
            self.wordpress.apply(&mut draft);
        }
        if draft.url.is_none() && self.permalink {
            draft.url.clone_from(&draft.identity);
        }
        if let Some(relative) = draft.url.take() {
            draft.url = Some(join(base.or(home), &relative));
        }
        let link = draft.url.as_deref();
        let page = link.or(home).filter(|url| is_web(url));
        draft.base = match self.body_base.as_deref().or(base) {
            Some(base) => Some(join(page, base)),
            None => page.map(str::to_owned),
        };
        if draft.body.is_none()
            && let Some(description) = self.description
        {
            let is_image = |mime: &str| mime.starts_with("image/");
            for media in &mut draft.media {
                if media.alt == description.source() && !media.mime.as_deref().is_some_and(is_image)
                {
                    media.alt.clear();
                }
            }
            draft.body = Some(description);
        }
        unfold_microblog(&mut draft);
        draft.language = draft.language.or(self.body_language).or(language);
        if let Some(media) = draft.media.first_mut() {
            media.duration = media.duration.or(self.duration);
            media.chapters = self.chapters;
        }
        draft
    }
}

/// Reads Mastodon's content warning, and keeps a Bluesky post that has only media as its link.
fn unfold_microblog(draft: &mut Draft) {
    match &draft.body {
        _ if draft.title.is_some() => {}
        Some(Text::Html(html)) => {
            if let Some((warning, rest)) = split_warning(html) {
                (draft.warning, draft.body) = (
                    Some(plain::headline(warning)),
                    Some(Text::Html(rest.to_owned())),
                );
            }
        }
        None if draft
            .identity
            .as_ref()
            .is_some_and(|id| id.starts_with("at://")) =>
        {
            draft.body = draft.url.clone().map(Text::Plain)
        }
        _ => {}
    }
}

/// A first paragraph with a bold label, followed by a rule. The label is in the post's language.
fn split_warning(html: &str) -> Option<(&str, &str)> {
    let (first, rest) = html
        .trim_start()
        .strip_prefix("<p><strong>")?
        .split_once("</p>")?;
    let warning = Some(first.split_once("</strong>")?.1).filter(|text| !text.trim().is_empty())?;
    Some((
        warning,
        rest.trim_start().strip_prefix("<hr")?.split_once('>')?.1,
    ))
}

/// Tags text with its format: declared in Atom, HTML in RSS.
fn typed(attributes: &Attributes, text: String, is_atom: bool) -> Text {
    match attributes.get("type") {
        Some("text" | "text/plain") => Text::Plain(text),
        None if is_atom => Text::Plain(text),
        _ => Text::Html(text),
    }
}

/// `3600`, `59:30`, `1:00:00` as milliseconds.
fn duration(text: &str) -> Option<Millis> {
    let mut seconds: u64 = 0;
    for (at, field) in text.split(':').enumerate() {
        let whole = field.split('.').next().unwrap_or(field);
        let value: u64 = whole.parse().ok().filter(|n| *n < 1_000_000)?;
        if at > 2 {
            return None;
        }
        seconds = seconds * 60 + value;
    }
    (seconds > 0).then_some(seconds * 1000)
}
