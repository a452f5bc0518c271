//! Writes a website to a folder. It replaces and removes only the files that its manifest lists.

use std::{
    collections::BTreeMap,
    fs,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    path::{Path, PathBuf},
};

use ourspace_protocol::{account::Account, feed::model::canonical};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    content::{FEED, Page, Website},
    settings::WebsiteError,
};
use crate::{
    home::Home,
    publishing::site::{
        self, ExportError, ExportOptions, Watch,
        folder::{FileError, Folder, Found},
    },
};

pub(crate) const MANIFEST: &str = ".well-known/ourspace/website.json";
const MAX_MANIFEST_BYTES: u64 = 64 << 20;

/// A website that was written.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct WebsiteReport {
    /// The number of articles.
    pub articles: usize,
    /// The number of files that were written, with those of the feed.
    pub written: u64,
    /// The number of files that were removed.
    pub removed: u64,
    /// What is missing, or what a web host may refuse.
    pub warnings: Vec<String>,
}

/// Each file's hash and size; zeros while it may be unfinished.
type Files = BTreeMap<String, (u64, u64)>;

#[derive(Serialize, Deserialize)]
struct Manifest {
    account: Account,
    files: Files,
}

/// The signed feed in a folder that holds a website, or else the folder itself.
#[must_use]
pub fn feed_folder(folder: &Path) -> PathBuf {
    match folder.join(MANIFEST).is_file() && !folder.join(site::RECORD).exists() {
        true => folder.join(FEED),
        false => folder.to_owned(),
    }
}

fn file_name(path: &str) -> String {
    if path.contains('.') {
        path.to_owned()
    } else {
        format!("{path}index.html")
    }
}

/// The folder's manifest. Without one, it may hold only what a web host needs.
fn admit(folder: &Folder, account: Account) -> Result<Manifest, WebsiteError> {
    match folder
        .read(MANIFEST, MAX_MANIFEST_BYTES)?
        .and_then(|bytes| serde_json::from_slice::<Manifest>(&bytes).ok())
    {
        Some(manifest) if manifest.account == account => return Ok(manifest),
        Some(manifest) => {
            return Err(ExportError::OtherAccount {
                folder: folder.path().to_owned(),
                owner: manifest.account,
            }
            .into());
        }
        None => {}
    }
    folder.names("", &mut |name, _| match site::is_of_host(name) || [".well-known", "README.md", "LICENSE"].contains(&name) {
true => Ok(()),
false => Err(WebsiteError::Invalid(format!("{} already contains {name:?}; choose a new or empty folder, so that nothing is overwritten", folder.path().display()))),
})?;
    Ok(Manifest {
        account,
        files: BTreeMap::new(),
    })
}

pub(crate) fn write(
    home: &Home,
    to: &Path,
    watch: &mut Watch<'_>,
) -> Result<WebsiteReport, WebsiteError> {
    site::destination::admit(home, to)?;
    fs::create_dir_all(to).map_err(|source| FileError {
        doing: "create the folder",
        path: to.to_owned(),
        source,
    })?;
    let folder = Folder::open(to)?;
    let account = home.account()?;
    let _lock = folder
        .lock()?
        .ok_or_else(|| ExportError::Busy(to.to_owned()))?;
    let old = admit(&folder, account)?.files;
    let site = Website::load(&home.store().read()?, account)?;
    let mut report = WebsiteReport {
        articles: site.articles.len(),
        ..WebsiteReport::default()
    };
    let paths = writable(&site, &folder, &old, &mut report.warnings)?;
    let previews = Vec::from_iter(site.preview_paths());
    let save = |files| folder.put(MANIFEST, canonical(&Manifest { account, files }).as_bytes());
    save(
        old.keys()
            .cloned()
            .chain(paths.iter().map(|(path, _)| file_name(path)))
            .chain(previews.iter().cloned())
            .map(|name| (name, (0, 0)))
            .collect(),
    )?;
    // The feed is written first, because the pages link to its media.
    let (feed, rendered) = std::thread::scope(|scope| {
        let rendering = scope.spawn(|| render_changed(&site, &folder, &paths, &old));
        (
            site::export_with(home, &to.join(FEED), &ExportOptions::default(), watch),
            rendering.join(),
        )
    });
    let feed = feed?;
    let rendered = rendered.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    (report.written, report.removed) = (feed.exported.written, feed.exported.removed);
    let mut files = BTreeMap::new();
    for (name, entry, text) in rendered {
        if let Some(text) = text {
            folder.put(&name, text.as_bytes())?;
            report.written += 1;
        }
        files.insert(name, entry);
    }
    for path in previews {
        // The path names the image's version, so a finished file is current.
        let is_current = |entry: &(u64, u64)| matches!(folder.find(&path), Ok(Found::File(_, size)) if size == entry.1 && size > 0);
        if let Some(entry) = old.get(&path).copied().filter(is_current) {
            files.insert(path, entry);
        } else if let Some(jpeg) = site.preview(&home.store().read()?, &path) {
            folder.put(&path, &jpeg)?;
            report.written += 1;
            files.insert(path, (0, jpeg.len() as u64));
        }
    }
    for name in old.keys().filter(|name| !files.contains_key(*name)) {
        report.removed += u64::from(folder.remove(name)?);
    }
    folder.put(site::NO_JEKYLL, &[])?;
    save(files)?;
    report.warnings.extend(feed.warnings);
    Ok(report)
}

/// The pages whose place no file of the user's has taken.
fn writable<'s>(
    site: &'s Website,
    folder: &Folder,
    old: &Files,
    warnings: &mut Vec<String>,
) -> Result<Vec<(&'s str, &'s Page)>, FileError> {
    let mut paths = Vec::new();
    for (path, page) in &site.pages {
        let name = file_name(path);
        match old.contains_key(&name) || matches!(folder.find(&name)?, Found::Nothing) {
            true => paths.push((path.as_str(), page)),
            false => warnings.push(format!("{name} is your own file, and was left as it is")),
        }
    }
    warnings.extend(site.settings.url.is_empty().then(|| {
        "the website has no URL yet, so it has no sitemap, and link previews have no image"
            .to_owned()
    }));
    Ok(paths)
}

/// Each file's name and manifest entry, and its text unless the folder has it.
fn render_changed(
    site: &Website,
    folder: &Folder,
    paths: &[(&str, &Page)],
    old: &Files,
) -> Vec<(String, (u64, u64), Option<String>)> {
    let layout = site.layout_hash();
    let render = |&(path, page): &(&str, &Page)| {
        let name = file_name(path);
        let mut text = None;
        let hash = match page {
            Page::Article(at) => site.input_hash(*at, layout),
            _ => BuildHasherDefault::<DefaultHasher>::default()
                .hash_one(text.insert(site.render(path)?)),
        };
        if let Some(&entry) = old.get(&name)
            && matches!(folder.find(&name), Ok(Found::File(_, size)) if (hash, size) == entry)
        {
            return Some((name, entry, None));
        }
        let text = text.or_else(|| site.render(path))?;
        Some((name, (hash, text.len() as u64), Some(text)))
    };
    paths.iter().filter_map(render).collect()
}
