//! Every file in a crate's `tests/` is a module of its single test binary. Cargo does not
//! discover them, so a file that `tests/main.rs` does not name would never run.

use super::{Complaints, source::Text};

pub(super) fn check(texts: &[Text]) -> Complaints {
    let mut complaints = Complaints::new();
    for main in texts {
        let Some(folder) = main.path.strip_suffix("main.rs") else {
            continue;
        };
        if !folder.ends_with("/tests/") {
            continue;
        }
        for text in texts {
            let name = text.path.strip_prefix(folder).and_then(module_name);
            if name.is_some_and(|name| !main.text.contains(&format!("\nmod {name};"))) {
                complaints.push(format!("{}: add it to {}", text.path, main.path));
            }
        }
    }
    complaints
}

fn module_name(path: &str) -> Option<&str> {
    let name = path.strip_suffix("/mod.rs").or(path.strip_suffix(".rs"))?;
    (name != "main" && !name.contains('/')).then_some(name)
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
        let expected = ["b.rs", "c/mod.rs"];
        let expected = expected.map(|name| format!("x/tests/{name}: add it to x/tests/main.rs"));
        assert_eq!(check(&texts), expected);
    }
}
