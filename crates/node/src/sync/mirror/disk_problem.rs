//! What a lack of disk space keeps from being stored.

use std::fmt;

use ourspace_store::PartialFile;

use super::view::{MirrorView, mirrors_of};
use crate::{
    home::{Home, disk::Space},
    reading::read::ReadError,
};

/// A lack of space on the disk that holds the data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskProblem {
    /// Nothing more can be stored.
    Full,
    /// Media is not downloaded until this many more bytes are free.
    Short(u64),
}

impl DiskProblem {
    /// The problem, if there is one. This reads the state of every mirror.
    pub fn of(home: &Home) -> Result<Option<Self>, ReadError> {
        let Some(space) = Space::of(home.path()) else {
            return Ok(None);
        };
        if space.is_full() {
            return Ok(Some(Self::Full));
        }
        let follows = home.store().read()?.unsettled_follows()?;
        let all = mirrors_of(home, &follows)?;
        let missing = |one: &MirrorView| match one.text_only || one.state.settled {
            true => 0,
            false => one
                .quota
                .min(one.media.media_bytes)
                .saturating_sub(one.media.media_bytes_here),
        };
        let missing = all
            .accounts
            .iter()
            .map(missing)
            .fold(0, u64::saturating_add);
        let begun: u64 = PartialFile::all(home.path())
            .iter()
            .map(|one| one.size)
            .sum();
        let missing = missing.min(all.quota.saturating_sub(all.media_bytes));
        let short = missing
            .saturating_sub(begun)
            .saturating_sub(space.available());
        Ok((short > 0 && !all.paused).then_some(Self::Short(short)))
    }

    /// The same for a running node, at almost no cost unless a download has not fitted.
    pub fn noticed(home: &Home) -> Result<Option<Self>, ReadError> {
        match home.reservations().was_disk_short()
            || Space::of(home.path()).is_some_and(Space::is_full)
        {
            true => Self::of(home),
            false => Ok(None),
        }
    }
}

impl fmt::Display for DiskProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Full => f.write_str(
                "the disk is full, so new posts cannot be stored; free up space or unfollow accounts",
            ),
            Self::Short(bytes) => write!(
                f,
                "some media does not fit on the disk and is not downloaded; free up {} MB, or \
                 follow those accounts with --text-only",
                bytes.div_ceil(1_000_000)
            ),
        }
    }
}
