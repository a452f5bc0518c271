//! Every file in a crate's `tests/` is a module of its single test binary. Cargo does not
//! discover them, so a file that its parent module does not name would never run.

use super::{Complaints, source::Text};

pub(super) fn check(texts: &[Text]) -> Complaints {
    let mut complaints = Complaints::new();
    for parent in texts.iter().filter(|text| text.path.contains("/tests/")) {
        let path = &parent.path;
        let Some(folder) = path.strip_suffix("main.rs").or(path.strip_suffix("mod.rs")) else {
            continue;
        };
        let declared = |name| {
            let mut lines = parent.text.lines().filter(|line| !line.starts_with("//"));
            lines.any(|line| line.ends_with(&format!("mod {name};")))
        };
        for text in texts {
            let name = text.path.strip_prefix(folder).and_then(module_name);
            if name.is_some_and(|name| !declared(name)) {
                complaints.push(format!("{}: add it to {path}", text.path));
            }
        }
    }
    complaints
}

fn module_name(path: &str) -> Option<&str> {
    let name = path.strip_suffix("/mod.rs").or(path.strip_suffix(".rs"))?;
    (!["main", "mod"].contains(&name) && !name.contains('/')).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_file_that_is_not_linked_is_named() {
        let texts = ["main.rs", "a.rs", "b.rs", "c/mod.rs", "c/d.rs"].map(|name| Text {
            path: format!("x/tests/{name}"),
            text: "//! Tests.\nmod a;\n// mod b;".to_owned(),
        });
        let expected = [
            ("b.rs", "main.rs"),
            ("c/mod.rs", "main.rs"),
            ("c/d.rs", "c/mod.rs"),
        ];
        let expected =
            expected.map(|(name, parent)| format!("x/tests/{name}: add it to x/tests/{parent}"));
        assert_eq!(check(&texts), expected);
    }
}
