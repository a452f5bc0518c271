//! Renders the files of a website.

use std::{
    collections::HashSet,
    hash::{DefaultHasher, Hash as _, Hasher as _},
};

use askama::Template;
use ourspace_media::Qr;
use ourspace_protocol::{
    event::ical::Calendar,
    feed::{
        markdown,
        model::{Item, canonical},
        text::push_escaped,
    },
    time::{rfc3339, year_month},
};

use super::{
    content::{PER_PAGE, Page, Story, Website, numbered},
    view::{View, encoded},
};
use crate::{
    blog::articles::Article,
    payments::chains::{self, ETHEREUM},
};

/// The script that shows a page's times on the reader's clock.
pub const DATE_SCRIPT: &str = include_str!("../../../templates/dates.js");

#[derive(Template)]
#[template(path = "article.html")]
struct ArticlePage<'s> {
    v: View<'s>,
    story: &'s Story,
    newer: Option<&'s Story>,
    older: Option<&'s Story>,
}

#[derive(Template)]
#[template(path = "list.html")]
struct ListPage<'s> {
    v: View<'s>,
    stories: Vec<&'s Story>,
    notes: Vec<&'s Item>,
    newer: Option<String>,
    older: Option<String>,
}

#[derive(Template)]
#[template(path = "archive.html")]
struct ArchivePage<'s> {
    v: View<'s>,
    years: Vec<&'s [Story]>,
    tags: Vec<(&'s str, usize)>,
}

#[derive(Template)]
#[template(path = "search.html")]
struct SearchPage<'s> {
    v: View<'s>,
    /// The link, the `time` element and the excerpt of each short post.
    notes: Vec<(String, String, String)>,
}

/// The page for following, or with a `qr` code for tipping.
#[derive(Template)]
#[template(path = "address.html")]
struct AddressPage<'s> {
    v: View<'s>,
    qr: Option<String>,
}

#[derive(Template)]
#[template(path = "moved.html")]
struct MovedPage<'s> {
    v: View<'s>,
    story: &'s Story,
}

#[derive(Template)]
#[template(path = "note.html")]
struct NotePage<'s> {
    v: View<'s>,
    item: &'s Item,
}

impl Website {
    /// On a mirror: the page at `posts/ID/`, for any public post of the author.
    pub(crate) fn render_post(&self, item: &Item) -> Option<String> {
        let v = View {
            site: self,
            path: &format!("posts/{}/", item.id),
            title: item.title.as_deref().unwrap_or_default(),
            story: None,
            post: Some(item),
        };
        NotePage { v, item }.render().ok()
    }

    /// The file at a path, which for a page is empty or ends with a slash.
    #[must_use]
    pub fn render(&self, path: &str) -> Option<String> {
        let view = |title| View {
            site: self,
            path,
            title,
            story: None,
            post: None,
        };
        let labels = self.labels;
        let list = |title| ListPage {
            v: view(title),
            stories: Vec::new(),
            notes: Vec::new(),
            newer: None,
            older: None,
        };
        let paged = |title, first, page: usize| ListPage {
            newer: page.checked_sub(1).map(|page| numbered(first, page)),
            older: Some(numbered(first, page + 1)).filter(|path| self.pages.contains_key(path)),
            ..list(title)
        };
        let page = match self.pages.get(path)? {
            Page::Articles(page) => ListPage {
                stories: part(&self.articles, *page),
                ..paged("", "", *page)
            }
            .render(),
            Page::Notes(page) => {
                let title = if path.is_empty() { "" } else { labels.notes };
                let notes = part(&self.notes, *page);
                ListPage {
                    notes,
                    ..paged(title, self.notes_path(), *page)
                }
                .render()
            }
            Page::Tag(name, tagged) => ListPage {
                stories: tagged.iter().map(|at| &self.articles[*at]).collect(),
                ..list(name)
            }
            .render(),
            other => return self.render_single(path, other),
        };
        page.ok()
    }

    fn render_single(&self, path: &str, page: &Page) -> Option<String> {
        let view = |title| View {
            site: self,
            path,
            title,
            story: None,
            post: None,
        };
        let labels = self.labels;
        match page {
            Page::Article(at) => self.article(*at).render().ok(),
            Page::Moved(at) => MovedPage {
                v: view(""),
                story: &self.articles[*at],
            }
            .render()
            .ok(),
            Page::Event(at) => Some(self.calendar(None, &self.articles[*at..=*at])),
            Page::Calendar => Some(self.calendar(Some(view("").site_title()), &self.articles)),
            Page::Archive => self.archive(view(labels.archive)).render().ok(),
            Page::Search => self.search(view(labels.search)).render().ok(),
            Page::Follow => AddressPage {
                v: view(labels.follow),
                qr: None,
            }
            .render()
            .ok(),
            Page::Tip => {
                let v = view(labels.tip);
                let qr = Some(
                    Qr::of(&format!("ethereum:{}@{ETHEREUM}", self.account))
                        .ok()?
                        .svg(),
                );
                AddressPage { v, qr }.render().ok()
            }
            Page::Style => Some(
                [
                    match self.mirror.is_some() && !self.settings.css.is_empty() {
                        true => include_str!("../../../templates/report.css"),
                        false => "",
                    },
                    include_str!("../../../templates/site.css"),
                    &self.settings.css,
                ]
                .concat(),
            ),
            Page::Script => Some(include_str!("../../../templates/search.js").to_owned()),
            Page::FollowScript => Some(include_str!("../../../templates/follow.js").to_owned()),
            Page::DateScript => Some(DATE_SCRIPT.to_owned()),
            Page::SearchIndex => Some(self.search_index()),
            Page::Rss => super::rss::render(self),
            Page::Sitemap => Some(self.sitemap()),
            Page::Robots => Some(format!(
                "User-agent: *\nAllow: /\nSitemap: {}sitemap.xml\n",
                self.settings.url
            )),
            Page::Articles(_) | Page::Notes(_) | Page::Tag(..) => None,
        }
    }

