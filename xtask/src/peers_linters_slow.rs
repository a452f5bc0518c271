//! Runs the real linters on sample scripts.

use std::fs;

use crate::scripts::Linters;

const SAMPLES: [(&str, &str); 9] = [
    ("good.py", "def double(x: int) -> int:\n    return 2 * x\n"),
    ("unused.py", "import os\n"),
    ("untyped.py", "def double(x):\n    return 2 * x\n"),
    ("tests/untyped.py", "def double(x):\n    return 2 * x\n"),
    ("unused.js", "const unused = 1;\n"),
    ("untyped.js", "export const double = (x) => 2 * x;\n"),
    ("tests/untyped.js", "export const double = (x) => 2 * x;\n"),
    ("imports.js", "export { double } from \"./untyped.js\";\n"),
    ("crooked.js", "export const  two = 2\n"),
];

#[test]
fn each_tool_rejects_its_sample_and_tests_need_no_types() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("tests")).unwrap();
    for (name, text) in SAMPLES {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let linters = Linters::install(folder.path().to_owned()).unwrap();
    let objecting = |files: &[&str]| -> Vec<String> {
        let reports = linters.check(files).unwrap();
        let name = |report: &String| report.split(':').next().unwrap().to_owned();
        reports.iter().map(name).collect()
    };
    let fine = [
        "good.py",
        "tests/untyped.py",
        "tests/untyped.js",
        "imports.js",
    ];
    assert_eq!(linters.check(&fine).unwrap(), [""; 0]);
    assert_eq!(objecting(&["unused.py", "unused.js"]), ["ruff", "eslint"]);
    assert_eq!(objecting(&["untyped.py", "untyped.js"]), ["mypy", "tsc"]);
    assert_eq!(objecting(&["crooked.js"]), ["prettier"]);
}
