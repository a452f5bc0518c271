//! Converts the views of the `app.bsky` lexicons.

use ourspace_protocol::{
    feed::model::Kind,
    foreign::{
        Counts, LinkPreview, Media, Person, PersonRef, Post, PostRef, Relation, Role, Text, array,
        bluesky_text, bluesky_url, optional, string,
    },
    seams::social::Page,
};
use serde_json::{Value, json};

use crate::{
    client::MAX_ENTRIES,
    text::{SENSITIVE, date, number, pixels},
};

/// The label of an account that asks not to be shown to signed-out readers.
pub(super) const SIGNED_IN_ONLY: &str = "!no-unauthenticated";
const SENSITIVE_LABELS: [&str; 6] = ["porn", "sexual", "nudity", "graphic-media", "gore", "!warn"];

pub(super) fn has_label(view: &Value, names: &[&str]) -> bool {
    array(&view["labels"])
        .iter()
        .any(|label| label["neg"] != true && names.contains(&string(&label["val"])))
}

pub(super) fn person(view: &Value) -> Person {
    let id = string(&view["did"]).to_owned();
    Person {
        reference: PersonRef {
            handle: format!("@{}", string(&view["handle"])),
            url: bluesky_url(&id),
            id,
            sources: Vec::new(),
        },
        name: Some(string(&view["displayName"]).to_owned()),
        avatar: optional(&view["avatar"]),
        bio: None,
    }
}

/// A person from a view that includes the bio.
pub(super) fn profile(view: &Value) -> Person {
    Person {
        bio: Some(Text::Plain(string(&view["description"]).to_owned())),
        ..person(view)
    }
}

pub(super) fn reference(view: &Value, record: &Value) -> PostRef {
    let id = string(&view["uri"]);
    let root = &record["reply"]["root"];
    let root = if root.is_object() { root } else { view };
    PostRef {
        id: id.to_owned(),
        url: bluesky_url(id),
        data: json!({"cid": view["cid"], "closed": view["viewer"]["replyDisabled"], "root": {"uri": root["uri"], "cid": root["cid"]}}),
        ..PostRef::default()
    }
}

fn relation(kind: Kind, target: &Value, root: &Value) -> Option<Relation> {
    let id = optional(&target["uri"]).filter(|uri| uri.contains("/app.bsky.feed.post/"))?;
    Some(Relation {
        kind,
        url: bluesky_url(&id),
        id,
        root: optional(&root["uri"]),
    })
}

fn media(embed: &Value, did: &str) -> Vec<Media> {
    let one = |view: &Value, kind, url| Media {
        url,
        kind,
        alt: string(&view["alt"]).to_owned(),
        pixels: pixels(&view["aspectRatio"]),
        poster: None,
    };
    // Not every browser plays the HLS playlist, so the original upload is used.
    if embed["playlist"].is_string() {
        let video = one(
            embed,
            "video",
            format!("at://{did}/{}", string(&embed["cid"])),
        );
        return vec![Media {
            poster: optional(&embed["thumbnail"]),
            ..video
        }];
    }
    let images = array(&embed["images"])
        .iter()
        .chain(array(&embed["items"]))
        .take(MAX_ENTRIES);
    images
        .filter_map(|image| Some(one(image, "image", optional(&image["fullsize"])?)))
        .collect()
}

fn preview(external: &Value) -> Option<LinkPreview> {
    Some(LinkPreview {
        url: optional(&external["uri"])?,
        title: string(&external["title"]).to_owned(),
        description: string(&external["description"]).to_owned(),
        image: optional(&external["thumb"]),
    })
}

/// Collects the posts of a response.
pub(super) struct Parser {
    pub(super) user: PersonRef,
    /// The labels that the user has chosen to hide.
    pub(super) hidden_labels: Value,
    pub(super) page: Page,
}

impl Parser {
    fn has_hidden_label(&self, view: &Value) -> bool {
        array(&self.hidden_labels)
            .iter()
            .map(string)
            .chain(["!hide"])
            .any(|name| has_label(view, &[name]))
    }

