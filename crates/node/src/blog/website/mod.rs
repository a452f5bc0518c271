//! The user's website: a themed blog, made from their public posts (decision 0053).
//!
//! Its pages are not signed. The signed feed is an ordinary export in [`FEED`], and holds the media.
//!
//! Pages are rendered on demand for `web::site`, or into a folder that `background::website` keeps
//! up to date.

mod content;
pub(crate) mod hosted;
mod in_feed;
mod labels;
mod pages;
mod previews;
mod rss;
pub(crate) mod settings;
mod view;
pub(crate) mod write;

pub use content::{FEED, Website};
pub(crate) use content::{OnMirror, article_path, chosen_replies};
pub use pages::DATE_SCRIPT;
pub use settings::{Theme, WebsiteChange, WebsiteError, WebsiteSettings};
pub use write::{WebsiteReport, feed_folder};
