//! Converts drafts to valid feed items.
//!
//! Invalid fields are repaired, or else dropped and counted, so that a post is not lost over a
//! detail such as a bad language tag.

use std::fmt::Write as _;

use ourspace_protocol::{
    account::Account,
    feed::{
        check::forms,
        clean,
        model::{About, Item, ItemId, Kind, Labels, Target},
    },
    hash::sha256,
    limits,
    time::Millis,
};
use ourspace_text::{autolink, formulas};

use super::{
    article,
    chapters::{CHAPTERS, written},
    draft::{Draft, Media, Reference, SourceFile, Text},
    embeds, losses,
    markup::{Converter, destination},
    plain,
    report::Tally,
    scope::everywhere,
};

/// A converted post whose files and parent are not yet resolved.
#[derive(Debug)]
pub struct Ready {
    /// The item. Its `date` is [`UNDATED`] if the source has none.
    pub item: Item,
    /// A feed-local identifier, from which the id is derived once the whole feed is read.
    pub(super) bare: Option<Box<str>>,
    /// Whether the source has given it an id.
    pub(super) has_guid: bool,
    /// The post it refers to, as identified in the source.
    pub(crate) about: Option<Box<Reference>>,
    /// Referenced files in the source that are not attached yet.
    pub media: Vec<Media>,
    /// Whether it also references files that the source lacks.
    pub missing: bool,
    /// The missing files that its text now links to, if requested.
    pub linked: Option<Box<[Media]>>,
    /// The text before bare domains were linked, if it has any. IDs are derived from it.
    pub(super) unlinked: Option<Box<str>>,
    pub(crate) file: Option<Box<SourceFile>>,
    /// Its index in [`Tally::entries`], if that lists it.
    pub entry: usize,
}

impl Ready {
    /// Wraps an item that needs no further processing.
    pub fn whole(item: Item) -> Self {
        Self {
            item,
            bare: None,
            has_guid: true,
            about: None,
            media: Vec::new(),
            missing: false,
            linked: None,
            file: None,
            unlinked: None,
            entry: usize::MAX,
        }
    }
}

/// Placeholder for a missing date.
pub const UNDATED: Millis = Millis::MAX;

/// Converts drafts to items.
pub(super) struct DraftConverter {
    account: Account,
    now: Millis,
    converter: Converter,
}

impl DraftConverter {
    pub(crate) fn new(account: Account, now: Millis) -> Self {
        Self {
            account,
            now,
            converter: Converter::new(),
        }
    }

    /// Converts an HTML bio to Markdown.
    pub(crate) fn note(&self, html: &str) -> String {
        let mut text = clean::text(&self.converter.convert(html, None).text);
        clean::shorten(&mut text, limits::BIO_BYTES);
        text
    }

