//! Posts and direct messages as statuses.

use ourspace_node::{
    api::{Entity, Muted, Snapshot, settings::MESSAGE_PARTS},
    messages::MessageView,
    plain_text, polls,
    webfeeds::{CARD, Card},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        markdown::note_html,
        model::{Attachment, File, Item, ItemId, Kind, Target},
    },
    time::{parse_rfc3339, rfc3339},
};
use ourspace_web::frontend;
use serde_json::{Value, json};

use super::{View, escaped, link, with};
use crate::{call::Status, error::Result};

/// The reaction that a favourite of a message sends.
pub(crate) const STAR: &str = "⭐";
const PREVIEW_WIDTH: u32 = 600;

fn blank() -> Value {
    json!({
        "content": "", "spoiler_text": "", "sensitive": false, "visibility": "public", "language": null, "edited_at": null,
        "in_reply_to_id": null, "in_reply_to_account_id": null, "reblog": null, "poll": null, "card": null,
        "media_attachments": [], "mentions": [], "tags": [], "emojis": [], "filtered": [],
        "replies_count": 0, "reblogs_count": 0, "favourites_count": 0,
        "favourited": false, "reblogged": false, "bookmarked": false, "muted": false, "pinned": false,
    })
}

pub(crate) fn attachment(id: &str, mime: &str, url: &str, description: &str) -> Value {
    json!({
        "id": id, "type": mime.split('/').next().filter(|kind| matches!(*kind, "image" | "video" | "audio")).unwrap_or("unknown"),
        "url": url, "preview_url": url, "remote_url": null, "blurhash": null, "meta": {},
        "description": Some(description).filter(|text| !text.is_empty()),
    })
}

fn dimensions(file: &File) -> Value {
    file.pixels.map_or(json!({}), |(width, height)| json!({ "width": width, "height": height, "size": format!("{width}x{height}"), "aspect": f64::from(width) / f64::from(height.max(1)) }))
}

