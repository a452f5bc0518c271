//! Keeps the flags that say whether a data directory has caught up in one module (decision 0057).

use super::{Complaints, source::Source};

const OWNER: &str = "crates/node/src/home/catch_up/flags.rs";

pub(super) fn check(sources: &[Source]) -> Complaints {
    let Some(owner) = sources.iter().find(|one| one.path == OWNER) else {
        return vec![format!("{OWNER} is missing")];
    };
    let definitions = owner.text.lines().filter(|line| line.contains(": &str = "));
    let keys = definitions.filter_map(|line| line.split('"').nth(1));
    let others = sources.iter().filter(|one| !one.test && one.path != OWNER);
    keys.flat_map(|key| {
        let users = others.clone();
        users
            .filter(move |one| one.text.contains(&format!("\"{key}\"")))
            .map(move |one| format!("{}: only {OWNER} may name {key}; ask `CatchUp`", one.path))
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flag_is_named_only_by_its_owner_and_by_tests() {
        let text = "const FLAG: &str = \"node.flag\";";
        let sources = [(OWNER, false), ("a.rs", false), ("b.rs", true)]
            .map(|(path, test)| Source::parse(path, text, test).unwrap());
        let complaints = check(&sources);
        assert!(complaints.len() == 1 && complaints[0].starts_with("a.rs: only"));
    }
}
