//! The directory links of files that are rendered on demand.

use std::convert::Infallible;

use super::{
    error::{Budget, TreeError},
    render,
    state::FeedState,
};
use crate::{
    account::Account,
    dag::{
        block::{Block, Link},
        file::{BlockSink, FileBuilder, Leaf},
    },
};

/// Computes the directory link for a file with this content.
#[must_use]
pub fn link_of(bytes: &[u8]) -> Link {
    let mut builder = FileBuilder::new();
    let dag = builder
        .push(bytes, &mut Forget)
        .and_then(|()| builder.finish(&mut Forget));
    match dag {
        Ok(dag) => Link {
            cid: dag.cid,
            tsize: dag.tsize,
        },
        Err(never) => match never {},
    }
}

/// A sink that discards blocks, for files that are rendered on demand.
struct Forget;

impl BlockSink for Forget {
    type Error = Infallible;

    fn leaf(&mut self, _: Leaf<'_>) -> Result<(), Infallible> {
        Ok(())
    }

    fn node(&mut self, _: Block) -> Result<(), Infallible> {
        Ok(())
    }
}

/// The files of the follow list. They are rendered only if it has changed.
pub(super) fn follow_links(
    state: &mut dyn FeedState,
    account: Account,
    budget: Budget,
) -> Result<Vec<(String, Link)>, TreeError> {
    let mut links = state.follow_links()?;
    if links.is_empty() {
        for (path, bytes) in render::follows_files(1, &account, &state.follows()?)? {
            if bytes.len() > budget.page_bytes {
                return Err(TreeError::Budget(budget));
            }
            links.push((path, link_of(&bytes)));
        }
        state.put_follow_links(&links)?;
    }
    Ok(links)
}
