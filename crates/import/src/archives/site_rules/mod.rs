//! What the configuration of a site generator may hide. Patterns are read generously, and what
//! cannot be evaluated applies to the whole site.

mod config;

use std::{collections::HashMap, path::Path};

use jiff::tz::TimeZone;
use ourspace_protocol::time::Millis;
use regex::{Regex, RegexBuilder};

use super::read::{ancestors, split, text};
use crate::{
    audience::{self, Restriction},
    collector::Collector,
    document,
    error::SourceError,
    metadata::{Metadata, is_in, normalized},
};

/// The most patterns that are evaluated. Any further one matches everything.
const MAX_PATTERNS: usize = 1_000;
const PATTERN_BYTES: usize = 128 * 1024;
const DATA_FORMATS: &str = "toml yaml yml json";
/// Configuration files that are scripts, each with the words that suggest that it hides files.
const SCRIPTS: [(&str, &str); 9] = [
    ("eleventy.", "ignores addpreprocessor permalink"),
    (".11tydata.", "permalink exclude draft"),
    ("_data/permalink.", "permalink export"),
    ("_data/eleventyComputed.", "permalink exclude"),
    ("conf.py", "draft hidden ignore_files exclude article_paths"),
    ("quartz.config.", "ignorepatterns explicitpublish"),
    ("content.config.", "default(true) '! \"!"),
    ("config.", "ignore exclude"),
    (
        "_plugins/",
        "publish hidden private draft delete reject select! crypt",
    ),
];

/// The files of a folder that a rule applies to.
enum Scope {
    All,
    Matching(Regex),
    /// The files outside these subfolders.
    Outside(Vec<String>),
    /// The files whose front matter has this key.
    Having(String),
}

/// A site generator.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Generator {
    Hugo,
    /// Jekyll or Hexo.
    Jekyll,
    Other,
}

/// The rules of all sites in a source.
pub(super) struct SiteRules {
    by_folder: HashMap<String, Vec<(Scope, Restriction)>>,
    roots: HashMap<String, Generator>,
    /// The source's path on this computer, which Hugo's patterns include.
    location: String,
    patterns: usize,
    now: Millis,
    pub(super) zone: TimeZone,
    /// The scheme and host of each site, by its root.
    pub(super) origins: HashMap<String, String>,
}

/// The root of the site that a file configures, and its generator.
pub(super) fn configures(path: &str) -> Option<(&str, Generator)> {
    let (folder, file) = split(path);
    let (stem, _) = file
        .rsplit_once('.')
        .filter(|(_, extension)| is_in(DATA_FORMATS, extension))?;
    match ancestors(path)
        .nth(1)
        .and_then(|above| above.strip_suffix("config/"))
    {
        _ if folder.split('/').any(|part| {
            is_in(
                "themes vendor _site public static assets admin data _data",
                part,
            )
        }) =>
        {
            None
        }
        Some(root) if root.is_empty() || root.ends_with('/') => Some((root, Generator::Hugo)),
        _ if is_in("hugo config", stem) => Some((folder, Generator::Hugo)),
        _ if stem.starts_with("_config") => Some((folder, Generator::Jekyll)),
        _ => is_in("mkdocs _quarto zola", stem).then_some((folder, Generator::Other)),
    }
}

/// The site or vault that a folder of posts is part of, whose rules apply to it.
pub(super) fn enclosing_site(folder: &Path) -> Option<&Path> {
    folder.ancestors().take(6).find(|root| {
        let has = |names: &str| names.split(' ').any(|name| root.join(name).exists());
        has("hugo.toml hugo.yaml hugo.yml hugo.json config/_default _config.yml _config.yaml _config.toml .obsidian .eleventy.js .eleventyignore eleventy.config.js eleventy.config.mjs pelicanconf.py quartz.config.ts mkdocs.yml")
            || has("config.toml config.yaml config.yml config.json") && (*root == folder || folder.starts_with(root.join("content")))
    })
}

