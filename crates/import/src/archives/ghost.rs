//! A Ghost export. Its users, members and settings are skipped, apart from the site's privacy.

use std::{
    collections::HashMap,
    fs::File,
    io::{self, BufReader, Read},
};

use ourspace_protocol::foreign::string;
use quick_xml::escape::escape;
use serde::Deserialize;
use serde_json::Value;

use super::ghost_editor;
use crate::{
    article,
    collector::Collector,
    dates,
    draft::{Draft, Excluded, Text},
    error::SourceError,
    input::{Decoded, Meter},
    json,
    links::UNKNOWN_SITE,
    plain::without_sections,
    vault::Vault,
};

const MAX_BYTES: u64 = 256 << 20;
/// Stands for the site's address in links.
const SITE: &str = "__GHOST_URL__";

#[derive(Default, Deserialize)]
#[serde(default)]
struct Export {
    db: Vec<Self>,
    data: Tables,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Tables {
    posts: Vec<Post>,
    tags: Vec<Value>,
    posts_tags: Vec<Value>,
    settings: Vec<Value>,
    posts_meta: Vec<Value>,
}

#[derive(Deserialize)]
struct Post {
    id: Value,
    uuid: Option<String>,
    title: Option<String>,
    html: Option<String>,
    slug: Option<String>,
    custom_excerpt: Option<String>,
    lexical: Option<String>,
    mobiledoc: Option<String>,
    email_only: Option<Value>,
    plaintext: Option<String>,
    feature_image: Option<String>,
    status: Option<String>,
    visibility: Option<String>,
    published_at: Option<Value>,
}

/// Lifts the size limit of one post, because the file is parsed as a whole.
struct Whole<'m>(Decoded<'m, &'m File>, &'m Meter);

impl Read for Whole<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.1.next_post();
        self.0.read(buffer)
    }
}

pub(super) fn read(file: &File, collector: &mut Collector<'_>) -> Result<(), SourceError> {
    if file.metadata().map_err(SourceError::Read)?.len() > MAX_BYTES {
        return Err(SourceError::NotAFeed(
            "this Ghost export is larger than 256 MiB",
        ));
    }
    let input = Whole(
        Decoded::new(file, collector.meter).map_err(SourceError::Read)?,
        collector.meter,
    );
    let export: Export = serde_json::from_reader(BufReader::new(input)).map_err(json::syntax)?;
    let tables = export
        .db
        .into_iter()
        .next()
        .map_or(export.data, |first| first.data);
    let is_private = tables.settings.iter().any(|one| {
        (one["key"] == "is_private" || one["key"] == "isPrivate") && is_on(&one["value"])
    });
    let details: HashMap<_, _> = tables
        .posts_meta
        .iter()
        .map(|one| (one["post_id"].to_string(), one))
        .collect();
    let site = collector
        .config()
        .choices
        .site
        .as_deref()
        .map(|site| site.trim().trim_end_matches('/'))
        .filter(|site| !site.is_empty());
    let site = site.map(|site| {
        if site.contains("://") {
            site.to_owned()
        } else {
            format!("https://{site}")
        }
    });
    let mut tags = tags(&tables);
    let folders = image_folders(collector.gathered.vault.as_mut());
    for post in tables.posts {
        let details = details
            .get(&post.id.to_string())
            .copied()
            .unwrap_or(&Value::Null);
        let excluded = match (post.status.as_deref(), post.visibility.as_deref()) {
            _ if post.email_only.as_ref().is_some_and(is_on) || is_on(&details["email_only"]) => {
                Some(Excluded::Private)
            }
            (Some("published"), Some("public")) if is_private => {
                Some(Excluded::Uncertain("the site is protected by a password"))
            }
            (Some("published"), Some("public")) => None,
            (Some("published"), None) => {
                Some(Excluded::Uncertain("the export does not name the audience"))
            }
            _ => Some(Excluded::Private),
        };
        let tags = tags.remove(&post.id.to_string()).unwrap_or_default();
        collector.take(Draft {
            excluded,
            tags,
            folders: folders.clone(),
            ..draft(post, details, site.as_deref().unwrap_or(UNKNOWN_SITE))
        })?;
    }
    if site.is_none() && collector.gathered.tally.lost_media > 0 {
        collector.gathered.tally.warn("a Ghost export has no images: give the site's address (--site) to download them, or put its content folder beside the file".to_owned());
    }
    Ok(())
}

