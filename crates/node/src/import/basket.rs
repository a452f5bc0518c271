//! What is gathered from a source, post by post.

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
    convert::{self, Ready, Workshop},
    draft::{Draft, Excluded, Media},
    error::ImportError,
    input::Meter,
    links::join,
    persona::Persona,
    report::Tally,
    scope::Scope,
    vault::Vault,
};

/// Posts that are taken in at once.
const POSTS: u64 = 2_000_000;
/// Bytes of text that are taken in at once.
const TEXT: u64 = 2 << 30;
/// Posts between two signs of life.
const STEP: u64 = 256;

/// All that a source holds.
#[derive(Debug, Default)]
pub(super) struct Gathered {
    pub(super) ready: Vec<Ready>,
    /// The ids, or names within the source, of entries that must not be imported.
    pub(super) excluded: Vec<(ItemId, Option<Box<str>>)>,
    /// What the feed says of itself.
    pub(super) feed: Scope,
    pub(super) tally: Tally,
    /// The source's files.
    pub(super) vault: Option<Vault>,
    /// Who somebody was there, if that is wanted.
    pub(super) persona: Option<Persona>,
    /// What an exported feed of the same account holds, as it stands.
    pub(super) own: Changes,
    /// The profile in it.
    pub(super) own_profile: Option<Profile>,
    /// The feed URLs of an OPML file, which has no posts.
    pub(super) subscriptions: Option<Vec<String>>,
    /// When the record of that feed was signed, if it was checked by it.
    pub(super) signed: Option<Millis>,
}

/// What is wanted of a source.
#[derive(Debug, Clone, Copy)]
pub(super) struct BasketConfig<'w> {
    pub(super) account: Account,
    pub(super) now: Millis,
    pub(super) since: Option<Millis>,
    pub(super) profile: bool,
    /// Whether files that stay where they are, are to be told of.
    pub(super) linked: bool,
    /// The URL that the source was fetched from.
    pub(super) url: Option<&'w str>,
    /// Where files may lie for a while.
    pub(super) scratch: &'w Path,
}

/// Takes drafts and keeps what they become.
pub(super) struct Basket<'b> {
    pub(super) workshop: Workshop,
    config: BasketConfig<'b>,
    meter: &'b Meter,
    progress: &'b mut dyn FnMut(Progress),
    bytes: u64,
    pub(super) gathered: Gathered,
}

impl<'b> Basket<'b> {
    /// An empty one.
    pub(super) fn new(
        config: BasketConfig<'b>,
        meter: &'b Meter,
        progress: &'b mut dyn FnMut(Progress),
    ) -> Self {
        Self {
            workshop: Workshop::new(config.account, config.now),
            config,
            meter,
            progress,
            bytes: 0,
            gathered: Gathered::default(),
        }
    }

    /// What is wanted.
    pub(super) fn config(&self) -> BasketConfig<'b> {
        self.config
    }

    /// Takes a post.
    ///
    /// # Errors
    /// [`ImportError::TooMuch`], [`ImportError::OwnPart`].
    pub(super) fn take(&mut self, mut draft: Draft) -> Result<(), ImportError> {
        if let Some(why) = draft.excluded {
            self.exclude(why);
            if (self.gathered.excluded.len() as u64) < POSTS {
                let post = self.workshop.item(draft, &mut Tally::default());
                let name = post.map(|post| (post.item.id, post.bare));
                self.gathered.excluded.extend(name);
            }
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
            if let Some(name) = lies_in(vault.as_ref(), &media) {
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
        if self.config.linked {
            // So the files that are fetched of them are no difference from the source.
            post.missing |= !linked.is_empty();
            post.linked = (!linked.is_empty()).then(|| linked.into_boxed_slice());
        }
        self.bytes += post.item.text.len() as u64;
        ready.push(post);
        let too_much = |what, limit| Err(ImportError::TooMuch { what, limit });
        match (ready.len() as u64 > POSTS, self.bytes > TEXT) {
            (true, _) => too_much("posts", POSTS),
            (_, true) => too_much("bytes of text", TEXT),
            _ => Ok(()),
        }
    }

    /// Whether a draft is an item of this very account: a single file of an exported feed
    /// says less than the item is, and would become a worse version of it.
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
        }
    }

    /// Counts a post; says whether it is wanted.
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

/// The file of the source that a post names, if it is there.
fn lies_in(vault: Option<&Vault>, media: &Media) -> Option<String> {
    let relative = (!media.url.contains(':')).then_some(&media.url);
    let name = media.local.as_ref().or(relative)?;
    vault?.has(name).then(|| name.clone())
}
