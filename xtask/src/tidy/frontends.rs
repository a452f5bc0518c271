//! The web app, the HTTP API and the CLI's commands use `node::api` and never the store.
//! The dependency rule alone would not notice `home.store()`, which needs no import.

use super::{Complaints, source::Source};

const FRONTENDS: [&str; 3] = [
    "crates/mastodon/src/",
    "crates/web/src/",
    "crates/ourspace/src/cli/",
];

pub(super) fn check(source: &Source) -> Complaints {
    if source.test
        || !FRONTENDS
            .iter()
            .any(|folder| source.path.starts_with(folder))
    {
        return Complaints::new();
    }
    let lines = source.text.lines().zip(1..);
    let found = lines.filter(|(line, _)| line.contains(".store()"));
    let complain = |(_, number)| format!("{}:{number}: use node::api, not the store", source.path);
    found.map(complain).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_frontends_may_not_use_the_store() {
        let said = |path| check(&Source::parse(path, "fn f() { home.store(); }", false).unwrap());
        let expected = "crates/web/src/a.rs:1: use node::api, not the store";
        assert_eq!(said("crates/web/src/a.rs"), [expected]);
        assert_eq!(said("crates/ourspace/src/cli/a.rs").len(), 1);
        assert!(said("crates/node/src/a.rs").is_empty());
    }
}
