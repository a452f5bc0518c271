//! Collects the posts of a source as they are parsed.

use std::{
    collections::HashSet,
    path::{Path, PathBuf},
};

use ourspace_protocol::{
    account::Account,
    feed::{
        markdown::excerpt,
        model::{Item, ItemId, Profile, Target},
        set::Changes,
    },
    time::Millis,
};

use super::{
    choices::{Action, Choices, Entry, Review},
    convert::{self, DraftConverter, Ready},
    draft::{Draft, Excluded, Media, Text},
    error::SourceError,
    inline,
    input::Meter,
    links::join,
    merge::file_name,
    persona::Persona,
    report::Tally,
    scope::Scope,
    vault::Vault,
};

/// Maximum posts per import.
const MAX_POSTS: u64 = 2_000_000;
/// Maximum bytes of text per import.
const MAX_TEXT_BYTES: u64 = 2 << 30;
/// Posts between progress reports.
const STEP: u64 = 256;

/// The progress of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// The number of source bytes read so far.
    Read(u64),
    /// Reading has finished. Holds the number of new or changed posts.
    Write(u64),
}

/// The parsed contents of a source.
#[derive(Debug, Default)]
pub struct Gathered {
    pub ready: Vec<Ready>,
    /// The posts that are not public, or might not be.
    pub withheld: Vec<Ready>,
    /// The keys and names in the user's choices that a post has.
    pub chosen: HashSet<String>,
    /// The format of a source that needs no confirmation.
    pub format: Option<&'static str>,
    /// The feed's metadata.
    pub feed: Scope,
    pub tally: Tally,
    /// The source's files.
    pub vault: Option<Vault>,
    /// The source's profile, if requested.
    pub persona: Option<Persona>,
    /// The unmodified contents of an export of this account.
    pub own: Changes,
    /// The profile in that export.
    pub own_profile: Option<Profile>,
    /// The feed URLs of an OPML file, which has no posts.
    pub subscriptions: Option<Vec<String>>,
    /// When the export's record was signed, if the export was verified against it.
    pub signed: Option<Millis>,
    /// Set for another service's archive.
    pub review: Option<Review>,
}

/// Options for reading a source.
#[derive(Debug, Clone, Copy)]
pub struct CollectorConfig<'w> {
    pub account: Account,
    pub now: Millis,
    pub since: Option<Millis>,
    pub profile: bool,
    /// Whether to report files that are only linked.
    pub linked: bool,
    /// The URL that the source was fetched from.
    pub url: Option<&'w str>,
    /// Directory for temporary files.
    pub scratch: &'w Path,
    pub choices: &'w Choices,
}

/// Converts drafts and collects the results.
pub struct Collector<'b> {
    pub(super) workshop: DraftConverter,
    config: CollectorConfig<'b>,
    pub(super) meter: &'b Meter,
    progress: &'b mut dyn FnMut(Progress),
    bytes: u64,
    /// Whether the files that the source lacks are downloaded.
    pub downloads: bool,
    /// What may be further parts of the source.
    pub(super) neighbors: Vec<PathBuf>,
    /// The source, if it is an OurSpace export.
    pub export: Option<Vault>,
    pub gathered: Gathered,
}

impl<'b> Collector<'b> {
    pub(crate) fn new(
        config: CollectorConfig<'b>,
        meter: &'b Meter,
        progress: &'b mut dyn FnMut(Progress),
    ) -> Self {
        Self {
            workshop: DraftConverter::new(config.account, config.now),
            config,
            meter,
            progress,
            bytes: 0,
            downloads: false,
            neighbors: Vec::new(),
            export: None,
            gathered: Gathered::default(),
        }
    }

