//! Imports the user's posts from other platforms. `ourspace_import` reads the source and plans the change, and this
//! module stores its files and publishes it.
//!
//! Only the media that a Bluesky, Substack or Ghost export lacks is downloaded. The whole source is read before
//! anything is modified and is committed as one change, so an interrupted import leaves the data directory as it was.

mod detached;
mod error;
mod files;
mod site;

use std::path::Path;

pub use ourspace_import::{
    chapters::{CHAPTERS, Chapter},
    choices::{Action, Choices, Entry, Excerpt, Part, Review},
    collector::Progress,
    dates::parse as parse_date,
    error::SourceError,
    gather::Source,
    loose::{bundle, is_markdown},
    markup::pasted_markdown,
    report::Report,
};
use ourspace_import::{
    collector::{CollectorConfig, Gathered},
    file_identity, gather, mastodon,
    merge::{self, Planned, Planner},
    opml,
};
use ourspace_protocol::{
    account::Account,
    feed::{
        error::TreeError,
        model::{Attachment, Item, Profile},
        set::Changes,
        state::{FeedState, MemoryState},
    },
    time::Millis,
};
use ourspace_store::Stage;

pub use self::error::ImportError;
use self::files::MediaImporter;
pub(crate) use self::{files::Download, site::foreign as as_own};
use crate::{
    home::Home,
    publishing::publish::{When, publish_after},
};

/// Import options.
#[derive(Debug, Clone, Copy, Default)]
pub struct Options {
    /// Report the changes without making them.
    pub dry_run: bool,
    /// Skip posts published before this time.
    pub since: Option<Millis>,
    /// Also import the name, bio, images and links, if the source has them (a Mastodon archive or
    /// an export of this account).
    pub profile: bool,
}

/// Imports an RSS, Atom or JSON feed, a Mastodon archive (zip, tar or unpacked) or an OurSpace
/// export.
///
/// # Errors
/// [`ImportError`]; nothing is changed.
pub fn import(
    home: &Home,
    now: Millis,
    source: Source<'_>,
    options: Options,
    progress: &mut dyn FnMut(Progress),
) -> Result<Report, ImportError> {
    let choices = Choices {
        confirmed: true,
        no_download: true,
        ..Choices::default()
    };
    match import_or_list(
        home,
        now,
        source,
        options,
        &choices,
        &|_| Err(String::new()),
        progress,
    )? {
        Contents::Posts(report, _) => Ok(report),
        Contents::Subscriptions(_) => Err(SourceError::NotAFeed(opml::NOT_A_FEED).into()),
    }
}

/// What a source turned out to hold.
pub(crate) enum Contents {
    /// Posts, and their review unless the source is an OurSpace export.
    Posts(Report, Option<Box<Review>>),
    /// Feed URLs or Mastodon handles, which the caller follows.
    Subscriptions(Vec<String>),
}

/// Like [`import`], but also reads OPML.
pub(crate) fn import_or_list(
    home: &Home,
    now: Millis,
    source: Source<'_>,
    options: Options,
    choices: &Choices,
    download: Download<'_>,
    progress: &mut dyn FnMut(Progress),
) -> Result<Contents, ImportError> {
    let account = home.account()?;
    let config = CollectorConfig {
        account,
        now,
        since: options.since,
        profile: options.profile,
        linked: false,
        url: None,
        scratch: home.path(),
        choices,
    };
    let mut gathered = gather::gather(source, config, progress, site::read)?;
    if let Some(urls) = gathered.subscriptions {
        return Ok(Contents::Subscriptions(urls));
    }
    if let Some(unknown) = choices
        .include
        .iter()
        .chain(&choices.exclude)
        .find(|name| !gathered.chosen.contains(*name))
    {
        return Err(SourceError::refused(&format!(
            "{unknown:?} is not the key or name of a post that can be chosen; see the preview"
        ))
        .into());
    }
    let plan = compare(home, account, now, &mut gathered)?;
    progress(Progress::Write((plan.posts.len() + plan.own.len()) as u64));
    let is_whole = gathered.withheld.is_empty()
        && gathered
            .tally
            .entries
            .iter()
            .all(|entry| entry.notes.is_empty());
    let needs_consent = gathered.review.is_some()
        || choices.interactive && (!is_whole || gathered.format == Some(mastodon::NAME));
    let pending = options.dry_run || needs_consent && !choices.confirmed;
    let mut review = gathered
        .review
        .take()
        .or_else(|| {
            Some(Review {
                source: gathered.format?,
                ..Review::default()
            })
        })
        .map(Box::new);
    let files = plan.posts.iter().flat_map(|post| &post.media);
    if let Some(review) = &mut review {
        review.pending = pending;
        review.downloads = files
            .clone()
            .filter(|media| media.download().is_some())
            .count() as u64;
        if let Some(why) = review
            .incomplete
            .as_ref()
            .filter(|_| !pending && !choices.allow_missing)
        {
            return Err(SourceError::refused(&format!(
                "{why}; import all parts together, unpack them into one folder, or allow missing files (--allow-missing)"
            )).into());
        }
    }
    let changes = if pending {
        gathered.tally.media += files.count() as u64;
        None
    } else {
        Some(take_files(home, now, plan, &mut gathered, download)?)
    };
    // The list of posts is freed before publishing, which takes the most memory.
    let losses = gathered.tally.losses();
    if let Some(review) = &mut review {
        review.list(std::mem::take(&mut gathered.tally.entries));
    }
    if let Some(changes) = changes {
        write(home, now, changes, &mut gathered)?;
    }
    let mut report = gathered.tally.report();
    report.warnings.extend(losses);
    Ok(Contents::Posts(report, review))
}

