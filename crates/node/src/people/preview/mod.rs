//! Previews of accounts that are not followed: their profile and newest posts, verified like a
//! mirror's, in a bounded cache in memory. A preview is never stored, served or announced.
//!
//! `fetch` reads only a few files of the account's tree, once the account is resolved.

mod cache;
mod fetch;
mod model;

pub use cache::{PreviewSources, Previews};
pub use model::{Depth, Image, Preview, PreviewError, PreviewStatus, PreviewView};
