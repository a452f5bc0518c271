//! Reads a Mastodon archive: `outbox.json` (an ActivityStreams collection), `actor.json` (the
//! profile) and media files.
//!
//! Followers-only, direct and local-only posts are skipped, because importing them would make them
//! public.

use std::{
    fmt::Write as _,
    io::{BufRead, Read as _},
};

use ourspace_protocol::{
    feed::{
        clean,
        model::{Kind, Link},
    },
    limits,
};
use ourspace_text::html::{self, Urls};
use serde_json::{Map, Value};

use super::{
    audience::{self, Restriction},
    collector::Collector,
    dates,
    draft::{Draft, Media, Reference, Text},
    error::SourceError,
    input::Meter,
    json,
    persona::Persona,
};

pub const NAME: &str = "Mastodon";
/// Fields that say nothing about the audience, or that are read here.
const KNOWN_FIELDS: &str = "id type actor object published to cc url summary content contentMap inReplyTo attributedTo sensitive atomUri inReplyToAtomUri conversation attachment tag replies likes shares";

/// Maximum files, tags and poll options read per post.
const MAX_LIST_LEN: usize = 256;

/// Spellings of the public audience.
const PUBLIC: [&str; 3] = [
    "https://www.w3.org/ns/activitystreams#Public",
    "as:Public",
    "Public",
];

/// Reads the outbox and adds each post to `collector`.
///
/// # Errors
/// As [`json::read`]; [`SourceError::NotAFeed`].
pub(crate) fn read<R: BufRead>(
    outbox: R,
    meter: &Meter,
    collector: &mut Collector<'_>,
) -> Result<(), SourceError> {
    collector.gathered.format = Some(NAME);
    let head = json::read(outbox, meter, &mut |activity, _| {
        let Value::Object(activity) = activity else {
            return Ok(());
        };
        draft(&activity).map_or(Ok(()), |draft| collector.take(draft))
    })?;
    let kind = text(&head, "type").unwrap_or_default();
    if kind.ends_with("Collection") || kind.ends_with("CollectionPage") {
        Ok(())
    } else {
        Err(SourceError::NotAFeed(
            "this looks like a Mastodon outbox, but is not a valid one",
        ))
    }
}

/// Returns `None` for activities other than posts, such as likes and follows.
fn draft(activity: &Map<String, Value>) -> Option<Draft> {
    let (mut draft, addressed) = match (text(activity, "type")?, activity.get("object")?) {
        ("Create", Value::Object(note)) => {
            let mut draft = of_note(note);
            draft.restrict(local_mark(note));
            draft.restrict(audience::of_json(note, KNOWN_FIELDS));
            (
                draft,
                if note.contains_key("to") || note.contains_key("cc") {
                    note
                } else {
                    activity
                },
            )
        }
        ("Announce", object) => {
            let draft = Draft {
                identity: text(activity, "id").map(str::to_owned),
                name: text(activity, "id").map(str::to_owned),
                kind: Some(Kind::Repost),
                published: text(activity, "published").and_then(dates::parse),
                early: text(activity, "published").is_some_and(dates::is_early),
                about: Some(reference(object.as_str().or(object["id"].as_str())?)),
                ..Draft::default()
            };
            (draft, activity)
        }
        _ => return None,
    };
    draft.restrict(audience::of_json(activity, KNOWN_FIELDS));
    draft.restrict(
        (!is_public(addressed))
            .then(|| Restriction::certain("it was only for followers or mentioned people")),
    );
    Some(draft)
}

/// On glitch-soc, a final eye keeps a post on its server, and on Hometown the emoji `:local_only:`.
fn local_mark(note: &Map<String, Value>) -> Option<Restriction> {
    let translations = note
        .get("contentMap")
        .and_then(Value::as_object)
        .into_iter()
        .flat_map(Map::values);
    let mut texts = translations
        .chain(note.get("content"))
        .chain(note.get("summary"))
        .filter_map(Value::as_str);
    let is_marked = |html: &str| {
        html.contains(":local_only:")
            || html.contains(['👁', '&'])
                && html::text(html, Urls::Omitted)
                    .trim_end_matches(['\u{fe0f}', '\u{fe0e}', '\u{200b}'])
                    .ends_with('👁')
    };
    texts.any(is_marked).then(|| {
        Restriction::possible("it has the emoji that makes a post local-only on some servers")
    })
}

fn of_note(note: &Map<String, Value>) -> Draft {
    let reply = text(note, "inReplyTo");
    let quoted = ["quote", "quoteUri", "quoteUrl", "_misskey_quote"];
    let quoted = quoted.iter().find_map(|key| text(note, key));
    let (kind, about) = match (reply, quoted) {
        (Some(reply), _) => (Some(Kind::Reply), Some(reference(reply))),
        (None, Some(quoted)) => (Some(Kind::Quote), Some(reference(quoted))),
        (None, None) => (None, None),
    };
    let sensitive = note.get("sensitive") == Some(&Value::Bool(true));
    let summary = text(note, "summary").map(str::to_owned);
    let languages = note.get("contentMap").and_then(Value::as_object);
    let language = languages.and_then(|map| map.keys().next());
    Draft {
        identity: text(note, "id").map(str::to_owned),
        kind,
        title: text(note, "name").map(|name| Text::Plain(name.to_owned())),
        body: body(note),
        url: text(note, "url")
            .or_else(|| text(note, "id"))
            .map(str::to_owned),
        base: None,
        published: text(note, "published").and_then(dates::parse),
        early: text(note, "published").is_some_and(dates::is_early),
        updated: text(note, "updated").and_then(dates::parse),
        language: language.cloned(),
        tags: hashtags(note),
        warning: summary.or_else(|| sensitive.then(|| "Sensitive content".to_owned())),
        about,
        media: list(note, "attachment")
            .filter_map(media)
            .take(MAX_LIST_LEN)
            .collect(),
        ..Draft::default()
    }
}

