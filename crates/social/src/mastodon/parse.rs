//! Converts accounts, statuses and notifications.

use std::ops::Range;

use ourspace_protocol::{
    feed::{model::Kind, text::push_escaped},
    foreign::{
        Counts, LinkPreview, Media, Person, PersonRef, Post, PostRef, Relation, Role, Text,
        Visibility, array, optional, string,
    },
    seams::social::Page,
};
use serde::Deserialize as _;
use serde_json::Value;

use crate::{
    client::{Client, MAX_ENTRIES, host, origin},
    text::{SENSITIVE, date, number, pixels},
};

/// Collects the posts of one server's responses.
pub(super) struct Parser {
    server: String,
    /// The user, if this is their server.
    user: Option<PersonRef>,
    /// Where the posts are shown, as the user's filters name it.
    pub(super) context: &'static str,
    pub(super) page: Page,
}

impl Parser {
    pub(super) fn new(client: &Client<'_>, url: &str) -> Self {
        let server = origin(url);
        let user = (server == client.server()).then(|| client.session.user.clone());
        Self {
            server,
            user,
            context: "home",
            page: Page::default(),
        }
    }

    fn api_url(&self, collection: &str, id: &Value) -> Option<String> {
        let id = optional(id).filter(|id| {
            id.bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        })?;
        Some(format!("{}/api/v1/{collection}/{id}", self.server))
    }

    fn handle(&self, account: &Value) -> String {
        match string(&account["acct"]).trim_start_matches('@') {
            name if name.contains('@') => format!("@{name}"),
            name => format!("@{name}@{}", host(&self.server)),
        }
    }

    /// Only the user's server may speak for other servers. What any other says about a third
    /// server's account is kept apart from that account.
    pub(super) fn person(&self, account: &Value) -> Person {
        let url = string(&account["url"]).to_owned();
        let id = match self.user.is_some() || origin(&url) == self.server {
            true => url.clone(),
            false => format!("{} {url}", self.server),
        };
        let mut bio = string(&account["note"]).to_owned();
        for field in array(&account["fields"]) {
            bio.push_str("<p>");
            push_escaped(&mut bio, string(&field["name"]));
            bio.extend([": ", string(&field["value"]), "</p>"]);
        }
        let sources = self
            .api_url("accounts", &account["id"])
            .into_iter()
            .collect();
        Person {
            bio: (id == url).then_some(Text::Html(without_emoji(&bio, account))),
            reference: PersonRef {
                id,
                handle: self.handle(account),
                url,
                sources,
            },
            name: Some(without_emoji(string(&account["display_name"]), account)),
            avatar: optional(&account["avatar_static"]).or_else(|| optional(&account["avatar"])),
        }
    }

    pub(super) fn reference(&self, status: &Value) -> Option<PostRef> {
        let people = [&status["account"]]
            .into_iter()
            .chain(array(&status["mentions"]))
            .take(10);
        let others =
            people.filter(|one| self.user.as_ref().is_none_or(|user| one["url"] != user.url));
        Some(PostRef {
            id: self.api_url("statuses", &status["id"])?,
            url: optional(&status["url"]).or_else(|| optional(&status["uri"]))?,
            visibility: Visibility::deserialize(&status["visibility"])
                .unwrap_or(Visibility::Direct),
            mentions: others.map(|one| self.handle(one)).collect(),
            data: Value::Null,
        })
    }

    pub(super) fn status(&mut self, status: &Value, mut role: Role) -> Option<PostRef> {
        let date = date(&status["created_at"])?;
        let author = self.person(&status["account"]);
        let hides = |context| filters(status, context).any(|one| one["filter_action"] == "hide");
        if hides(self.context) {
            self.page.hidden.extend(
                self.api_url("statuses", &status["id"])
                    .filter(|_| self.context == "home"),
            );
            return None;
        }
        if role == Role::Timeline && hides("home") {
            role = Role::Context;
        }
        // One cached copy serves every view, so it keeps the warning of the home timeline.
        let filter = filters(status, self.context)
            .chain(filters(status, "home"))
            .find(|one| one["filter_action"] != "hide");
        let filtered = filter.map(|one| {
            let own = optional(&status["spoiler_text"])
                .or_else(|| optional(&status["reblog"]["spoiler_text"]));
            let own = own
                .map(|warning| format!("; {warning}"))
                .unwrap_or_default();
            format!("Filtered: {}{own}", string(&one["title"]))
        });
        if status["reblog"].is_object() {
            // snac wraps every boosted post like this, also in threads and notifications.
            let (outer, inner) = if role == Role::Timeline {
                (role, Role::Context)
            } else {
                (Role::Context, role)
            };
            let target = self.status(&status["reblog"], inner)?;
            if let Some(boosted) = self.page.posts.last_mut().filter(|_| filtered.is_some()) {
                boosted.warning = filtered;
            }
            self.page.posts.push(Post {
                role: outer,
                ..Post::reaction(Kind::Repost, author, &target, date)
            });
            return Some(target);
        }
        let reference = self.reference(status)?;
        let relation = self.relation(status, &reference);
        let post = Post {
            uri: optional(&status["uri"]),
            text: Some(content(
                status,
                relation.as_ref().is_some_and(|one| one.kind == Kind::Quote),
            )),
            relation,
            emoji: emoji(status)
                .map(|(code, url)| (code, url.to_owned()))
                .collect(),
            reference: reference.clone(),
            author,
            role,
            date,
            language: optional(&status["language"]),
            warning: filtered
                .or_else(|| optional(&status["spoiler_text"]))
                .or_else(|| (status["sensitive"] == true).then(|| SENSITIVE.to_owned())),
            media: array(&status["media_attachments"])
                .iter()
                .filter_map(media)
                .take(MAX_ENTRIES)
                .collect(),
            preview: preview(&status["card"]),
            ..Post::default()
        };
        let counts = self.counts(status, &post);
        self.page.posts.push(Post { counts, ..post });
        Some(reference)
    }

