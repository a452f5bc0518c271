//! A Bluesky export. It has no media, which is downloaded from the account's server.

use std::{fs::File, io::BufReader};

use ourspace_protocol::{
    feed::model::Kind,
    foreign::{array, bluesky_text, bluesky_url, optional, string},
};
use serde_json::Value;

use super::car::Repository;
use crate::{
    collector::Collector,
    dates,
    draft::{Draft, Excluded, Media, Reference, Text},
    error::SourceError,
};

const SIGNED_IN_ONLY: Excluded =
    Excluded::Uncertain("the account is hidden from people who are not signed in");

pub(super) fn read(file: &File, collector: &mut Collector<'_>) -> Result<(), SourceError> {
    let repository = Repository::read(BufReader::new(file))?;
    let of = |collection: &'static str| {
        repository
            .records
            .iter()
            .filter(move |(key, _)| key.starts_with(collection))
    };
    let profile = of("app.bsky.actor.profile/")
        .next()
        .map(|(_, cid)| repository.record(cid))
        .transpose()?
        .unwrap_or_default();
    let is_hidden = array(&profile["labels"]["values"])
        .iter()
        .any(|label| label["val"] == "!no-unauthenticated");
    for (key, cid) in of("app.bsky.feed.post/") {
        let draft = draft(&repository.did, key, &repository.record(cid)?);
        collector.take(Draft {
            excluded: is_hidden.then_some(SIGNED_IN_ONLY),
            ..draft
        })?;
    }
    Ok(())
}

fn reference(post: &Value) -> Option<Reference> {
    let uri = optional(&post["uri"]).filter(|uri| uri.contains("/app.bsky.feed.post/"))?;
    Some(Reference {
        identity: Some(bluesky_url(&uri)),
        url: Some(bluesky_url(&uri)),
    })
}

fn media(did: &str, entry: &Value) -> Option<Media> {
    let blob = entry.get("image").or_else(|| entry.get("video"))?;
    let cid = optional(&blob["ref"]).or_else(|| optional(&blob["cid"]))?;
    Some(Media {
        url: format!("https://bsky.social/xrpc/com.atproto.sync.getBlob?did={did}&cid={cid}"),
        mime: optional(&blob["mimeType"]),
        ..Media::at(format!("at://{did}/{cid}"), string(&entry["alt"]))
    })
}

fn draft(did: &str, key: &str, record: &Value) -> Draft {
    let embed = &record["embed"];
    let mut text = bluesky_text(record);
    let reply = reference(&record["reply"]["parent"]);
    let quote = reference(&embed["record"]).or_else(|| reference(&embed["record"]["record"]));
    let embed = embed.get("media").unwrap_or(embed);
    let also_quoted = quote
        .clone()
        .filter(|_| reply.is_some())
        .and_then(|quote| quote.url);
    for link in optional(&embed["external"]["uri"])
        .into_iter()
        .chain(also_quoted)
    {
        if !text.contains(&link) {
            text.extend(["\n\n", &link]);
        }
    }
    let features = array(&record["facets"])
        .iter()
        .flat_map(|facet| array(&facet["features"]));
    let url = bluesky_url(&format!("{did}/{key}"));
    Draft {
        identity: Some(url.clone()),
        url: Some(url),
        kind: (reply.is_none() && quote.is_some()).then_some(Kind::Quote),
        about: reply.or(quote),
        body: Some(Text::Plain(text)),
        published: dates::parse(string(&record["createdAt"])),
        language: optional(&record["langs"][0]),
        tags: features
            .filter_map(|feature| optional(&feature["tag"]))
            .collect(),
        warning: array(&record["labels"]["values"])
            .first()
            .map(|_| "Sensitive content".to_owned()),
        media: array(&embed["images"])
            .iter()
            .chain(array(&embed["items"]))
            .chain([embed])
            .filter_map(|entry| media(did, entry))
            .collect(),
        ..Draft::default()
    }
}
