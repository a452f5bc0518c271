//! Every field of a released schema is still there, with its type.
//!
//! `releases/schemas.tar.gz` has `spec/schemas` of each release, in a folder named by its version.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    process::Command,
};

use serde_json::Value;

type Schemas = BTreeMap<String, Value>;

fn load(folder: &Path) -> Schemas {
    let mut all = Schemas::new();
    for path in fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
    {
        let schema: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        for (name, inner) in schema["$defs"].as_object().into_iter().flatten() {
            all.entry(name.clone()).or_insert(inner.clone());
        }
        all.insert(
            path.file_stem().unwrap().to_str().unwrap().to_owned(),
            schema,
        );
    }
    all
}

/// Adds a line such as `item.tags[]: string` for each type of each field.
fn fields(all: &Schemas, schema: &Value, path: &str, out: &mut BTreeSet<String>) {
    // An item can contain another.
    if path.contains(".original.original") {
        return;
    }
    let each = |key: &str| {
        schema.get(key).into_iter().flat_map(|value| {
            value
                .as_array()
                .map_or(std::slice::from_ref(value), Vec::as_slice)
        })
    };
    let literals = each("enum").chain(each("const")).map(|value| match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "integer",
        _ => "string",
    });
    out.extend(
        each("type")
            .filter_map(Value::as_str)
            .chain(literals)
            .map(|kind| format!("{path}: {kind}")),
    );
    let named =
        each("$ref").map(|name| &all[name.as_str().unwrap().rsplit([':', '/']).next().unwrap()]);
    named
        .chain(["oneOf", "anyOf", "allOf"].into_iter().flat_map(each))
        .for_each(|one| fields(all, one, path, out));
    each("items").for_each(|one| fields(all, one, &format!("{path}[]"), out));
    for (name, one) in schema["properties"].as_object().into_iter().flatten() {
        fields(all, one, &format!("{path}.{name}"), out);
    }
}

fn fields_in(folder: &Path) -> BTreeSet<String> {
    let all = load(folder);
    let mut out = BTreeSet::new();
    all.iter()
        .for_each(|(name, schema)| fields(&all, schema, name, &mut out));
    out
}

#[test]
fn released_fields_keep_their_types() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folder = tempfile::tempdir().unwrap();
    assert!(
        Command::new("tar")
            .arg("-xf")
            .arg(root.join("tests/releases/schemas.tar.gz"))
            .current_dir(&folder)
            .status()
            .unwrap()
            .success()
    );
    let current = fields_in(&root.join("../../spec/schemas"));
    for version in ["0.1.0", "0.2.0", "0.3.0", "0.4.0"] {
        let released = fields_in(&folder.path().join(version));
        assert!(released.contains("item.attachments[].alt: string"));
        assert_eq!(
            Vec::from_iter(released.difference(&current)),
            [""; 0],
            "{version}"
        );
    }
}
