//! Text as people type it and as other programs write it, without I/O: everyday text to Markdown, Markdown
//! sources, HTML, character encodings, formulas, links, writing direction, and folding for search.

pub mod autolink;
pub mod charset;
pub mod direction;
pub mod fold;
pub mod formulas;
pub mod html;
pub mod markdown_source;
pub mod short_text;
