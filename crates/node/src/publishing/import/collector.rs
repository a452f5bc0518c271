//! Collects the posts of a source as they are parsed.

use std::path::Path;

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{ItemId, Profile, Target},
        set::Changes,
    },
    time::Millis,
};

use super::{
    Progress,
    choices::{Choices, Excerpt, Review},
    convert::{self, DraftConverter, Ready},
    draft::{Draft, Excluded, Media},
    error::ImportError,
    inline,
    input::Meter,
    links::join,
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

/// The parsed contents of a source.
#[derive(Debug, Default)]
pub(super) struct Gathered {
    pub(super) ready: Vec<Ready>,
    /// The ids, or names within the source, of entries that must not be imported.
    pub(super) excluded: Vec<(ItemId, Option<Box<str>>)>,
    /// The feed's metadata.
    pub(super) feed: Scope,
    pub(super) tally: Tally,
    /// The source's files.
    pub(super) vault: Option<Vault>,
    /// The source's profile, if requested.
    pub(super) persona: Option<Persona>,
    /// The unmodified contents of an export of this account.
    pub(super) own: Changes,
    /// The profile in that export.
    pub(super) own_profile: Option<Profile>,
    /// The feed URLs of an OPML file, which has no posts.
    pub(super) subscriptions: Option<Vec<String>>,
    /// When the export's record was signed, if the export was verified against it.
    pub(super) signed: Option<Millis>,
    /// Set for another service's archive.
    pub(super) review: Option<Review>,
}

/// Options for reading a source.
#[derive(Debug, Clone, Copy)]
pub(super) struct CollectorConfig<'w> {
    pub(super) account: Account,
    pub(super) now: Millis,
    pub(super) since: Option<Millis>,
    pub(super) profile: bool,
    /// Whether to report files that are only linked.
    pub(super) linked: bool,
    /// The URL that the source was fetched from.
    pub(super) url: Option<&'w str>,
    /// Directory for temporary files.
    pub(super) scratch: &'w Path,
    pub(super) choices: &'w Choices,
}

/// Converts drafts and collects the results.
pub(super) struct Collector<'b> {
    pub(super) workshop: DraftConverter,
    config: CollectorConfig<'b>,
    pub(super) meter: &'b Meter,
    progress: &'b mut dyn FnMut(Progress),
    bytes: u64,
    /// Whether the files that the source lacks are downloaded.
    pub(super) downloads: bool,
    pub(super) gathered: Gathered,
}

impl<'b> Collector<'b> {
    pub(super) fn new(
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
            gathered: Gathered::default(),
        }
    }

    pub(super) fn config(&self) -> CollectorConfig<'b> {
        self.config
    }

    /// Adds a post.
    ///
    /// # Errors
    /// [`ImportError::TooMuch`], [`ImportError::OwnPart`].
    pub(super) fn take(&mut self, mut draft: Draft) -> Result<(), ImportError> {
        if let Some(why) = draft.excluded.filter(|why| self.withholds(*why)) {
            self.skip(draft, why);
            return Ok(());
        }
        if self.is_own(&draft) {
            return Err(ImportError::OwnPart);
        }
        if !self.count(draft.published.or(draft.updated)) {
            return Ok(());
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
            return Ok(());
        };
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

    fn check_limits(&self) -> Result<(), ImportError> {
        let too_much = |what, limit| Err(ImportError::TooMuch { what, limit });
        match (
            self.gathered.ready.len() as u64 > MAX_POSTS,
            self.bytes > MAX_TEXT_BYTES,
        ) {
            (true, _) => too_much("posts", MAX_POSTS),
            (_, true) => too_much("bytes of text", MAX_TEXT_BYTES),
            _ => Ok(()),
        }
    }

    pub(super) fn withholds(&self, why: Excluded) -> bool {
        !matches!(why, Excluded::Uncertain(_)) || !self.config.choices.include_held_back
    }

    fn skip(&mut self, draft: Draft, why: Excluded) {
        if matches!(why, Excluded::Uncertain(_))
            && draft
                .published
                .is_some_and(|date| Some(date) < self.config.since)
        {
            self.count(draft.published);
            return;
        }
        self.exclude(why);
        let Some(post) = self.workshop.item(draft, &mut Tally::default()) else {
            return;
        };
        if let (Excluded::Uncertain(_), Some(review)) = (why, &mut self.gathered.review) {
            review.held_back += 1;
            Excerpt::add(&mut review.newest_held_back, &post.item);
        } else if (self.gathered.excluded.len() as u64) < MAX_POSTS {
            self.gathered.excluded.push((post.item.id, post.bare));
        }
    }

    /// Opens a file of the source.
    pub(super) fn open(&self, name: &str) -> Result<Option<std::fs::File>, ImportError> {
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

    /// Counts an entry that must not be imported.
    pub(super) fn exclude(&mut self, why: Excluded) {
        let tally = &mut self.gathered.tally;
        tally.found += 1;
        match why {
            Excluded::Private => tally.private += 1,
            Excluded::NotAPost => tally.not_posts += 1,
            Excluded::Uncertain(why) => *tally.uncertain.entry(why).or_default() += 1,
        }
    }

    /// Counts a post and returns whether it passes the `since` filter.
    pub(super) fn count(&mut self, date: Option<Millis>) -> bool {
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
