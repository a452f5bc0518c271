//! The archives of other services. Each reader opens only the files that hold posts or say who
//! could read them, and marks a post as uncertain unless the archive shows that it was public.

mod bluesky;
mod car;
mod ghost;
mod ghost_editor;
pub mod markdown;
mod meta;
mod read;
mod site_rules;
mod substack;
mod x;

use std::{
    fs::File,
    io::{Read as _, Seek as _},
};

use self::read::split;
use super::{
    choices::Review,
    collector::Collector,
    error::SourceError,
    source::{Form, form},
    vault::Vault,
};

/// The most files that are opened to find a Ghost or Bluesky export.
const MAX_SNIFFED: usize = 20;

fn begin(collector: &mut Collector<'_>, source: &'static str) {
    collector.downloads = ["Bluesky", "Substack", "Ghost"].contains(&source)
        && !collector.config().choices.no_download;
    collector.gathered.review = Some(Review {
        source,
        ..Review::default()
    });
}

/// Whether the files are the source of a site.
pub(super) fn is_site(names: &[String]) -> bool {
    names.iter().any(|name| markdown::is_post(name))
        && names.iter().any(|name| {
            site_rules::configures(name).is_some()
                || name.split('/').take(2).any(|part| part == "_posts")
        })
}

/// Whether the files are from a service that splits large exports.
pub(super) fn comes_in_parts(names: &[String]) -> bool {
    names
        .iter()
        .any(|name| x::has_tweets(name) || meta::is_facebook(name) || meta::is_instagram(name))
}

/// Recognizes and reads an archive or a folder.
pub(super) fn read(mut vault: Vault, collector: &mut Collector<'_>) -> Result<(), SourceError> {
    type Reader = fn(&[String], &mut Collector<'_>) -> Result<(), SourceError>;
    let names = vault.names();
    collector.gathered.vault = Some(vault);
    let has = |is_meant: fn(&str) -> bool| names.iter().any(|name| is_meant(name));
    let (source, read): (_, Reader) = if has(x::has_tweets) {
        ("X", x::read)
    } else if has(meta::is_facebook) {
        ("Facebook", meta::facebook)
    } else if has(meta::is_instagram) {
        ("Instagram", meta::instagram)
    } else if has(substack::is_index) {
        ("Substack", substack::read)
    } else if let Some((form, file)) = single_file(&names, collector)? {
        return read_file(form, &file, collector);
    } else if has(markdown::is_post) {
        ("Markdown", markdown::read)
    } else if has(|name| name.contains("posts") && name.ends_with("_1.html")) {
        return Err(SourceError::NotAFeed(
            "this Instagram or Facebook export is in HTML; request it again in JSON format",
        ));
    } else if has(|name| {
        [
            "media/posts/",
            "media/reels/",
            "posts/media/",
            "tweets_media/",
        ]
        .iter()
        .any(|folder| name.contains(folder))
    }) {
        return Err(SourceError::refused(
            "this part of an export has only media; import all parts together, or unpack them into one folder",
        ));
    } else {
        return Err(SourceError::NotAFeed(
            "no feed found (looked for outbox.json, feed.json, feed.xml, rss.xml, atom.xml, index.xml and feed.rss), and no archive",
        ));
    };
    begin(collector, source);
    read(&names, collector)
}

fn single_file(
    names: &[String],
    collector: &Collector<'_>,
) -> Result<Option<(Form, File)>, SourceError> {
    let is_candidate = |name: &&String| {
        (name.ends_with(".json") || name.ends_with(".car"))
            && split(name).0.matches('/').count() <= 2
    };
    for name in names.iter().rev().filter(is_candidate).take(MAX_SNIFFED) {
        let Some(mut file) = collector.open(name)? else {
            continue;
        };
        let mut head = Vec::new();
        (&file)
            .take(1024)
            .read_to_end(&mut head)
            .and_then(|_| file.rewind())
            .map_err(SourceError::Read)?;
        if let found @ (Form::Car | Form::Ghost) = form(&head) {
            return Ok(Some((found, file)));
        }
    }
    Ok(None)
}

/// Reads a Bluesky or Ghost export.
pub(super) fn read_file(
    form: Form,
    file: &File,
    collector: &mut Collector<'_>,
) -> Result<(), SourceError> {
    if collector.gathered.vault.is_none() {
        collector.gathered.vault = Some(Vault::empty(collector.config().scratch)?);
    }
    if form == Form::Car {
        begin(collector, "Bluesky");
        return bluesky::read(file, collector);
    }
    begin(collector, "Ghost");
    ghost::read(file, collector)
}
