//! A folder of Markdown files, such as the source of a Hugo or Jekyll site.

use ourspace_protocol::time::Millis;

use super::{
    front_matter::FrontMatter,
    read::{ancestors, split, text},
};
use crate::publishing::import::{
    collector::Collector,
    dates,
    draft::{Draft, Excluded, Text},
    error::ImportError,
};

const UNDATED: Excluded = Excluded::Uncertain(
    "without a title and a date in the front matter, a file may be a private note",
);
const UNPUBLISHED: Excluded =
    Excluded::Uncertain("this is a folder of drafts, or _config.yml leaves some posts unpublished");
const UNSHOWN_FOLDERS: [&str; 7] = [
    "_drafts",
    "drafts",
    "draft",
    "private",
    "unpublished",
    "trash",
    "_trash",
];

pub(super) fn is_post(path: &str) -> bool {
    let path = path.to_lowercase();
    let stem = [".md", ".markdown", ".mdx"]
        .iter()
        .find_map(|extension| split(&path).1.strip_suffix(extension));
    stem.is_some_and(|stem| {
        !["readme", "license", "changelog", "contributing", "_index"].contains(&stem)
    }) && !is_in(&path, &["themes", "archetypes", "vendor", "_site"])
}

fn is_in(path: &str, folders: &[&str]) -> bool {
    split(path)
        .0
        .split('/')
        .any(|part| folders.contains(&part.to_lowercase().as_str()))
}

/// Whether the front matter marks a draft, or a page that is not public.
pub(crate) fn is_hidden(fields: &FrontMatter) -> bool {
    let is_any = |value: &str, words: &[&str]| words.contains(&value.to_lowercase().as_str());
    let is_false = |value: &str| is_any(value, &["false", "no", "off", "0"]);
    fields
        .all(&[
            "draft", "isdraft", "is_draft", "private", "hidden", "unlisted", "password", "headless",
        ])
        .any(|value| !is_false(value))
        || fields
            .all(&["published", "publish", "public", "share", "permalink"])
            .any(is_false)
        || fields
            .all(&["status", "visibility"])
            .any(|value| !is_any(value, &["published", "publish", "public"]))
        || fields
            .all(&["build", "_build", "cascade"])
            .any(|value| is_any(value, &["never", "draft", "render", "private"]))
}

fn is_private(fields: &FrontMatter, now: Millis) -> bool {
    is_hidden(fields)
        || fields
            .all(&["date", "publishdate", "pubdate", "published"])
            .filter_map(dates::parse)
            .any(|date| date > now)
        || fields
            .all(&["expirydate"])
            .filter_map(dates::parse)
            .any(|date| date <= now)
}

fn hides_by_default(names: &[String], collector: &Collector<'_>) -> Result<bool, ImportError> {
    let root = collector
        .gathered
        .vault
        .as_ref()
        .and_then(|vault| vault.path()?.file_name()?.to_str());
    let mut hides = root.is_some_and(|root| is_in(&format!("{root}/"), &UNSHOWN_FOLDERS));
    for name in names.iter().filter(|name| split(name).1 == "_config.yml") {
        let config = text(collector, name)?
            .to_lowercase()
            .replace("unpublished", "")
            .replace(' ', "");
        hides |= config.contains("published:false");
    }
    Ok(hides)
}

pub(super) fn read(names: &[String], collector: &mut Collector<'_>) -> Result<(), ImportError> {
    let now = collector.config().now;
    let mut private_folders = Vec::new();
    for name in names
        .iter()
        .filter(|name| ["_index.md", "index.md"].contains(&split(name).1))
    {
        if FrontMatter::split(&text(collector, name)?)
            .is_none_or(|(fields, _)| is_private(&fields, now))
        {
            private_folders.push(split(name).0);
        }
    }
    let hides_by_default = hides_by_default(names, collector)?;
    let is_content = |name: &String| is_in(name, &["content", "_posts", "_drafts"]);
    let posts = names.iter().filter(|name| is_post(name));
    let is_site = posts
        .clone()
        .any(|name| is_in(name, &["content", "_posts"]));
    for name in posts.filter(|name| !is_site || is_content(name)) {
        let text = text(collector, name)?;
        let shown = name.escape_debug();
        let Some((fields, body)) = FrontMatter::split(&text) else {
            collector.count(None);
            collector.gathered.tally.warn(format!(
                "{shown}: skipped, because its front matter is not valid"
            ));
            continue;
        };
        let mut draft = draft(name, &fields, body);
        if is_private(&fields, now)
            || draft.published > Some(now)
            || is_in(name, &UNSHOWN_FOLDERS)
            || split(name).1.starts_with('_')
            || private_folders
                .iter()
                .any(|folder| name.starts_with(folder))
        {
            draft.excluded = Some(Excluded::Private);
        } else if draft.body.as_ref().is_some_and(|body| {
            ["{{<", "{{%", "{%"]
                .iter()
                .any(|tag| body.source().contains(tag))
        }) {
            collector
                .gathered
                .tally
                .warn(format!("{shown}: its shortcodes are kept as text"));
        }
        if hides_by_default && fields.all(&["published"]).next().is_none() {
            draft.excluded.get_or_insert(UNPUBLISHED);
        }
        collector.take(draft)?;
    }
    Ok(())
}

fn draft(path: &str, fields: &FrontMatter, body: &str) -> Draft {
    // A Hugo bundle is named after its folder.
    let name = path
        .rsplit('/')
        .find(|part| *part != "index.md")
        .unwrap_or(path);
    let dated_name = name.get(..10).filter(|date| date.as_bytes()[4] == b'-');
    let published = fields
        .all(&["date", "publishdate", "pubdate"])
        .chain(dated_name)
        .find_map(dates::parse);
    let title = fields
        .all(&["title"])
        .next()
        .map(|title| Text::Plain(title.to_owned()));
    let mut body = super::template::render(body);
    let is_image = |value: &&str| {
        [".jpg", ".jpeg", ".png", ".webp"]
            .iter()
            .any(|end| value.ends_with(end))
    };
    let cover = fields
        .all(&["cover", "image", "featured_image", "heroimage"])
        .find(is_image);
    if let Some(cover) = cover.filter(|cover| !body.contains(cover)) {
        body = format!("![](<{cover}>)\n\n{body}");
    }
    // Translations share their file name and date.
    let heading = title.as_ref().map_or("", Text::source);
    Draft {
        identity: Some(format!(
            "urn:markdown:{}:{name}:{heading}",
            published.unwrap_or(0)
        )),
        excluded: (published.is_none() || title.is_none() && !is_in(path, &["_posts", "content"]))
            .then_some(UNDATED),
        title,
        body: Some(Text::Markdown(body)),
        published,
        language: fields.all(&["lang", "language"]).next().map(str::to_owned),
        tags: fields
            .all(&["tags", "categories"])
            .flat_map(|tags| tags.split(','))
            .map(|tag| tag.trim().to_owned())
            .collect(),
        folders: ancestors(path)
            .take(16)
            .flat_map(|folder| {
                ["", "static", "assets", "public"].map(|inner| format!("{folder}{inner}"))
            })
            .collect(),
        ..Draft::default()
    }
}
