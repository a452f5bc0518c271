//! A folder of Markdown files, such as the source of a Hugo or Jekyll site.

use std::{
    collections::{HashMap, HashSet},
    fs,
    path::Path,
};

use ourspace_protocol::time::Millis;
use ourspace_text::markdown_source::{escape, keep_footnotes, map_images};

use super::{
    read::{ancestors, split, text},
    site_rules::{Generator, SiteRules, enclosing_site, is_index},
};
use crate::{
    article,
    audience::{self, Restriction},
    collector::Collector,
    dates,
    document::{self, DATE, Dialect, Document},
    draft::{Draft, SourceFile, Text},
    error::SourceError,
    metadata::Metadata,
    vault::Vault,
};

const UNSHOWN_FOLDERS: [&str; 8] = [
    "_drafts",
    "drafts",
    "draft",
    "private",
    "_private",
    "unpublished",
    "trash",
    "_trash",
];
const OTHER_FORMATS: [&str; 9] = [
    "html", "htm", "org", "adoc", "rst", "textile", "ipynb", "rmd", "qmd",
];
const CONTENT_FOLDERS: [&str; 2] = ["content", "_posts"];

pub(crate) fn is_post(path: &str) -> bool {
    let path = path.to_lowercase();
    let file = split(&path).1;
    let stem = [".md", ".markdown", ".mdx", ".mdown", ".mkd"]
        .iter()
        .find_map(|extension| file.strip_suffix(extension));
    stem.is_some_and(|stem| {
        stem != "readme"
            && (is_in(&path, &CONTENT_FOLDERS)
                || !["license", "changelog", "contributing"].contains(&stem))
    }) && !file.starts_with("_index.")
        && (!is_in(&path, &["themes", "archetypes", "vendor", "_site"])
            || CONTENT_FOLDERS
                .iter()
                .any(|folder| path.starts_with(folder)))
}

fn is_in(path: &str, folders: &[&str]) -> bool {
    split(path)
        .0
        .split('/')
        .any(|part| folders.contains(&part.to_lowercase().as_str()))
}

/// The date that a file's name starts with.
fn date_in(name: &str) -> Option<Millis> {
    name.get(..10)
        .filter(|date| date.as_bytes()[4] == b'-')
        .and_then(dates::parse)
        .or_else(|| Some(split_date(name)?.0))
}

/// The date and the rest of a name that Jekyll accepts for a post.
fn split_date(name: &str) -> Option<(Millis, &str)> {
    let mut parts = name.splitn(4, '-');
    let mut number = || parts.next()?.parse::<u16>().ok();
    let date = format!(
        "{}-{:02}-{:02}",
        number().filter(|year| *year > 999)?,
        number()?,
        number()?
    );
    Some((dates::parse(&date)?, parts.next()?))
}

/// Lists the posts that are not in Markdown.
fn skip_other_formats<'n>(
    names: impl Iterator<Item = &'n String>,
    collector: &mut Collector<'_>,
) -> Result<(), SourceError> {
    for name in names.filter(|name| is_in(name, &CONTENT_FOLDERS)) {
        let (stem, extension) = name.rsplit_once('.').unwrap_or_default();
        if OTHER_FORMATS.contains(&extension.to_lowercase().as_str())
            && is_post(&format!("{stem}.md"))
        {
            collector.skip(
                name,
                date_in(split(name).1),
                "it is not Markdown; import the site's feed to get it",
            )?;
            collector.gathered.tally.warn(format!(
                "{:.200} was skipped: it is not Markdown",
                name.escape_debug().to_string()
            ));
        }
    }
    Ok(())
}

/// A file's name. A bundle is named after its folder.
fn name_of(path: &str) -> &str {
    path.rsplit('/')
        .find(|part| *part != "index.md")
        .unwrap_or(path)
}

/// What applies to all files of the source.
struct Folder<'n> {
    rules: SiteRules,
    /// Whether the source keeps its posts in `content` or `_posts`.
    has_content: bool,
    is_vault: bool,
    /// Whether some files are chosen for publishing.
    has_opt_in: bool,
    /// The name of the folder that the user chose, with a slash.
    name: String,
    /// The folders with an `index.md`.
    bundles: HashSet<&'n str>,
    /// The folder of each file name, unless several have it.
    places: HashMap<&'n str, Option<&'n str>>,
    /// How many posts have each name.
    namesakes: HashMap<&'n str, usize>,
    now: Millis,
}

