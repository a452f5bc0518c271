//! A crate's module tree, and the paths that each module references.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result, bail};
use syn::{Attribute, Expr, Item, ItemMod, Lit, Meta};

use super::paths::{self, Mention};

/// A non-test module.
#[derive(Debug, Default)]
pub(super) struct Module {
    /// Path from the crate root, such as `["feed", "json"]`.
    pub(super) path: Vec<String>,
    pub(super) file: String,
    /// Every path that it references.
    pub(super) mentions: Vec<Mention>,
    /// Names that it defines.
    pub(super) defines: BTreeSet<String>,
    /// Its `use` imports, by local name.
    pub(super) imports: BTreeMap<String, Vec<String>>,
    /// Modules that it glob-imports.
    pub(super) globs: Vec<Vec<String>>,
}

#[derive(Default)]
pub(super) struct Found {
    pub(super) modules: Vec<Module>,
    /// Files of test-only modules, relative to the repository root.
    pub(super) tests: Vec<String>,
}

/// The current position in the module traversal.
struct Position<'a> {
    root: &'a Path,
    /// The current file.
    file: PathBuf,
    /// The directory of its submodules.
    children: PathBuf,
    path: Vec<String>,
    test: bool,
}

/// Reads a crate, starting at its root file.
pub(super) fn read(root: &Path, first: &Path) -> Result<Found> {
    let mut found = Found::default();
    let position = Position {
        root,
        file: first.to_path_buf(),
        children: first.parent().unwrap_or(root).to_path_buf(),
        path: Vec::new(),
        test: false,
    };
    read_file(&position, &mut found)?;
    Ok(found)
}

fn read_file(position: &Position<'_>, found: &mut Found) -> Result<()> {
    let text = fs::read_to_string(&position.file)
        .with_context(|| format!("cannot read {}", position.file.display()))?;
    let file = syn::parse_file(&text)
        .with_context(|| format!("cannot parse {}", position.file.display()))?;
    if position.test {
        found.tests.push(relative(position));
    }
    read_items(position, &file.items, found)
}

fn relative(position: &Position<'_>) -> String {
    let path = position
        .file
        .strip_prefix(position.root)
        .unwrap_or(&position.file);
    path.to_string_lossy().into_owned()
}

fn read_items(position: &Position<'_>, items: &[Item], found: &mut Found) -> Result<()> {
    let mut own = Vec::new();
    for item in items {
        match item {
            Item::Mod(module) => read_module(position, module, found)?,
            item if paths::is_for_tests(paths::attributes(item)) => {}
            item => own.push(item),
        }
    }
    if !position.test {
        found.modules.push(describe(position, &own));
    }
    Ok(())
}

fn read_module(position: &Position<'_>, module: &ItemMod, found: &mut Found) -> Result<()> {
    let name = module.ident.to_string();
    let mut path = position.path.clone();
    path.push(name.clone());
    let mut below = Position {
        root: position.root,
        file: position.file.clone(),
        children: position.children.join(&name),
        path,
        test: position.test || paths::is_for_tests(&module.attrs),
    };
    if let Some((_, items)) = &module.content {
        return read_items(&below, items, found);
    }
    below.file = match stated_file(&module.attrs) {
        Some(file) => position.file.with_file_name(file),
        None => [format!("{name}.rs"), format!("{name}/mod.rs")]
            .iter()
            .map(|file| position.children.join(file))
            .find(|file| file.exists())
            .with_context(|| format!("no file for {name} of {}", position.file.display()))?,
    };
    if below.path.len() > 16 {
        bail!("modules are nested too deep: {}", below.path.join("::"));
    }
    read_file(&below, found)
}

/// The file of `#[path = "..."]`.
fn stated_file(attributes: &[Attribute]) -> Option<String> {
    attributes
        .iter()
        .find_map(|attribute| match &attribute.meta {
            Meta::NameValue(pair) if pair.path.is_ident("path") => match &pair.value {
                Expr::Lit(literal) => match &literal.lit {
                    Lit::Str(text) => Some(text.value()),
                    _ => None,
                },
                _ => None,
            },
            _ => None,
        })
}

fn describe(position: &Position<'_>, items: &[&Item]) -> Module {
    let mut module = Module {
        path: position.path.clone(),
        file: relative(position),
        ..Module::default()
    };
    for item in items {
        module.mentions.extend(paths::of_item(item));
        if let Some(name) = name_of(item) {
            module.defines.insert(name);
        }
        if let Item::Use(import) = item {
            for (name, path) in paths::imports(&import.tree) {
                match name {
                    Some(name) => drop(module.imports.insert(name, path)),
                    None => module.globs.push(path),
                }
            }
        }
    }
    module
}

fn name_of(item: &Item) -> Option<String> {
    let ident = match item {
        Item::Const(item) => &item.ident,
        Item::Enum(item) => &item.ident,
        Item::Fn(item) => &item.sig.ident,
        Item::Static(item) => &item.ident,
        Item::Struct(item) => &item.ident,
        Item::Trait(item) => &item.ident,
        Item::Type(item) => &item.ident,
        Item::Union(item) => &item.ident,
        Item::Macro(item) => item.ident.as_ref()?,
        _ => return None,
    };
    Some(ident.to_string())
}
