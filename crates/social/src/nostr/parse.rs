//! Converts verified events.

use ourspace_protocol::{
    feed::model::Kind,
    foreign::{Media, Person, PersonRef, Post, PostRef, Relation, Role, Text, optional, string},
    web_links,
};
use serde_json::{Value, json};

use super::{
    event::{
        ARTICLE, COMMENT, Event, GENERIC_REPOST, NOTE, PROFILE, REACTION, RELAY_LIST, REPOST, field,
    },
    names::{self, GATEWAY},
    relays,
};
use crate::text::SENSITIVE;

/// The most files, and the most `nostr:` links, that are read from a note.
const MAX_LINKS: usize = 16;
const MAX_PROFILE_BYTES: usize = 16 * 1024;

/// A person, from profiles and relay lists that are sorted newest first.
pub(super) fn person(key: &str, metadata: &[Event]) -> Person {
    let find = |kind| {
        metadata
            .iter()
            .find(|event| event.kind == kind && event.pubkey == key)
    };
    let profile = find(PROFILE).filter(|event| event.content.len() <= MAX_PROFILE_BYTES);
    let profile: Option<Value> =
        profile.and_then(|event| serde_json::from_str(&event.content).ok());
    let profile = profile.as_ref();
    Person {
        reference: PersonRef {
            id: key.to_owned(),
            handle: names::encode("npub", key),
            url: names::url("npub", key),
            sources: find(RELAY_LIST)
                .map(|list| relays::listed(list, "write"))
                .unwrap_or_default(),
        },
        name: profile.map(|one| {
            optional(&one["display_name"])
                .or_else(|| optional(&one["name"]))
                .unwrap_or_default()
        }),
        avatar: profile.and_then(|one| optional(&one["picture"])),
        bio: profile.map(|one| Text::Plain(string(&one["about"]).to_owned())),
    }
}

/// The names after `nostr:` in a text (NIP-27).
pub(super) fn linked_names(text: &str) -> impl Iterator<Item = &str> {
    let names = text
        .split("nostr:")
        .skip(1)
        .filter_map(|rest| rest.split(|c: char| !c.is_ascii_alphanumeric()).next());
    names.filter(|name| name.len() > 60).take(MAX_LINKS)
}

/// The parent and the root of a reply (NIP-10, NIP-22).
fn thread(event: &Event) -> Option<(&str, Option<&str>)> {
    if event.kind == COMMENT {
        return Some((event.values("e").next()?, event.values("E").next()));
    }
    let marked = |marker| {
        event
            .tagged("e")
            .filter(move |tag| field(tag, 3) == marker)
            .map(|tag| field(tag, 1))
    };
    let root = marked("root").next();
    let parent = marked("reply")
        .next()
        .or(root)
        .or_else(|| marked("").next_back())?;
    Some((parent, root.or_else(|| marked("").next())))
}

pub(super) fn relation(event: &Event) -> Option<Relation> {
    let (kind, id, root) = match (event.kind, thread(event)) {
        (REACTION, _) if event.content != "-" => {
            (Kind::Like, event.values("e").next_back()?.to_owned(), None)
        }
        (REPOST | GENERIC_REPOST, _) => (Kind::Repost, event.values("e").next()?.to_owned(), None),
        (NOTE | COMMENT, Some((parent, root))) => (Kind::Reply, parent.to_owned(), root),
        (NOTE, None) => {
            let linked = linked_names(&event.content)
                .filter_map(names::decode)
                .find(|entity| !entity.is_person);
            let tagged = || event.values("q").next().map(str::to_owned);
            (
                Kind::Quote,
                linked.map(|entity| entity.hex).or_else(tagged)?,
                None,
            )
        }
        _ => return None,
    };
    let root = root.filter(|root| names::is_hex(root)).map(str::to_owned);
    names::is_hex(&id).then(|| Relation {
        kind,
        url: names::url("note", &id),
        id,
        root,
    })
}

/// The name of an article in all its versions.
fn address(event: &Event) -> Option<String> {
    (event.kind == ARTICLE).then(|| {
        format!(
            "{ARTICLE}:{}:{}",
            event.pubkey,
            event.values("d").next().unwrap_or_default()
        )
    })
}

