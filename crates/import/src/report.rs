//! Import statistics and warnings.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::feed::{clean, model::ItemId};
use schemars::JsonSchema;
use serde::Serialize;

use super::choices::{Action, Entry};

/// Maximum warnings about individual posts or files.
const MAX_WARNINGS: usize = 20;

/// The result of an import or dry run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Report {
    /// Posts in the source.
    pub found: u64,
    /// Posts that the feed did not have.
    pub added: u64,
    /// Posts that changed in the source; each got a new version.
    pub updated: u64,
    /// All other posts: unchanged, deleted locally, empty, not public, or published before --since.
    pub skipped: u64,
    /// Media files imported into the feed.
    pub media: u64,
    /// Media files that the source only links to; the links were preserved.
    pub linked_media: u64,
    /// Warnings, one sentence each: posts whose date was changed, an exported feed that no signed
    /// record verifies, and so on.
    pub warnings: Vec<String>,
}

/// Counters updated during an import.
#[derive(Debug, Default)]
pub struct Tally {
    pub found: u64,
    pub added: u64,
    pub updated: u64,
    pub media: u64,
    pub(super) linked_media: u64,
    pub empty: u64,
    pub(super) undated: u64,
    pub(super) early: u64,
    pub future: u64,
    pub(super) cut: u64,
    pub(super) cut_titles: u64,
    pub(super) cut_tags: u64,
    pub before: u64,
    pub deleted: u64,
    /// The entries that may only share their file name with a deleted post.
    pub(super) deleted_namesakes: std::collections::HashSet<usize>,
    pub(super) twice: u64,
    pub private: u64,
    pub(super) not_posts: u64,
    /// The posts that are held back, by reason.
    pub(super) uncertain: BTreeMap<String, u64>,
    /// Every post in the source's order; none for a web feed.
    pub entries: Vec<Entry>,
    /// Posts of the feed that are not public in the source.
    pub(super) exposed: BTreeSet<ItemId>,
    pub invalid: u64,
    pub(super) unknown_reply: u64,
    pub lost_media: u64,
    /// Why an exported feed was not checked.
    pub unsigned: Option<&'static str>,
    /// Warnings about the character encoding.
    pub encoding: Vec<String>,
    named: Vec<String>,
}

impl Tally {
    /// Adds a warning about one post or file.
    pub fn warn(&mut self, text: String) {
        if self.named.len() < MAX_WARNINGS {
            self.named.push(text);
        }
    }

    /// Records what a post has lost.
    pub fn note(&mut self, entry: usize, text: &str) {
        if let Some(entry) = self
            .entries
            .get_mut(entry)
            .filter(|entry| entry.notes.len() < MAX_WARNINGS)
        {
            entry.notes.extend(clean::line(text, 600));
        }
    }

    pub(super) fn decide(&mut self, entry: usize, action: Action) {
        if let Some(entry) = self.entries.get_mut(entry) {
            entry.action = action;
            entry.reason = None;
        }
    }

    /// Records why a post cannot be imported.
    pub fn skip(&mut self, entry: usize, reason: &str) {
        if let Some(entry) = self.entries.get_mut(entry) {
            entry.action = Action::Skip;
            entry.reason = Some(reason.to_owned());
            entry.key = None;
        }
    }

    pub(super) fn skip_deleted(&mut self, at: usize) {
        self.deleted += 1;
        match self
            .entries
            .get_mut(at)
            .filter(|_| self.deleted_namesakes.contains(&at))
        {
            Some(entry) => {
                entry.action = Action::Skip;
                entry.reason = Some(
                    "you deleted a post with this file name; select it if it is another".to_owned(),
                );
            }
            None => self.skip(at, "you deleted it here"),
        }
    }

