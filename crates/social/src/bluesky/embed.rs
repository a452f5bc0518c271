//! A post's images, video, link card and quote.

use std::ops::Range;

use ourspace_protocol::{
    foreign::bluesky_post,
    seams::social::{NewPost, SocialError, Upload},
};
use serde_json::{Value, json};

use super::xrpc::{query, resolve_handle, send, url};
use crate::client::{Client, Result, refused, with_body, without_nulls};

/// Builds a post's embed. As in Bluesky's app, a link to another post quotes it.
pub(super) async fn build(
    client: &mut Client<'_>,
    post: &NewPost,
    links: &[(Range<usize>, String)],
) -> Result<Option<Value>> {
    let mut quote = None;
    if let Some((actor, key)) = post
        .quote
        .iter()
        .chain(links.iter().map(|(_, url)| url))
        .find_map(|url| bluesky_post(url))
    {
        quote = match quoted(client, actor, key).await {
            Err(SocialError::NotFound | SocialError::Refused(_)) if post.quote.is_none() => None,
            found => Some(json!({"$type": "app.bsky.embed.record", "record": found?})),
        };
    }
    Ok(match (quote, media(client, post).await?) {
        (Some(quote), Some(media)) => Some(
            json!({"$type": "app.bsky.embed.recordWithMedia", "record": quote, "media": media}),
        ),
        (quote, media) => quote.or(media),
    })
}

async fn quoted(client: &mut Client<'_>, actor: &str, key: &str) -> Result<Value> {
    const POSTS: &str = "app.bsky.feed.post";
    let did = if actor.starts_with("did:") {
        actor.to_owned()
    } else {
        resolve_handle(client, actor).await?
    };
    let uri = format!("at://{did}/{POSTS}/{key}");
    // The AppView may not have the user's newest post yet.
    let found = if did == client.session.user.id {
        query(
            client,
            "com.atproto.repo.getRecord",
            &[("repo", &did), ("collection", POSTS), ("rkey", key)],
        )
        .await?
    } else {
        query(client, "app.bsky.feed.getPosts", &[("uris", &uri)]).await?["posts"][0].clone()
    };
    match found["cid"].as_str() {
        None => Err(refused(
            "the quoted post was deleted, or is hidden from you",
        )),
        Some(_) if found["viewer"]["embeddingDisabled"] == true => Err(refused(
            "the author of the quoted post does not allow quotes",
        )),
        Some(cid) => Ok(json!({"uri": uri, "cid": cid})),
    }
}

async fn upload(client: &mut Client<'_>, file: &Upload) -> Result<Value> {
    let request = with_body(
        "POST",
        &url(client, "com.atproto.repo.uploadBlob"),
        &file.mime,
        file.bytes.clone(),
    );
    Ok(send(client, request).await?["blob"].clone())
}

async fn media(client: &mut Client<'_>, post: &NewPost) -> Result<Option<Value>> {
    if let Some((card, image)) = &post.card {
        let mut external =
            json!({"uri": card.url, "title": card.title, "description": card.description});
        if let Some(image) = image {
            external["thumb"] = upload(client, image).await?;
        }
        return Ok(Some(
            json!({"$type": "app.bsky.embed.external", "external": external}),
        ));
    }
    let mut images = Vec::new();
    for file in &post.files {
        let blob = upload(client, file).await?;
        let kind = if file.mime.starts_with("video/") {
            "video"
        } else {
            "image"
        };
        let ratio = file
            .pixels
            .map(|(width, height)| json!({"width": width, "height": height}));
        let mut entry = without_nulls(json!({kind: blob, "alt": file.alt, "aspectRatio": ratio}));
        if kind == "video" {
            entry["$type"] = json!("app.bsky.embed.video");
            return Ok(Some(entry));
        }
        images.push(entry);
    }
    Ok((!images.is_empty()).then(|| json!({"$type": "app.bsky.embed.images", "images": images})))
}
