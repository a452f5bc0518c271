//! The reading page of an article.

use askama::Template;
use ourspace_node::{
    blog::articles::{self, Article},
    reading::read::ReadError,
};
use ourspace_protocol::{account::Account, feed::model::Item};

use super::{Body, Person, View, media::Media, post::with_app_urls};
use crate::i18n::Locale;

/// A whole article.
#[derive(Template)]
#[template(path = "article.html")]
pub(crate) struct Reading {
    words: Locale,
    pub(crate) title: String,
    summary: String,
    author: Person,
    day: String,
    minutes: usize,
    tags: Vec<String>,
    pub(crate) cover: Option<Media>,
    pub(crate) part: Body,
}

impl Reading {
    fn encoded(tag: &str) -> String {
        url::form_urlencoded::byte_serialize(tag.as_bytes()).collect()
    }
}

impl View<'_> {
    /// `None` unless the item is an article without a content warning.
    pub(crate) fn reading(
        &self,
        account: Account,
        item: &Item,
    ) -> Result<Option<Reading>, ReadError> {
        let Some(article) = Article::of(item).filter(|_| item.labels.warning.is_none()) else {
            return Ok(None);
        };
        let mut rest = item.clone();
        rest.attachments
            .retain(|one| one.file.path != article.cover);
        Ok(Some(Reading {
            words: self.words,
            title: rest.title.take().unwrap_or_default(),
            cover: self.cover(account, item, &article)?,
            summary: article.summary,
            author: self.person(account)?,
            day: self.words.day(item.date),
            minutes: Article::minutes(item),
            tags: item.labels.tags.clone(),
            part: self.body_with(
                account,
                &rest,
                &with_app_urls(account, &articles::render(item)),
            )?,
        }))
    }
}
