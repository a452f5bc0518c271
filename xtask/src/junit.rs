//! Reads the JUnit report of a nextest run.

use anyhow::{Context as _, Result};

/// How many tests passed and failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) passed: u64,
    pub(crate) failed: u64,
}

impl Counts {
    pub(crate) const fn add(self, other: Self) -> Self {
        Self {
            passed: self.passed + other.passed,
            failed: self.failed + other.failed,
        }
    }
}

/// The start tags of the elements with a name. Text cannot contain `<`, which is escaped.
fn tags<'a>(report: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    let elements = report.split('<');
    let named = elements.filter(move |one| one.split(' ').next() == Some(name));
    named.filter_map(|one| one.split('>').next())
}

fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    rest.split('"').next()
}

/// Reads the counts off the report's root element.
pub(crate) fn counts(report: &str) -> Result<Counts> {
    let root = tags(report, "testsuites").next();
    let root = root.context("no <testsuites> in the report")?;
    let number = |name: &str| -> Result<u64> {
        let number = attribute(root, name).and_then(|digits| digits.parse().ok());
        number.with_context(|| format!("no {name} in {root}"))
    };
    let failed = number("failures")? + number("errors")?;
    let passed = number("tests")?
        .checked_sub(failed)
        .with_context(|| format!("more failures than tests in {root}"))?;
    Ok(Counts { passed, failed })
}

/// A line for each of the slowest tests, slowest first.
pub(crate) fn slowest(report: &str, count: usize) -> Vec<String> {
    let timed = |tag| {
        let seconds: f64 = attribute(tag, "time")?.parse().ok()?;
        Some((
            seconds,
            attribute(tag, "classname")?,
            attribute(tag, "name")?,
        ))
    };
    let mut all: Vec<_> = tags(report, "testcase").filter_map(timed).collect();
    all.sort_by(|one, other| other.0.total_cmp(&one.0));
    let line = |(seconds, binary, name)| format!("{seconds:>7.1} s  {binary} {name}");
    all.into_iter().take(count).map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const REPORT: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
        <testsuites name="nextest-run" tests="21" failures="2" errors="1" uuid="x" time="99">
        <testsuite name="a" tests="20" disabled="0" errors="0" failures="0">
        <testcase name="quick" classname="a" time="0.250"/>
        <testcase name="m::slow" classname="a::integration" time="12.04">
            <failure>expected &lt;testcase time="80"&gt;</failure>
        </testcase>
        <testcase name="middle" classname="b" time="9.5"/>"#;

    #[test]
    fn counts_are_read_from_the_root_element() {
        let expected = Counts {
            passed: 18,
            failed: 3,
        };
        assert_eq!(counts(REPORT).unwrap(), expected);
        assert!(counts("<testsuites tests=\"1\">").is_err());
        assert!(counts("").is_err());
    }

    #[test]
    fn the_slowest_tests_come_first() {
        assert_eq!(
            slowest(REPORT, 2),
            ["   12.0 s  a::integration m::slow", "    9.5 s  b middle"]
        );
    }
}
