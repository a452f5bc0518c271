//! Previews of accounts that are not followed: their profile and newest posts, verified like a
//! mirror's, in a bounded cache in memory. A preview is never stored, served or announced.

mod cache;
mod fetch;
mod model;

pub use cache::{PreviewSources, Previews};
pub use model::{Depth, Image, Preview, PreviewError, PreviewStatus, PreviewView};