    /// One warning for each post with notes.
    pub fn losses(&self) -> Vec<String> {
        let describe = |entry: &Entry| {
            let name = match (entry.name.as_str(), entry.text.as_str()) {
                ("", text) => format!("{:.10} {text}", entry.date),
                (name, "") => name.to_owned(),
                (name, text) => format!("{name} ({text})"),
            };
            format!("{}: {}", name.trim(), entry.notes.join("; "))
        };
        self.entries
            .iter()
            .filter(|entry| !entry.notes.is_empty())
            .map(describe)
            .collect()
    }

    fn warnings(self) -> Vec<String> {
        let mut warnings: Vec<String> = self.unsigned.into_iter().map(str::to_owned).collect();
        warnings.extend(self.encoding);
        warnings.extend(exposed(&self.exposed));
        warnings.extend(
            self.uncertain
                .iter()
                .filter_map(|(why, titles)| held_back(why, titles)),
        );
        for (count, what) in [
            (
                self.private,
                "skipped: not public, and imported posts are visible to everyone",
            ),
            (self.empty, "skipped: empty"),
            (
                self.cut,
                "shortened: too long; a link at the end leads to the full text",
            ),
            (
                self.cut_titles,
                "had a title or content warning shortened to 512 bytes",
            ),
            (
                self.cut_tags,
                "had tags removed: the limit is 64 tags of up to 128 bytes each",
            ),
            (
                self.undated,
                "had no readable date: used the import date, or kept the date already saved",
            ),
            (
                self.early,
                "had a date before 1970, which feeds do not support: changed to 1970-01-01",
            ),
            (
                self.future,
                "had a date in the future: used the import date, or kept the date already saved",
            ),
            (
                self.twice,
                "appeared twice in the source: imported only once",
            ),
            (self.deleted, "skipped: previously deleted here"),
            (self.invalid, "skipped: not valid in an OurSpace feed"),
            (
                self.unknown_reply,
                "imported as standalone: could not identify the post being replied to",
            ),
            (self.lost_media, "had a missing or unusable attachment"),
        ] {
            warnings.extend(posts(count, what));
        }
        warnings.extend(not_posts(self.not_posts));
        warnings.extend(only_linked(self.linked_media));
        warnings.extend(self.named);
        warnings
    }

    pub fn report(self) -> Report {
        Report {
            found: self.found,
            added: self.added,
            updated: self.updated,
            skipped: self.found.saturating_sub(self.added + self.updated),
            media: self.media,
            linked_media: self.linked_media,
            warnings: self.warnings(),
        }
    }
}

/// Names the posts that an earlier import published although they are not public.
fn exposed(ids: &BTreeSet<ItemId>) -> Option<String> {
    let ids: Vec<String> = ids.iter().map(ItemId::to_string).collect();
    (!ids.is_empty()).then(|| {
        format!(
            "an earlier import published {} of the entries that are not public in this file, and \
             everyone can still read them; to remove them, run: ourspace delete {}",
            ids.len(),
            ids.join(" ")
        )
    })
}

/// Says to how many posts something applies.
fn posts(count: u64, what: &str) -> Option<String> {
    match count {
        0 => None,
        1 => Some(format!("1 post {what}")),
        count => Some(format!("{count} posts {what}")),
    }
}

/// Says how many entries of a blog export were not posts.
fn not_posts(count: u64) -> Option<String> {
    let kinds = "settings, templates, menus, attachment records and comments are not imported";
    match count {
        0 => None,
        1 => Some(format!("1 entry is not a post and was skipped: {kinds}")),
        count => Some(format!(
            "{count} entries are not posts and were skipped: {kinds}"
        )),
    }
}

/// Formats the warning about files that were only linked.
fn only_linked(count: u64) -> Option<String> {
    match count {
        0 => None,
        1 => Some(
            "1 file is only linked in the source: the link was kept, but the file was not downloaded"
                .to_owned(),
        ),
        count => Some(format!(
            "{count} files are only linked in the source: the links were kept, but the files were not downloaded"
        )),
    }
}

fn held_back(why: &str, count: &u64) -> Option<String> {
    posts(*count, &format!("held back: {why}"))
}
