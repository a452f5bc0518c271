//! Requires reasons for lint exceptions, and rejects ignored tests.

use syn::{Attribute, Meta, visit::Visit};

use super::{Complaints, source::Source};

pub(super) fn check(source: &Source) -> Complaints {
    let mut shape = Shape {
        path: &source.path,
        complaints: Complaints::new(),
    };
    shape.visit_file(&source.file);
    shape.complaints
}

struct Shape<'a> {
    path: &'a str,
    complaints: Complaints,
}

impl<'ast> Visit<'ast> for Shape<'_> {
    fn visit_attribute(&mut self, attribute: &'ast Attribute) {
        if let Some(wrong) = wrong(attribute) {
            let line = attribute.pound_token.span.start().line;
            self.complaints
                .push(format!("{}:{line}: {wrong}", self.path));
        }
    }
}

fn has_reason(attribute: &Attribute) -> bool {
    match &attribute.meta {
        Meta::List(list) => list.tokens.to_string().contains("reason ="),
        _ => false,
    }
}

fn wrong(attribute: &Attribute) -> Option<&'static str> {
    let name = attribute.path().get_ident()?.to_string();
    match name.as_str() {
        "allow" => Some("allow hides a lint for ever: use expect, with a reason"),
        "expect" if !has_reason(attribute) => Some("expect without a reason"),
        "ignore" => Some("a test that does not run: remove it or let it run"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(text: &str) -> Complaints {
        check(&Source::parse("a.rs", text, false).unwrap())
    }

    #[test]
    fn lint_exceptions_require_expect_with_a_reason() {
        assert!(said("#[expect(dead_code, reason = \"r\")] fn f() {}").is_empty());
        for text in [
            "#[expect(dead_code)] fn f() {}",
            "#![expect(dead_code)]",
            "#[allow(dead_code, reason = \"r\")] fn f() {}",
            concat!("#[test] #[ig", "nore] fn f() {}"),
            concat!("#[test] #[ig", "nore = \"slow\"] fn f() {}"),
            "struct A { #[expect(dead_code)] a: u8 }",
        ] {
            assert_eq!(said(text).len(), 1, "{text}");
        }
    }

    #[test]
    fn test_fixtures_may_not_allow_either() {
        let text = "#![allow(dead_code, reason = \"r\")]";
        let source = Source::parse("crates/a/tests/support/mod.rs", text, true).unwrap();
        assert_eq!(check(&source).len(), 1);
    }
}