    fn relation(&mut self, status: &Value, own: &PostRef) -> Option<Relation> {
        let (kind, id, url) = match self.api_url("statuses", &status["in_reply_to_id"]) {
            // The parent's page is unknown, but this post's page shows it.
            Some(id) => (Kind::Reply, id, own.url.clone()),
            None => {
                let quoted = status["quote"]
                    .get("quoted_status")
                    .unwrap_or(&status["quote"]);
                let PostRef { id, url, .. } = self.status(quoted, Role::Context)?;
                (Kind::Quote, id, url)
            }
        };
        Some(Relation {
            kind,
            id,
            url,
            root: None,
        })
    }

    /// Also adds the user's own like and repost.
    fn counts(&mut self, status: &Value, post: &Post) -> Counts {
        let mut others = |kind, flag: &str, count: &str| {
            let Some(reference) = self.user.clone().filter(|_| status[flag] == true) else {
                return number(&status[count]);
            };
            let user = Person {
                reference,
                ..Person::default()
            };
            self.page
                .posts
                .push(Post::reaction(kind, user, &post.reference, post.date));
            number(&status[count]).saturating_sub(1)
        };
        Counts {
            replies: number(&status["replies_count"]),
            reposts: others(Kind::Repost, "reblogged", "reblogs_count"),
            likes: others(Kind::Like, "favourited", "favourites_count"),
        }
    }

    pub(super) fn statuses(&mut self, list: &Value, role: Role) {
        for status in array(list).iter().take(MAX_ENTRIES) {
            self.status(status, role);
            self.page.cursor = optional(&status["id"]);
        }
    }

    pub(super) fn notification(&mut self, entry: &Value) -> Option<()> {
        let date = date(&entry["created_at"])?;
        let author = self.person(&entry["account"]);
        let kind = match string(&entry["type"]) {
            "mention" | "quote" => {
                return self.status(&entry["status"], Role::Notification).map(drop);
            }
            "favourite" => Kind::Like,
            "reblog" => Kind::Repost,
            "follow" => {
                self.page.followers.push((author, date));
                return Some(());
            }
            _ => return None,
        };
        let target = self.status(&entry["status"], Role::Context)?;
        self.page.posts.push(Post {
            role: Role::Notification,
            ..Post::reaction(kind, author, &target, date)
        });
        Some(())
    }
}

/// The user's filters that match a status, and apply in a context.
fn filters<'s>(status: &'s Value, context: &str) -> impl Iterator<Item = &'s Value> {
    let all = array(&status["filtered"]).iter().map(|one| &one["filter"]);
    all.filter(move |one| {
        one["context"]
            .as_array()
            .is_none_or(|all| all.iter().any(|one| one == context))
    })
}

/// The custom emoji of a status or an account, with colons, and their images.
fn emoji(entity: &Value) -> impl Iterator<Item = (String, &str)> {
    array(&entity["emojis"]).iter().take(30).filter_map(|one| {
        let code = one["shortcode"].as_str().filter(|code| {
            (1..=40).contains(&code.len())
                && code
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || "_-".contains(c))
        })?;
        Some((
            format!(":{code}:"),
            one["static_url"].as_str().or(one["url"].as_str())?,
        ))
    })
}

fn without_emoji(text: &str, account: &Value) -> String {
    emoji(account).fold(text.to_owned(), |text, (code, _)| text.replace(&code, ""))
}

/// The place of the link that stands in for a quote in clients that cannot show one.
fn quote_fallback(html: &str) -> Option<Range<usize>> {
    let start = html[..html.find("quote-inline")?].rfind('<')?;
    let name = html[start + 1..]
        .split(' ')
        .next()
        .filter(|name| ["p", "span"].contains(name))?;
    let mut depth = 0;
    let (end, _) = html[start..].match_indices('<').find(|(at, _)| {
        let tag = &html[start + at + 1..];
        depth += i32::from(tag.starts_with(name))
            - i32::from(
                tag.strip_prefix('/')
                    .is_some_and(|tag| tag.starts_with(name)),
            );
        depth == 0
    })?;
    Some(start..start + end + html[start + end..].find('>')? + 1)
}

/// The text, with the options of a poll below it.
fn content(status: &Value, shows_quote: bool) -> Text {
    let mut html = string(&status["content"]).to_owned();
    if let Some(range) = quote_fallback(&html).filter(|_| shows_quote) {
        html.replace_range(range, "");
    }
    for option in array(&status["poll"]["options"]).iter().take(MAX_ENTRIES) {
        html.push_str("<p>○ ");
        push_escaped(&mut html, string(&option["title"]));
        html.push_str(&format!(" ({})</p>", number(&option["votes_count"])));
    }
    Text::Html(html)
}

fn media(attachment: &Value) -> Option<Media> {
    let kind = match string(&attachment["type"]) {
        "video" | "gifv" => "video",
        "audio" => "audio",
        _ => "image",
    };
    Some(Media {
        url: optional(&attachment["url"]).or_else(|| optional(&attachment["remote_url"]))?,
        kind,
        alt: string(&attachment["description"]).to_owned(),
        pixels: pixels(&attachment["meta"]["original"]),
        poster: optional(&attachment["preview_url"])
            .filter(|url| kind == "video" && attachment["url"] != *url),
    })
}

fn preview(card: &Value) -> Option<LinkPreview> {
    Some(LinkPreview {
        url: optional(&card["url"])?,
        title: optional(&card["title"])?,
        description: string(&card["description"]).to_owned(),
        image: optional(&card["image"]),
    })
}
