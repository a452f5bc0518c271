//! Articles: posts with a title, a slug and a cover. Drafts stay on this device.
//!
//! `drafts` keeps them and their images in `store::private`, and a draft is deleted in the
//! transaction that publishes it. `background::drafts` publishes those that are due. Because the
//! renderer is frozen, `publishing::markdown_source` rewrites text before it is signed, and `html`
//! post-processes the output.

pub(crate) mod drafts;
mod error;
mod fields;
mod file;
mod highlight;
mod html;
mod math;
mod planned;
pub(crate) mod publish;
pub(crate) mod sources;

pub use drafts::{ArticleDraft, Content};
pub use error::ArticleError;
pub use fields::Article;
pub(crate) use fields::{ALIASES, slugify};
pub use file::ArticleFile;
pub use html::render;
pub use math::typeset;
pub use planned::PlannedPost;
pub use sources::{Destination, Outcome};