pub(super) fn reference(event: &Event) -> PostRef {
    let root = relation(event).and_then(|relation| relation.root);
    let people: Vec<_> = event
        .values("p")
        .filter(|key| names::is_hex(key))
        .take(10)
        .collect();
    // The tags with which a NIP-22 comment names its root.
    let scope = match address(event) {
        Some(address) => json!([
            ["A", address],
            ["E", event.id],
            ["K", ARTICLE.to_string()],
            ["P", event.pubkey]
        ]),
        None => ["A", "E", "I", "K", "P"]
            .iter()
            .filter_map(|name| event.tagged(name).next().cloned())
            .collect(),
    };
    PostRef {
        id: event.id.clone(),
        url: names::url("note", &event.id),
        data: json!({"author": event.pubkey, "kind": event.kind, "root": root, "people": people, "scope": scope, "relay": event.relay}),
        ..PostRef::default()
    }
}

/// A link as a media file, by its NIP-92 tag or its extension.
fn media(event: &Event, url: &str) -> Option<Media> {
    let tag = event
        .tagged("imeta")
        .find(|tag| tag.iter().any(|one| one.strip_prefix("url ") == Some(url)));
    let get = |name| tag?.iter().find_map(|one| one.strip_prefix(name));
    let extension = url
        .split(['?', '#'])
        .next()?
        .rsplit('.')
        .next()?
        .to_ascii_lowercase();
    let kind = match get("m ")
        .and_then(|mime| mime.split('/').next())
        .unwrap_or(&extension)
    {
        "image" | "jpg" | "jpeg" | "png" | "gif" | "webp" => "image",
        "video" | "mp4" | "webm" | "mov" => "video",
        "audio" | "mp3" | "m4a" | "ogg" | "wav" | "flac" => "audio",
        _ => return None,
    };
    let size = get("dim ").and_then(|size| size.split_once('x'));
    Some(Media {
        url: url.to_owned(),
        kind,
        alt: get("alt ").unwrap_or_default().to_owned(),
        pixels: size.and_then(|(width, height)| width.parse().ok().zip(height.parse().ok())),
        poster: get("image ").map(str::to_owned),
    })
}

/// A note's text without its media links, and with names or web links in place of `nostr:` links.
fn readable(event: &Event, post: &Post, metadata: &[Event]) -> String {
    let mut text = post
        .media
        .iter()
        .fold(event.content.clone(), |text, media| {
            text.replacen(&media.url, "", 1)
        });
    let quoted = post
        .relation
        .as_ref()
        .filter(|relation| relation.kind == Kind::Quote);
    for name in linked_names(&event.content) {
        let shown = match names::decode(name) {
            Some(entity) if entity.is_person => {
                let known = person(&entity.hex, metadata)
                    .name
                    .filter(|name| (1..=100).contains(&name.len()));
                format!(
                    "@{}",
                    known.unwrap_or_else(|| names::encode("npub", &entity.hex))
                )
            }
            Some(entity) if quoted.is_some_and(|quoted| quoted.id == entity.hex) => String::new(),
            _ => format!("{GATEWAY}{name}"),
        };
        text = text.replacen(&format!("nostr:{name}"), &shown, 1);
    }
    text
}

pub(super) fn post(event: &Event, role: Role, metadata: &[Event]) -> Option<Post> {
    let mut post = Post {
        reference: reference(event),
        uri: address(event),
        author: person(&event.pubkey, metadata),
        role,
        date: event.created_at.saturating_mul(1000),
        relation: relation(event),
        warning: event.values("content-warning").next().map(|why| {
            if why.trim().is_empty() {
                SENSITIVE
            } else {
                why
            }
            .to_owned()
        }),
        ..Post::default()
    };
    match event.kind {
        NOTE | COMMENT => {
            post.media = web_links::find(&event.content)
                .into_iter()
                .filter(|link| link.has_scheme)
                .take(MAX_LINKS)
                .filter_map(|link| media(event, link.text))
                .collect();
            post.text = Some(Text::Plain(readable(event, &post, metadata)));
        }
        ARTICLE => {
            post.title = event.values("title").next().map(str::to_owned);
            post.text = Some(Text::Markdown(event.content.clone()));
        }
        _ if post.relation.is_none() => return None,
        _ => {}
    }
    Some(post)
}
