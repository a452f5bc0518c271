//! The view model for a post.

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    sync::LazyLock,
};

use askama::{Template, filters::Safe};
use ourspace_node::blog::articles::typeset;
use ourspace_node::{
    api::Snapshot,
    communities::of_audience,
    foreign::{CopyState, CopyView},
    people::starter_pack::StarterPack,
    publishing::events,
    reading::read::ReadError,
    sync::{
        notices::Echo,
        webfeeds::{CARD, CHAPTERS, Card, Chapter},
    },
};
use ourspace_protocol::{
    account::Account,
    event::Attendance,
    feed::{
        markdown,
        model::{Item, ItemId, Kind, Target},
        text::push_escaped,
    },
    time::rfc3339,
};
use ourspace_text::direction;

use super::emoji::with_emoji;
use super::{
    Person, View, cached,
    community::Within,
    extras::{Controls, Teaser},
    linked::linked,
    media::{Media, Shape, time},
};
use crate::{assets, i18n::Locale};

use ourspace_node::people::friends::Audience;

/// The start of an inline image in rendered Markdown.
const PICTURE: &str = "<img src=\"media/";

/// A post, with its buttons.
#[derive(Clone, Debug, Template)]
#[template(path = "post.html")]
pub(crate) struct Post {
    pub(crate) words: Locale,
    pub(crate) joint: Joint,
    pub(crate) id: ItemId,
    pub(crate) author: Person,
    pub(crate) body: Body,
    /// The parent post, or a missing repost or quote target, with its label's message key.
    pub(crate) answers: Option<(&'static str, Named)>,
    /// The reposter, if the post is shown as a repost.
    pub(crate) by: Option<Person>,
    /// The quoted post.
    pub(crate) quoted: Option<Box<Quoted>>,
    pub(crate) echo: Echo,
    /// The user wrote it.
    pub(crate) own: bool,
    pub(crate) bookmarked: bool,
    /// The message key that says what of the user's no other node has yet.
    pub(crate) waits: Option<&'static str>,
    /// The name of its audience, if it is encrypted.
    pub(crate) audience: Option<String>,
    pub(crate) community: Option<Within>,
    /// Whether the thread's author has yet to pass it on.
    pub(crate) awaits_relay: bool,
    /// The message key for the audience of another network's post, unless it is public.
    pub(crate) restricted: Option<&'static str>,
    pub(crate) copies: Vec<CopyView>,
    pub(crate) controls: Controls,
}

/// How a post relates to the one above it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Joint {
    None,
    /// They are in the same thread.
    Thread,
    /// It replies to that one.
    Reply,
}

/// A post's content.
#[derive(Clone, Debug)]
pub(crate) struct Body {
    pub(crate) date: String,
    pub(crate) ago: String,
    pub(crate) edited: bool,
    pub(crate) title: Option<String>,
    /// Sanitized HTML.
    pub(crate) html: String,
    pub(crate) language: Option<String>,
    pub(crate) warning: Option<String>,
    pub(crate) media: Vec<Media>,
    /// Start time and title of each audio or video chapter.
    pub(crate) chapters: Vec<(String, String)>,
    /// What a linked page is, and its picture.
    pub(crate) card: Option<(Card, Option<Media>)>,
    /// Whether missing media waits because the author is reached only through a limited relay.
    pub(crate) relayed: bool,
    /// The original location of an imported post.
    pub(crate) origin: Option<String>,
    /// The card that stands for an article.
    pub(crate) teaser: Option<Teaser>,
}

/// A labeled link.
#[derive(Clone, Debug)]
pub(crate) struct Named {
    pub(crate) name: String,
    pub(crate) href: String,
    /// The target's first words; empty if it is not stored.
    pub(crate) excerpt: String,
}

/// Maximum bytes of HTML that a timeline shows in full.
const LONG: usize = 8_000;

/// A quoted post.
#[derive(Clone, Debug)]
pub(crate) struct Quoted {
    pub(crate) author: Person,
    pub(crate) href: String,
    pub(crate) body: Body,
}

impl Post {
    /// The author's address and the post's `ACCOUNT/ID`, which need no escaping. Reuse them:
    /// formatting an address costs a hash.
    fn names(&self) -> (Safe<String>, Safe<String>) {
        let account = self.author.account.to_string();
        let named = format!("{account}/{}", self.id);
        (Safe(account), Safe(named))
    }

