//! Followed hashtags, and the accounts whose reposts are hidden.

use std::collections::BTreeSet;

use ourspace_protocol::{account::Account, feed::clean};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Node, Snapshot};
use crate::{publishing::publish::PublishError, reading::read::ReadError};

pub(super) const SETTING: &str = "timeline.options";
const MAX_HASHTAGS: usize = 100;
const MAX_ACCOUNTS: usize = 1_000;

/// The user's choices for the timeline.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct TimelineOptions {
    /// The followed hashtags, in lower case and without `#`.
    pub hashtags: BTreeSet<String>,
    /// The accounts whose reposts the home timeline and lists leave out.
    pub hidden_reposts: BTreeSet<Account>,
}

fn switch<T: Ord>(set: &mut BTreeSet<T>, value: T, on: bool) -> bool {
    if on {
        set.insert(value)
    } else {
        set.remove(&value)
    }
}

impl Node {
    /// Follows or unfollows a hashtag.
    ///
    /// # Errors
    /// [`PublishError`] for an invalid tag, or too many.
    pub fn follow_hashtag(&self, tag: &str, on: bool) -> Result<(), PublishError> {
        let tag = clean::tag(tag)
            .ok_or_else(|| PublishError::refused("a hashtag is one word, such as #garden"))?;
        self.change_timeline(|options| switch(&mut options.hashtags, tag.to_lowercase(), on))
    }

    /// Hides an account's reposts, or shows them again.
    ///
    /// # Errors
    /// [`PublishError`] for too many accounts.
    pub fn hide_reposts(&self, account: Account, on: bool) -> Result<(), PublishError> {
        self.change_timeline(|options| switch(&mut options.hidden_reposts, account, on))
    }

    fn change_timeline(
        &self,
        change: impl FnOnce(&mut TimelineOptions) -> bool,
    ) -> Result<(), PublishError> {
        self.home().store().write(|writer| {
            let mut options: TimelineOptions = writer.setting(SETTING)?.unwrap_or_default();
            if change(&mut options) && (options.hashtags.len() > MAX_HASHTAGS || options.hidden_reposts.len() > MAX_ACCOUNTS) {
                return Err(PublishError::refused(format!("you can follow {MAX_HASHTAGS} hashtags and hide the reposts of {MAX_ACCOUNTS} accounts; remove one first")));
            }
            Ok(writer.put_setting(SETTING, &options)?)
        })?;
        self.refresh_clients();
        Ok(())
    }
}

impl Snapshot<'_> {
    /// The followed hashtags and the hidden reposts.
    pub fn timeline_options(&self) -> Result<TimelineOptions, ReadError> {
        Ok(self.reader.setting(SETTING)?.unwrap_or_default())
    }
}