impl View<'_> {
    pub(crate) fn status(&self, status: &Status) -> Result<Value> {
        match status {
            Status::Post(account, item) => self.post(*account, item),
            Status::Message(with, message) => self.message(*with, message),
        }
    }

    /// A post by its ID; null if it is missing or private.
    pub(crate) fn stored(&self, (account, id): (Account, ItemId)) -> Result<Value> {
        self.snapshot
            .item(account, id)?
            .filter(|item| item.kind.is_post())
            .map_or(Ok(Value::Null), |item| self.post(account, &item))
    }

    pub(crate) fn post_number(&self, account: Account, item: &Item) -> Result<i64> {
        self.number(Entity::Post(account, item.id), item.date, false)
    }

    /// The fields that every status has.
    fn outline(&self, id: i64, author: Account, date: &str) -> Result<Value> {
        let mut status = blank();
        status["account"] = self.account(author)?;
        let url = format!(
            "{}/@{}/{id}",
            self.call.base,
            status["account"]["username"].as_str().unwrap_or_default()
        );
        Ok(with(
            status,
            json!({ "id": id.to_string(), "created_at": date, "uri": url, "url": url }),
        ))
    }

    pub(crate) fn post(&self, account: Account, item: &Item) -> Result<Value> {
        let (snapshot, id) = (&self.snapshot, self.post_number(account, item)?);
        let mut status = self.outline(id, account, &rfc3339(item.date))?;
        if let Some((author, original)) = snapshot.reposted(item)?
            && let reblog @ Value::Object(_) = self.stored((author, original.id))?
        {
            for field in ["reblogged", "favourited", "bookmarked"] {
                status[field] = reblog[field].clone();
            }
            status["reblog"] = reblog;
            return Ok(status);
        }
        if snapshot.audience(account, item.id)?.is_some()
            || Snapshot::restriction(account, item).is_some()
        {
            status["visibility"] = "private".into();
        } else if let Some(page) = snapshot
            .web_links(account)?
            .post(item)
            .or(item.origin.clone())
            .filter(|url| url.starts_with("http"))
        {
            status["url"] = page.into();
        }
        let (mut mentioned, mut root) = (item.labels.mentions.clone(), (account, item.id));
        if let (Kind::Reply, Some(&Target::Item(author, parent))) =
            (item.kind, item.about.as_ref().map(|about| &about.target))
        {
            root = snapshot.thread_root(account, item.id)?;
            mentioned.extend(
                Some(author).filter(|author| *author != account && !mentioned.contains(author)),
            );
            if let Some(parent) = snapshot.item(author, parent)? {
                status["in_reply_to_id"] = self.post_number(author, &parent)?.to_string().into();
                status["in_reply_to_account_id"] = self.id(Entity::Account(author))?.into();
            }
        }
        status["mentions"] = mentioned
            .into_iter()
            .map(|one| self.mention(one))
            .collect::<Result<_>>()?;
        let (reactions, warning) = (
            snapshot.reactions((account, item.id))?,
            item.labels.warning.as_deref(),
        );
        Ok(with(
            with(status, self.files(id, account, item)?),
            json!({
                "content": self.content(account, item)?, "spoiler_text": warning.unwrap_or_default(), "sensitive": warning.is_some(),
                "language": item.labels.language, "edited_at": (item.edits > 0).then(|| rfc3339(item.written())),
                "tags": Vec::from_iter(item.labels.tags.iter().map(|tag| self.tag(tag))), "poll": self.poll(account, item)?,
                "replies_count": reactions.replies, "reblogs_count": reactions.passed_on, "favourites_count": reactions.likes,
                "favourited": reactions.own_like.is_some(), "reblogged": reactions.own_repost.is_some(),
                "bookmarked": snapshot.is_bookmarked(account, item.id)?, "muted": snapshot.has_mute(&Muted::Thread(root.0, root.1)),
                "pinned": account == self.call.node.account() && snapshot.is_pinned(account, item.id)?,
            }),
        ))
    }

    pub(crate) fn tag(&self, name: &str) -> Value {
        let name = name.to_lowercase();
        json!({ "name": name, "url": format!("{}/tags/{}", self.call.base, String::from_iter(url::form_urlencoded::byte_serialize(name.as_bytes()))) })
    }

    fn name(&self, account: Account) -> String {
        let name = self.read_account(account, |one| {
            one["display_name"].as_str().unwrap_or_default().to_owned()
        });
        name.ok()
            .filter(|name| !name.is_empty())
            .unwrap_or_else(|| account.short())
    }

    fn text(&self, account: Account, item: &Item) -> String {
        let question = Item {
            text: polls::question(item).to_owned(),
            ..item.clone()
        };
        let html = frontend::text_html(account, &question, |one| {
            if item.labels.mentions.contains(&one) {
                self.name(one)
            } else {
                one.short()
            }
        })
        .replace(
            "href=\"/search?q=%23",
            &format!(
                "class=\"mention hashtag\" rel=\"tag\" href=\"{}/tags/",
                self.call.base
            ),
        )
        .replace(
            "href=\"/at/",
            &format!("class=\"u-url mention\" href=\"{}/@", self.call.base),
        );
        // Inline images are attachments, too.
        let mut parts = html.split("<img ");
        let title = item
            .title
            .as_ref()
            .map(|title| format!("<p><strong>{}</strong></p>", escaped(title)));
        compact(&String::from_iter(
            title
                .as_deref()
                .into_iter()
                .chain(parts.next())
                .chain(parts.filter_map(|part| Some(part.split_once('>')?.1))),
        ))
    }

    /// The text, and what it quotes. Mastodon 4.2 has no field for that.
    fn content(&self, account: Account, item: &Item) -> Result<String> {
        let about = match item.about.as_ref().map(|about| &about.target) {
            Some(Target::Url(url)) => format!("<p>RE: {}</p>", link(url)),
            Some(target @ &Target::Item(author, id)) if item.kind != Kind::Reply => {
                match self.snapshot.item(author, id)? {
                    Some(quoted) if !self.snapshot.hides(author, &quoted)? => {
                        let text = quoted
                            .labels
                            .warning
                            .as_deref()
                            .map_or_else(|| self.text(author, &quoted), escaped);
                        format!(
                            "<p>RE: <a href=\"{}/@{author}/{}\">{}</a></p><blockquote>{text}</blockquote>",
                            self.call.base,
                            self.post_number(author, &quoted)?,
                            escaped(&self.name(author))
                        )
                    }
                    _ => format!("<p>RE: {}</p>", link(&target.to_string())),
                }
            }
            _ => String::new(),
        };
        Ok(self.text(account, item) + &about)
    }

    /// The attachments and the link card. An attachment's ID is that of its status, and two digits.
    fn files(&self, id: i64, account: Account, item: &Item) -> Result<Value> {
        let url = |path: &str| self.call.file_url(&format!("{account}/{path}"));
        let (card, mut all) = (
            item.more.get(CARD).and_then(|text| Card::read(text)),
            Vec::new(),
        );
        let picture = card.as_ref().and_then(|card| card.picture.as_deref());
        for (at, one @ Attachment { file, .. }) in item
            .attachments
            .iter()
            .enumerate()
            .filter(|(_, one)| picture != Some(&one.file.path))
        {
            let small = one
                .variants
                .iter()
                .find(|size| size.pixels.is_some_and(|(width, _)| width >= PREVIEW_WIDTH))
                .or(one.poster.as_ref())
                .unwrap_or(file);
            let original = with(
                dimensions(file),
                json!(
                    one.duration
                        .map(|millis| json!({ "duration": millis as f64 / 1e3 }))
                ),
            );
            all.push(with(attachment(&format!("{id}{at:02}"), &file.mime, &url(&file.path)?, &one.alt), json!({ "preview_url": url(&small.path)?, "meta": { "original": original, "small": dimensions(small) } })));
        }
        let image = picture.map(url).transpose()?;
        Ok(
            json!({ "media_attachments": all, "card": card.map(|card| json!({
            "type": "link", "url": card.url, "title": card.title, "description": card.description, "image": image, "width": 0, "height": 0,
            "author_name": "", "author_url": "", "provider_name": "", "provider_url": "", "html": "", "embed_url": "", "blurhash": null,
        })) }),
        )
    }

    /// A poll has the ID of its status.
    pub(crate) fn poll(&self, account: Account, item: &Item) -> Result<Value> {
        let Some(poll) = self.snapshot.poll(account, item)? else {
            return Ok(Value::Null);
        };
        Ok(json!({
            "id": self.post_number(account, item)?.to_string(), "expires_at": poll.ends, "expired": poll.ended, "multiple": false,
            "votes_count": poll.votes, "voters_count": poll.votes, "emojis": [],
            "voted": poll.own_vote.is_some() || account == self.call.node.account(),
            "own_votes": Vec::from_iter(poll.own_vote.map(|choice| choice - 1)),
            "options": Vec::from_iter(poll.options.iter().map(|one| json!({ "title": one.title, "votes_count": one.votes }))),
        }))
    }

    pub(crate) fn message_number(
        &self,
        with: Account,
        message: &MessageView,
        is_live: bool,
    ) -> Result<i64> {
        self.number(
            Entity::Message(with, message.id.clone()),
            parse_rfc3339(&message.date).unwrap_or(0),
            is_live,
        )
    }

    /// The files that an app sent with a message, each of which is a message of its own.
    pub(crate) fn earlier_parts(
        &self,
        with: Account,
        message: &MessageView,
    ) -> Result<Vec<MessageView>> {
        let mut parts = Vec::new();
        for mut ids in self.snapshot.setting(&MESSAGE_PARTS)? {
            if ids.pop().is_some_and(|last| last == message.id) {
                for id in ids {
                    parts.extend(self.snapshot.direct_message(with, &id)?);
                }
            }
        }
        Ok(parts)
    }

    pub(crate) fn message(&self, other: Account, message: &MessageView) -> Result<Value> {
        let (id, own) = (
            self.message_number(other, message, false)?,
            self.call.node.account(),
        );
        let (from, to) = if message.extras.outgoing {
            (own, other)
        } else {
            (other, own)
        };
        let mut status = self.outline(id, from, &message.date)?;
        let parts = self.earlier_parts(other, message)?;
        let files = parts
            .iter()
            .chain([message])
            .filter(|one| one.file.is_some());
        status["media_attachments"] = files
            .enumerate()
            .map(|(at, one)| {
                let url = self.call.file_url(&format!("{other}/message/{}", one.id))?;
                Ok(attachment(
                    &format!("{id}{at:02}"),
                    frontend::media_type(&one.text),
                    &url,
                    "",
                ))
            })
            .collect::<Result<_>>()?;
        let reactors = Vec::from_iter(message.extras.reactions.iter().flat_map(|one| &one.from));
        Ok(with(
            status,
            json!({
                "visibility": "direct", "content": compact(&note_html(&plain_text::to_markdown(&message.text))), "mentions": [self.mention(to)?],
                "favourites_count": reactors.len(), "favourited": reactors.contains(&&own), "edited_at": message.extras.edited.then_some(&message.date),
            }),
        ))
    }
}

/// Removes the newlines after paragraphs and line breaks, which some apps show.
fn compact(html: &str) -> String {
    html.replace("</p>\n", "</p>")
        .replace("<br />\n", "<br />")
        .replace("<br>\n", "<br>")
}