pub fn read(names: &[String], collector: &mut Collector<'_>) -> Result<(), SourceError> {
    let chosen = collector
        .gathered
        .vault
        .as_ref()
        .and_then(|vault| Some(vault.path()?.to_owned()))
        .unwrap_or_default();
    let mut names = names.to_vec();
    let mut prefix = String::new();
    if let Some(root) = enclosing_site(&chosen).filter(|root| *root != chosen) {
        prefix = chosen
            .iter()
            .skip(root.iter().count())
            .map(|part| format!("{}/", part.display()))
            .collect();
        names = collector
            .gathered
            .vault
            .insert(Vault::folder(root, collector.config().scratch)?)
            .names();
    }
    let posts: Vec<_> = names.iter().filter(|name| is_post(name)).collect();
    let mut folder = Folder {
        rules: SiteRules::read(&names, collector)?,
        has_content: posts.iter().any(|name| is_in(name, &CONTENT_FOLDERS)),
        is_vault: names
            .iter()
            .any(|name| is_in(name, &[".obsidian", "logseq"])),
        has_opt_in: false,
        name: format!("{}/", chosen.file_name().unwrap_or_default().display()),
        bundles: names
            .iter()
            .map(|name| split(name))
            .filter(|(_, file)| is_index(file) && !file.starts_with('_'))
            .map(|(folder, _)| folder)
            .collect(),
        places: HashMap::new(),
        namesakes: HashMap::new(),
        now: collector.config().now,
    };
    for (place, file) in names.iter().map(|name| split(name)) {
        folder
            .places
            .entry(file)
            .and_modify(|known| *known = None)
            .or_insert(Some(place));
    }
    for path in &posts {
        *folder.namesakes.entry(name_of(path)).or_default() += 1;
        folder.has_opt_in = folder.has_opt_in
            || document::fields(&text(collector, path)?)
                .is_some_and(|fields| folder.opts_in(path, &fields));
    }
    for path in posts
        .into_iter()
        .filter(|path| path.starts_with(&prefix) && !is_in(path, &[".obsidian"]))
    {
        let dialect = match folder.is_in_site(path) && !folder.is_vault {
            true if is_in(path, &["_posts"]) => Dialect::Jekyll,
            true => Dialect::Site,
            false => Dialect::Notes,
        };
        let origin = ancestors(path).find_map(|root| folder.rules.origins.get(root));
        let document =
            Document::parse(&text(collector, path)?, dialect, origin.map(String::as_str));
        let mut draft = folder.draft(path, &document);
        draft.restrict(folder.restriction(path, &document.fields, draft.published));
        draft.restrict(folder.rules.restriction(path, &document.fields));
        draft.restrict(document.restriction);
        collector.take(draft)?;
    }
    skip_other_formats(
        names.iter().filter(|name| name.starts_with(&prefix)),
        collector,
    )
}

