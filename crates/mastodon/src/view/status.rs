//! Posts and direct messages as statuses.

use ourspace_node::{
    api::{Entity, Muted, Snapshot, settings::MESSAGE_PARTS},
    foreign::plain_text,
    messages::MessageView,
    publishing::polls,
    sync::webfeeds::{CARD, Card},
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

use super::{View, escaped, link};
use crate::{
    call::Status,
    entities::{
        self, Dimensions, MediaAttachment, MediaMeta, Poll, PollOption, PreviewCard, Rendition,
        StatusTag, Visibility,
    },
    error::Result,
};

/// The reaction that a favourite of a message sends.
pub(crate) const STAR: &str = "⭐";
const PREVIEW_WIDTH: u32 = 600;

fn rendition(file: &File, millis: Option<u64>) -> Rendition {
    Rendition {
        dimensions: file.pixels.map(|(width, height)| Dimensions {
            width,
            height,
            size: format!("{width}x{height}"),
            aspect: f64::from(width) / f64::from(height.max(1)),
        }),
        duration: millis.map(|millis| millis as f64 / 1e3),
    }
}

impl View<'_> {
    pub(crate) fn status(&self, status: &Status) -> Result<entities::Status> {
        match status {
            Status::Post(account, item) => self.post(*account, item),
            Status::Message(with, message) => self.message(*with, message),
        }
    }

    /// A post by its ID; `None` if it is missing or private.
    pub(crate) fn stored(&self, account: Account, id: ItemId) -> Result<Option<entities::Status>> {
        self.snapshot
            .item(account, id)?
            .filter(|item| item.kind.is_post())
            .map(|item| self.post(account, &item))
            .transpose()
    }

    pub(crate) fn post_number(&self, account: Account, item: &Item) -> Result<i64> {
        self.number(Entity::Post(account, item.id), item.date, false)
    }

    /// The fields that every status has.
    fn outline(&self, id: i64, author: Account, date: String) -> Result<entities::Status> {
        let account = self.account(author)?;
        let url = format!("{}/@{}/{id}", self.call.base, account.username);
        Ok(entities::Status {
            id: id.to_string(),
            uri: url.clone(),
            url,
            account,
            created_at: date,
            ..entities::Status::default()
        })
    }

    pub(crate) fn post(&self, account: Account, item: &Item) -> Result<entities::Status> {
        let snapshot = &self.snapshot;
        let id = self.post_number(account, item)?;
        let mut status = self.outline(id, account, rfc3339(item.date))?;
        if let Some((author, original)) = snapshot.reposted(item)?
            && let Some(reblog) = self.stored(author, original.id)?
        {
            return Ok(entities::Status {
                reblogged: reblog.reblogged,
                favourited: reblog.favourited,
                bookmarked: reblog.bookmarked,
                reblog: Some(Box::new(reblog)),
                ..status
            });
        }
        if is_private(snapshot, account, item)? {
            status.visibility = Visibility::Private;
        } else if snapshot.community_of((account, item.id))?.is_none()
            && let Some(page) = snapshot
                .web_links(account)?
                .post(item)
                .or(item.origin.clone())
                .filter(|url| url.starts_with("http"))
        {
            status.url = page;
        }
        let mut mentioned = item.labels.mentions.clone();
        let mut root = (account, item.id);
        if let (Kind::Reply, Some(&Target::Item(author, parent))) =
            (item.kind, item.about.as_ref().map(|about| &about.target))
        {
            root = snapshot.thread_root(account, item.id)?;
            mentioned.extend(
                Some(author).filter(|author| *author != account && !mentioned.contains(author)),
            );
            if let Some(parent) = snapshot.item(author, parent)? {
                status.in_reply_to_id = Some(self.post_number(author, &parent)?.to_string());
                status.in_reply_to_account_id = Some(self.id(Entity::Account(author))?);
            }
        }
        let mentions = mentioned.into_iter().map(|one| self.mention(one));
        let reactions = snapshot.reactions((account, item.id))?;
        let card = item.more.get(CARD).and_then(|text| Card::read(text));
        Ok(entities::Status {
            mentions: mentions.collect::<Result<_>>()?,
            media_attachments: self.attachments(id, account, item, card.as_ref())?,
            card: card.map(|card| self.card(account, card)).transpose()?,
            content: self.content(account, item)?,
            spoiler_text: item.labels.warning.clone().unwrap_or_default(),
            sensitive: item.labels.warning.is_some(),
            language: item.labels.language.clone(),
            edited_at: (item.edits > 0).then(|| rfc3339(item.written())),
            tags: item.labels.tags.iter().map(|tag| self.tag(tag)).collect(),
            poll: self.poll(account, item)?,
            replies_count: reactions.replies,
            reblogs_count: reactions.passed_on,
            favourites_count: reactions.likes,
            favourited: reactions.own_like.is_some(),
            reblogged: reactions.own_repost.is_some(),
            bookmarked: snapshot.is_bookmarked(account, item.id)?,
            muted: snapshot.has_mute(&Muted::Thread(root.0, root.1)),
            pinned: account == self.call.node.account() && snapshot.is_pinned(account, item.id)?,
            ..status
        })
    }

    pub(crate) fn tag(&self, name: &str) -> StatusTag {
        let name = name.to_lowercase();
        let encoded = String::from_iter(url::form_urlencoded::byte_serialize(name.as_bytes()));
        StatusTag {
            name,
            url: format!("{}/tags/{encoded}", self.call.base),
        }
    }

    fn name(&self, account: Account) -> String {
        let name = self.read_account(account, |one| one.display_name.clone());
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

    /// The attachments, without the card's image. An ID is that of the status, and two digits.
    fn attachments(
        &self,
        id: i64,
        account: Account,
        item: &Item,
        card: Option<&Card>,
    ) -> Result<Vec<MediaAttachment>> {
        let url = |file: &File| self.call.file_url(&format!("{account}/{}", file.path));
        let picture = card.and_then(|card| card.picture.as_deref());
        let mut all = Vec::new();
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
            all.push(MediaAttachment {
                preview_url: small
                    .mime
                    .starts_with("image/")
                    .then(|| url(small))
                    .transpose()?,
                meta: MediaMeta {
                    original: Some(rendition(file, one.duration)),
                    small: Some(rendition(small, None)),
                },
                ..MediaAttachment::new(format!("{id}{at:02}"), &file.mime, url(file)?, &one.alt)
            });
        }
        Ok(all)
    }

    fn card(&self, account: Account, card: Card) -> Result<PreviewCard> {
        let url = |path| self.call.file_url(&format!("{account}/{path}"));
        Ok(PreviewCard {
            kind: "link",
            url: card.url,
            title: card.title,
            description: card.description,
            image: card.picture.map(url).transpose()?,
            ..PreviewCard::default()
        })
    }

    /// A poll has the ID of its status.
    pub(crate) fn poll(&self, account: Account, item: &Item) -> Result<Option<Poll>> {
        let Some(poll) = self.snapshot.poll(account, item)? else {
            return Ok(None);
        };
        let options = poll.options.into_iter().map(|one| PollOption {
            title: one.title,
            votes_count: one.votes,
        });
        Ok(Some(Poll {
            id: self.post_number(account, item)?.to_string(),
            expires_at: poll.ends,
            expired: poll.ended,
            multiple: false,
            votes_count: poll.votes,
            voters_count: poll.votes,
            voted: poll.own_vote.is_some() || account == self.call.node.account(),
            own_votes: Vec::from_iter(poll.own_vote.map(|choice| choice - 1)),
            options: options.collect(),
            emojis: [],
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

    pub(crate) fn message(
        &self,
        other: Account,
        message: &MessageView,
    ) -> Result<entities::Status> {
        let id = self.message_number(other, message, false)?;
        let own = self.call.node.account();
        let (from, to) = if message.extras.outgoing {
            (own, other)
        } else {
            (other, own)
        };
        let status = self.outline(id, from, message.date.clone())?;
        let parts = self.earlier_parts(other, message)?;
        let files = parts
            .iter()
            .chain([message])
            .filter(|one| one.file.is_some());
        let attachments = files.enumerate().map(|(at, one)| {
            let url = self.call.file_url(&format!("{other}/message/{}", one.id))?;
            let mime = frontend::media_type(&one.text);
            Ok(MediaAttachment::new(format!("{id}{at:02}"), mime, url, ""))
        });
        let reactors = Vec::from_iter(message.extras.reactions.iter().flat_map(|one| &one.from));
        Ok(entities::Status {
            media_attachments: attachments.collect::<Result<_>>()?,
            visibility: Visibility::Direct,
            content: compact(&note_html(&plain_text::to_markdown(&message.text))),
            mentions: vec![self.mention(to)?],
            favourites_count: reactors.len() as u64,
            favourited: reactors.contains(&&own),
            edited_at: message.extras.edited.then(|| message.date.clone()),
            ..status
        })
    }
}

/// Removes the newlines after paragraphs and line breaks, which some apps show.
fn compact(html: &str) -> String {
    html.replace("</p>\n", "</p>")
        .replace("<br />\n", "<br />")
        .replace("<br>\n", "<br>")
}

/// Whether only some people can read an item. Anyone with a public community's ID can read its items.
pub(crate) fn is_private(snapshot: &Snapshot<'_>, account: Account, item: &Item) -> Result<bool> {
    Ok(Snapshot::restriction(account, item).is_some()
        || snapshot.audience(account, item.id)?.is_some()
            && snapshot
                .community_of((account, item.id))?
                .is_none_or(|one| one.private))
}
