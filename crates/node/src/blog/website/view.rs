//! What the website's templates call. Links are relative, so that it works from any folder.

use ourspace_protocol::{
    event::Event,
    feed::{
        markdown,
        model::{Attachment, Item, Link},
        text::push_escaped,
    },
    time::rfc3339,
};
use ourspace_text::direction;
use percent_encoding::{CONTROLS, NON_ALPHANUMERIC, utf8_percent_encode};

use super::{
    content::{CALENDAR, FEED, RSS, Story, Website, event_path, tag_path},
    previews::first_image,
};
use crate::{
    blog::articles,
    publishing::{events, polls::Poll},
};

/// A path as part of a URL. Paths hold no reserved ASCII characters.
pub(super) fn encoded(path: &str) -> String {
    utf8_percent_encode(path, CONTROLS).to_string()
}

impl Story {
    pub(super) fn title(&self) -> &str {
        self.item.title.as_deref().unwrap_or_default()
    }

    pub(super) fn cover(&self) -> Option<&Attachment> {
        self.image()
            .filter(|image| image.file.path == self.fields.cover)
    }

    /// The image for lists and link previews. A cover is the first attachment.
    pub(super) fn image(&self) -> Option<&Attachment> {
        first_image(&self.item)
    }
}

/// One page of a website.
pub(super) struct View<'s> {
    pub(super) site: &'s Website,
    pub(super) path: &'s str,
    /// Empty on the home page.
    pub(super) title: &'s str,
    pub(super) story: Option<&'s Story>,
    /// The one post or article that the page is about.
    pub(super) post: Option<&'s Item>,
}