fn text<'v>(map: &'v Map<String, Value>, key: &str) -> Option<&'v str> {
    let value = map.get(key)?.as_str()?.trim();
    (!value.is_empty()).then_some(value)
}

fn list<'v>(map: &'v Map<String, Value>, key: &str) -> impl Iterator<Item = &'v Value> {
    map.get(key).and_then(Value::as_array).into_iter().flatten()
}

fn reference(url: &str) -> Reference {
    Reference {
        identity: Some(url.to_owned()),
        url: Some(url.to_owned()),
    }
}

fn is_public(map: &Map<String, Value>) -> bool {
    let named = |value: &Value| value.as_str().is_some_and(|who| PUBLIC.contains(&who));
    ["to", "cc"].iter().any(|key| match map.get(*key) {
        Some(Value::Array(all)) => all.iter().any(named),
        Some(one) => named(one),
        None => false,
    })
}

/// The text, with the choices of a poll below it.
fn body(note: &Map<String, Value>) -> Option<Text> {
    let content = text(note, "content").map(str::to_owned);
    let languages = note.get("contentMap").and_then(Value::as_object);
    let other = || languages?.values().next()?.as_str().map(str::to_owned);
    let mut html = content.or_else(other).unwrap_or_default();
    let choices: Vec<&Value> = list(note, "oneOf")
        .chain(list(note, "anyOf"))
        .take(MAX_LIST_LEN)
        .collect();
    if !choices.is_empty() {
        html.push_str("<ul>");
        for choice in choices {
            let name = choice
                .get("name")
                .and_then(Value::as_str)
                .unwrap_or_default();
            let votes = choice
                .pointer("/replies/totalItems")
                .and_then(Value::as_u64);
            let name = quick_xml::escape::escape(name);
            match votes {
                Some(votes) => write!(html, "<li>{name} ({votes})</li>").ok(),
                None => write!(html, "<li>{name}</li>").ok(),
            };
        }
        html.push_str("</ul>");
    }
    (!html.is_empty()).then_some(Text::Html(html))
}

fn hashtags(note: &Map<String, Value>) -> Vec<String> {
    let is_tag = |tag: &&Value| tag.get("type").and_then(Value::as_str) == Some("Hashtag");
    let names = list(note, "tag")
        .filter(is_tag)
        .filter_map(|tag| tag.get("name"));
    names
        .filter_map(Value::as_str)
        .take(MAX_LIST_LEN)
        .map(str::to_owned)
        .collect()
}

fn media(attachment: &Value) -> Option<Media> {
    let map = attachment.as_object()?;
    let url = text(map, "url")?;
    Some(Media {
        url: url.to_owned(),
        local: Some(archive_path(url)),
        mime: text(map, "mediaType").map(str::to_owned),
        alt: text(map, "name").unwrap_or_default().to_owned(),
        title: None,
        duration: None,
        chapters: None,
    })
}

/// Returns a file's path in the archive, without the prefix that servers add.
fn archive_path(url: &str) -> String {
    let from = url.find("media_attachments/").unwrap_or(0);
    url.get(from..)
        .unwrap_or(url)
        .trim_start_matches('/')
        .to_owned()
}

/// Size limit for `actor.json`, in bytes; real ones are about 10 kB.
const MAX_ACTOR_BYTES: u64 = 4 << 20;

/// Reads the profile, if requested and present.
///
/// # Errors
/// [`SourceError::Syntax`], [`SourceError::Read`], [`SourceError::Archive`].
pub fn person(collector: &mut Collector<'_>) -> Result<(), SourceError> {
    let vault = collector.gathered.vault.as_ref();
    let Some(vault) = vault.filter(|_| collector.config().profile) else {
        return Ok(());
    };
    let Some(file) = vault.open("actor.json")? else {
        return Ok(());
    };
    let mut bytes = Vec::new();
    let mut limited = file.take(MAX_ACTOR_BYTES);
    limited.read_to_end(&mut bytes).map_err(SourceError::Read)?;
    let actor: Value = serde_json::from_slice(&bytes).map_err(json::syntax)?;
    let Value::Object(actor) = actor else {
        return Ok(());
    };
    let picture = |key: &str| {
        let url = actor.get(key)?.get("url")?.as_str()?;
        let name = url.trim_start_matches('/').to_owned();
        vault.has(&name).then_some(name)
    };
    let persona = Persona {
        name: text(&actor, "name").and_then(|name| clean::line(name, limits::LINE_BYTES)),
        bio: text(&actor, "summary").map(|html| collector.workshop.note(html)),
        links: list(&actor, "attachment")
            .filter_map(link)
            .take(MAX_LIST_LEN)
            .collect(),
        avatar: picture("icon"),
        banner: picture("image"),
    };
    collector.gathered.persona = Some(persona);
    Ok(())
}

/// Extracts the link from a profile field, if any.
fn link(field: &Value) -> Option<Link> {
    let label = field.get("name")?.as_str()?;
    let (_, rest) = field.get("value")?.as_str()?.split_once("href=\"")?;
    let (href, _) = rest.split_once('"')?;
    Some(Link {
        label: clean::line(label, limits::LINE_BYTES)?,
        url: clean::url(&href.replace("&amp;", "&"))?,
    })
}
