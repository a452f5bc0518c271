//! Pinned posts. Their IDs are in an extension field of the profile.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, ItemId, Kind, Profile},
        set::Changes,
        state::FeedState as _,
    },
};

use super::{Node, Snapshot};
use crate::{
    publishing::{
        compose::after,
        publish::{PublishError, publish},
    },
    reading::read::ReadError,
};

const FIELD: &str = "pinned";
const MAX_PINS: usize = 5;

fn ids(profile: &Profile) -> Vec<ItemId> {
    let words = profile
        .more
        .get(FIELD)
        .into_iter()
        .flat_map(|field| field.value.split(' '));
    words
        .filter_map(|id| id.parse().ok())
        .take(MAX_PINS)
        .collect()
}

fn is_pinnable(item: &Item) -> bool {
    matches!(item.kind, Kind::Post | Kind::Reply | Kind::Quote)
}

impl Node {
    /// Pins one of the user's public posts to the top of their profile, or unpins it.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn pin(&self, id: ItemId, on: bool) -> Result<(), PublishError> {
        self.publish_with(|home, now| {
            publish(home, now, |feed| {
                let mut profile = feed.profile()?;
                let mut pins = Vec::new();
                let old = ids(&profile);
                if old.contains(&id) == on {
                    return Ok(Changes::default());
                }
                for pin in on
                    .then_some(id)
                    .into_iter()
                    .chain(old.into_iter().filter(|pin| *pin != id))
                {
                    match feed.versions(pin)?.first().is_some_and(is_pinnable) {
                        true => pins.push(pin.to_string()),
                        false if pin == id => {
                            return Err(PublishError::refused(
                                "only your own public posts can be pinned",
                            ));
                        }
                        false => {}
                    }
                }
                if pins.len() > MAX_PINS {
                    return Err(PublishError::refused(format!(
                        "you can pin up to {MAX_PINS} posts; unpin one first"
                    )));
                }
                let field = profile.more.entry(FIELD.to_owned()).or_default();
                (field.value, field.written) = (pins.join(" "), after(field.written, now));
                Ok(Changes {
                    profile: Some(profile),
                    ..Changes::default()
                })
            })
        })
        .map(drop)
    }
}

impl Snapshot<'_> {
    /// Whether a post is pinned.
    pub fn is_pinned(&self, account: Account, id: ItemId) -> Result<bool, ReadError> {
        Ok(ids(&self.profile(account)?).contains(&id))
    }

    /// An account's pinned posts, the last one pinned first.
    pub fn pinned(&self, account: Account) -> Result<Vec<Item>, ReadError> {
        let mut items = Vec::new();
        for id in ids(&self.profile(account)?) {
            if let Some(item) = self.reader.item(account, id)?.filter(is_pinnable)
                && !self.filter.hides_on_profile(&self.reader, account, &item)?
            {
                items.push(item);
            }
        }
        Ok(items)
    }
}
