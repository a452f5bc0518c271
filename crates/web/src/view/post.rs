//! The view model for a post.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use askama::Template;
use ourspace_node::{
    notices::Echo,
    read::ReadError,
    replication_status::UNDER_WAY,
    starter_pack::StarterPack,
    webfeeds::{CARD, CHAPTERS, Card, Chapter},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        markdown,
        model::{Item, ItemId, Kind, Target},
        text::push_escaped,
    },
    time::{Millis, rfc3339},
};

use super::{
    Person, View,
    linked::{ADDRESS, linked},
    media::{Media, Shape, time},
};
use crate::{assets, i18n::Locale};

use ourspace_node::friends::Audience;

/// Before the path of a picture in a text that was made from Markdown.
const PICTURE: &str = "<img src=\"media/";

/// Characters of an answered post that are shown.
const EXCERPT: usize = 90;

/// A post, with its buttons.
#[derive(Clone, Debug, Template)]
#[template(path = "post.html")]
pub(crate) struct Post {
    pub(crate) words: Locale,
    pub(crate) joint: Joint,
    pub(crate) id: ItemId,
    pub(crate) author: Person,
    pub(crate) body: Body,
    /// What it answers, or is about and is not here: after the key of the words that say so.
    pub(crate) answers: Option<(&'static str, Named)>,
    /// Who passed it on, where it stands there for that.
    pub(crate) by: Option<Person>,
    /// What it quotes.
    pub(crate) quoted: Option<Box<Quoted>>,
    pub(crate) echo: Echo,
    pub(crate) mine: Mine,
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

/// What a post has to do with whoever looks.
#[derive(Clone, Debug)]
pub(crate) struct Mine {
    /// They wrote it.
    pub(crate) own: bool,
    /// They marked it to come back to.
    pub(crate) bookmarked: bool,
    /// Nobody else has it yet.
    pub(crate) waits: bool,
    /// The name of its audience, unless it is public.
    pub(crate) audience: Option<String>,
    /// Whether the thread's author has yet to pass it on.
    pub(crate) awaits_relay: bool,
}

/// When a post was written.
#[derive(Clone, Debug)]
pub(crate) struct Written {
    pub(crate) date: String,
    pub(crate) ago: String,
    pub(crate) edited: bool,
}

/// What is in a post.
#[derive(Clone, Debug)]
pub(crate) struct Body {
    pub(crate) written: Written,
    pub(crate) title: Option<String>,
    /// Harmless HTML.
    pub(crate) html: String,
    pub(crate) language: Option<String>,
    pub(crate) warning: Option<String>,
    pub(crate) media: Vec<Media>,
    /// When the parts of its sound or film begin, and what they are called.
    pub(crate) chapters: Vec<(String, String)>,
    /// What a linked page is, and its picture.
    pub(crate) card: Option<(Card, Option<Media>)>,
    /// Whether missing media waits because the author is reached only through a limited relay.
    pub(crate) relayed: bool,
    /// Where it stood before it came here.
    pub(crate) origin: Option<String>,
}

/// Something with a name and a place.
#[derive(Clone, Debug)]
pub(crate) struct Named {
    pub(crate) name: String,
    pub(crate) href: String,
    /// Its first words; empty where it is not here.
    pub(crate) excerpt: String,
}

/// Bytes of HTML that a timeline shows whole.
const LONG: usize = 8_000;

/// A post within another one.
#[derive(Clone, Debug)]
pub(crate) struct Quoted {
    pub(crate) author: Person,
    pub(crate) href: String,
    pub(crate) body: Body,
}

impl Post {
    /// Its name, as links and forms give it. An address takes a hash to write: once is enough.
    fn named(&self) -> String {
        format!("{}/{}", self.author.account, self.id)
    }

    /// What is different when the post looks different, but for how long ago it was: of what it says, a dot, and of
    /// its buttons too, which a page exchanges alone.
    fn state(&self) -> String {
        let mut hasher = DefaultHasher::new();
        let quoted = self.quoted.iter().map(|quoted| &quoted.body);
        for body in quoted.chain([&self.body]) {
            (&body.html, &body.title, &body.warning).hash(&mut hasher);
            body.media
                .iter()
                .for_each(|one| (one.here(), !one.here() && body.relayed).hash(&mut hasher));
        }
        (&self.author.name, &self.author.face).hash(&mut hasher);
        (self.mine.waits, self.mine.awaits_relay, &self.mine.audience).hash(&mut hasher);
        let answers = self.answers.as_ref();
        answers
            .map(|(_, to)| (&to.name, &to.excerpt))
            .hash(&mut hasher);
        let said = hasher.finish();
        self.mine.bookmarked.hash(&mut hasher);
        let echo = &self.echo;
        let own = (echo.own_like.is_some(), echo.own_repost.is_some());
        (echo.replies, echo.passed_on, echo.likes, own).hash(&mut hasher);
        format!("{said:x}.{:x}", hasher.finish())
    }

    fn icons() -> String {
        format!("{}/icons.svg", assets::folder())
    }
}

impl Body {
    /// Whether a timeline shows the beginning of its text only.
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
    /// A post with all that stands around it. A repost is shown as what it passes on, where that is
    /// here.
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
        // Whoever has answered has it.
        let heard = echo.replies + echo.passed_on + echo.likes > 0;
        Ok(Post {
            words: self.words,
            joint: Joint::None,
            id: item.id,
            author: self.person(account)?,
            body: self.body(account, item)?,
            answers: about.transpose()?,
            by: None,
            quoted,
            echo,
            mine: Mine {
                own: account == self.own,
                bookmarked: self.snapshot.is_bookmarked(account, item.id)?,
                waits: account == self.own && !heard && self.waits(item.date),
                audience: self.audience(account, item.id)?,
                awaits_relay: self.snapshot.awaits_relay(account, item.id)?,
            },
        })
    }

    /// The name of an item's audience, unless it is public.
    pub(crate) fn audience(
        &self,
        account: Account,
        id: ItemId,
    ) -> Result<Option<String>, ReadError> {
        Ok(self
            .snapshot
            .audience(account, id)?
            .map(|audience| match audience {
                Audience::Friends => self.words.t("friends"),
                Audience::Group(name) => name.unwrap_or_else(|| self.words.t("audience-some")),
            }))
    }

    /// Whether a post that was published then is the first of the page that nobody else has yet.
    fn waits(&self, date: Millis) -> bool {
        let waits = date > self.reached.get() && date.saturating_add(UNDER_WAY) < self.now;
        if waits {
            self.reached.set(Millis::MAX);
        }
        waits
    }

    /// A version of a post by itself.
    pub(crate) fn body(&self, account: Account, item: &Item) -> Result<Body, ReadError> {
        let html = match StarterPack::of(account, item) {
            Some(pack) => {
                let description = Item {
                    text: pack.description.clone(),
                    ..item.clone()
                };
                html(account, &description) + &self.starter_pack(&pack)?
            }
            None => html(account, item),
        };
        let name = |account| {
            self.person(account)
                .map_or_else(|_| account.short(), |one| one.name)
        };
        let card = item.more.get(CARD).and_then(|text| Card::read(text));
        let of_card = card.as_ref().and_then(|card| card.picture.as_deref());
        let (mut media, mut card_picture) = (Vec::new(), None);
        for attachment in &item.attachments {
            let one = Media::new(self.snapshot, account, attachment)?;
            if of_card == Some(&attachment.file.path) {
                card_picture = Some(one).filter(Media::here);
                continue;
            }
            // What stands in the text is not shown again below it.
            if !html.contains(&one.url) {
                media.push(one);
            }
        }
        let origin = item.origin.clone();
        Ok(Body {
            written: Written {
                date: rfc3339(item.date),
                ago: self.words.ago(item.date, self.now),
                edited: item.edits > 0,
            },
            title: item.title.clone(),
            html: linked(&html, !item.labels.mentions.is_empty(), name),
            language: item.labels.language.clone(),
            warning: item.labels.warning.clone(),
            media,
            chapters: chapters(item),
            card: card.map(|card| (card, card_picture)),
            relayed: self.relayed.contains(&account),
            origin: origin.filter(|url| url.starts_with("https://") || url.starts_with("http://")),
        })
    }

    /// Whose post, or which page of the web.
    fn named(&self, target: &Target) -> Result<Named, ReadError> {
        Ok(match target {
            Target::Item(account, id) => {
                let known = self.snapshot.item(*account, *id)?;
                // What is behind a warning stays there, and what is hidden is.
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
            body: self.body(*account, &quoted)?,
        })))
    }
}

