//! Simulated accounts, with real keys, records and signatures.

use std::{collections::BTreeMap, sync::Arc};

use anyhow::Result;
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    heads::Heads,
    machine::rows::{self, Key},
    record::SignedRecord,
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify},
};
use ourspace_testkit::signing::{DAY, NOW, TestKey, record, sign_record};

/// The simulation's start time.
pub const BEGIN: Millis = NOW;

/// One record of an author.
#[derive(Clone, Debug)]
pub struct Version {
    /// As a DHT entry.
    pub entry: Arc<[u8]>,
    /// As a follower holds it.
    pub heads: Heads,
}

/// An author.
#[derive(Debug)]
pub struct Author {
    key: TestKey,
    /// The author's account.
    pub account: Account,
    /// Key of the DHT entry.
    pub row: Key,
    /// The timestamp of the newest record, or 0.
    pub newest: Millis,
    /// The records by timestamp. The first, which hostile nodes serve, is dated a day before the first post.
    pub versions: BTreeMap<Millis, Version>,
    /// The nodes that follow this author.
    pub followers: Vec<u32>,
}

/// All authors.
#[derive(Debug, Default)]
pub struct Accounts {
    /// Authors by index.
    pub authors: Vec<Author>,
    numbers: BTreeMap<Account, usize>,
}

impl Accounts {
    /// Creates `number` authors.
    #[must_use]
    pub fn new(number: usize) -> Self {
        let mut all = Self::default();
        for at in 0..number {
            let key = TestKey::named(&format!("author {at}"));
            let account = key.address();
            let row = rows::key_of(account);
            all.numbers.insert(account, at);
            all.authors.push(Author {
                key,
                account,
                row,
                newest: 0,
                versions: BTreeMap::new(),
                followers: Vec::new(),
            });
        }
        all
    }

    /// The author index of an account.
    #[must_use]
    pub fn number(&self, account: Account) -> Option<usize> {
        self.numbers.get(&account).copied()
    }

    /// Signs a new record and makes it the author's newest.
    pub fn publish(&mut self, author: u32, now: Millis) {
        let author = author as usize;
        let is_first = self.authors[author].newest == 0;
        for date in is_first.then(|| now - DAY).into_iter().chain([now]) {
            // The record was signed here, so it is valid.
            let heads = self.heads(author, date).unwrap_or_default();
            let entry = rows::encode(&heads).into();
            let version = Version { entry, heads };
            self.authors[author].versions.insert(date, version);
        }
        self.authors[author].newest = now;
    }

    fn signed(&self, author: usize, now: Millis) -> SignedRecord {
        let key = &self.authors[author].key;
        let mut draft = record(key);
        draft.timestamp = now;
        draft.locations = vec!["https://example.org/blog/".to_owned()];
        sign_record(draft, None, key)
    }

    /// The announcement of a record, without a delta.
    ///
    /// # Errors
    /// If the record fails verification.
    pub fn news(&self, author: usize, now: Millis) -> Result<Arc<Announcement>> {
        let record = self.verified(author, now)?;
        Ok(Arc::new(Announcement::of(record, None)?))
    }

    /// An author's heads, with one record signed at `now`.
    ///
    /// # Errors
    /// If the record fails verification.
    pub fn heads(&self, author: usize, now: Millis) -> Result<Heads> {
        let mut heads = Heads::new();
        heads.insert(self.verified(author, now)?);
        Ok(heads)
    }

    fn verified(&self, author: usize, now: Millis) -> Result<Verified<SignedRecord>> {
        let context = Context {
            now,
            highest_epoch: 0,
        };
        let bytes = self.signed(author, now).to_bytes();
        Ok(verify(&bytes, context, &mut KnownGrants::new())?)
    }
}
