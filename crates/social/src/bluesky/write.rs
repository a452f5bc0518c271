//! Records in the user's repository.

use std::ops::Range;

use ourspace_protocol::{
    feed::model::Kind,
    foreign::{PersonRef, PostRef, string, with_short_links},
    seams::social::{Change, NewPost, Repliers, SocialError},
    time::rfc3339,
};
use serde_json::{Value, json};

use super::{
    embed, parse,
    xrpc::{self, query, send, url},
};
use crate::{
    client::{Client, Result, json, refused, required, without_nulls},
    text,
};

const THREADGATE: &str = "app.bsky.feed.threadgate";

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
            check_parent(client, target).await?;
            let (text, links) = with_short_links(&post.text);
            let embed = embed::build(client, post, &links).await?;
            let facets = facets(client, &text, links).await?;
            let labels = post.label.map(|label| json!({"$type": "com.atproto.label.defs#selfLabels", "values": [{"val": label}]}));

            without_nulls(json!({
                "$type": "app.bsky.feed.post",
                "text": text,
                "facets": facets,
                "embed": embed,
                "langs": post.language.as_ref().map(|language| [language]),
                "labels": labels,
                "reply": target.map(|parent| json!({"parent": strong(parent), "root": parent.data["root"]})),
            }))
        }
    };
    record["createdAt"] = json!(rfc3339(post.date));
    let body = json!({"collection": record["$type"], "rkey": record_key(post), "record": record});
    let response = repo(client, "putRecord", body).await?;
    required(&response["uri"])?;
    limit_replies(client, post).await?;
    let mut reference = parse::reference(&response, &record);
    reference.data["gated"] = json!(post.repliers.is_some());
    Ok(reference)
}

/// The PDS would store a reply that is not allowed, but nobody would see it.
async fn check_parent(client: &mut Client<'_>, parent: Option<&PostRef>) -> Result<()> {
    let Some(parent) = parent.filter(|parent| !parent.id.contains(&client.session.user.id)) else {
        return Ok(());
    };
    let found = query(client, "app.bsky.feed.getPosts", &[("uris", &parent.id)]).await?;
    match found["posts"][0]["viewer"]["replyDisabled"] == true {
        true => Err(refused(
            "the author of this thread has limited who can reply",
        )),
        false => Ok(()),
    }
}

/// Writes the threadgate. The `AppView` ignores one that comes before its post.
async fn limit_replies(client: &mut Client<'_>, post: &NewPost) -> Result<()> {
    let Some(repliers) = post
        .repliers
        .filter(|_| !matches!(post.kind, Kind::Like | Kind::Repost))
    else {
        return Ok(());
    };
    let rule = |who: &Repliers| {
        let name = match who {
            Repliers::Mentioned => "mentionRule",
            Repliers::Following => "followingRule",
        };
        json!({"$type": format!("{THREADGATE}#{name}")})
    };
    let key = record_key(post);
    let record = json!({
        "$type": THREADGATE,
        "post": format!("at://{}/app.bsky.feed.post/{key}", client.session.user.id),
        "allow": repliers.iter().map(rule).collect::<Value>(),
        "createdAt": rfc3339(post.date),
    });
    repo(
        client,
        "putRecord",
        json!({"collection": THREADGATE, "rkey": key, "record": record}),
    )
    .await
    .map(drop)
}

async fn facets(
    client: &Client<'_>,
    text: &str,
    links: Vec<(Range<usize>, String)>,
) -> Result<Vec<Value>> {
    let facet = |range: Range<usize>, kind: &str, field: &str, value: &str| {
        json!({
            "index": {"byteStart": range.start, "byteEnd": range.end},
            "features": [{"$type": format!("app.bsky.richtext.facet#{kind}"), field: value}],
        })
    };
    let mut all: Vec<_> = links
        .into_iter()
        .map(|(range, url)| facet(range, "link", "uri", &url))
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

pub(crate) async fn change(client: &mut Client<'_>, change: Change<'_>) -> Result<()> {
    match change {
        Change::Delete { post, .. } => match delete(client, &post.id).await {
            Ok(_) if post.data["gated"] == true => {
                delete(client, &post.id.replace("app.bsky.feed.post", THREADGATE)).await
            }
            result => result,
        },
        Change::Restore(_) => Err(SocialError::NotFound),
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
