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

use crate::publishing::import::{
    collector::Collector,
    dates,
    draft::{Draft, Excluded, Text},
    error::ImportError,
    inline::UNKNOWN_SITE,
    input::{Decoded, Meter},
    json,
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
}

#[derive(Deserialize)]
struct Post {
    id: Value,
    uuid: Option<String>,
    title: Option<String>,
    html: Option<String>,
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

pub(super) fn read(file: &File, collector: &mut Collector<'_>) -> Result<(), ImportError> {
    if file.metadata().map_err(ImportError::Read)?.len() > MAX_BYTES {
        return Err(ImportError::NotAFeed(
            "this Ghost export is larger than 256 MiB",
        ));
    }
    let input = Whole(
        Decoded::new(file, collector.meter).map_err(ImportError::Read)?,
        collector.meter,
    );
    let export: Export = serde_json::from_reader(BufReader::new(input)).map_err(json::syntax)?;
    let tables = export
        .db
        .into_iter()
        .next()
        .map_or(export.data, |first| first.data);
    let is_private = tables
        .settings
        .iter()
        .any(|one| one["key"] == "is_private" && (one["value"] == "true" || one["value"] == true));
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
        let excluded = match (post.status.as_deref(), post.visibility.as_deref()) {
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
            ..draft(post, site.as_deref().unwrap_or(UNKNOWN_SITE))
        })?;
    }
    if site.is_none() && collector.gathered.tally.lost_media > 0 {
        collector.gathered.tally.warn("a Ghost export has no images: give the site's address (--site) to download them, or put its content folder beside the file".to_owned());
    }
    Ok(())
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

fn draft(post: Post, site: &str) -> Draft {
    let cover = post
        .feature_image
        .map(|url| format!("<p><img src=\"{}\"></p>", escape(url)))
        .unwrap_or_default();
    let html = post.html.map(|html| {
        let open = html.split("<!--members-only-->").next().unwrap_or_default();
        Text::Html(
            (cover
                + &without_sections(
                    open,
                    "<!--kg-gated-block:begin",
                    "<!--kg-gated-block:end-->",
                ))
                .replace(SITE, site),
        )
    });
    Draft {
        identity: Some(format!(
            "urn:ghost:{}",
            post.uuid.unwrap_or_else(|| post.id.to_string())
        )),
        title: post.title.map(Text::Plain),
        body: html.or(post.plaintext.map(Text::Plain)),
        base: Some(format!("{site}/")),
        published: post
            .published_at
            .and_then(|date| date.as_u64().or_else(|| dates::parse(string(&date)))),
        ..Draft::default()
    }
}
