//! Turns the typed text of a short post or a bio into Markdown that shows every typed character.
//!
//! `blocks` and `inline` recognize the marks that people mean, and `write` escapes the rest. `check`
//! renders the result, and a block in which a character is lost or changed is escaped whole.

mod blocks;
mod check;
mod inline;
mod marks;
#[cfg(test)]
mod tests;
mod undo;
mod write;

use ourspace_protocol::{feed::clean, limits};

pub use self::undo::{as_typed, unescaped};
use self::{marks::Marks, write::Escapes};
use super::{autolink, markdown_source};

/// How a text that is about to be published is written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Syntax {
    /// Everyday text, in which only deliberate marks are formatting.
    #[default]
    Typed,
    /// Text without any formatting, as Mastodon apps send it.
    Plain,
    /// Full Markdown, as in an article.
    Markdown,
}

impl Syntax {
    /// The Markdown to publish. A text over the size limit is only normalized, to be refused later.
    pub fn prepare(self, text: &str) -> String {
        let text = normalize(text);
        if text.len() > limits::TEXT_BYTES {
            return text;
        }
        match self {
            Self::Typed => typed(&text.replace("\n \n", "\n\n").replace("\n \n", "\n\n")),
            Self::Plain => plain(&text),
            Self::Markdown => markdown_source::keep_literals(&autolink::mark_up(&text)),
        }
    }

    /// The Markdown to publish for a text that replaces the published text `old`.
    pub fn prepare_edit(self, old: &str, text: &str) -> String {
        let text = normalize(text);
        if self != Self::Typed {
            return self.prepare(&text);
        }
        let shown = as_typed(old);
        match text == old || text == shown {
            true => old.to_owned(),
            false => self.prepare(&undo::copied_words(&text, old, &shown)),
        }
    }
}

/// Normalizes line breaks, and removes a byte order mark and the blank lines at both ends.
pub fn normalize(text: &str) -> String {
    let text = clean::text(text);
    let is_blank = |c: char| c.is_whitespace() || c == '\u{feff}';
    let first = text.len() - text.trim_start_matches(is_blank).len();
    // The first line keeps its indentation, which makes it code.
    let line = text[..first].rfind('\n').map_or(0, |at| at + 1);
    text[line..]
        .trim_start_matches('\u{feff}')
        .trim_end()
        .to_owned()
}

fn typed(text: &str) -> String {
    let with_references = blocks::scan_with_references(text);
    if let Some(markdown) = with_references.as_ref().and_then(Marks::checked) {
        return markdown;
    }
    let marks = blocks::scan(text);
    if let Some(markdown) = marks.checked() {
        return markdown;
    }
    let mut markdown = String::new();
    let mut expected = String::new();
    for block in marks.blocks() {
        let formatted = marks.write(block.clone(), Escapes::Added);
        let shown = marks.expected(block.clone());
        if !marks.has_marks(block.clone()) || shown.is_shown_by(&formatted) {
            markdown.push_str(&formatted);
            expected.push_str(&shown.characters);
        } else {
            let block = &text[block];
            markdown.push_str(&escaped(&keep_indentation(block)));
            expected.extend(block.split_whitespace());
        }
    }
    match check::Shown::of(&markdown).characters == expected {
        true => markdown,
        false => plain(text),
    }
}

fn plain(text: &str) -> String {
    let text = keep_indentation(text);
    let marks = Marks::only_links(&text);
    marks.checked().unwrap_or_else(|| escaped(&text))
}

fn escaped(text: &str) -> String {
    Marks::only_links(text).write(0..text.len(), Escapes::Added)
}

/// Replaces indentation, which Markdown drops or takes for code, with no-break spaces.
fn keep_indentation(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let rest = line.trim_start_matches([' ', '\t']);
        if !rest.trim().is_empty() {
            out.extend(std::iter::repeat_n('\u{a0}', line.len() - rest.len()));
        }
        out.push_str(rest);
    }
    out
}
