//! The settings in a generator's main configuration file that may hide posts.

use jiff::tz::TimeZone;

use super::{Scope, SiteRules, glob};
use crate::{
    audience,
    metadata::{Metadata, is_in, normalized},
};

impl SiteRules {
    /// Adds the rules of a configuration file that is a script. If it contains one of `words`, it may hide any file.
    pub(super) fn script(&mut self, root: &str, file: &str, script: &str, words: &str) {
        let lowercase = script.to_lowercase();
        if words.split(' ').any(|word| lowercase.contains(word)) {
            self.add(
                root,
                Scope::All,
                format!("{file} is a program that may hide it"),
            );
        }
        let inputs = ["input:", "input\":", "setInputDirectory("]
            .into_iter()
            .filter(|_| file.contains("eleventy."))
            .filter_map(|key| script.split_once(key)?.1.split(['"', '\'', '`']).nth(1));
        for scope in outside(inputs) {
            self.add(
                root,
                scope,
                format!("it is outside the input folder in {file}"),
            );
        }
    }

    /// The files that an entry of a list such as `exclude` names. For Jekyll, it is also a prefix.
    fn excluded(&mut self, entry: &str) -> Scope {
        match entry.chars().all(char::is_alphabetic) {
            true => self.matching(&format!("^{entry}|/{entry}([./]|$)")),
            false => self.matching(&glob(entry)),
        }
    }

    pub(super) fn configure(&mut self, root: &str, file: &str, config: &Metadata) {
        self.cascade(root, file, config);
        let address = config
            .all("baseurl url")
            .filter(|url| url.starts_with("http"))
            .find_map(|url| url::Url::parse(url).ok());
        self.origins
            .extend(address.map(|url| (root.to_owned(), url.origin().ascii_serialization())));
        for (name, value) in config.entries() {
            let values = value.scalars();
            let has = |word: &str| values.iter().any(|one| one.eq_ignore_ascii_case(word));
            let all_if = |applies: bool| Vec::from_iter(applies.then_some(Scope::All));
            let scopes = match normalized(name).as_str() {
                "timezone" => match values.first().map(|name| TimeZone::get(name)) {
                    Some(Ok(zone)) => {
                        self.zone = zone;
                        continue;
                    }
                    unknown => all_if(unknown.is_some()),
                },
                "defaults" => {
                    for entry in value.items() {
                        let scope = entry.get("scope").next().unwrap_or(entry);
                        if scope
                            .first("type")
                            .is_none_or(|kind| kind.starts_with("post"))
                        {
                            self.defaults(
                                root,
                                file,
                                entry.get("values").next().unwrap_or(entry),
                                scope.first("path").unwrap_or_default(),
                            );
                        }
                    }
                    continue;
                }
                "ignorefiles" => values
                    .iter()
                    .map(|pattern| self.matching(pattern))
                    .collect(),
                "exclude" | "ignore" | "skiprender" | "ignoredcontent" | "excludedocs"
                | "draftdocs" | "drafts" => {
                    let patterns = values
                        .iter()
                        .flat_map(|all| all.split(|c| c == '\n' || c == ',' && !all.contains('{')));
                    patterns
                        .map(str::trim)
                        .filter(|one| !one.is_empty())
                        .map(|one| self.excluded(one))
                        .collect()
                }
                "contentdir" | "source" | "sourcedir" | "collectionsdir" | "docsdir" => {
                    outside(values.iter().copied().chain(language_folders(config)))
                }
                "module" => mounted(value),
                "disablelanguages" => values
                    .iter()
                    .map(|code| self.language(code, config))
                    .collect(),
                "languages" => {
                    for (_, language) in value.entries() {
                        self.cascade(root, file, language);
                    }
                    self.languages(value, config)
                }
                "frontmatter" => value
                    .all("date publishdate expirydate")
                    .map(normalized)
                    .filter(|key| !is_in("date publishdate expirydate lastmod", key))
                    .map(Scope::Having)
                    .collect(),
                "disablekinds" => all_if(has("page")),
                "outputs" => all_if(value.get("page").any(|formats| {
                    !formats
                        .scalars()
                        .iter()
                        .any(|one| one.eq_ignore_ascii_case("html"))
                })),
                "collections" => all_if(
                    value
                        .get("posts")
                        .flat_map(|posts| posts.all("output"))
                        .any(audience::is_false),
                ),
                "params" => all_if(value.first("password").is_some()),
                "plugins" => all_if(values.iter().any(|one| audience::is_suspect(one))),
                "" | "limitposts" | "rendersegments" | "encrypt" | "password" => {
                    all_if(!values.iter().all(|one| audience::is_false(one)))
                }
                _ => continue,
            };
            for scope in scopes {
                self.add(root, scope, format!("`{name:.60}` in {file} may hide it"));
            }
        }
    }

    /// The files of one language.
    fn language(&mut self, code: &str, config: &Metadata) -> Scope {
        let settings = config
            .get("languages")
            .flat_map(Metadata::entries)
            .filter(|(name, _)| name == code);
        let folders = settings
            .flat_map(|(_, one)| one.all("contentdir"))
            .map(glob);
        self.matching(
            &folders.fold(format!("[./]{}[./]", regex::escape(code)), |all, folder| {
                format!("{all}|{folder}/")
            }),
        )
    }

    /// The files of disabled languages, and those outside the folders of all languages.
    fn languages(&mut self, value: &Metadata, config: &Metadata) -> Vec<Scope> {
        let disabled = value
            .entries()
            .iter()
            .filter(|(_, one)| one.all("disabled").any(audience::is_true));
        let is_split = value
            .entries()
            .iter()
            .all(|(_, one)| one.first("contentdir").is_some());
        disabled
            .map(|(code, _)| self.language(code, config))
            .chain(outside(language_folders(config).filter(|_| is_split)))
            .collect()
    }
}

fn language_folders(config: &Metadata) -> impl Iterator<Item = &str> {
    config
        .get("languages")
        .flat_map(Metadata::entries)
        .flat_map(|(_, one)| one.all("contentdir"))
}

/// The files that Hugo's mounts leave out.
fn mounted(value: &Metadata) -> Vec<Scope> {
    let mounts: Vec<_> = value
        .get("mounts")
        .flat_map(Metadata::items)
        .filter(|one| one.all("target").any(|to| to.starts_with("content")))
        .collect();
    match mounts
        .iter()
        .any(|one| one.first("excludefiles includefiles files").is_some())
    {
        true => vec![Scope::All],
        false => outside(mounts.iter().flat_map(|one| one.all("source"))),
    }
}

fn outside<'f>(folders: impl Iterator<Item = &'f str>) -> Vec<Scope> {
    let folders: Vec<_> = folders
        .map(|folder| {
            format!("{}/", folder.trim_end_matches('/'))
                .trim_start_matches("./")
                .to_owned()
        })
        .collect();
    Vec::from_iter((!folders.is_empty()).then_some(Scope::Outside(folders)))
}