    /// Converts a draft, and notes its losses in the tally's last entry. Returns `None` if it is empty.
    pub(crate) fn item(&self, mut draft: Draft, tally: &mut Tally) -> Option<Ready> {
        if let Some(Text::Html(html)) = &mut draft.body
            && html.contains("data-attrs")
        {
            *html = embeds::expand(html);
        }
        // Only an imported article that shows signs of TeX, and whose ID does not depend on its text.
        if let Some(Text::Html(html)) = &mut draft.body
            && draft.title.is_some()
            && draft.identity.is_some()
            && !tally.entries.is_empty()
            && ["$$", r"\(", r"\[", r"\begin{"]
                .iter()
                .any(|open| html.contains(open))
        {
            *html = formulas::mark_up(html);
        }
        let url = draft.url.as_deref().and_then(clean::url);
        let base = draft.base.as_deref().or(url.as_deref());
        let body = self.body(draft.body.as_ref(), base);
        let entry = tally.entries.len().saturating_sub(1);
        if let Some(Text::Html(html)) = &draft.body
            && !tally.entries.is_empty()
            && html.contains('<')
        {
            draft.notes.extend(losses::compare(html, &body.text));
        }
        draft.notes.iter().for_each(|note| tally.note(entry, note));
        let title = draft.title.as_ref();
        let title = title.and_then(|title| line(title, limits::LINE_BYTES));
        let kind = draft.kind.unwrap_or(match draft.about {
            Some(_) => Kind::Reply,
            None => Kind::Post,
        });
        let says = title.is_some() || !body.text.trim().is_empty() || !draft.media.is_empty();
        if !says && kind != Kind::Repost {
            tally.empty += 1;
            return None;
        }
        let date = self.date(draft.published.or(draft.updated), tally);
        tally.early += u64::from(date == 0 && draft.early);
        let (id, bare) = match self.name(&draft, title.as_deref(), &body.text) {
            Name::Everywhere(id) => (id, None),
            Name::Here(bare) => (ItemId([0; 10]), Some(bare.into_boxed_str())),
        };
        let mut item = Item::new(id, date, clean::text(&autolink::mark_up(body.text.trim())));
        let unlinked = (item.text.matches("](").count() > body.text.matches("](").count())
            .then(|| clean::text(body.text.trim()).into());
        item.kind = kind;
        item.title = title.filter(|title| !repeats(title, &item.text));
        item.origin = url;
        item.labels = labels(&draft);
        item.written = draft
            .updated
            .filter(|at| date != UNDATED && *at > date && *at <= self.now);
        if kind == Kind::Repost {
            item.title = None;
            item.text.clear();
            item.labels = Labels::default();
        }
        if let Some(chapters) = written(std::mem::take(&mut draft.chapters)) {
            item.more.insert(CHAPTERS.to_owned(), chapters);
        }
        item.more.extend(
            draft
                .article
                .take()
                .filter(|_| item.title.is_some())
                .map(|fields| (article::FIELD.to_owned(), fields)),
        );
        count_cuts(&draft, &item, entry, tally);
        let mut media = draft.media;
        media.retain(|media| !body.media.contains(&media.url) && !item.text.contains(&media.url));
        tally.linked_media += body.media.len() as u64;
        cut(&mut item, entry, tally);
        Some(Ready {
            item,
            bare,
            has_guid: draft.identity.is_some(),
            about: draft.about.map(Box::new),
            media,
            missing: false,
            linked: None,
            file: draft.file,
            unlinked,
            entry,
        })
    }

    fn body(&self, body: Option<&Text>, base: Option<&str>) -> super::markup::Markdown {
        match body {
            Some(Text::Html(html)) => self.converter.convert(html, base),
            Some(Text::Plain(text)) => super::markup::Markdown {
                text: plain::markdown(text),
                media: Vec::new(),
            },
            Some(Text::Markdown(text)) => super::markup::Markdown {
                text: text.clone(),
                media: Vec::new(),
            },
            None => super::markup::Markdown::default(),
        }
    }

    /// Discards a future date, which would pin the post to the top of the feed.
    fn date(&self, date: Option<Millis>, tally: &mut Tally) -> Millis {
        match date {
            Some(date) if date <= self.now => date,
            Some(_) => {
                tally.future += 1;
                UNDATED
            }
            None => {
                tally.undated += 1;
                UNDATED
            }
        }
    }

    /// Derives a name that is stable across imports from the post's source id, else its URL, else
    /// its content.
    fn name(&self, draft: &Draft, title: Option<&str>, text: &str) -> Name {
        let identity = draft.identity.as_deref().map(str::trim);
        let identity = identity.filter(|identity| !identity.is_empty());
        if let Some(name) = identity.or(draft.url.as_deref()) {
            return match everywhere(self.account, name) {
                Some(id) => Name::Everywhere(id),
                None => Name::Here(name.to_owned()),
            };
        }
        let message = format!(
            "{}\n{}\n{text}",
            title.unwrap_or_default(),
            draft.published.unwrap_or(0)
        );
        let hash = sha256(message.as_bytes());
        Name::Here(hash.iter().fold(String::new(), |mut digits, byte| {
            write!(digits, "{byte:02x}").ok();
            digits
        }))
    }
}

/// A post's identifier.
enum Name {
    /// Globally unique.
    Everywhere(ItemId),
    /// Unique only within its feed.
    Here(String),
}

/// Builds a reference to an item in the user's feed.
pub(super) fn about_own(account: Account, id: ItemId) -> About {
    about(Target::Item(account, id))
}

/// Builds a reference from a URL.
pub(super) fn about_url(reference: &Reference) -> Option<About> {
    let url = reference.url.as_deref().or(reference.identity.as_deref())?;
    if let Ok(Target::Item(owner, id)) = url.parse() {
        return Some(about(Target::Item(owner, id)));
    }
    clean::url(url).map(|url| about(Target::Url(url)))
}

fn about(target: Target) -> About {
    About {
        target,
        thread: None,
        value: None,
    }
}

/// Converts a title to a single line without markup.
fn line(title: &Text, limit: usize) -> Option<String> {
    let text = title.source();
    match title {
        Text::Html(html) => clean::line(&plain::headline(html), limit),
        _ => clean::line(text, limit),
    }
}