    /// A fingerprint of the post's appearance, excluding its relative time: a hash of the content,
    /// a dot, and a hash that also covers the buttons, which a page can replace separately.
    fn state(&self) -> Safe<String> {
        let mut hasher = DefaultHasher::new();
        let quoted = self.quoted.iter().map(|quoted| &quoted.body);
        for body in quoted.chain([&self.body]) {
            (&body.html, &body.title, &body.warning).hash(&mut hasher);
            body.teaser
                .as_ref()
                .map(|one| (&one.text, one.cover.is_some()))
                .hash(&mut hasher);
            body.media
                .iter()
                .for_each(|one| (one.here(), !one.here() && body.relayed).hash(&mut hasher));
        }
        (&self.author.name, &self.author.face).hash(&mut hasher);
        (self.waits, self.awaits_relay, &self.audience, &self.copies).hash(&mut hasher);
        let answers = self.answers.as_ref();
        answers
            .map(|(_, to)| (&to.name, &to.excerpt))
            .hash(&mut hasher);
        // Until the results show, new votes must not reset the user's selection.
        let results = self
            .controls
            .poll
            .as_ref()
            .filter(|poll| self.own || poll.ended || poll.own_vote.is_some());
        (results, self.controls.limit).hash(&mut hasher);
        (&self.controls.event, self.controls.guests, &self.community).hash(&mut hasher);
        let said = hasher.finish();
        (
            self.bookmarked,
            self.controls.pinned,
            self.controls.on_website,
            self.controls.may_reply,
        )
            .hash(&mut hasher);
        let echo = &self.echo;
        let own = (echo.own_like.is_some(), echo.own_repost.is_some());
        (echo.replies, echo.passed_on, echo.likes, own).hash(&mut hasher);
        Safe(format!("{said:x}.{:x}", hasher.finish()))
    }

    fn icons() -> Safe<&'static str> {
        static URL: LazyLock<String> = LazyLock::new(|| format!("{}/icons.svg", assets::folder()));
        Safe(&URL)
    }
}

impl Body {
    /// Whether a timeline truncates the text.
    pub(crate) fn is_long(&self) -> bool {
        self.html.len() > LONG
    }

    pub(crate) fn pictures(&self) -> Vec<&Media> {
        let all = self.media.iter();
        all.filter(|one| one.shape() == Shape::Picture).collect()
    }

    pub(crate) fn others(&self) -> Vec<&Media> {
        let all = self.media.iter();
        all.filter(|one| one.shape() != Shape::Picture).collect()
    }
}

