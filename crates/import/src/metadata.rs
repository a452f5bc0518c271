//! Front matter and configuration files in YAML, TOML or JSON, as one tree.

use yaml_rust2::{Event, parser::Parser};

const MAX_BYTES: usize = 256 * 1024;
const MAX_DEPTH: usize = 32;

/// A value. Keys match in any case, with or without hyphens and underscores.
#[derive(Clone, Debug)]
pub enum Metadata {
    Text(String),
    List(Vec<Self>),
    /// Repeated keys are all kept.
    Map(Vec<(String, Self)>),
}

impl Default for Metadata {
    fn default() -> Self {
        Self::Map(Vec::new())
    }
}

/// The letters and digits of a key or value, in lower case.
pub(super) fn normalized(text: &str) -> String {
    text.chars()
        .filter(|c| c.is_alphanumeric())
        .flat_map(char::to_lowercase)
        .collect()
}

/// Whether a word is in a space-separated list.
pub(super) fn is_in(list: &str, word: &str) -> bool {
    !word.is_empty()
        && list.match_indices(word).any(|(at, _)| {
            (at == 0 || list[..at].ends_with(' '))
                && list[at + word.len()..]
                    .chars()
                    .next()
                    .is_none_or(|c| c == ' ')
        })
}

impl Metadata {
    /// Parses a YAML or JSON mapping. An alias is not expanded, but read as `*`.
    pub(super) fn yaml(text: &str) -> Option<Self> {
        let mut parser = Parser::new_from_str(Some(text).filter(|text| text.len() <= MAX_BYTES)?);
        let mut open = vec![Vec::new()];
        loop {
            let value = match parser.next_token().ok()?.0 {
                Event::StreamEnd => break,
                Event::MappingStart(..) | Event::SequenceStart(..) => {
                    open.push((open.len() < MAX_DEPTH).then(Vec::new)?);
                    continue;
                }
                Event::SequenceEnd => Self::List(open.pop()?),
                Event::MappingEnd => {
                    let mut values = open.pop()?.into_iter();
                    let entry = || Some((values.next()?.scalars().concat(), values.next()?));
                    Self::Map(std::iter::from_fn(entry).collect())
                }
                Event::Scalar(text, ..) => Self::Text(text),
                Event::Alias(_) => Self::Text("*".to_owned()),
                _ => continue,
            };
            open.last_mut()?.push(value);
        }
        let documents = open.pop()?;
        let is_mapping = |one: &Self| matches!(one, Self::Map(_)) || one.scalars().is_empty();
        documents
            .iter()
            .all(is_mapping)
            .then(|| Self::Map(documents.iter().flat_map(Self::entries).cloned().collect()))
    }

    pub(super) fn toml(text: &str) -> Option<Self> {
        fn convert(value: toml::Value) -> Metadata {
            Metadata::Text(match value {
                toml::Value::String(text) => text,
                toml::Value::Boolean(value) => value.to_string(),
                toml::Value::Integer(value) => value.to_string(),
                toml::Value::Float(value) => value.to_string(),
                toml::Value::Datetime(value) => value.to_string(),
                toml::Value::Array(values) => {
                    return Metadata::List(values.into_iter().map(convert).collect());
                }
                toml::Value::Table(table) => {
                    return Metadata::Map(
                        table
                            .into_iter()
                            .map(|(key, value)| (key, convert(value)))
                            .collect(),
                    );
                }
            })
        }
        let table = Some(text)
            .filter(|text| text.len() <= MAX_BYTES)?
            .parse()
            .ok()?;
        Some(convert(toml::Value::Table(table)))
    }

    pub(super) fn entries(&self) -> &[(String, Self)] {
        match self {
            Self::Map(entries) => entries,
            _ => &[],
        }
    }

    /// The elements of a list, or else the value itself.
    pub(super) fn items(&self) -> &[Self] {
        match self {
            Self::List(items) => items,
            one => std::slice::from_ref(one),
        }
    }

    /// The values of a space-separated list of normalized keys, in the order of those keys.
    pub(super) fn get<'m>(&'m self, keys: &'static str) -> impl Iterator<Item = &'m Self> {
        let names: Vec<_> = self
            .entries()
            .iter()
            .map(|(key, _)| normalized(key))
            .collect();
        let found: Vec<_> = keys
            .split(' ')
            .flat_map(|key| {
                names
                    .iter()
                    .zip(self.entries())
                    .filter(move |(name, _)| *name == key)
                    .map(|(_, (_, value))| value)
            })
            .collect();
        found.into_iter()
    }

    /// The non-empty scalars in this value, at any depth.
    pub(super) fn scalars(&self) -> Vec<&str> {
        match self {
            Self::Text(text) if ["", "~", "null"].contains(&text.trim()) => Vec::new(),
            Self::Text(text) => vec![text.trim()],
            Self::List(items) => items.iter().flat_map(Self::scalars).collect(),
            Self::Map(entries) => entries
                .iter()
                .flat_map(|(_, value)| value.scalars())
                .collect(),
        }
    }

    /// The scalars under any of these keys.
    pub(super) fn all(&self, keys: &'static str) -> impl Iterator<Item = &str> {
        self.get(keys).flat_map(Self::scalars)
    }

    /// The first scalar under any of these keys.
    pub fn first(&self, keys: &'static str) -> Option<&str> {
        self.all(keys).next()
    }
}