    pub(super) fn hides(&self, author: &Value) -> bool {
        let viewer = &author["viewer"];
        viewer["muted"] == true
            || viewer["blocking"].is_string()
            || self.has_hidden_label(author)
            || self.user.id.is_empty() && has_label(author, &[SIGNED_IN_ONLY])
    }

    /// Adds a `postView` or a quoted `viewRecord`.
    pub(super) fn post(&mut self, view: &Value, role: Role) -> Option<PostRef> {
        let record = view.get("record").or_else(|| view.get("value"))?;
        if self.hides(&view["author"]) || self.has_hidden_label(view) || !record["text"].is_string()
        {
            self.page.hidden.extend(optional(&view["uri"]));
            return None;
        }
        let embed = view.get("embed").unwrap_or(&view["embeds"][0]);
        let (quoted, embed) = match embed.get("media") {
            Some(media) => (&embed["record"]["record"], media),
            None => (&embed["record"], embed),
        };
        self.post(quoted, Role::Context);
        let reply = relation(
            Kind::Reply,
            &record["reply"]["parent"],
            &record["reply"]["root"],
        );
        let quote = relation(Kind::Quote, quoted, &Value::Null);
        let mut text = bluesky_text(record);
        if let (Some(_), Some(quote)) = (&reply, &quote) {
            text.extend(["\n\n", &quote.url]);
        }
        let date = date(&record["createdAt"])
            .into_iter()
            .chain(date(&view["indexedAt"]))
            .min()?;
        let reference = reference(view, record);
        let post = Post {
            reference: reference.clone(),
            author: person(&view["author"]),
            role,
            date,
            relation: reply.or(quote),
            text: Some(Text::Plain(text)),
            language: optional(&record["langs"][0]),
            warning: [view, &view["author"]]
                .iter()
                .any(|one| has_label(one, &SENSITIVE_LABELS))
                .then(|| SENSITIVE.to_owned()),
            media: media(embed, string(&view["author"]["did"])),
            preview: preview(&embed["external"]),
            ..Post::default()
        };
        let counts = self.counts(view, &post);
        self.page.posts.push(Post { counts, ..post });
        Some(reference)
    }

    /// Also adds the user's own like and repost.
    fn counts(&mut self, view: &Value, post: &Post) -> Counts {
        let mut others = |kind, name: &str| {
            let count = number(&view[format!("{name}Count")]);
            let Some(uri) = optional(&view["viewer"][name]) else {
                return count;
            };
            let user = Person {
                reference: self.user.clone(),
                ..Person::default()
            };
            let mut own = Post::reaction(kind, user, &post.reference, post.date);
            own.reference.id = uri;
            self.page.posts.push(own);
            count.saturating_sub(1)
        };
        Counts {
            replies: number(&view["replyCount"]),
            reposts: others(Kind::Repost, "repost"),
            likes: others(Kind::Like, "like"),
        }
    }

    pub(super) fn feed(&mut self, response: &Value) {
        self.page.cursor = optional(&response["cursor"]);
        for entry in array(&response["feed"]).iter().take(MAX_ENTRIES) {
            self.post(&entry["reply"]["root"], Role::Context);
            self.post(&entry["reply"]["parent"], Role::Context);
            let by = &entry["reason"]["by"];
            let reposted = date(&entry["reason"]["indexedAt"]);
            let role = if reposted.is_some() {
                Role::Context
            } else {
                Role::Timeline
            };
            if let Some((target, date)) = self.post(&entry["post"], role).zip(reposted)
                && by["did"] != self.user.id
            {
                let repost = Post::reaction(Kind::Repost, person(by), &target, date);
                self.page.posts.push(Post {
                    role: Role::Timeline,
                    ..repost
                });
            }
        }
    }

    /// The JSON parser's nesting limit bounds the recursion.
    pub(super) fn thread(&mut self, node: &Value) {
        if node.is_object() && self.page.posts.len() < MAX_ENTRIES {
            self.post(&node["post"], Role::Context);
            self.thread(&node["parent"]);
            array(&node["replies"])
                .iter()
                .for_each(|reply| self.thread(reply));
        }
    }
}
