//! Verifies the local store: database, records, rendered tree and media files.

use std::io;

use ourspace_protocol::{
    account::Account,
    dag::{DagError, Link},
    feed::{all, error::TreeError, tree::link_of},
    limits,
    record::SignedRecord,
    time::{Millis, rfc3339},
    verify::Verified,
};
use ourspace_store::{Reader, StoreError};

use super::{Report, State, faults::Faults};
use crate::{
    home::{DATABASE, Home, HomeError},
    publishing::site::{
        Sums,
        blocks::{Part, each_part},
    },
};

/// An error that prevents checking a data directory.
#[derive(Debug, thiserror::Error)]
pub enum HomeCheckError {
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The store cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// An error that aborts one stage of the check.
#[derive(Debug, thiserror::Error)]
enum Halt {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Tree(#[from] TreeError),
    #[error(transparent)]
    Dag(#[from] DagError),
}

/// Checks that the database is intact, records are valid and not future-dated, directories hash to
/// the signed root, items render to those directories, and every stored file matches its CID.
///
/// # Errors
/// [`HomeCheckError`] if there is nothing to check.
pub fn home(
    home: &Home,
    now: Millis,
    progress: &mut dyn FnMut(),
) -> Result<Report, HomeCheckError> {
    let reader = home.store().read()?;
    let mut faults = Faults::default();
    // A damaged index silently omits rows, which would make further checks meaningless.
    let damage = reader.integrity()?;
    if !damage.is_empty() {
        let found = damage.join("; ");
        faults.add(
            DATABASE,
            &format!(
                "the database is damaged: {found}; run `ourspace repair`, or restore from a backup"
            ),
        );
        let mut report = faults.report(None, State::Damaged);
        report.account = home.account().ok();
        return Ok(report);
    }
    let account = home.account()?;
    let mut check = Check {
        reader: &reader,
        account,
        faults: &mut faults,
        progress,
    };
    let heads = check.heads(now);
    check.tree();
    check.files();
    let root = reader.root(account)?;
    let newest = heads
        .iter()
        .filter(|head| root.is_some_and(|root| head.record().root == root.cid))
        .max_by_key(|head| head.order());
    if heads.is_empty() && reader.holds_feed(account)? {
        faults.add(
            "records",
            "the feed has no signed record; run `ourspace repair`, or restore from a backup",
        );
    } else if root.is_some() && newest.is_none() {
        faults.add("feed", "the newest version of the feed has no signed record; publish it again, for example with `ourspace profile`");
    }
    let state = if faults.is_empty() {
        State::Complete
    } else {
        State::Damaged
    };
    let mut report = faults.report(newest, state);
    report.account = Some(account);
    Ok(report)
}

/// Whether the database is consistent, and its items make the signed feed. Files are not checked.
pub(crate) fn has_intact_database(home: &Home) -> bool {
    let check = || {
        let reader = home.store().read().ok()?;
        let account = home.account().ok()?;
        reader.integrity().ok().filter(Vec::is_empty)?;
        reader.heads(account).and(reader.grants(account)).ok()?;
        let mut check = Check {
            reader: &reader,
            account,
            faults: &mut Faults::default(),
            progress: &mut || {},
        };
        Some(check.sums().ok()?.agree())
    };
    check().unwrap_or(false)
}

/// Error message for a future-dated record.
fn from_the_future(at: Millis, now: Millis) -> String {
    format!(
        "the newest record is dated {}, more than five minutes ahead of this computer's clock ({}), so peers will reject it until then. If the clock is wrong now, correct it and verify again; if it was wrong when the record was signed, the next `ourspace post` explains your options",
        rfc3339(at),
        rfc3339(now)
    )
}

struct Check<'c> {
    reader: &'c Reader<'c>,
    account: Account,
    faults: &'c mut Faults,
    progress: &'c mut dyn FnMut(),
}

impl Check<'_> {
    fn heads(&mut self, now: Millis) -> Vec<Verified<SignedRecord>> {
        match self.reader.heads(self.account) {
            Ok(heads) => {
                let ahead = heads.iter().map(|head| head.record().timestamp).max();
                let ahead = ahead.filter(|at| *at > now.saturating_add(limits::CLOCK_SKEW));
                if let Some(at) = ahead {
                    self.faults.add("records", &from_the_future(at, now));
                }
                heads.iter().cloned().collect()
            }
            Err(error) => {
                self.faults.add("records", &error.to_string());
                Vec::new()
            }
        }
    }

    /// Checks that directories and items describe the same files, and that media is stored.
    fn tree(&mut self) {
        match self.sums() {
            Ok(sums) if sums.agree() => {}
            Ok(_) => self.faults.add(
                "feed",
                "the stored items do not match the signed feed; run `ourspace repair`, or restore from a backup",
            ),
            Err(error) => self.faults.add("feed", &error.to_string()),
        }
    }

    fn sums(&mut self) -> Result<Sums, Halt> {
        let mut sums = Sums::default();
        let Some(root) = self.reader.root(self.account)? else {
            return Ok(sums);
        };
        let reader = self.reader;
        let faults = &mut *self.faults;
        each_part::<Halt>(reader, root.cid, &mut |part| {
            match part {
                Part::Block(_) => {}
                Part::Entry(path, link) if path.starts_with("media/") => {
                    if !reader.has_file(link.cid)? {
                        faults.add(
                            path,
                            "the file is not stored here; run `ourspace repair` to fetch it from a mirror, or restore from a backup",
                        );
                    }
                }
                Part::Entry(path, link) => sums.named(path, link.cid),
            }
            Ok(())
        })?;
        let feed = reader.feed(self.account)?;
        let progress = &mut *self.progress;
        let mut made = |files: Vec<(String, Vec<u8>)>, whole: bool| {
            let links: Vec<(&str, Link)> = files
                .iter()
                .map(|(path, bytes)| (path.as_str(), link_of(bytes)))
                .collect();
            sums.made(&links)?;
            if whole {
                progress();
            }
            Ok::<(), Halt>(())
        };
        all::each_file::<Halt>(&feed, self.account, &mut |files| made(files, true))?;
        made(all::live(&feed, self.account)?, false)?;
        Ok(sums)
    }

    /// Reads every stored file in full, which verifies its content.
    fn files(&mut self) {
        let reader = self.reader;
        let faults = &mut *self.faults;
        let progress = &mut *self.progress;
        let result = reader.files::<StoreError>(|cid, size| {
            let read = match reader.file(cid) {
                Ok(Some(mut file)) => {
                    io::copy(&mut file, &mut io::sink()).map_err(|error| error.to_string())
                }
                Ok(None) => Err("it is missing".to_owned()),
                Err(error) => Err(error.to_string()),
            };
            match read {
                Ok(found) if found == size => {}
                Ok(found) => faults.add(
                    &cid.to_string(),
                    &format!("it has {found} bytes instead of {size}"),
                ),
                Err(text) => faults.add(&cid.to_string(), &text),
            }
            progress();
            Ok(())
        });
        if let Err(error) = result {
            self.faults.add("files", &error.to_string());
        }
    }
}