impl View<'_> {
    /// Builds a post's view model with its context. A repost is shown as the original post, if that
    /// is stored.
    pub(crate) fn post(&self, account: Account, item: &Item) -> Result<Post, ReadError> {
        if let Some((whose, passed)) = self.snapshot.reposted(item)? {
            let mut post = self.post(whose, &passed)?;
            post.by = Some(self.person(account)?);
            return Ok(post);
        }
        let quoted = self.quoted(item)?;
        let about = match item.kind {
            Kind::Reply => Some("answers"),
            Kind::Repost if quoted.is_none() => Some("passes-on"),
            Kind::Quote if quoted.is_none() => Some("quotes"),
            _ => None,
        };
        let about = about.zip(target(item));
        let about = about.map(|(how, target)| Ok::<_, ReadError>((how, self.named(target)?)));
        let echo = self.snapshot.reactions((account, item.id))?;
        let community = self.within(account, item.id)?;
        let mut controls = self.controls(account, item)?;
        controls.shut_out = community.as_ref().and_then(|within| within.shut_out);
        controls.may_reply &= controls.shut_out.is_none();
        Ok(Post {
            words: self.words,
            joint: Joint::None,
            id: item.id,
            author: self.person(account)?,
            body: self.brief(account, item, events::own_text(item))?,
            answers: about.transpose()?,
            by: None,
            quoted,
            echo,
            own: self.snapshot.is_own(account)?,
            restricted: Snapshot::restriction(account, item).map(|audience| {
                if audience == "followers" {
                    "audience-followers"
                } else {
                    "audience-mentioned"
                }
            }),
            copies: self.snapshot.copies(account, item.id)?,
            bookmarked: self.snapshot.is_bookmarked(account, item.id)?,
            waits: self.delivery_mark(account, item, &echo, &controls)?,
            controls,
            community,
            audience: self.audience(account, item.id)?,
            awaits_relay: self.snapshot.awaits_relay(account, item.id)?,
        })
    }

    /// The name of an item's audience, if it is encrypted.
    pub(crate) fn audience(
        &self,
        account: Account,
        id: ItemId,
    ) -> Result<Option<String>, ReadError> {
        Ok(self
            .snapshot
            .audience(account, id)?
            .filter(|audience| of_audience(audience.label()).is_none())
            .map(|audience| match audience {
                Audience::Friends => self.words.t("friends"),
                Audience::Group(name) => name.unwrap_or_else(|| self.words.t("audience-some")),
            }))
    }

    /// The content of a post in a timeline: a card for an article, or else with this text.
    fn brief(&self, account: Account, item: &Item, text: &str) -> Result<Body, ReadError> {
        match self.teaser(account, item)? {
            None if text.len() == item.text.len() => self.body(account, item),
            None => self.body(
                account,
                &Item {
                    text: text.to_owned(),
                    ..item.clone()
                },
            ),
            teaser => Ok(Body {
                teaser,
                media: Vec::new(),
                ..self.body_with(account, item, "")?
            }),
        }
    }

    /// Builds the content of one version of a post.
    pub(crate) fn body(&self, account: Account, item: &Item) -> Result<Body, ReadError> {
        let html = match StarterPack::of(account, item) {
            Some(pack) => {
                let description = Item {
                    text: pack.description.clone(),
                    ..item.clone()
                };
                html(account, &description) + &self.starter_pack(&pack)?
            }
            None => html(account, item) + &self.shared_feed(account, item)?,
        };
        self.body_with(account, item, &html)
    }

    pub(super) fn body_with(
        &self,
        account: Account,
        item: &Item,
        html: &str,
    ) -> Result<Body, ReadError> {
        let name = |account| {
            self.person(account)
                .map_or_else(|_| account.short(), |one| one.name)
        };
        let card = item.more.get(CARD).and_then(|text| Card::read(text));
        let of_card = card.as_ref().and_then(|card| card.picture.as_deref());
        let mut media = Vec::new();
        let mut card_picture = None;
        for attachment in &item.attachments {
            let one = Media::new(self.snapshot, account, attachment)?;
            if of_card == Some(&attachment.file.path) {
                card_picture = Some(one).filter(Media::here);
                continue;
            }
            // Do not repeat inline images below the text.
            if !html.contains(&one.url) {
                media.push(one);
            }
        }
        let origin = item.origin.clone();
        Ok(Body {
            date: rfc3339(item.date),
            ago: self.words.ago(item.date, self.now),
            edited: item.edits > 0,
            title: item.title.clone(),
            html: direction::for_html(linked(html, !item.labels.mentions.is_empty(), name)),
            language: item.labels.language.clone(),
            warning: item.labels.warning.clone(),
            media,
            chapters: chapters(item),
            teaser: None,
            card: card.map(|card| (card, card_picture)),
            relayed: self.relayed.contains(&account),
            origin: origin.filter(|url| url.starts_with("https://") || url.starts_with("http://")),
        })
    }

    /// A link to a target: a post, labeled with its author, or a web page.
    fn named(&self, target: &Target) -> Result<Named, ReadError> {
        cached(&self.targets, target.clone(), || self.load_named(target))
    }

    fn load_named(&self, target: &Target) -> Result<Named, ReadError> {
        Ok(match target {
            Target::Item(account, id) => {
                let known = self.snapshot.item(*account, *id)?;
                // Show no excerpt of a hidden post or one with a content warning.
                let shown = |item: &Item| {
                    Ok::<_, ReadError>(
                        item.labels.warning.is_none() && !self.snapshot.hides(*account, item)?,
                    )
                };
                let known = match known {
                    Some(item) if shown(&item)? => Some(item),
                    _ => None,
                };
                Named {
                    name: self.person(*account)?.name,
                    href: format!("/at/{account}/{id}"),
                    excerpt: known.map_or_else(String::new, |item| self.excerpt(&item)),
                }
            }
            Target::Url(url) => Named {
                name: url.clone(),
                href: url.clone(),
                excerpt: String::new(),
            },
        })
    }

    fn quoted(&self, item: &Item) -> Result<Option<Box<Quoted>>, ReadError> {
        let (Kind::Quote | Kind::Repost, Some(Target::Item(account, id))) =
            (item.kind, target(item))
        else {
            return Ok(None);
        };
        let Some(quoted) = self.snapshot.item(*account, *id)? else {
            return Ok(None);
        };
        if self.snapshot.hides(*account, &quoted)? {
            return Ok(None);
        }
        Ok(Some(Box::new(Quoted {
            author: self.person(*account)?,
            href: format!("/at/{account}/{id}"),
            body: self.brief(*account, &quoted, &quoted.text)?,
        })))
    }
}

fn chapters(item: &Item) -> Vec<(String, String)> {
    let all = item.more.get(CHAPTERS).map(|text| Chapter::read(text));
    let all = all.unwrap_or_default().into_iter();
    all.map(|one| (time(one.start as u64), one.title)).collect()
}

fn target(item: &Item) -> Option<&Target> {
    item.about.as_ref().map(|about| &about.target)
}

/// Renders the text, pointing images and links at app URLs. Text for an unknown renderer version is
/// shown verbatim.
pub(super) fn html(account: Account, item: &Item) -> String {
    if item.renderer > ourspace_protocol::feed::model::RENDERER {
        let mut out = "<pre>".to_owned();
        push_escaped(&mut out, &item.text);
        out.push_str("</pre>");
        return out;
    }
    with_emoji(
        account,
        item,
        with_app_urls(account, &typeset(markdown::content_html(item))),
    )
}

pub(super) fn with_app_urls(account: Account, html: &str) -> String {
    let html = html.replace("href=\"ourspace:", "href=\"/at/");
    match html.contains(PICTURE) {
        true => html.replace(PICTURE, &format!("<img src=\"/media/{account}/")),
        false => html,
    }
}