/// A glob as a regular expression that matches from any folder on. `*` also crosses folders.
fn glob(pattern: &str) -> String {
    let mut out = "/".to_owned();
    let pattern = pattern
        .trim_start_matches("./")
        .trim_matches('/')
        .trim_end_matches("/**")
        .replace("**/", "*")
        .replace("{/", "{")
        .replace(",/", ",")
        .replace("[!", "[^");
    for c in pattern.chars().filter(|_| pattern != ".") {
        match c {
            '*' => out.push_str(".*"),
            '?' | ' ' => out.push('.'),
            '{' => out.push_str("(?:"),
            ',' if pattern.contains('{') => out.push('|'),
            '}' => out.push(')'),
            '[' | ']' | '^' | '-' => out.push(c),
            c => out.push_str(&regex::escape(&c.to_string())),
        }
    }
    out
}

impl SiteRules {
    pub(super) fn read(names: &[String], collector: &Collector<'_>) -> Result<Self, SourceError> {
        let location = collector
            .gathered
            .vault
            .as_ref()
            .and_then(|vault| vault.path());
        let mut rules = Self {
            by_folder: HashMap::new(),
            roots: HashMap::new(),
            location: location
                .map(|path| path.to_string_lossy().replace('\\', "/"))
                .unwrap_or_default(),
            patterns: 0,
            now: collector.config().now,
            zone: TimeZone::UTC,
            origins: HashMap::new(),
        };
        for name in names {
            let (folder, file) = split(name);
            let (stem, extension) = file.rsplit_once('.').unwrap_or_default();
            let parse = || {
                text(collector, name).map(|text| {
                    if extension == "toml" {
                        Metadata::toml(&text)
                    } else {
                        Metadata::yaml(&text)
                    }
                })
            };
            let base = stem.trim_end_matches(".11tydata");
            let is_for_folder = folder.is_empty() && rules.location.ends_with(base)
                || folder.rsplit('/').nth(1) == Some(base)
                || is_in("_data _metadata _dir", stem);
            if let Some((root, generator)) = configures(name) {
                rules.roots.insert(root.to_owned(), generator);
                match parse()? {
                    // In Hugo's `config` folder, a file is named after its key.
                    Some(config)
                        if root != folder
                            && !is_in("hugo config", stem)
                            && config.entries().iter().all(|(key, _)| key != stem) =>
                    {
                        rules.configure(
                            root,
                            name,
                            &Metadata::Map(vec![(stem.to_owned(), config)]),
                        );
                    }
                    Some(config) => rules.configure(root, name, &config),
                    None => rules.unreadable(root, name),
                }
            } else if is_in(DATA_FORMATS, extension)
                && (is_for_folder || names.binary_search(&format!("{folder}{base}.md")).is_ok())
            {
                match parse()? {
                    Some(values) => {
                        rules.defaults(folder, name, &values, if is_for_folder { "" } else { base })
                    }
                    None => rules.unreadable(folder, name),
                }
            } else if is_in(".gitignore .eleventyignore .export-ignore", file) {
                for line in text(collector, name)?
                    .lines()
                    .map(str::trim)
                    .filter(|line| !line.is_empty() && !line.starts_with(['#', '!']))
                {
                    let start = if line.starts_with('/') { '^' } else { '/' };
                    let scope = rules.matching(&format!("{start}{}(/|$)", &glob(line)[1..]));
                    rules.add(folder, scope, format!("{name} lists it"));
                }
            } else if is_in("js mjs cjs ts mts py rb", extension)
                && !name.contains("themes/")
                && !is_in(
                    "eslint tailwind webpack postcss vite",
                    file.split('.').next().unwrap_or_default(),
                )
                && let Some((part, words)) = SCRIPTS.iter().find(|(part, _)| name.contains(part))
            {
                let root = split(name.split(part).next().unwrap_or_default()).0;
                rules.script(root, name, &text(collector, name)?, words);
            } else if is_index(file) {
                rules.section(name, document::fields(&text(collector, name)?).as_ref());
            }
        }
        Ok(rules)
    }

    fn add(&mut self, folder: &str, scope: Scope, reason: String) {
        self.by_folder
            .entry(folder.to_owned())
            .or_default()
            .push((scope, Restriction::possible(reason)));
    }

    fn unreadable(&mut self, folder: &str, file: &str) {
        self.add(
            folder,
            Scope::All,
            format!("{file} cannot be parsed, and may hide it"),
        );
    }

