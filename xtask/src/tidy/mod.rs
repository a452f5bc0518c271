//! `cargo xtask tidy`: project rules that the compiler does not check.
//!
//! Each rule is a function from its input to a list of violations, in a module that tests it on a
//! bad example. The same rules also run on the whole tree as a test.

mod cycles;
mod docs;
mod edges;
mod flags;
mod frontends;
mod length;
mod manifests;
mod modules;
mod packages;
mod paths;
mod reach;
mod settings;
mod shape;
mod shared_build;
mod source;
mod tests_linked;
mod words;

use std::process::ExitCode;

use anyhow::{Result, bail};
use cargo_metadata::{Metadata, MetadataCommand};

use crate::{no_arguments, run};
use source::Tree;

/// Rule violations, with their locations.
type Complaints = Vec<String>;

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    no_arguments(arguments)?;
    tidy()?;
    println!("tidy");
    Ok(ExitCode::SUCCESS)
}

/// Checks the tree against every rule.
pub(crate) fn tidy() -> Result<()> {
    let complaints = complaints()?;
    if !complaints.is_empty() {
        let list = complaints.join("\n");
        bail!("{} problems\n{list}", complaints.len());
    }
    Ok(())
}

fn complaints() -> Result<Complaints> {
    let metadata = metadata()?;
    let tree = Tree::read(&run::root(), &metadata)?;
    let mut all = edges::check(&metadata);
    all.extend(packages::check(&metadata)?);
    all.extend(manifests::check(&metadata)?);
    all.extend(shared_build::check()?);
    all.extend(words::check(&tree));
    all.extend(docs::check(&tree));
    all.extend(tests_linked::check(&tree.texts));
    all.extend(cycles::check(&tree));
    all.extend(flags::check(&tree.sources));
    all.extend(settings::check(&tree.texts, &tree.sources));
    for source in &tree.sources {
        all.extend(length::check(source));
        all.extend(shape::check(source));
        all.extend(frontends::check(source));
        all.extend(reach::check(source));
    }
    Ok(all)
}

/// Cargo metadata for the workspace's crates.
fn metadata() -> Result<Metadata> {
    let mut command = MetadataCommand::new();
    Ok(command.current_dir(run::root()).no_deps().exec()?)
}

#[cfg(test)]
mod slow {
    #[test]
    fn the_tree_is_tidy() {
        let complaints = super::complaints().unwrap();
        assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
    }
}
