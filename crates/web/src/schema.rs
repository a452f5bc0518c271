//! Generates JSON Schemas from Rust types, in the plain form that client generators handle well.
//!
//! Only named schemas are referenced; other types are inlined. Alternatives are merged into one
//! `enum` or one object, and responses are open, so that fields can be added.

use std::collections::BTreeMap;

use schemars::{Schema, SchemaGenerator, generate::SchemaSettings};
use serde_json::{Map, Value, json};

const URN: &str = "urn:ourspace:schema:";

type Object = Map<String, Value>;

/// A named schema. One with several types has all their fields, and requires those that they share.
#[derive(Clone, Copy, Debug)]
pub struct Entry {
    pub name: &'static str,
    pub title: &'static str,
    pub description: &'static str,
    pub types: &'static [fn(&mut SchemaGenerator) -> Schema],
}

/// Lists entries as `"name" as Title: Type, …;`. A doc comment is the description.
#[macro_export]
macro_rules! schemas {
    ($($(#[doc = $doc:literal])* $name:literal as $title:ident: $($type:ty),+;)*) => {
        &[$($crate::schema::Entry {
            name: $name,
            title: stringify!($title),
            description: concat!($($doc),*),
            types: &[$(schemars::SchemaGenerator::subschema_for::<$type>),+],
        }),*]
    };
}

/// Schemas that refer to each other. Entries with one name are merged.
#[derive(Debug)]
pub struct Catalog {
    /// The responses that have a file of their own.
    pub files: Vec<Entry>,
    pub(crate) responses: Vec<Entry>,
    pub(crate) requests: Vec<Entry>,
}

impl Catalog {
    /// Every schema by its name. A reference is `prefix` and a name.
    pub(crate) fn generate(&self, prefix: &str) -> Object {
        let mut all = Object::new();
        let settings = SchemaSettings::draft2020_12();
        let responses = [&self.files[..], &self.responses].concat();
        for (entries, settings) in [
            (&responses, settings.clone().for_serialize()),
            (&self.requests, settings.for_deserialize()),
        ] {
            let mut resolver = Resolver {
                generator: settings.into_generator(),
                names: BTreeMap::new(),
            };
            let mut roots = Vec::new();
            for entry in entries {
                for of_type in entry.types {
                    let schema = of_type(&mut resolver.generator).to_value();
                    if let Some(reference) = schema["$ref"].as_str() {
                        resolver
                            .names
                            .insert(reference.to_owned(), format!("{prefix}{}", entry.name));
                    }
                    roots.push((entry, schema));
                }
            }
            for (entry, schema) in roots {
                let mut schema =
                    resolver.simplify(resolver.definition(&schema["$ref"]).unwrap_or(&schema));
                schema["title"] = entry.title.into();
                if !entry.description.is_empty() {
                    describe(&mut schema, entry.description.trim());
                }
                merge(all.entry(entry.name).or_insert(Value::Null), &schema);
            }
        }
        all
    }

    /// The files of `spec/schemas` by name. `api` has the schemas that only the API uses.
    #[must_use]
    pub fn documents(&self) -> Object {
        let mut rest = self.generate(URN);
        let mut files = Object::new();
        for entry in &self.files {
            // The file has the command's name, which in the API is that of a path parameter.
            let name = if entry.name == "storage" {
                "mirror"
            } else {
                entry.name
            };
            files.extend(
                rest.remove(entry.name)
                    .map(|schema| (name.to_owned(), schema)),
            );
        }
        files.insert(
            "api".to_owned(),
            json!({ "title": "HTTP API request and response types", "$defs": rest }),
        );
        for (name, schema) in &mut files {
            schema["$schema"] = schemars::consts::meta_schemas::DRAFT2020_12.into();
            schema["$id"] = format!("{URN}{name}").into();
        }
        files
    }
}

struct Resolver {
    generator: SchemaGenerator,
    /// The public references, by those of the generator.
    names: BTreeMap<String, String>,
}

impl Resolver {
    fn definition(&self, reference: &Value) -> Option<&Value> {
        self.generator
            .definitions()
            .get(reference.as_str()?.rsplit('/').next()?)
    }

    /// A type that contains itself needs a name, or inlining it would not end.
    fn simplify(&self, schema: &Value) -> Value {
        let is_response = self.generator.contract().is_serialize();
        let mut out = match schema["$ref"].as_str().and_then(|own| self.names.get(own)) {
            Some(name) => json!({ "$ref": name }),
            None => self
                .definition(&schema["$ref"])
                .map_or_else(|| self.alternatives(schema), |inner| self.simplify(inner)),
        };
        for (key, value) in schema.as_object().into_iter().flatten() {
            match key.as_str() {
                // Generated clients would send a default in place of an omitted field.
                "$ref" | "oneOf" | "anyOf" | "default" => {}
                "format" if !list(&schema["type"]).contains(&json!("string")) => {}
                "additionalProperties" if is_response && *value == false => {}
                "const" => out["enum"] = json!([value]),
                "items" => out[key] = self.simplify(value),
                "description" => describe(&mut out, &summary(value)),
                "properties" => {
                    for (name, field) in value.as_object().into_iter().flatten() {
                        // A response leaves an optional field out instead of sending `null`.
                        let is_omitted =
                            is_response && !list(&schema["required"]).contains(&json!(name));
                        out[key][name] = self.simplify(&if is_omitted {
                            without_null(field)
                        } else {
                            field.clone()
                        });
                    }
                }
                _ => out[key] = value.clone(),
            }
        }
        out
    }

    /// The union of a schema's alternatives. The description lists documented variants.
    fn alternatives(&self, schema: &Value) -> Value {
        let all = [list(&schema["oneOf"]), list(&schema["anyOf"])].concat();
        let all: Vec<Value> = all.iter().map(|one| self.simplify(one)).collect();
        if all.len() > 1 && all.iter().any(|one| one["$ref"].is_string()) {
            return json!({ "anyOf": all });
        }
        let mut out = Value::Null;
        let mut variants = String::new();
        for one in &all {
            merge(&mut out, one);
            let tag = one.pointer("/properties/kind").unwrap_or(one);
            if let ([Value::String(name)], Some(text)) =
                (list(&tag["enum"]), one["description"].as_str())
            {
                variants += &format!("\n- `{name}`: {text}");
            }
        }
        if !variants.is_empty() {
            out["description"] = variants.into();
        }
        if out.is_null() { json!({}) } else { out }
    }
}

/// The values of a keyword that has none, one or an array of them.
fn list(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::Array(all) => all,
        one => std::slice::from_ref(one),
    }
}

/// Replaces a description, and keeps its list of variants.
fn describe(schema: &mut Value, text: &str) {
    let old = schema["description"].as_str().unwrap_or_default();
    schema["description"] = [text, old.find('\n').map_or("", |at| &old[at..])]
        .concat()
        .into();
}

/// The first paragraph of a doc comment, without the brackets of Rustdoc's links.
fn summary(doc: &Value) -> String {
    let first = doc.as_str().and_then(|text| text.split("\n\n").next());
    first
        .unwrap_or_default()
        .replace('\n', " ")
        .replace("[`", "`")
        .replace("`]", "`")
        .replace("`None`", "null")
}

fn without_null(schema: &Value) -> Value {
    let mut out = schema.clone();
    if let Some(Value::Array(all)) = out.get_mut("anyOf") {
        all.retain(|one| one["type"] != "null");
    }
    if let [one, null] = list(&schema["type"])
        && null == "null"
    {
        out["type"] = one.clone();
    }
    out
}

/// Widens `own` so that it also describes the values of `other`.
fn merge(own: &mut Value, other: &Value) {
    let Some(own) = own.as_object_mut() else {
        return own.clone_from(other);
    };
    let is_null = other["type"] == "null";
    let values = if is_null {
        &[Value::Null]
    } else {
        list(&other["enum"])
    };
    for (key, added) in [("type", list(&other["type"])), ("enum", values)] {
        if let Some(known) = own.get_mut(key) {
            let new: Vec<_> = added
                .iter()
                .filter(|one| !list(known).contains(one))
                .cloned()
                .collect();
            if !new.is_empty() {
                *known = [list(known), &new].concat().into();
            }
        }
    }
    if is_null {
        return;
    }
    if let Some(Value::Array(names)) = own.get_mut("required") {
        names.retain(|name| list(&other["required"]).contains(name));
    }
    for (name, field) in other["properties"].as_object().into_iter().flatten() {
        merge(
            &mut own.entry("properties").or_insert(Value::Null)[name],
            field,
        );
    }
}