/// Converts a source to items without a data directory. Undated posts are dated `now`, and files
/// are ignored.
pub fn preview(
    (account, now): (Account, Millis),
    source: Source<'_>,
    scratch: &Path,
) -> Result<Vec<Item>, ImportError> {
    let config = CollectorConfig {
        account,
        now,
        since: None,
        profile: true,
        linked: false,
        url: None,
        scratch,
        choices: &Choices::default(),
    };
    let gathered = gather::gather(source, config, &mut |_| {}, site::read)?;
    let empty = MemoryState::new();
    let mut tally = gathered.tally;
    let mut planner = Planner {
        feed: &empty,
        account,
        now,
        scope: &gathered.feed,
        tally: &mut tally,
        fresh: true,
        web: false,
    };
    let planned = planner.plan(gathered.ready).map_err(SourceError::from)?;
    let own = gathered.own.items.into_iter();
    Ok(planned
        .into_iter()
        .map(|post| post.item)
        .chain(own)
        .collect())
}

/// The new and changed posts.
struct Plan {
    posts: Vec<Planned>,
    /// Versions from an export of this account.
    own: Vec<Item>,
}

/// Compares with the current feed, which cannot change meanwhile: there is only one writer.
fn compare(
    home: &Home,
    account: Account,
    now: Millis,
    gathered: &mut Gathered,
) -> Result<Plan, ImportError> {
    let reader = home.store().read()?;
    let feed = reader.feed(account)?;
    let mut ready = std::mem::take(&mut gathered.ready);
    file_identity::assign(
        ready.iter_mut().chain(&mut gathered.withheld),
        &feed,
        &mut gathered.tally,
    )
    .map_err(SourceError::from)?;
    let own = std::mem::take(&mut gathered.own.items);
    let mut planner = Planner {
        feed: &feed,
        account,
        now,
        scope: &gathered.feed,
        tally: &mut gathered.tally,
        fresh: merge::is_fresh(&feed).map_err(SourceError::from)?,
        web: false,
    };
    planner
        .find_exposed(&gathered.withheld)
        .map_err(SourceError::from)?;
    let posts = planner.plan(ready).map_err(SourceError::from)?;
    let is_signed = gathered.signed.is_some();
    let own =
        merge::unknown(&feed, own, is_signed, &mut gathered.tally).map_err(SourceError::from)?;
    Ok(Plan { posts, own })
}

/// Versions with their files attached, and the profile images.
struct Filled<'h> {
    items: Vec<Item>,
    portraits: (Option<Attachment>, Option<Attachment>),
    stage: Option<Stage<'h>>,
}

/// Imports the plan's pending files.
fn take_files<'h>(
    home: &'h Home,
    now: Millis,
    plan: Plan,
    gathered: &mut Gathered,
    download: Download<'_>,
) -> Result<Filled<'h>, ImportError> {
    let mut ready = plan.posts;
    let mut waiting = Vec::from_iter(ready.extract_if(.., |post| !post.media.is_empty()));
    let mut items: Vec<Item> = ready.into_iter().map(|post| post.item).collect();
    items.extend(plan.own);
    let portrayed = gathered.own_profile.as_ref().is_some_and(has_picture);
    let has_files = |item: &Item| {
        !item.attachments.is_empty() || !ourspace_protocol::carrier::files(item).is_empty()
    };
    let named = portrayed || items.iter().any(has_files);
    let mut portraits = (None, None);
    let mut stage = None;
    if let Some(vault) = &gathered.vault
        && (named || !waiting.is_empty() || gathered.persona.is_some())
    {
        let mut importer = MediaImporter::new(home, vault, &mut gathered.tally)?;
        for mut post in std::mem::take(&mut waiting) {
            if importer.attach(&mut post, download)? {
                waiting.push(post);
            }
        }
        if let Some(persona) = &gathered.persona {
            portraits = importer.portraits(persona, now)?;
        }
        let mut taken = importer.finish();
        files::keep(&mut taken, vault, &mut items, &mut gathered.tally)?;
        if let Some(profile) = &mut gathered.own_profile {
            files::keep_portraits(&mut taken, vault, profile)?;
        }
        stage = Some(taken);
    }
    items.extend(waiting.into_iter().map(|post| post.item));
    Ok(Filled {
        items,
        portraits,
        stage,
    })
}

/// Publishes everything as one change.
fn write(
    home: &Home,
    now: Millis,
    filled: Filled<'_>,
    gathered: &mut Gathered,
) -> Result<(), ImportError> {
    let persona = gathered.persona.take();
    let own_profile = gathered.own_profile.take();
    let tombstones = std::mem::take(&mut gathered.own.tombstones);
    let follows = std::mem::take(&mut gathered.own.follows);
    let after = gathered.signed.unwrap_or(0);
    let when = When {
        after,
        ..When::at(now)
    };
    publish_after(home, when, filled.stage, |feed| {
        let profile = match persona {
            Some(persona) => {
                let old = feed.profile().map_err(TreeError::State)?;
                let (avatar, banner) = filled.portraits;
                persona.onto(&old, avatar, banner, now)
            }
            None => own_profile,
        };
        Ok(Changes {
            items: filled.items,
            tombstones,
            profile,
            follows,
        })
    })?;
    Ok(())
}

fn has_picture(profile: &Profile) -> bool {
    profile.files().next().is_some()
}
