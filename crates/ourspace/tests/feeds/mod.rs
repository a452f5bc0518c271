//! Posting, following and reading.

mod custom_feeds;
pub(crate) mod everyday;
mod flat_costs;
mod follows;
mod kept;
mod link_cards;
mod moderation;
mod notices;
pub(crate) mod peers_disk;
mod peers_media;
mod people;
mod scheduled_posts;
pub(crate) mod typed_text;