    pub fn config(&self) -> CollectorConfig<'b> {
        self.config
    }

    /// Adds a post.
    ///
    /// # Errors
    /// [`SourceError::TooMuch`], [`SourceError::OwnPart`].
    pub fn take(&mut self, mut draft: Draft) -> Result<(), SourceError> {
        if self.is_own(&draft) {
            return Err(SourceError::OwnPart);
        }
        if draft.excluded == Some(Excluded::NotAPost) {
            self.gathered.tally.found += 1;
            self.gathered.tally.not_posts += 1;
            return Ok(());
        }
        if !self.count(draft.published.or(draft.updated)) {
            return Ok(());
        }
        let entry = self.gathered.tally.entries.len();
        let choice = self.list(&draft);
        if let Some(file) = &mut draft.file {
            file.is_chosen = draft.excluded.is_none().then_some(choice == Some(true));
        }
        let is_wanted = match draft.excluded {
            None => true,
            Some(why) => why != Excluded::Private && self.config.choices.include_held_back,
        };
        if !choice.unwrap_or(is_wanted) {
            self.withhold(draft, entry);
            return self.check_limits();
        }
        if let Some(url) = self.config.url {
            draft.resolve(url);
        }
        let base = draft.base.clone();
        let folders = std::mem::take(&mut draft.folders);
        let Gathered {
            ready,
            tally,
            vault,
            ..
        } = &mut self.gathered;
        let Some(mut post) = self.workshop.item(draft, tally) else {
            tally.skip(entry, "it is empty");
            return self.check_limits();
        };
        if let Some(entry) = tally.entries.get_mut(entry) {
            entry.text = first_words(&post.item);
        }
        let mut linked = Vec::new();
        for mut media in std::mem::take(&mut post.media) {
            if let Some(name) = lies_in(vault.as_ref(), &media, self.downloads) {
                let local = Some(name);
                post.media.push(Media { local, ..media });
                continue;
            }
            // A missing file of an archive has no address on the web.
            if media.local.is_none() {
                media.url = join(base.as_deref(), &media.url);
            }
            if convert::link(&mut post.item, &media) {
                tally.linked_media += 1;
                linked.push(media);
            } else {
                post.missing = true;
                tally.lost_media += 1;
                tally.note(
                    entry,
                    &format!("lost the file {}, which is missing", media.url),
                );
            }
        }
        inline::extract(&mut post, &folders, vault.as_ref(), self.downloads, tally);
        if self.config.linked {
            // Linked files that get downloaded must not count as a difference from the source.
            post.missing |= !linked.is_empty();
            post.linked = (!linked.is_empty()).then(|| linked.into_boxed_slice());
        }
        self.bytes += post.item.text.len() as u64;
        ready.push(post);
        self.check_limits()
    }

    fn check_limits(&self) -> Result<(), SourceError> {
        let Gathered { ready, tally, .. } = &self.gathered;
        check_size(ready.len().max(tally.entries.len()), self.bytes)
    }

    /// Adds a post to the preview, and returns whether the user has chosen to publish it. Of private
    /// posts, only articles can be chosen.
    fn list(&mut self, draft: &Draft) -> Option<bool> {
        if self.config.url.is_some() {
            return None;
        }
        let name = draft
            .name
            .as_deref()
            .or(draft.url.as_deref())
            .unwrap_or_default();
        let mut entry = Entry::skipped(name, draft.published.or(draft.updated), "it appears twice");
        if draft.excluded != Some(Excluded::Private) || draft.title.is_some() {
            let [title, body] =
                [&draft.title, &draft.body].map(|text| text.as_ref().map_or("", Text::source));
            let file = draft
                .media
                .first()
                .map_or("", |media| file_name(&media.url));
            let identity = draft.identity.as_deref().unwrap_or(name);
            // Links to the site change with the user's choices.
            let body = if draft.name.is_some() { "" } else { body };
            entry.key = Some(
                ItemId::of_import(&[identity, &entry.date, title, body, file].join("\0"))
                    .to_string(),
            );
        }
        let Choices {
            include, exclude, ..
        } = self.config.choices;
        let mut choice = None;
        for (list, is_wanted) in [(include, true), (exclude, false)] {
            for name in entry
                .key
                .iter()
                .flat_map(|key| [key, &entry.name])
                .filter(|name| !name.is_empty() && list.contains(*name))
            {
                self.gathered.chosen.insert(name.clone());
                choice = Some(is_wanted);
            }
        }
        self.gathered.tally.entries.push(entry);
        choice
    }

    fn withhold(&mut self, mut draft: Draft, at: usize) {
        let Gathered {
            tally, withheld, ..
        } = &mut self.gathered;
        let Some(mut entry) = tally.entries.pop() else {
            return;
        };
        let excluded = draft.excluded;
        let reason = draft.reason.take();
        entry.reason = Some(match excluded {
            None => "you left it out".to_owned(),
            Some(Excluded::Uncertain(why)) => {
                let why = reason.unwrap_or_else(|| why.to_owned());
                *tally.uncertain.entry(why.clone()).or_default() += 1;
                entry.action = Action::HoldBack;
                why
            }
            Some(_) => {
                tally.private += 1;
                reason.unwrap_or_else(|| "it was not public".to_owned())
            }
        });
        let is_shown = excluded != Some(Excluded::Private);
        if is_shown {
            entry.notes = std::mem::take(&mut draft.notes);
        }
        if let Some(mut post) = self.workshop.item(draft, &mut Tally::default()) {
            if is_shown {
                entry.text = first_words(&post.item);
            }
            post.entry = at;
            self.bytes += post.item.text.len() as u64;
            withheld.push(post);
        }
        tally.entries.push(entry);
    }

    /// Lists a post that cannot be imported.
    pub fn skip(
        &mut self,
        name: &str,
        date: Option<Millis>,
        reason: &str,
    ) -> Result<(), SourceError> {
        if self.count(date) {
            self.gathered
                .tally
                .entries
                .push(Entry::skipped(name, date, reason));
        }
        self.check_limits()
    }

    /// Records that the export lacks a file, which is probably in another part.
    pub fn lacks(&mut self, file: &str) {
        if let Some(review) = &mut self.gathered.review {
            review.incomplete.get_or_insert_with(|| {
                format!(
                    "a part of this export seems to be missing: it lacks {:.200}",
                    file.escape_debug().to_string()
                )
            });
        }
    }

    /// Opens a file of the source.
    pub fn open(&self, name: &str) -> Result<Option<std::fs::File>, SourceError> {
        self.gathered
            .vault
            .as_ref()
            .map_or(Ok(None), |vault| vault.open(name))
    }

    /// Whether a draft is one of this account's items. A single file of an export holds only part
    /// of the item, so importing it would create a degraded version.
    fn is_own(&self, draft: &Draft) -> bool {
        let identity = draft.identity.as_deref().map(str::parse);
        matches!(identity, Some(Ok(Target::Item(account, _))) if account == self.config.account)
    }

    /// Counts a post and returns whether it passes the `since` filter.
    pub fn count(&mut self, date: Option<Millis>) -> bool {
        let tally = &mut self.gathered.tally;
        tally.found += 1;
        if tally.found.is_multiple_of(STEP) {
            (self.progress)(Progress::Read(self.meter.total()));
        }
        let wanted = match (self.config.since, date) {
            (Some(since), Some(date)) => date >= since,
            _ => true,
        };
        tally.before += u64::from(!wanted);
        wanted
    }
}

/// Returns the path of a referenced file, if the source contains it, or its URL if it is downloaded.
fn lies_in(vault: Option<&Vault>, media: &Media, downloads: bool) -> Option<String> {
    if let Some(url) = media.download() {
        return downloads.then(|| url.to_owned());
    }
    let relative = (!media.url.contains(':')).then_some(&media.url);
    let name = media.local.as_ref().or(relative)?;
    vault?.has(name).then(|| name.clone())
}

/// Fails if an import has too many posts, or too much text.
pub(crate) fn check_size(posts: usize, text_bytes: u64) -> Result<(), SourceError> {
    let too_much = |what, limit| Err(SourceError::TooMuch { what, limit });
    match (posts as u64 > MAX_POSTS, text_bytes > MAX_TEXT_BYTES) {
        (true, _) => too_much("posts", MAX_POSTS),
        (_, true) => too_much("bytes of text", MAX_TEXT_BYTES),
        _ => Ok(()),
    }
}

fn first_words(item: &Item) -> String {
    excerpt(item.title.as_ref().unwrap_or(&item.text), 80)
}
