//! Tells which feeds a stored block belongs to, for serving guarded feeds (spec 8.14).

use std::collections::HashSet;

use ourspace_protocol::{account::Account, dag::Cid};

use crate::{
    db::reader::Reader,
    error::StoreError,
    tables::{
        dir_blocks::{self, Digest},
        listing,
    },
};

impl Reader<'_> {
    /// The feeds that reference a stored file with this block, or store the block as its author signed it.
    pub fn feeds_with_file_block(&self, cid: &Cid) -> Result<Vec<Account>, StoreError> {
        let conn = self.conn()?;
        let mut used = conn.prepare_cached(
            "SELECT address FROM file_use JOIN account ON number = account WHERE digest = ? AND uses > 0",
        )?;
        let mut feeds = Vec::new();
        for digest in self.files_with(cid)? {
            for account in used.query_map([digest], |row| row.get(0))? {
                feeds.push(Account(account?));
            }
        }
        let mut signed = conn.prepare_cached(
            "SELECT address FROM foreign_file JOIN account ON number = account WHERE digest = ?",
        )?;
        for account in signed.query_map([cid.digest()], |row| row.get(0))? {
            feeds.push(Account(account?));
        }
        Ok(feeds)
    }

    /// A directory block of any stored tree.
    pub fn directory_block(&self, cid: &Cid) -> Result<Option<Vec<u8>>, StoreError> {
        dir_blocks::node(self.conn()?, cid.digest())
    }

    /// Adds the digests of the directory blocks of an account's trees to `known`, skipping the subtrees that it has.
    pub fn collect_directories(
        &self,
        account: Account,
        known: &mut HashSet<Digest>,
    ) -> Result<(), StoreError> {
        let trees = self.trees(account)?.into_iter().map(|tree| tree.root);
        let roots = trees.chain(self.root(account)?);
        let mut stack = Vec::from_iter(roots.map(|root| listing::top(&root.cid)));
        while let Some(step) = stack.pop() {
            if !known.contains(&step.1)
                && let Some(bytes) = dir_blocks::node(self.conn()?, &step.1)?
            {
                stack.extend(listing::read(step, &bytes, &mut |_, _| {})?);
                known.insert(step.1);
            }
        }
        Ok(())
    }
}