impl View<'_> {
    /// The first words of a post, with names for its mentions, or else of its alt text.
    fn excerpt(&self, item: &Item) -> String {
        let text = markdown::plain_text(item);
        let mut pieces = text.split('@').take(EXCERPT);
        let mut named = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let mention = piece.split_at_checked(ADDRESS).and_then(|(address, rest)| {
                Some(self.person(address.parse().ok()?).ok()?.name + rest)
            });
            named.extend(["@", mention.as_deref().unwrap_or(piece)]);
        }
        match item.attachments.first() {
            Some(first) if named.trim().is_empty() => shortened(&first.alt),
            _ => shortened(&named),
        }
    }

    /// A post in one line, with how long ago it was.
    pub(crate) fn line(&self, account: Account, item: &Item) -> Named {
        let text = item
            .labels
            .warning
            .clone()
            .unwrap_or_else(|| self.excerpt(item));
        Named {
            name: self.words.ago(item.date, self.now),
            href: format!("/at/{account}/{}", item.id),
            excerpt: match self.snapshot.audience(account, item.id) {
                Ok(None) => text,
                _ => format!("🔒 {text}"),
            },
        }
    }
}

fn chapters(item: &Item) -> Vec<(String, String)> {
    let all = item.more.get(CHAPTERS).map(|text| Chapter::read(text));
    let all = all.unwrap_or_default().into_iter();
    all.map(|one| (time(one.start as u64), one.title)).collect()
}

/// The first words of a text.
fn shortened(text: &str) -> String {
    let mut words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some((end, _)) = words.char_indices().nth(EXCERPT) {
        words.truncate(end);
        words.push('…');
    }
    words
}

fn target(item: &Item) -> Option<&Target> {
    item.about.as_ref().map(|about| &about.target)
}

/// The text, with pictures and links that lead to places in the app. One that was written for a
/// renderer that is not known here is shown as it was typed.
fn html(account: Account, item: &Item) -> String {
    if item.renderer > ourspace_protocol::feed::model::RENDERER {
        let mut out = "<pre>".to_owned();
        push_escaped(&mut out, &item.text);
        out.push_str("</pre>");
        return out;
    }
    markdown::content_html(item)
        .replace(PICTURE, &format!("<img src=\"/media/{account}/"))
        .replace("href=\"ourspace:", "href=\"/at/")
}
