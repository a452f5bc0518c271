//! Records in the user's repository.

use std::ops::Range;

use ourspace_protocol::{
    feed::model::Kind,
    foreign::{PersonRef, PostRef, string},
    seams::social::{Change, NewPost, SocialError, Upload},
    time::rfc3339,
};
use serde_json::{Value, json};

use super::{
    parse,
    xrpc::{self, query, send, url},
};
use crate::{
    client::{Client, Result, json, refused, required, with_body, without_nulls},
    text,
};

/// A record key in TID format. It is the same in every attempt, so a retry overwrites its record.
fn record_key(post: &NewPost) -> String {
    const DIGITS: &[u8; 32] = b"234567abcdefghijklmnopqrstuvwxyz";
    let micros = (post.date * 1000 + (post.key >> 10) % 1000) & ((1 << 53) - 1);
    let tid = micros << 10 | post.key & 1023;
    (0..13)
        .rev()
        .map(|at| char::from(DIGITS[(tid >> (5 * at) & 31) as usize]))
        .collect()
}

async fn repo(client: &mut Client<'_>, method: &str, mut body: Value) -> Result<Value> {
    body["repo"] = json!(client.session.user.id);
    send(
        client,
        json(
            "POST",
            &url(client, &format!("com.atproto.repo.{method}")),
            body,
        ),
    )
    .await
}

pub(crate) async fn publish(client: &mut Client<'_>, post: &NewPost) -> Result<PostRef> {
    let strong = |target: &PostRef| json!({"uri": target.id, "cid": target.data["cid"]});
    let target = post.target.as_ref();
    let mut record = match post.kind {
        Kind::Like => json!({"$type": "app.bsky.feed.like", "subject": target.map(strong)}),
        Kind::Repost => json!({"$type": "app.bsky.feed.repost", "subject": target.map(strong)}),
        _ => {
            let facets = facets(client, &post.text).await?;
            let embed = embed(client, &post.files).await?;
            let hides_media = post.warning.is_some() && !post.files.is_empty();
            let label = json!({"$type": "com.atproto.label.defs#selfLabels", "values": [{"val": "graphic-media"}]});
            without_nulls(json!({
                "$type": "app.bsky.feed.post",
                "text": post.text,
                "facets": facets,
                "embed": embed,
                "langs": post.language.as_ref().map(|language| [language]),
                "labels": hides_media.then_some(label),
                "reply": target.map(|parent| json!({"parent": strong(parent), "root": parent.data["root"]})),
            }))
        }
    };
    record["createdAt"] = json!(rfc3339(post.date));
    let body = json!({"collection": record["$type"], "rkey": record_key(post), "record": record});
    let response = repo(client, "putRecord", body).await?;
    required(&response["uri"])?;
    Ok(parse::reference(&response, &record))
}

async fn facets(client: &Client<'_>, text: &str) -> Result<Vec<Value>> {
    let facet = |range: Range<usize>, kind: &str, field: &str, value: &str| {
        json!({
            "index": {"byteStart": range.start, "byteEnd": range.end},
            "features": [{"$type": format!("app.bsky.richtext.facet#{kind}"), field: value}],
        })
    };
    let mut all: Vec<_> = text::links(text)
        .map(|(range, url)| facet(range, "link", "uri", url))
        .collect();
    all.extend(text::prefixed(text, '#').map(|(range, tag)| facet(range, "tag", "tag", tag)));
    let handles: Vec<_> = text::prefixed(text, '@')
        .filter(|(_, name)| name.contains('.') && !name.contains('@'))
        .collect();
    for (range, handle) in handles {
        match xrpc::resolve_handle(client, handle).await {
            Ok(did) => all.push(facet(range, "mention", "did", &did)),
            Err(error @ SocialError::Unavailable(..)) => return Err(error),
            Err(_) => {}
        }
    }
    Ok(all)
}

async fn embed(client: &mut Client<'_>, files: &[Upload]) -> Result<Option<Value>> {
    let mut images = Vec::new();
    for file in files {
        let upload = with_body(
            "POST",
            &url(client, "com.atproto.repo.uploadBlob"),
            &file.mime,
            file.bytes.clone(),
        );
        let response = send(client, upload).await?;
        let kind = if file.mime.starts_with("video/") {
            "video"
        } else {
            "image"
        };
        let ratio = file
            .pixels
            .map(|(width, height)| json!({"width": width, "height": height}));
        let mut entry =
            without_nulls(json!({kind: response["blob"], "alt": file.alt, "aspectRatio": ratio}));
        if kind == "video" {
            entry["$type"] = json!("app.bsky.embed.video");
            return Ok(Some(entry));
        }
        images.push(entry);
    }
    Ok((!images.is_empty()).then(|| json!({"$type": "app.bsky.embed.images", "images": images})))
}

pub(crate) async fn change(client: &mut Client<'_>, change: Change<'_>) -> Result<()> {
    match change {
        Change::Delete { post, .. } => delete(client, &post.id).await,
        Change::Follow(person, on) => follow(client, person, on).await,
        Change::Bio(line, on) => edit_bio(client, line, on).await,
        Change::SignOut => {
            xrpc::with_refresh_token(client, "com.atproto.server.deleteSession").await
        }
    }
    .map(drop)
}

async fn delete(client: &mut Client<'_>, uri: &str) -> Result<Value> {
    let path = uri.strip_prefix(&format!("at://{}/", client.session.user.id));
    let (collection, key) = path
        .and_then(|path| path.split_once('/'))
        .ok_or(SocialError::NotFound)?;
    repo(
        client,
        "deleteRecord",
        json!({"collection": collection, "rkey": key}),
    )
    .await
}

async fn follow(client: &mut Client<'_>, person: &PersonRef, on: bool) -> Result<Value> {
    const FOLLOW: &str = "app.bsky.graph.follow";
    let profile = query(
        client,
        "app.bsky.actor.getProfile",
        &[("actor", &person.id)],
    )
    .await?;
    match (profile["viewer"]["following"].as_str(), on) {
        (Some(uri), false) => delete(client, uri).await,
        // The PDS replaces an earlier follow of the same account.
        (_, true) => {
            let record =
                json!({"$type": FOLLOW, "subject": person.id, "createdAt": rfc3339(client.now)});
            repo(
                client,
                "createRecord",
                json!({"collection": FOLLOW, "record": record}),
            )
            .await
        }
        (None, false) => Ok(Value::Null),
    }
}

/// Neither a concurrent edit nor a failed read can make this overwrite the rest of the profile.
async fn edit_bio(client: &mut Client<'_>, line: &str, on: bool) -> Result<Value> {
    const PROFILE: &str = "app.bsky.actor.profile";
    let did = client.session.user.id.clone();
    let params = [("collection", PROFILE), ("rkey", "self"), ("repo", &did)];
    let (method, old) = match query(client, "com.atproto.repo.getRecord", &params).await {
        Err(SocialError::NotFound) => ("createRecord", json!({"value": {"$type": PROFILE}})),
        old => ("putRecord", old?),
    };
    let mut record = old["value"]
        .as_object()
        .ok_or(SocialError::NotFound)?
        .clone();
    let bio = text::with_line(string(&old["value"]["description"]), line, on);
    if let (true, excess @ 1..) = (on, bio.chars().count().saturating_sub(256)) {
        return Err(refused(format!(
            "your bio has no room for the address; shorten it by {excess} characters"
        )));
    }
    record.insert("description".to_owned(), bio.into());
    repo(
        client,
        method,
        json!({"collection": PROFILE, "rkey": "self", "record": record, "swapRecord": old["cid"]}),
    )
    .await
}
