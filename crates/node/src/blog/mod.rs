//! Long-form writing: articles, and the website that shows them.

pub mod articles;
pub mod website;
