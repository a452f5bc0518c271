//! Turns the user's posts, edits and deletions into changes to the feed.
//!
//! Text is normalized where that is harmless (line endings, surrounding whitespace) but never
//! truncated: text over a limit is rejected with an explanatory error. The result still goes
//! through normal feed validation in [`publish`](crate::publishing::publish).

mod delete;
mod draft;
mod edit;
mod fit;
mod follow;
mod ids;
mod inline;
mod places;
mod post;
mod profile;

pub use delete::delete;
pub use draft::{Draft, Edit, Key, Posted, Relation};
pub(crate) use edit::edited;
pub use edit::{EditOptions, edit};
pub(crate) use fit::after;
pub use follow::{follow, unfollow};
pub use ids::fresh_id;
pub(crate) use inline::mentioned_names;
pub use inline::opens_mention;
pub use inline::{HASH_SIGNS, leading_name, leading_tag, opens_mark};
pub use places::lies_at;
pub(crate) use places::{change_locations, set_location};
pub(crate) use post::{hide_placeholders, new_item, post_then, published_in, remember};
pub use post::{post, preview, published};
pub use profile::{ProfileEdit, edit_profile};

pub use ourspace_text::short_text::{Syntax, as_typed, unescaped};
