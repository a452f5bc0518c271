//! The rules' input: the repository's files, with Rust sources parsed.

use std::{fs, path::Path};

use anyhow::{Context as _, Result};
use cargo_metadata::Metadata;

use super::modules::{self, Module};
use crate::run;

/// A text file in the repository.
pub(super) struct Text {
    /// Relative to the repository root, with `/` separators.
    pub(super) path: String,
    pub(super) text: String,
}

/// A Rust source.
pub(super) struct Source {
    pub(super) path: String,
    pub(super) text: String,
    pub(super) file: syn::File,
    /// Whether the whole file is test-only.
    pub(super) test: bool,
}

impl Source {
    pub(super) fn parse(path: &str, text: &str, test: bool) -> Result<Self> {
        let file = syn::parse_file(text).with_context(|| format!("cannot parse {path}"))?;
        Ok(Self {
            path: path.to_owned(),
            text: text.to_owned(),
            file,
            test,
        })
    }
}

/// A crate's modules, excluding tests.
pub(super) struct Crate {
    pub(super) name: String,
    pub(super) modules: Vec<Module>,
}

pub(super) struct Tree {
    pub(super) texts: Vec<Text>,
    pub(super) sources: Vec<Source>,
    pub(super) crates: Vec<Crate>,
}

impl Tree {
    /// Reads tracked files, and untracked ones that git does not ignore.
    pub(super) fn read(root: &Path, metadata: &Metadata) -> Result<Self> {
        let mut git = run::command("git");
        git.current_dir(root).args(["ls-files", "-z", "--cached"]);
        git.args(["--others", "--exclude-standard"]);
        let listed = run::output(&mut git)?;
        let mut texts = Vec::new();
        for path in listed.split('\0').filter(|path| !path.is_empty()) {
            // Skip binary files and unstaged deletions.
            let Ok(text) = fs::read_to_string(root.join(path)) else {
                continue;
            };
            let path = path.to_owned();
            texts.push(Text { path, text });
        }
        let (crates, of_tests) = read_crates(root, metadata)?;
        let sources = texts
            .iter()
            .filter(|text| text.path.ends_with(".rs"))
            .map(|text| {
                let test = is_test_file(&text.path) || of_tests.contains(&text.path);
                Source::parse(&text.path, &text.text, test)
            })
            .collect::<Result<_>>()?;
        Ok(Self {
            texts,
            sources,
            crates,
        })
    }
}

/// Whether a path is in a `tests` directory or the testkit.
fn is_test_file(path: &str) -> bool {
    path.split('/').any(|folder| folder == "tests") || path.starts_with("crates/testkit/")
}

/// Reads every crate's modules, and lists the files of test-only modules.
fn read_crates(root: &Path, metadata: &Metadata) -> Result<(Vec<Crate>, Vec<String>)> {
    let mut crates = Vec::new();
    let mut tests = Vec::new();
    for package in metadata.workspace_packages() {
        for target in &package.targets {
            if !(target.is_lib() || target.is_bin()) {
                continue;
            }
            let found = modules::read(root, target.src_path.as_std_path())?;
            tests.extend(found.tests);
            crates.push(Crate {
                name: target.name.clone(),
                modules: found.modules,
            });
        }
    }
    Ok((crates, tests))
}
