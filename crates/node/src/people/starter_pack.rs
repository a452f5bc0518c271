//! Starter packs: public posts that list accounts to follow (spec 14.6).
//!
//! The members are links in the post's text, so every feed reader shows them.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{Item, ItemId, Labels},
    },
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::publishing::compose::{Draft, Syntax};

/// The key in `more` that marks a post as a starter pack.
const MARKER: &str = "starter-pack";
/// The tag by which starter packs are searched for.
pub(crate) const TAG: &str = "starterpack";
/// The most members of a pack.
pub const MAX_MEMBERS: usize = 100;
const NAME_BYTES: usize = 100;

/// A starter pack.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct StarterPack {
    /// Its author.
    pub account: Account,
    /// The ID of its post.
    pub id: ItemId,
    /// The link to share: `ourspace:ACCOUNT/ID`.
    pub uri: String,
    /// The pack's name.
    pub title: String,
    /// The post's text without the list of members, in Markdown.
    pub description: String,
    /// The accounts.
    pub members: Vec<Member>,
}

/// An account in a starter pack.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Member {
    /// The account.
    pub account: Account,
    /// The pack author's name for it.
    pub name: String,
}

impl StarterPack {
    /// The pack in a post, if it is one and has members.
    #[must_use]
    pub fn of(account: Account, item: &Item) -> Option<Self> {
        item.more.get(MARKER)?;
        let mut members = Vec::<Member>::new();
        let mut description = Vec::new();
        for line in item.text.lines() {
            match Member::parse(line).filter(|_| members.len() < MAX_MEMBERS) {
                Some(member) if members.iter().any(|known| known.account == member.account) => {}
                Some(member) => members.push(member),
                None => description.push(line),
            }
        }
        (!members.is_empty()).then(|| Self {
            account,
            id: item.id,
            uri: format!("ourspace:{account}/{}", item.id),
            title: item.title.clone().unwrap_or_default(),
            description: description.join("\n").trim().to_owned(),
            members,
        })
    }
}

impl Member {
    fn parse(line: &str) -> Option<Self> {
        let (name, account) = line
            .trim_end()
            .strip_prefix("- [")?
            .strip_suffix(')')?
            .rsplit_once("](ourspace:")?;
        Some(Self {
            account: account.parse().ok()?,
            name: clean::line(&name.replace('\\', ""), NAME_BYTES).unwrap_or_default(),
        })
    }

    /// The list item. The name loses `@` and `#`, which would make mentions and tags.
    fn line(&self) -> String {
        let name = clean::line(&self.name.replace(['@', '#', '\\'], " "), NAME_BYTES);
        let mut escaped = String::new();
        for character in name.unwrap_or_else(|| self.account.short()).chars() {
            escaped.extend("[]<>*_~`&!|".contains(character).then_some('\\'));
            escaped.push(character);
        }
        format!("- [{escaped}](ourspace:{})", self.account)
    }
}

/// The post of a new pack, in Markdown.
pub(crate) fn draft(title: &str, description: &str, members: &[Member]) -> Draft {
    let mut seen = BTreeSet::new();
    let list: Vec<String> = members
        .iter()
        .filter(|one| seen.insert(one.account))
        .map(Member::line)
        .collect();
    Draft {
        title: Some(title.to_owned()),
        text: format!(
            "{}\n\n{}",
            Syntax::Typed.prepare(description),
            list.join("\n")
        )
        .trim_start()
        .to_owned(),
        labels: Labels {
            tags: vec![TAG.to_owned()],
            ..Labels::default()
        },
        more: BTreeMap::from([(MARKER.to_owned(), "1".to_owned())]),
        ..Draft::default()
    }
}