fn is_on(value: &Value) -> bool {
    value == true || value == "true" || value == 1
}

/// The folders that may have `content/images`.
fn image_folders(vault: Option<&mut Vault>) -> Vec<String> {
    let names = vault
        .filter(|vault| vault.path().is_none())
        .map(Vault::names)
        .unwrap_or_default();
    let above = names
        .iter()
        .find_map(|name| name.split_once("content/images/"));
    vec![above.unwrap_or_default().0.to_owned()]
}

/// The tags of each post. Those that start with `#` are internal.
fn tags(tables: &Tables) -> HashMap<String, Vec<String>> {
    let public = tables
        .tags
        .iter()
        .filter(|tag| !string(&tag["name"]).starts_with('#') && tag["visibility"] != "internal");
    let names: HashMap<_, _> = public
        .map(|tag| (tag["id"].to_string(), string(&tag["name"])))
        .collect();
    let mut all = HashMap::<_, Vec<_>>::new();
    for link in &tables.posts_tags {
        all.entry(link["post_id"].to_string()).or_default().extend(
            names
                .get(&link["tag_id"].to_string())
                .map(|name| name.chars().take(200).collect::<String>()),
        );
    }
    all
}

fn draft(post: Post, details: &Value, site: &str) -> Draft {
    let cover = post
        .feature_image
        .map(|url| {
            format!(
                "<p><img src=\"{}\" alt=\"{}\"></p><p>{}</p>",
                escape(url),
                escape(string(&details["feature_image_alt"])),
                string(&details["feature_image_caption"])
            )
        })
        .unwrap_or_default();
    let mut notes = Vec::new();
    let is_given = |text: &String| !text.trim().is_empty();
    let html = post
        .html
        .filter(is_given)
        .or_else(|| {
            ghost_editor::html(
                &post.lexical.filter(is_given).or(post.mobiledoc)?,
                &mut notes,
            )
        })
        .filter(is_given);
    let html = html.or_else(|| {
        Some(format!(
            "<p>{}</p>",
            escape(post.plaintext.filter(is_given)?).replace('\n', "<br>")
        ))
    });
    let html = html.unwrap_or_else(|| {
        notes.push("the export has no text for it".to_owned());
        String::new()
    });
    // The divider has no effect in a public post.
    let open = html
        .split_once(ghost_editor::PAYWALL)
        .filter(|_| post.visibility.as_deref() != Some("public"))
        .map_or(html.as_str(), |(open, _)| open);
    let open = without_sections(
        open,
        "<!--kg-gated-block:begin",
        "<!--kg-gated-block:end-->",
    );
    if open.len() < html.len() {
        notes.push("a section for members was left out".to_owned());
    }
    Draft {
        identity: Some(format!(
            "urn:ghost:{}",
            post.uuid.unwrap_or_else(|| post.id.to_string())
        )),
        title: post.title.map(Text::Plain),
        body: Some(Text::Html((cover + &open).replace(SITE, site))),
        article: post
            .slug
            .as_ref()
            .and_then(|slug| article::field(slug, &post.custom_excerpt.unwrap_or_default())),
        name: Some(post.slug.unwrap_or_default()),
        notes,
        base: Some(format!("{site}/")),
        published: post
            .published_at
            .and_then(|date| date.as_u64().or_else(|| dates::parse(string(&date)))),
        ..Draft::default()
    }
}