impl View<'_> {
    pub(super) fn link(&self, path: &str) -> String {
        if self.path == RSS {
            return format!("{}{}", self.site.settings.url, encoded(path));
        }
        let up = "../".repeat(self.path.matches('/').count());
        if up.is_empty() && path.is_empty() {
            "./".to_owned()
        } else {
            up + &encoded(path)
        }
    }

    pub(super) fn tag_link(&self, tag: &str) -> String {
        self.link(&tag_path(tag))
    }

    /// A link into the signed feed.
    pub(super) fn feed(&self, path: &str) -> String {
        self.link(&format!("{FEED}{path}"))
    }

    /// Only a mirror has themed pages for single notes.
    pub(super) fn permalink(&self, item: &Item) -> String {
        let folder = if self.site.mirror.is_some() { "" } else { FEED };
        self.link(&format!("{folder}posts/{}/", item.id))
    }

    /// The link to the mirror's form for reporting this page.
    pub(super) fn report_link(&self) -> String {
        let page = self.post.map_or_else(
            || self.url(),
            |item| format!("{}posts/{}/", self.site.settings.url, item.id),
        );
        format!(
            "/report?page={}",
            utf8_percent_encode(&page, NON_ALPHANUMERIC)
        )
    }

    /// The link to the RSS feed: the signed one until the website has a URL.
    pub(super) fn rss(&self) -> String {
        match self.site.pages.contains_key(RSS) {
            true => self.link(RSS),
            false => self.feed("feed.xml"),
        }
    }

    pub(super) fn url(&self) -> String {
        format!("{}{}", self.site.settings.url, encoded(self.path))
    }

    pub(super) fn author(&self) -> &str {
        self.site
            .names
            .get(&self.site.account)
            .map_or("", String::as_str)
    }

    pub(super) fn site_title(&self) -> &str {
        match self.site.settings.title.as_str() {
            "" => self.author(),
            title => title,
        }
    }

    pub(super) fn bio(&self) -> String {
        direction::for_html(markdown::note_html(&self.site.profile.bio.value))
    }

    pub(super) fn links(&self) -> Vec<&Link> {
        self.site
            .profile
            .links
            .value
            .iter()
            .filter(|link| markdown::is_safe_link(&link.url))
            .collect()
    }

    pub(super) fn description(&self) -> String {
        let excerpt = |html: String| markdown::excerpt(&markdown::plain_text_of_html(&html), 200);
        let text = match (self.story, self.post) {
            (Some(story), _) => story.teaser.clone(),
            (None, Some(item)) => item
                .labels
                .warning
                .clone()
                .unwrap_or_else(|| excerpt(self.reply(item))),
            (None, None) => excerpt(self.bio()),
        };
        if text.is_empty() {
            self.site_title().to_owned()
        } else {
            text
        }
    }

    /// The path of the image of a link preview.
    pub(super) fn card_image(&self) -> Option<String> {
        Some(self.site.preview_of(self.post)?.0)
    }

    /// Whether `podcast.xml` is served beside the website, and has episodes.
    pub(super) fn has_podcast(&self) -> bool {
        self.site.mirror.is_some() && self.site.has_episodes
    }

    /// The `time` element of an item.
    pub(super) fn time(&self, item: &Item) -> String {
        format!(
            "<time datetime=\"{}\">{}</time>",
            rfc3339(item.date),
            self.site.labels.day(item.date)
        )
    }

    /// The `src` and `srcset` attributes of an image. Media paths need no escaping.
    pub(super) fn sources(&self, image: &Attachment) -> String {
        let files = image.variants.iter().chain([&image.file]);
        let set: Vec<_> = files
            .filter_map(|file| Some(format!("{} {}w", self.feed(&file.path), file.pixels?.0)))
            .collect();
        format!(
            "src=\"{}\" srcset=\"{}\"",
            self.feed(&image.file.path),
            set.join(", ")
        )
    }

    /// The event that a page shows as a card, with the link to its file. RSS keeps the summary in the text.
    pub(super) fn event(&self, item: &Item) -> Option<(Event, String)> {
        let event = Event::of(item).filter(|_| self.path != RSS)?;
        Some((event, self.link(&event_path(item.id))))
    }

    /// The options of a post's poll, which a feed reader finds in its text.
    pub(super) fn poll(&self, item: &Item) -> Option<Vec<String>> {
        let poll = Poll::of(item).filter(|_| self.path != RSS)?;
        Some(poll.options)
    }

    pub(super) fn calendar(&self) -> String {
        // Only a `webcal:` link subscribes, and so receives cancellations.
        match self.site.settings.url.strip_prefix("https:") {
            Some(rest) => format!("webcal:{rest}{CALENDAR}"),
            None => self.link(CALENDAR),
        }
    }

    /// The HTML of the author's post.
    pub(super) fn text(&self, item: &Item) -> String {
        let own_text = events::own_text(item);
        let description = (self.path != RSS && own_text != item.text).then(|| Item {
            text: own_text.to_owned(),
            ..item.clone()
        });
        let item = description.as_ref().unwrap_or(item);
        let mut html = if item.title.is_some() {
            articles::render(item)
        } else {
            articles::typeset(markdown::content_html(item))
        };
        for image in &item.attachments {
            let responsive = format!(
                "<img {} sizes=\"(max-width: 45rem) 88vw, 42rem\"",
                self.sources(image)
            );
            html = html.replace(&format!("<img src=\"{}\"", image.file.path), &responsive);
        }
        self.with_names(html, item)
            .replace(" rel=\"nofollow ugc noopener\"", "")
    }

    /// The HTML of a reply, without its media.
    pub(super) fn reply(&self, item: &Item) -> String {
        self.with_names(markdown::note_html(&item.text), item)
    }

    fn with_names(&self, mut html: String, item: &Item) -> String {
        for (account, name) in item
            .labels
            .mentions
            .iter()
            .filter_map(|account| self.site.names.get_key_value(account))
        {
            let mention = format!("@{account}");
            let mut named = "@<bdi>".to_owned();
            push_escaped(&mut named, name);
            named.push_str("</bdi>");
            html = html
                .replace(&mention, &named)
                .replace(&mention.to_lowercase(), &named);
        }
        direction::for_html(html)
    }

    /// The attachments that are neither in the text nor the cover.
    pub(super) fn files<'i>(&self, item: &'i Item) -> Vec<&'i Attachment> {
        let cover = self.story.and_then(Story::cover);
        item.attachments
            .iter()
            .filter(|one| {
                Some(*one) != cover && !item.text.contains(&format!("]({}", one.file.path))
            })
            .collect()
    }

    /// The further posts of a thread.
    pub(super) fn thread(&self, item: &Item) -> &[Item] {
        self.site.threads.get(&item.id).map_or(&[], Vec::as_slice)
    }

    /// The replies that the author has chosen, apart from those.
    pub(super) fn replies(&self, item: &Item) -> Vec<&(String, Item)> {
        let chosen = self.site.replies.get(&item.id).into_iter().flatten();
        chosen
            .filter(|(_, reply)| !self.thread(item).contains(reply))
            .collect()
    }
}
