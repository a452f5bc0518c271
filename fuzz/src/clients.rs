//! The parameters of the Mastodon API, its plain text, and shared feeds.

use ourspace_mastodon::Params;
use ourspace_node::{foreign::plain_text, people::feeds::Feed};
use ourspace_protocol::feed::model::{Item, ItemId};

/// What parses stays within its limits.
pub fn decode(bytes: &[u8]) {
    let mut params = Params::default();
    let text = String::from_utf8_lossy(bytes);
    drop(params.parse(bytes));
    assert!(params.pairs().count() <= 1_000);
    assert!(plain_text::to_markdown(&text).len() <= 5 * text.len());
    let item = Item {
        more: [("feed".to_owned(), text.into_owned())].into(),
        ..Item::new(ItemId([0; 10]), 0, "")
    };
    assert!(
        Feed::shared_in(&item)
            .is_none_or(|feed| feed.rule.is_some_and(|rule| rule.words.len() <= 32))
    );
}
