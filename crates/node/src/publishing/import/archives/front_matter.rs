//! The YAML or TOML front matter of a Markdown file.

use std::collections::BTreeMap;

use yaml_rust2::{Event, parser::Parser};

const MAX_BYTES: usize = 64 * 1024;

/// The top-level keys in lower case, each with all the scalars below it.
#[derive(Default)]
pub(crate) struct FrontMatter(BTreeMap<String, Vec<String>>);

impl FrontMatter {
    /// Splits a file into its front matter and its body. `None` if the front matter is unreadable.
    pub(crate) fn split(text: &str) -> Option<(Self, &str)> {
        let text = text.trim_start();
        // JSON, which Hugo also takes, is YAML.
        let (head, body) = match text
            .split_once('\n')
            .map(|(first, rest)| (first.trim_end(), rest))
        {
            Some(("{", _)) => text.split_at(text.find("\n}")? + 2),
            Some((fence @ ("---" | "+++"), _)) => text[3..].split_once(&format!("\n{fence}"))?,
            _ => return Some((Self::default(), text)),
        };
        let mut fields = Self::default();
        match head.len() {
            MAX_BYTES.. => return None,
            _ if text.starts_with('+') => {
                for (key, value) in head.parse::<toml::Table>().ok()? {
                    flatten(value, fields.0.entry(key.to_lowercase()).or_default());
                }
            }
            _ => fields.read_yaml(head)?,
        }
        Some((fields, body))
    }

    /// Reads events, so that aliases are never expanded.
    fn read_yaml(&mut self, text: &str) -> Option<()> {
        let mut parser = Parser::new_from_str(text);
        let mut depth = 0;
        let mut key = None::<String>;
        loop {
            let value = match parser.next_token().ok()?.0 {
                Event::StreamEnd => return Some(()),
                Event::MappingStart(..) | Event::SequenceStart(..) => {
                    depth += 1;
                    continue;
                }
                Event::MappingEnd | Event::SequenceEnd => {
                    depth -= 1;
                    None
                }
                Event::Scalar(text, ..) if key.is_none() && depth > 0 => {
                    key = Some(text.to_lowercase());
                    continue;
                }
                Event::Scalar(text, ..) => Some(text),
                Event::Alias(_) => Some("*".to_owned()),
                _ => continue,
            };
            self.0
                .entry(key.clone().unwrap_or_default())
                .or_default()
                .extend(value);
            key = key.filter(|_| depth > 1);
        }
    }

    /// False if it is bare text, such as `draft:true` without a space.
    pub(crate) fn is_mapping(&self) -> bool {
        self.all(&[""]).next().is_none()
    }

    /// The values under any of these keys.
    pub(crate) fn all<'f>(&'f self, keys: &'f [&str]) -> impl Iterator<Item = &'f str> {
        keys.iter()
            .filter_map(|key| self.0.get(*key))
            .flatten()
            .map(|value| value.trim())
            .filter(|value| !["", "~", "null"].contains(value))
    }
}

fn flatten(value: toml::Value, out: &mut Vec<String>) {
    match value {
        toml::Value::String(text) => out.push(text),
        toml::Value::Boolean(value) => out.push(value.to_string()),
        toml::Value::Integer(value) => out.push(value.to_string()),
        toml::Value::Float(value) => out.push(value.to_string()),
        toml::Value::Datetime(value) => out.push(value.to_string()),
        toml::Value::Array(values) => values.into_iter().for_each(|value| flatten(value, out)),
        toml::Value::Table(table) => {
            for (key, value) in table {
                out.push(key);
                flatten(value, out);
            }
        }
    }
}
