//! Saving and sharing custom feeds.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::feed::model::{Target, canonical};

use super::Snapshot;
use crate::{
    handle::CustomFeeds,
    people::{
        feeds::{self, FIELD, Feed, FeedChange, FeedError, MAX_NAME_CHARS},
        moderation::lists,
    },
    publishing::compose::{Draft, Posted},
    reading::read::ReadError,
};

const FEEDS: &str = "feeds.all";
const MAX_FEEDS: usize = 32;
const MAX_ITEMS: usize = 1_000;

/// The setting with the posts of a script's feed.
pub(super) fn ranking(feed: &Feed) -> String {
    format!("feeds.items/{}", feed.name)
}

fn posts(items: &[Target]) -> Result<Vec<PostId>, FeedError> {
    let mut posts = Vec::new();
    for item in items {
        match item {
            Target::Item(account, id) if items.len() <= MAX_ITEMS => {
                posts.extend(Some((*account, *id)).filter(|post| !posts.contains(post)))
            }
            _ => {
                return Err(FeedError::Refused(
                    "a feed takes up to 1,000 links of the form ourspace:ACCOUNT/ID",
                ));
            }
        }
    }
    Ok(posts)
}

/// Methods fail with a [`FeedError`], and change nothing then.
impl CustomFeeds<'_> {
    /// Creates or changes a feed.
    pub fn put(self, name: &str, change: FeedChange) -> Result<Feed, FeedError> {
        let name = feeds::name(name)?;
        self.0.home().store().write(|writer| {
            let mut all = writer.setting(FEEDS)?.unwrap_or_else(Feed::built_in);
            let known = all.iter().position(|feed| feed.is_named(&name));
            let mut feed = known.map_or_else(
                || Feed {
                    name,
                    ..Feed::default()
                },
                |at| all.remove(at),
            );
            match (change.rule, change.items) {
                _ if all.len() >= MAX_FEEDS => {
                    return Err(FeedError::Refused(
                        "you can have 32 feeds; delete one first",
                    ));
                }
                (Some(_), Some(_)) => {
                    return Err(FeedError::Refused("a feed has either a rule or items"));
                }
                (Some(rule), None) => {
                    feed.rule = Some(rule.cleaned()?);
                    writer.remove_setting(&ranking(&feed))?;
                }
                (None, Some(items)) => {
                    feed.rule = None;
                    writer.put_setting(&ranking(&feed), &posts(&items)?)?;
                }
                (None, None) if known.is_none() => return Err(FeedError::Unknown),
                (None, None) => {}
            }
            feed.pinned = change.pinned.unwrap_or(feed.pinned);
            all.insert(known.unwrap_or(all.len()), feed.clone());
            writer.put_setting(FEEDS, &all)?;
            Ok(feed)
        })
    }

    /// Renames a list, also in the feeds that have it as a source.
    pub fn rename_list(self, old: &str, new: &str) -> Result<(), FeedError> {
        self.0.home().store().write(|writer| {
            lists::change(writer, |all| {
                let members = all.remove(old);
                all.extend(members.map(|members| (new.to_owned(), members)));
            })?;
            let mut all = writer.setting(FEEDS)?.unwrap_or_else(Feed::built_in);
            for source in all
                .iter_mut()
                .flat_map(|feed| &mut feed.rule)
                .flat_map(|rule| &mut rule.sources)
            {
                if source.strip_prefix("list:") == Some(old) {
                    *source = format!("list:{new}");
                }
            }
            Ok(writer.put_setting(FEEDS, &all)?)
        })
    }

    /// Deletes a feed.
    pub fn delete(self, name: &str) -> Result<(), FeedError> {
        self.0.home().store().write(|writer| {
            let mut all = writer.setting(FEEDS)?.unwrap_or_else(Feed::built_in);
            let feed = all.remove(
                all.iter()
                    .position(|feed| feed.is_named(name))
                    .ok_or(FeedError::Unknown)?,
            );
            writer.remove_setting(&ranking(&feed))?;
            Ok(writer.put_setting(FEEDS, &all)?)
        })
    }

    /// Publishes a feed's name and rule in a post.
    pub fn share(self, name: &str, text: &str) -> Result<Posted, FeedError> {
        let snapshot = self.0.snapshot()?;
        let feed = Feed {
            pinned: false,
            ..snapshot.feed(name)?
        };
        for source in &feed
            .rule
            .as_ref()
            .ok_or(FeedError::Refused("a script's feed has no rule to share"))?
            .sources
        {
            let is_private = match source.parse() {
                Ok(account) => {
                    snapshot.reader.is_placeholder(account)?
                        || snapshot.follow(account)?.is_some_and(|follow| follow.quiet)
                }
                Err(_) => source.starts_with("list:"),
            };
            if is_private {
                return Err(FeedError::Refused(
                    "sharing this feed would reveal a list or a quiet follow; remove that source first",
                ));
            }
        }
        drop(snapshot);
        let more = [(FIELD.to_owned(), canonical(&feed))].into();
        Ok(self.0.post(
            Draft {
                title: Some(feed.name),
                text: format!("{text}\n\n#CustomFeed"),
                more,
                ..Draft::default()
            },
            None,
        )?)
    }

    /// Adds and pins a copy of the feed that a post shares. It never replaces another feed.
    pub fn add_shared(self, (account, id): PostId) -> Result<Feed, FeedError> {
        let item = self.0.snapshot()?.item(account, id)?;
        let shared = item
            .as_ref()
            .and_then(Feed::shared_in)
            .ok_or(FeedError::Refused("this post does not share a feed"))?;
        let own = self.0.snapshot()?.feeds()?;
        let stem = String::from_iter(shared.name.chars().take(MAX_NAME_CHARS - 3));
        let mut names = [shared.name]
            .into_iter()
            .chain((2..).map(|number| format!("{} {number}", stem.trim_end())));
        let name = names.find(|name| {
            own.iter()
                .all(|feed| !feed.is_named(name) || feed.rule == shared.rule)
        });
        self.put(
            &name.unwrap_or_default(),
            FeedChange {
                rule: shared.rule,
                items: None,
                pinned: Some(true),
            },
        )
    }
}

impl Snapshot<'_> {
    /// The custom feeds.
    pub fn feeds(&self) -> Result<Vec<Feed>, ReadError> {
        Ok(self.reader.setting(FEEDS)?.unwrap_or_else(Feed::built_in))
    }

    /// The feed with a name, in any letter case.
    pub fn feed(&self, name: &str) -> Result<Feed, FeedError> {
        self.feeds()?
            .into_iter()
            .find(|feed| feed.is_named(name))
            .ok_or(FeedError::Unknown)
    }
}
