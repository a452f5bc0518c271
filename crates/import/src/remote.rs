//! Sanitizes the text and labels of another network's post, like those of an import.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId},
    foreign::{Post, Text},
    time::Millis,
};

use super::{
    convert::DraftConverter,
    draft::{Draft, Media},
    report::Tally,
};

pub struct Sanitizer(DraftConverter);

impl Default for Sanitizer {
    fn default() -> Self {
        Self(DraftConverter::new(Account([0; 20]), Millis::MAX))
    }
}

impl Sanitizer {
    /// The item without its relation and files. The caller sets its ID and date.
    pub fn item(&self, post: &Post) -> Item {
        let draft = Draft {
            title: post.title.clone().map(Text::Plain),
            body: post.text.clone(),
            url: Some(post.reference.url.clone()),
            language: post.language.clone(),
            warning: post.warning.clone(),
            // This keeps a post without text.
            media: vec![Media::default()],
            ..Draft::default()
        };
        self.0
            .item(draft, &mut Tally::default())
            .map_or_else(|| Item::new(ItemId([0; 10]), 0, ""), |ready| ready.item)
    }

    pub fn markdown(&self, text: &Text) -> String {
        self.item(&Post {
            text: Some(text.clone()),
            ..Post::default()
        })
        .text
    }
}
