//! A Substack export: `posts.csv`, and an HTML file for each post.

use super::read::{split, text};
use crate::{
    article,
    audience::{self, Restriction},
    collector::Collector,
    dates,
    draft::{Draft, Excluded, Media, Text},
    error::SourceError,
    links::UNKNOWN_SITE,
};

pub(super) fn is_index(path: &str) -> bool {
    split(path).1 == "posts.csv" && path.matches('/').count() <= 1
}

/// The table from its header on, with the separator that the header uses.
fn rows(table: &str) -> Result<csv::Reader<&[u8]>, SourceError> {
    let header = table
        .to_ascii_lowercase()
        .find("post_id")
        .ok_or(SourceError::NotAFeed(
            "posts.csv has no post_id column, so this is not a Substack export",
        ))?;
    let table = &table[table[..header].rfind('\n').map_or(0, |at| at + 1)..];
    let separator = table
        .bytes()
        .find(|byte| b",;\t|".contains(byte))
        .unwrap_or(b',');
    Ok(csv::ReaderBuilder::new()
        .delimiter(separator)
        .flexible(true)
        .trim(csv::Trim::All)
        .from_reader(table.as_bytes()))
}

pub(super) fn read(names: &[String], collector: &mut Collector<'_>) -> Result<(), SourceError> {
    let Some(index) = names.iter().find(|name| is_index(name)) else {
        return Ok(());
    };
    let folder = split(index).0;
    let table = text(collector, index)?;
    let mut reader = rows(&table)?;
    let damaged = |error: csv::Error| SourceError::Syntax {
        at: "posts.csv".to_owned(),
        what: error.to_string(),
    };
    let columns = reader.headers().map_err(damaged)?.clone();
    for row in reader.records() {
        let row = row.map_err(damaged)?;
        let cell = |name| {
            columns
                .iter()
                .zip(&row)
                .find(|(column, _)| column.eq_ignore_ascii_case(name))
                .unwrap_or_default()
                .1
        };
        let id = cell("post_id");
        let published = dates::parse(cell("post_date"));
        let excluded = match cell("audience").to_lowercase().as_str() {
            _ if id.is_empty() => continue,
            _ if !cell("is_published").eq_ignore_ascii_case("true")
                || published > Some(collector.config().now) =>
            {
                Some(Excluded::Private)
            }
            "everyone" if cell("type") != "adhoc_email" => None,
            "" => Some(Excluded::Uncertain("posts.csv does not name the audience")),
            _ => Some(Excluded::Private),
        };
        let html = text(collector, &format!("{folder}posts/{id}.html"))?;
        let paywall = html
            .find("paywall-jump")
            .map(|at| html[..at].rfind('<').unwrap_or(0));
        let subtitle = quick_xml::escape::escape(cell("subtitle"));
        let audio = Some(cell("podcast_url")).filter(|url| !url.is_empty());
        let mut draft = Draft {
            name: Some(format!("posts/{id}.html")),
            article: id
                .split_once('.')
                .and_then(|(_, slug)| article::field(slug, "")),
            notes: Vec::from_iter(
                paywall.map(|_| "the text after its paywall was left out".to_owned()),
            ),
            identity: id.split('.').next().map(|id| format!("urn:substack:{id}")),
            title: Some(Text::Plain(cell("title").to_owned())),
            body: Some(Text::Html(format!(
                "<p>{subtitle}</p>{}",
                &html[..paywall.unwrap_or(html.len())]
            ))),
            media: audio
                .map(|url| Media::at(url.to_owned(), ""))
                .into_iter()
                .collect(),
            folders: vec![format!("{folder}posts")],
            base: Some(format!("{UNKNOWN_SITE}/")),
            published,
            excluded,
            ..Draft::default()
        };
        let unknown = columns
            .iter()
            .zip(&row)
            .filter(|(_, value)| !value.is_empty());
        draft.restrict(
            unknown
                .filter_map(|(column, value)| audience::of_field(column, value))
                .max(),
        );
        if html.trim().is_empty() && audio.is_none() {
            draft.restrict(Some(Restriction::possible("its text is not in the export")));
            draft.notes.push("its file is missing or empty".to_owned());
        }
        collector.take(draft)?;
    }
    Ok(())
}
