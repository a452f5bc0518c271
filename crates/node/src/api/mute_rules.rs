//! Mutes as the CLI and the HTTP API show them.

use ourspace_protocol::{feed::model::Target, time::rfc3339};
use ourspace_store::Muted;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Snapshot;
use crate::reading::read::ReadError;

/// A mute.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MuteRule {
    /// What `what` is.
    pub kind: MuteKind,
    /// An account address, a word, or an item link (`ourspace:ACCOUNT/ID`) to the thread's first
    /// item or to the post.
    pub what: String,
    /// When it ends (RFC 3339). Without it, the mute is permanent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// What a mute hides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum MuteKind {
    /// An account's posts.
    Account,
    /// Posts with a word.
    Word,
    /// A post and its replies.
    Thread,
    /// One post.
    Item,
}

impl MuteRule {
    /// Parses its target. The error says what was expected.
    pub fn muted(&self) -> Result<Muted, &'static str> {
        let what = self.what.trim();
        match (self.kind, what.parse()) {
            (MuteKind::Account, _) => what
                .parse()
                .map(Muted::Account)
                .map_err(|_| "an account address"),
            (MuteKind::Word, _) if what.is_empty() => Err("a word"),
            (MuteKind::Word, _) => Ok(Muted::Word(what.to_owned())),
            (MuteKind::Thread, Ok(Target::Item(account, id))) => Ok(Muted::Thread(account, id)),
            (MuteKind::Item, Ok(Target::Item(account, id))) => Ok(Muted::Item(account, id)),
            _ => Err("an item link (`ourspace:ACCOUNT/ID`)"),
        }
    }
}

impl Snapshot<'_> {
    /// The active mutes, without those of posts that this snapshot does not show.
    pub fn mute_rules(&self) -> Result<Vec<MuteRule>, ReadError> {
        let private = self.reader.private()?;
        Ok(self
            .mutes()?
            .into_iter()
            .filter(|(muted, _)| match *muted {
                Muted::Thread(account, id) | Muted::Item(account, id) => {
                    self.shows_private || matches!(private.item((account, id)), Ok(None))
                }
                _ => true,
            })
            .map(|(muted, until)| {
                let (kind, what) = match muted {
                    Muted::Account(account) => (MuteKind::Account, account.to_string()),
                    Muted::Word(word) => (MuteKind::Word, word),
                    Muted::Thread(account, id) => {
                        (MuteKind::Thread, Target::Item(account, id).to_string())
                    }
                    Muted::Item(account, id) => {
                        (MuteKind::Item, Target::Item(account, id).to_string())
                    }
                };
                MuteRule {
                    kind,
                    what,
                    until: until.map(rfc3339),
                }
            })
            .collect())
    }
}