/// Whether a title only repeats the start of the text. Services without titles generate these.
fn repeats(title: &str, text: &str) -> bool {
    let start = title
        .strip_suffix('…')
        .or_else(|| title.strip_suffix("..."));
    let bare = |text: &str| -> String {
        let seen = text.chars().filter(|c| !c.is_whitespace() && *c != '\\');
        seen.take(2 * limits::LINE_BYTES).collect()
    };
    match start {
        Some(start) => start.len() >= 8 && bare(text).starts_with(&bare(start)),
        None => bare(text) == bare(title),
    }
}

fn labels(draft: &Draft) -> Labels {
    let language = draft
        .language
        .as_deref()
        .map(|l| l.trim().replace('_', "-"));
    let mut tags: Vec<String> = Vec::new();
    for tag in draft.tags.iter().filter_map(|tag| clean::tag(tag)) {
        if !tags.contains(&tag) && tags.len() < limits::TAGS {
            tags.push(tag);
        }
    }
    Labels {
        language: language.filter(|language| forms::language(language).is_ok()),
        tags,
        warning: draft
            .warning
            .as_deref()
            .and_then(|warning| clean::line(warning, limits::LINE_BYTES)),
        mentions: Vec::new(),
    }
}

/// Counts truncated lines and dropped tags.
fn count_cuts(draft: &Draft, item: &Item, entry: usize, tally: &mut Tally) {
    let long = |whole: Option<String>| whole.is_some_and(|whole| whole.len() > limits::LINE_BYTES);
    let title = draft.title.as_ref().filter(|_| item.title.is_some());
    let warning = draft.warning.as_deref();
    let warning = warning.filter(|_| item.labels.warning.is_some());
    let is_cut = long(title.and_then(|title| line(title, usize::MAX)))
        || long(warning.and_then(|warning| clean::line(warning, usize::MAX)));
    tally.cut_titles += u64::from(is_cut);
    let kept = &item.labels.tags;
    let left_out = draft.tags.iter().any(|tag| match clean::tag(tag) {
        Some(tag) => kept.len() == limits::TAGS && !kept.contains(&tag),
        None => tag.len() > limits::TAG_BYTES,
    });
    tally.cut_tags += u64::from(left_out);
    if is_cut || left_out {
        tally.note(
            entry,
            "lost some tags, or the end of its title or content warning",
        );
    }
}

/// Truncates overlong text and links to the original.
fn cut(item: &mut Item, entry: usize, tally: &mut Tally) {
    if item.text.len() <= limits::TEXT_BYTES {
        return;
    }
    tally.cut += 1;
    tally.note(entry, "lost the end of its text, which is too long");
    let rest = match &item.origin {
        Some(origin) => format!("\n\n[…]({origin})"),
        None => "\n\n…".to_owned(),
    };
    clean::shorten(&mut item.text, limits::TEXT_BYTES - rest.len());
    item.text.push_str(&rest);
}

/// Appends a link to a file that is not imported.
pub fn link(item: &mut Item, media: &Media) -> bool {
    let Some(url) = clean::url(&media.url) else {
        return false;
    };
    let name = media.title.as_deref().filter(|t| !t.trim().is_empty());
    let name = name.unwrap_or(&media.alt);
    let name = clean::line(name, limits::LINE_BYTES)
        .or_else(|| clean::line(url.rsplit('/').next().unwrap_or(&url), limits::LINE_BYTES));
    let name = plain::markdown(&name.unwrap_or_default()).replace(']', "\\]");
    let mut text = String::new();
    let mark = if media
        .mime
        .as_deref()
        .is_some_and(|m| m.starts_with("image/"))
    {
        "!"
    } else {
        ""
    };
    write!(text, "{mark}[{name}]({})", destination(&url)).ok();
    if let Some(duration) = media.duration {
        let seconds = duration / 1000;
        let hours = seconds / 3600;
        let minutes = seconds / 60 % 60;
        let time = match hours {
            0 => format!(" ({minutes}:{:02})", seconds % 60),
            _ => format!(" ({hours}:{minutes:02}:{:02})", seconds % 60),
        };
        text.push_str(&time);
    }
    let gap = if item.text.is_empty() { "" } else { "\n\n" };
    if item.text.len() + gap.len() + text.len() > limits::TEXT_BYTES {
        return false;
    }
    item.text.push_str(gap);
    item.text.push_str(&text);
    true
}
