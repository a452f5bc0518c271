//! Articles, the website and the podcast feed.

pub(crate) mod articles;
mod cli_site;
mod export_folder;
pub(crate) mod peers_blog;
mod peers_podcast;
mod peers_site;
mod website;
