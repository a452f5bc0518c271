//! Request parameters. JSON, forms and queries all become Rails-style pairs, such as `poll[options][]`.

use std::collections::BTreeMap;

use serde_json::Value;

const MAX_PARAMS: usize = 1_000;
/// This also limits nesting.
const MAX_NAME: usize = 100;

/// The parameters of a request.
#[derive(Clone, Default)]
pub struct Params(Vec<Param>);

#[derive(Clone)]
struct Param {
    /// The name without array indexes, such as `poll.options`.
    name: String,
    index: String,
    value: String,
}

impl std::fmt::Debug for Params {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Params({})", self.0.len())
    }
}

impl Params {
    /// Adds a JSON object or a URL-encoded form. The error names what is wrong with it.
    pub fn parse(&mut self, bytes: &[u8]) -> Result<(), String> {
        let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
        match bytes.trim_ascii_start().first() {
            Some(b'{' | b'[') => self.flatten(
                "",
                serde_json::from_slice(bytes).map_err(|error| format!("Invalid JSON: {error}"))?,
            ),
            _ => url::form_urlencoded::parse(bytes)
                .try_for_each(|(name, value)| self.add(&name, value.into_owned())),
        }
    }

    fn flatten(&mut self, name: &str, value: Value) -> Result<(), String> {
        match value {
            _ if name.len() > MAX_NAME => self.add(name, String::new()),
            Value::Null => Ok(()),
            Value::String(text) => self.add(name, text),
            // As in a form, an empty list is one blank value.
            Value::Array(all) if all.is_empty() => self.add(name, String::new()),
            Value::Array(all) => (0..)
                .zip(all)
                .try_for_each(|(at, one)| self.flatten(&format!("{name}[{at}]"), one)),
            Value::Object(all) => all
                .into_iter()
                .try_for_each(|(key, one)| self.flatten(&format!("{name}[{key}]"), one)),
            other => self.add(name, other.to_string()),
        }
    }

    pub(crate) fn add(&mut self, name: &str, value: String) -> Result<(), String> {
        if name.len() > MAX_NAME || self.0.len() >= MAX_PARAMS {
            return Err(format!(
                "A request can have {MAX_PARAMS} parameters, with names of up to {MAX_NAME} bytes"
            ));
        }
        let (index, parts): (Vec<_>, Vec<_>) = name
            .split(['[', ']'])
            .partition(|part| part.bytes().all(|byte| byte.is_ascii_digit()));
        self.0.push(Param {
            name: parts.join("."),
            index: index.concat(),
            value,
        });
        Ok(())
    }

    /// All names and values.
    pub fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|one| (&*one.name, &*one.value))
    }

    /// The last value, which may be empty.
    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        self.0
            .iter()
            .rfind(|one| one.name == name)
            .map(|one| &*one.value)
    }

    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.text(name).filter(|value| !value.is_empty())
    }

    pub(crate) fn all(&self, name: &str) -> Vec<&str> {
        self.pairs()
            .filter(|(key, value)| *key == name && !value.is_empty())
            .map(|(_, value)| value)
            .collect()
    }

    pub(crate) fn flag(&self, name: &str) -> bool {
        self.get(name)
            .is_some_and(|value| !matches!(&*value.to_lowercase(), "0" | "f" | "false" | "off"))
    }

    /// A list of objects. The next one starts where the index changes or a key repeats.
    pub(crate) fn objects(&self, name: &str) -> Vec<BTreeMap<&str, &str>> {
        let mut all = Vec::<BTreeMap<&str, &str>>::new();
        let mut index = "";
        for one in &self.0 {
            if let Some(key) = one
                .name
                .strip_prefix(name)
                .and_then(|rest| rest.strip_prefix('.'))
            {
                match all
                    .last_mut()
                    .filter(|last| index == one.index && !last.contains_key(key))
                {
                    Some(last) => last.extend([(key, &*one.value)]),
                    None => all.push([(key, &*one.value)].into()),
                }
                index = &one.index;
            }
        }
        all
    }
}
