//! Streaming parser for JSON documents that hold their posts in one long array.

use std::{fmt, io::BufRead};

use serde::de::{
    DeserializeSeed, Deserializer, Error as _, IgnoredAny, MapAccess, SeqAccess, Visitor,
};
use serde_json::{Map, Value};

use super::{error::SourceError, input::Meter};

/// Maximum top-level fields to retain; feeds have about a dozen.
const FIELDS: usize = 64;

/// Callback that receives each post and the top-level fields that precede it.
pub(super) type Take<'t> = dyn FnMut(Value, &Map<String, Value>) -> Result<(), SourceError> + 't;

/// Passes each entry of `items` or `orderedItems` to `take`, and returns the scalar top-level
/// fields.
///
/// # Errors
/// [`SourceError::Syntax`], [`SourceError::Truncated`], [`SourceError::Read`], or any error from
/// `take`.
pub(super) fn read<R: BufRead>(
    input: R,
    meter: &Meter,
    take: &mut Take<'_>,
) -> Result<Map<String, Value>, SourceError> {
    let mut failed = None;
    let mut json = serde_json::Deserializer::from_reader(input);
    let document = Document {
        meter,
        take,
        failed: &mut failed,
    };
    let read = document
        .deserialize(&mut json)
        .and_then(|head| json.end().map(|()| head));
    match (read, failed) {
        (_, Some(error)) => Err(error),
        (Ok(head), None) => Ok(head),
        (Err(error), None) => Err(syntax(error)),
    }
}

/// Passes each element of a top-level array to `take`. What follows the array is ignored.
///
/// # Errors
/// As [`read`].
pub(super) fn read_array(
    input: impl BufRead,
    meter: &Meter,
    take: &mut Take<'_>,
) -> Result<(), SourceError> {
    let mut failed = None;
    let list = List {
        meter,
        take,
        failed: &mut failed,
        head: &Map::new(),
    };
    let read = list.deserialize(&mut serde_json::Deserializer::from_reader(
        std::io::BufReader::new(input),
    ));
    failed.map_or(read.map_err(syntax), Err)
}

/// Converts a JSON error to an import error.
pub(super) fn syntax(error: serde_json::Error) -> SourceError {
    if error.is_io() {
        return SourceError::Read(error.into());
    }
    if error.is_eof() {
        return SourceError::Truncated;
    }
    if error.to_string().starts_with("recursion limit") {
        return SourceError::TooDeep(128);
    }
    SourceError::Syntax {
        at: format!("line {}, column {}", error.line(), error.column()),
        what: error.to_string(),
    }
}

struct Document<'d, 't> {
    meter: &'d Meter,
    take: &'d mut Take<'t>,
    /// The error that `take` returned.
    failed: &'d mut Option<SourceError>,
}

impl<'de> DeserializeSeed<'de> for Document<'_, '_> {
    type Value = Map<String, Value>;

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<Self::Value, D::Error> {
        json.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for Document<'_, '_> {
    type Value = Map<String, Value>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut head = Map::new();
        while let Some(key) = map.next_key::<String>()? {
            if matches!(key.as_str(), "items" | "orderedItems") {
                let list = List {
                    meter: self.meter,
                    take: &mut *self.take,
                    failed: &mut *self.failed,
                    head: &head,
                };
                map.next_value_seed(list)?;
            } else if head.len() < FIELDS {
                let value: Value = map.next_value()?;
                if !value.is_array() && !value.is_object() {
                    head.insert(key, value);
                }
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(head)
    }
}

struct List<'d, 't> {
    meter: &'d Meter,
    take: &'d mut Take<'t>,
    failed: &'d mut Option<SourceError>,
    head: &'d Map<String, Value>,
}

impl<'de> DeserializeSeed<'de> for List<'_, '_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_seq(self)
    }
}

impl<'de> Visitor<'de> for List<'_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of posts")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        while let Some(post) = list.next_element::<Value>()? {
            self.meter.next_post();
            if let Err(error) = (self.take)(post, self.head) {
                *self.failed = Some(error);
                return Err(A::Error::custom("stopped"));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn posts(text: &str) -> Result<(Vec<Value>, Map<String, Value>), SourceError> {
        let mut all = Vec::new();
        let head = read(text.as_bytes(), &Meter::default(), &mut |post, _| {
            all.push(post);
            Ok(())
        })?;
        Ok((all, head))
    }

    #[test]
    fn items_are_streamed_separately_from_feed_metadata() {
        let (all, head) = posts(r#"{"a":1,"items":[{"id":2},3],"b":{"c":[]},"d":"e"}"#).unwrap();
        assert_eq!(all, [serde_json::json!({"id":2}), serde_json::json!(3)]);
        assert_eq!(Value::Object(head), serde_json::json!({"a":1,"d":"e"}));
    }

    #[test]
    fn malformed_json_returns_specific_errors() {
        assert!(matches!(
            posts(r#"{"items":[{"#),
            Err(SourceError::Truncated)
        ));
        assert!(matches!(
            posts(r#"{"items":[}"#),
            Err(SourceError::Syntax { .. })
        ));
        assert!(matches!(
            posts(r#"{"items":5}"#),
            Err(SourceError::Syntax { .. })
        ));
        let deep = format!(r#"{{"items":[{}"#, "[".repeat(200_000));
        assert!(matches!(posts(&deep), Err(SourceError::TooDeep(_))));
        let deep = format!(r#"{{"other":{}"#, "[".repeat(200_000));
        assert!(matches!(posts(&deep), Err(SourceError::TooDeep(_))));
    }
}
