//! Podcast chapters: Podlove Simple Chapters in the feed, or Podcasting 2.0 JSON Chapters in a
//! separate file.

use ourspace_protocol::{feed::clean, limits};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The extension field that holds a post's audio or video chapters.
pub const CHAPTERS: &str = "chapters";

/// Maximum title length in characters.
const TITLE: usize = 200;

/// An audio or video chapter.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Chapter {
    /// Start time in seconds.
    #[serde(rename = "startTime")]
    pub start: f64,
    /// The chapter's title.
    pub title: String,
}

impl Chapter {
    /// Creates a chapter with a single-line title, or `None` if the time is invalid.
    fn new(start: f64, title: &str) -> Option<Self> {
        let title: String = clean::line(title, limits::LINE_BYTES)?
            .chars()
            .take(TITLE)
            .collect();
        (start.is_finite() && (0.0..1e7).contains(&start)).then_some(Self { start, title })
    }

    /// Parses a feed's chapter, whose start is `1:02:03.5` or plain seconds.
    pub fn said(start: &str, title: &str) -> Option<Self> {
        let fields = start.trim().split(':');
        let seconds = fields
            .map(str::parse)
            .try_fold(0.0, |sum, field| field.map(|field: f64| sum * 60.0 + field));
        Self::new(seconds.ok()?, title)
    }

    /// Parses a post's [`CHAPTERS`] field.
    #[must_use]
    pub fn read(text: &str) -> Vec<Self> {
        all(&serde_json::from_str(text).unwrap_or_default())
    }
}

/// Parses a JSON Chapters file.
pub fn of_file(bytes: &[u8]) -> Vec<Chapter> {
    let file: Value = serde_json::from_slice(bytes).unwrap_or_default();
    all(&file[CHAPTERS])
}

fn all(list: &Value) -> Vec<Chapter> {
    let list = list.as_array().into_iter().flatten();
    let one = |one: &Value| Chapter::new(one["startTime"].as_f64()?, one["title"].as_str()?);
    list.filter_map(one).collect()
}

/// Serializes as many chapters as fit in a post. Returns `None` if there are none.
pub fn written(mut chapters: Vec<Chapter>) -> Option<String> {
    while !chapters.is_empty() {
        let text = serde_json::to_string(&chapters).ok()?;
        if text.len() <= limits::MORE_BYTES {
            return Some(text);
        }
        chapters.truncate(chapters.len() * limits::MORE_BYTES / text.len());
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chapters_are_read_and_bounded() {
        let said = [("0:00", "Intro"), ("1:02:03.5", "A <b>\n"), ("90", "Late")];
        let all: Vec<_> = said
            .iter()
            .filter_map(|(start, title)| Chapter::said(start, title))
            .collect();
        let starts: Vec<_> = all.iter().map(|one| one.start).collect();
        assert_eq!(starts, [0.0, 3_723.5, 90.0]);
        assert_eq!(Chapter::read(&written(all.clone()).unwrap()), all);
        for (start, title) in [
            ("x", "x"),
            ("-1", "x"),
            ("inf", "x"),
            ("NaN", "x"),
            ("1", " "),
        ] {
            assert_eq!(Chapter::said(start, title), None, "{start} {title}");
        }
        let file = br#"{"version":"1.2.0","chapters":[{"startTime":1.5,"title":"One","img":"x"},{"title":"no"}]}"#;
        assert_eq!(of_file(file).len(), 1);
        assert_eq!(of_file(b"[1]"), []);
        let many = vec![all[0].clone(); 5_000];
        let text = written(many).unwrap();
        assert!(text.len() <= limits::MORE_BYTES && Chapter::read(&text).len() > 100);
        assert_eq!(written(Vec::new()), None);
    }
}