impl Folder<'_> {
    fn is_in_site(&self, path: &str) -> bool {
        self.rules.site(path).is_some() || is_in(path, &["_posts"])
    }

    fn opts_in(&self, path: &str, fields: &Metadata) -> bool {
        // Sites publish without these fields, and `share` turns on their buttons.
        let keys = if self.is_in_site(path) {
            "publish dgpublish"
        } else {
            "publish dgpublish published public ispublic share visibility status"
        };
        fields
            .all(keys)
            .any(|value| audience::is_true(value) || value.to_lowercase().starts_with("publi"))
    }

    /// Why a file's place or date keeps it from being published.
    fn restriction(
        &self,
        path: &str,
        fields: &Metadata,
        date: Option<Millis>,
    ) -> Option<Restriction> {
        let (folder, file) = split(path);
        if is_in(path, &UNSHOWN_FOLDERS) || file.starts_with(['_', '#', '~']) {
            return Some(Restriction::certain(
                "its name or folder marks it as not public",
            ));
        }
        if date > Some(self.now) {
            return Some(Restriction::certain("its date is in the future"));
        }
        let is_content = is_in(path, &CONTENT_FOLDERS);
        if self.has_content && !is_content {
            return Some(Restriction::certain(
                "it is outside the site's folder of posts",
            ));
        }
        let (root, generator) = self.rules.site(path).unwrap_or(("", Generator::Other));
        let is_resource = ancestors(path).any(|above| {
            self.bundles.contains(above)
                && (above != folder || !is_index(file))
                && (is_in(above, &["content"]) || self.name == "content/" && !above.is_empty())
                && (generator == Generator::Hugo || !above.ends_with("content/"))
        });
        let inner = &path[root.len()..];
        let is_unread = match generator {
            Generator::Hugo => {
                file.ends_with(".mdx")
                    || file.ends_with(".mkd")
                    || is_content && !inner.starts_with("content")
                    || inner.contains("/#")
                    || inner.contains("~/")
            }
            // Hexo, which has `source`, needs no date in the name.
            _ => {
                generator == Generator::Jekyll
                    && is_in(path, &["_posts"])
                    && !path.contains("source/")
                    && split_date(file).is_none()
                    || !self.is_vault
                        && inner.split('/').any(|part| {
                            part != "_posts"
                                && (part.starts_with(['_', '#', '~'])
                                    || part.ends_with('~')
                                    || part == "gemfiles")
                        })
            }
        };
        let is_chosen = self.opts_in(path, fields);
        let doubts = [
            (
                is_in(&self.name, &UNSHOWN_FOLDERS),
                "this is a folder of drafts",
            ),
            (
                folder.split('/').any(audience::is_private_word),
                "its folder's name may mark it as private",
            ),
            (
                is_resource,
                "it is a further file of a page's bundle, which Hugo does not publish",
            ),
            (
                is_unread,
                "the site generator may not publish a file or folder of this name",
            ),
            (
                !is_chosen && self.has_opt_in,
                "other files are marked for publishing, and this one is not",
            ),
            (
                !is_chosen && self.is_vault && !self.is_in_site(path),
                "it is a note that is not marked for publishing",
            ),
            (
                !is_chosen && (date.is_none() || fields.first("title").is_none() && !is_content),
                "without a title and a date in the front matter, a file may be a private note",
            ),
        ];
        document::schedule(fields, &self.rules.zone, self.now).or_else(|| {
            doubts
                .into_iter()
                .find(|(applies, _)| *applies)
                .map(|(_, why)| Restriction::possible(why))
        })
    }

    fn draft(&self, path: &str, document: &Document) -> Draft {
        let fields = &document.fields;
        let name = name_of(path);
        let published = fields
            .all(DATE)
            .find_map(|date| dates::parse_in(date, &self.rules.zone))
            .or_else(|| date_in(name));
        let mut body = keep_footnotes(&document.text);
        if let Some((cover, alt)) = document.cover().filter(|(cover, _)| !body.contains(cover)) {
            body = format!("![{}](<{cover}>)\n\n{body}", escape(alt));
        }
        let mut folders: Vec<_> = ancestors(path)
            .take(16)
            .flat_map(|folder| {
                ["", "static", "assets", "public"].map(|inner| format!("{folder}{inner}"))
            })
            .collect();
        // Hexo has a folder for each post, and Obsidian finds a file by its name alone.
        let stem = path.rsplit_once('.').unwrap_or_default().0;
        folders.push(stem.to_owned());
        if !self.is_in_site(path) {
            map_images(&body, |url, _| {
                folders.extend(self.places.get(url).copied().flatten().map(str::to_owned));
                None
            });
        }
        let title = match document.title.as_str() {
            "" if self.opts_in(path, fields) => split(stem).1,
            title => title,
        };
        Draft {
            identity: Some(path.to_owned()),
            name: Some(path.to_owned()),
            file: Some(Box::new(SourceFile {
                name: name.to_owned(),
                path: path[self.rules.site(path).map_or(0, |(root, _)| root.len())..].to_owned(),
                date: fields
                    .all("date publishdate pubdate")
                    .find_map(dates::parse)
                    .or_else(|| date_in(name))
                    .unwrap_or(0),
                title: fields.first("title").unwrap_or_default().to_owned(),
                is_chosen: None,
                is_in_site: self.has_content,
                has_namesake: is_index(name) || self.namesakes.get(name) > Some(&1),
            })),
            title: Some(Text::Plain(title.to_owned())),
            body: Some(Text::Markdown(body)),
            article: article::field(slug(path, fields), document.summary()),
            published,
            language: document.language().map(str::to_owned),
            tags: document.tags(),
            notes: document.notes.clone(),
            folders,
            ..Draft::default()
        }
    }
}

/// The last part of the page's old URL.
fn slug<'f>(path: &'f str, fields: &'f Metadata) -> &'f str {
    let url = fields
        .all("permalink url slug")
        .find(|url| !url.contains([':', '{']) && !audience::is_false(url));
    url.map_or_else(
        || slug_of_path(path),
        |url| last_part(url).trim_end_matches(".html"),
    )
}

fn last_part(path: &str) -> &str {
    path.rsplit('/')
        .find(|part| !part.is_empty() && !is_index(part))
        .unwrap_or("index")
}

/// The slug that a site gives to a file that names none.
pub fn slug_of_path(path: &str) -> &str {
    let last = last_part(path);
    let stem = last
        .rsplit_once('.')
        .filter(|_| path.ends_with(last))
        .map_or(last, |(stem, _)| stem);
    split_date(stem)
        .filter(|(_, rest)| !rest.is_empty() && !is_in(path, &["content"]))
        .map_or(stem, |(_, rest)| rest)
}

/// The dialect of a single file, as an import of its site would find it.
pub fn dialect_of(file: &Path) -> Dialect {
    let is_site = |folder: &Path| {
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        file.starts_with(folder.join("content"))
            && entries
                .map(|entry| entry.file_name())
                .any(|name| super::site_rules::configures(&name.to_string_lossy()).is_some())
    };
    if file
        .ancestors()
        .any(|folder| folder.join(".obsidian").exists())
    {
        Dialect::Notes
    } else if file.iter().any(|part| part == "_posts") {
        Dialect::Jekyll
    } else if file.ancestors().any(is_site) {
        Dialect::Site
    } else {
        Dialect::Notes
    }
}
