//! `cargo xtask scripts`: linters and type checkers for Python and JavaScript, and a format check of JavaScript.
//!
//! ruff, ESLint and Prettier check every file that `xtask/lint/exempt.txt` does not list. mypy and
//! `tsc --checkJs` check those of them that are not tests.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

use anyhow::{Context as _, Result, bail};

use crate::{no_arguments, peers, run};

const EXEMPT: &str = "xtask/lint/exempt.txt";

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    no_arguments(arguments)?;
    check()?;
    Ok(ExitCode::SUCCESS)
}

/// Checks the scripts of the repository.
pub(crate) fn check() -> Result<()> {
    let root = run::root();
    let exempt = fs::read_to_string(root.join(EXEMPT)).context(EXEMPT)?;
    let mut git = run::command("git");
    git.args([
        "ls-files",
        "-z",
        "--cached",
        "--others",
        "--exclude-standard",
    ]);
    let listed = run::output(&mut git)?;
    let is_new = |path: &&str| !exempt.lines().any(|old| old == *path) && root.join(path).is_file();
    let files: Vec<&str> = listed.split('\0').filter(is_new).collect();
    let findings = Linters::install(root)?.check(&files)?;
    if !findings.is_empty() {
        bail!("{}", findings.join("\n"));
    }
    Ok(())
}

/// The installed tools, and the directory that they run in.
pub(crate) struct Linters {
    tools: PathBuf,
    root: PathBuf,
}

impl Linters {
    pub(crate) fn install(root: PathBuf) -> Result<Self> {
        let tools = peers::linters()?;
        Ok(Self { tools, root })
    }

    /// One report for each tool that objects. Files of other languages are ignored.
    pub(crate) fn check(&self, files: &[&str]) -> Result<Vec<String>> {
        let python = of(files, &["py"]);
        let javascript = of(files, &["js", "mjs", "cjs"]);
        let mut ruff = self.tool("venv/bin/ruff");
        ruff.args(["check", "--isolated", "--no-cache"]);
        let mut mypy = self.tool("venv/bin/mypy");
        mypy.args([
            "--strict",
            "--follow-imports=silent",
            "--cache-dir=/dev/null",
        ]);
        mypy.arg("--ignore-missing-imports");
        let mut eslint = self.tool("node/node_modules/.bin/eslint");
        eslint.args(["--max-warnings=0", "--config"]);
        eslint.arg(self.tools.join("node/eslint.config.mjs"));
        let mut prettier = self.tool("node/node_modules/.bin/prettier");
        prettier.arg("--check");
        let findings = [
            report("ruff", ruff, &python)?,
            report("mypy", mypy, &without_tests(&python))?,
            report("eslint", eslint, &javascript)?,
            report("prettier", prettier, &javascript)?,
            self.tsc(&without_tests(&javascript))?,
        ];
        Ok(findings.into_iter().flatten().collect())
    }

    /// tsc also checks what the files import, so errors in other files are dropped.
    fn tsc(&self, files: &[&str]) -> Result<Option<String>> {
        let mut tsc = self.tool("node/node_modules/.bin/tsc");
        tsc.args(["--allowJs", "--checkJs", "--noEmit", "--strict"]);
        tsc.args(["--target", "es2022", "--module", "preserve"]);
        let is_ours = |line: &str| match line.split_once('(') {
            Some((file, _)) if self.root.join(file).is_file() => files.contains(&file),
            _ => !line.starts_with(' '),
        };
        let found = report("tsc", tsc, files)?;
        Ok(found.filter(|text| text.lines().skip(1).any(is_ours)))
    }

    fn tool(&self, path: &str) -> Command {
        let mut tool = run::command(self.tools.join(path));
        tool.current_dir(&self.root);
        tool
    }
}

fn of<'a>(files: &[&'a str], extensions: &[&str]) -> Vec<&'a str> {
    let extension = |file: &'a str| Path::new(file).extension()?.to_str();
    let matches = |file: &&'a str| extension(file).is_some_and(|found| extensions.contains(&found));
    files.iter().copied().filter(matches).collect()
}

/// Tests, their fixtures and the linters' own configuration need no types.
fn without_tests<'a>(files: &[&'a str]) -> Vec<&'a str> {
    let untyped = ["tests", "testkit", "lint"];
    let typed = |file: &&str| !file.split('/').any(|part| untyped.contains(&part));
    files.iter().copied().filter(typed).collect()
}

/// The tool's name and output, if it fails on these files.
fn report(name: &str, mut tool: Command, files: &[&str]) -> Result<Option<String>> {
    if files.is_empty() {
        return Ok(None);
    }
    let ran = tool.args(files).output();
    let ran = ran.with_context(|| format!("cannot start {name}"))?;
    let output = String::from_utf8_lossy(&[ran.stdout, ran.stderr].concat()).into_owned();
    Ok((!ran.status.success()).then(|| format!("{name}:\n{output}")))
}