    /// The events among some articles, as iCalendar.
    fn calendar(&self, name: Option<&str>, stories: &[Story]) -> String {
        let mut calendar = Calendar::new(name);
        for story in stories {
            calendar.add(self.account, &story.item, false);
        }
        calendar.finish()
    }

    fn article(&self, at: usize) -> ArticlePage<'_> {
        let story = &self.articles[at];
        ArticlePage {
            v: View {
                site: self,
                path: &story.path,
                title: story.title(),
                story: Some(story),
                post: Some(&story.item),
            },
            story,
            newer: self.articles[..at].last(),
            older: self.articles.get(at + 1),
        }
    }

    fn archive<'s>(&'s self, v: View<'s>) -> ArchivePage<'s> {
        let tag = |page: &'s Page| match page {
            Page::Tag(name, tagged) => Some((name.as_str(), tagged.len())),
            _ => None,
        };
        ArchivePage {
            v,
            years: self.articles.chunk_by(|a, b| year(a) == year(b)).collect(),
            tags: self.pages.values().filter_map(tag).collect(),
        }
    }

    fn search<'s>(&'s self, v: View<'s>) -> SearchPage<'s> {
        let note = |(at, item): (usize, &Item)| {
            let text = item
                .labels
                .warning
                .clone()
                .unwrap_or_else(|| markdown::plain_text_of_html(&v.reply(item)));
            let link = format!(
                "{}#{}",
                v.link(&numbered(self.notes_path(), at / PER_PAGE)),
                item.id
            );
            (link, v.time(item), markdown::excerpt(&text, 120))
        };
        SearchPage {
            notes: self.notes.iter().enumerate().map(note).collect(),
            v,
        }
    }

    /// The distinct words of each entry of the search page, in its order.
    fn search_index(&self) -> String {
        let words = |item: &Item| {
            let mut seen = HashSet::with_capacity(item.text.len() / 8);
            let thread = self.threads.get(&item.id).into_iter().flatten();
            let all = [item]
                .into_iter()
                .chain(thread)
                .flat_map(|one| one.text.split_ascii_whitespace())
                .chain(item.labels.tags.iter().map(String::as_str));
            all.filter(|word| seen.insert(*word))
                .collect::<Vec<_>>()
                .join(" ")
        };
        canonical(
            &self
                .articles
                .iter()
                .map(|story| &story.item)
                .chain(&self.notes)
                .map(words)
                .collect::<Vec<_>>(),
        )
    }

    fn sitemap(&self) -> String {
        let mut out = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<urlset xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\">\n".to_owned();
        for (path, page) in self
            .pages
            .iter()
            .filter(|(path, page)| !path.contains('.') && !matches!(page, Page::Moved(_)))
        {
            out.push_str("<url><loc>");
            push_escaped(&mut out, &format!("{}{}", self.settings.url, encoded(path)));
            out.push_str("</loc>");
            if let Page::Article(at) = page {
                out.extend([
                    "<lastmod>",
                    &rfc3339(self.articles[*at].item.written()),
                    "</lastmod>",
                ]);
            }
            out.push_str("</url>\n");
        }
        out + "</urlset>\n"
    }

    /// A hash of what all articles' pages share.
    pub(super) fn layout_hash(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        (
            env!("CARGO_PKG_VERSION"),
            include_str!("../../../templates/article.html"),
            self.render("follow/"),
        )
            .hash(&mut hasher);
        hasher.finish()
    }

    /// A hash of what an article's page is made from, which is cheaper than rendering it.
    pub(super) fn input_hash(&self, at: usize, layout: u64) -> u64 {
        let page = self.article(at);
        let mut hasher = DefaultHasher::new();
        let item = &page.story.item;
        let neighbors =
            [page.newer, page.older].map(|story| story.map(|story| (story.title(), &story.path)));
        let replies: Vec<_> = page
            .v
            .replies(item)
            .iter()
            .map(|(name, reply)| (name, reply.key(), page.v.reply(reply)))
            .collect();
        let names: Vec<_> = item
            .labels
            .mentions
            .iter()
            .map(|account| self.names.get(account))
            .collect();
        (
            layout,
            serde_json::to_vec(&(item, page.v.thread(item))).ok(),
            neighbors,
            replies,
            names,
        )
            .hash(&mut hasher);
        hasher.finish()
    }
}

fn part<T>(all: &[T], page: usize) -> Vec<&T> {
    all.iter().skip(page * PER_PAGE).take(PER_PAGE).collect()
}

fn year(story: &Story) -> String {
    year_month(story.item.date).0.to_string()
}