    fn matching(&mut self, pattern: &str) -> Scope {
        self.patterns += 1;
        let compile = || {
            RegexBuilder::new(pattern)
                .case_insensitive(true)
                .size_limit(PATTERN_BYTES)
                .dfa_size_limit(PATTERN_BYTES)
                .build()
                .ok()
        };
        (self.patterns <= MAX_PATTERNS)
            .then(compile)
            .flatten()
            .map_or(Scope::All, Scope::Matching)
    }

    /// Adds front matter that applies to the files that match a glob.
    fn defaults(&mut self, folder: &str, file: &str, values: &Metadata, pattern: &str) {
        let is_alias = matches!(values, Metadata::Text(text) if text == "*");
        let found = audience::of_front_matter(values)
            .or_else(|| document::schedule(values, &self.zone, self.now));
        if let Some(found) =
            found.or_else(|| is_alias.then(|| Restriction::possible("an alias is not understood")))
        {
            let scope = if pattern.starts_with('!') {
                Scope::All
            } else {
                self.matching(&glob(pattern))
            };
            self.add(folder, scope, format!("in {file}, {}", found.reason));
        }
    }

    fn cascade(&mut self, folder: &str, file: &str, fields: &Metadata) {
        for cascade in fields.get("cascade") {
            for values in cascade.items() {
                // Hugo 0.111 ignores the target of a cascade that is not a list.
                let mut targets = values
                    .get("target")
                    .filter(|_| matches!(cascade, Metadata::List(_)));
                let path = targets.find_map(|target| target.first("path"));
                self.defaults(folder, file, values, path.unwrap_or_default());
            }
        }
    }

    /// Adds the index page of a folder. If that is not public, neither is the folder.
    fn section(&mut self, file: &str, fields: Option<&Metadata>) {
        let folder = split(file).0;
        let Some(fields) = fields else {
            return self.unreadable(folder, file);
        };
        self.cascade(folder, file, fields);
        if let Some(found) = audience::of_front_matter(fields)
            .max(document::schedule(fields, &self.zone, self.now))
            .filter(|found| found.is_certain || !folder.is_empty())
        {
            let reason = format!("in {file}, {}", found.reason);
            self.by_folder
                .entry(folder.to_owned())
                .or_default()
                .push((Scope::All, Restriction { reason, ..found }));
        }
    }

    /// The root and the generator of the site that a file is in.
    pub(super) fn site<'p>(&self, path: &'p str) -> Option<(&'p str, Generator)> {
        ancestors(path).find_map(|root| Some((root, *self.roots.get(root)?)))
    }

    /// Why the site may not show a file with this front matter.
    pub(super) fn restriction(&self, path: &str, fields: &Metadata) -> Option<Restriction> {
        let rooted = format!("/{path}");
        // Hugo matches a cascade against paths with hyphens for spaces.
        let spellings = [rooted.replace(' ', "-"), rooted];
        let applies = |scope: &Scope, inner: &str| match scope {
            Scope::All => true,
            Scope::Matching(pattern) => {
                spellings.iter().any(|path| pattern.is_match(path))
                    || pattern.is_match(inner)
                    || !pattern.is_match(&self.location)
                        && pattern.is_match(&format!("{}/{path}", self.location))
            }
            Scope::Outside(folders) => !folders.iter().any(|folder| inner.starts_with(folder)),
            Scope::Having(key) => fields
                .entries()
                .iter()
                .any(|(name, _)| normalized(name) == *key),
        };
        let rules = ancestors(path).flat_map(|folder| {
            self.by_folder
                .get(folder)
                .into_iter()
                .flatten()
                .map(move |rule| (folder, rule))
        });
        rules
            .filter(|(folder, (scope, _))| applies(scope, &path[folder.len()..]))
            .map(|(_, (_, why))| why)
            .max()
            .cloned()
    }
}

/// Whether a file is the page of its folder, in any language.
pub(super) fn is_index(file: &str) -> bool {
    let file = file.to_lowercase();
    file.trim_start_matches('_').starts_with("index.")
        && is_in(
            "md markdown mdown mdx html htm org adoc rst",
            file.rsplit('.').next().unwrap_or_default(),
        )
}
