//! Statuses, favourites, boosts, follows and the bio.

use std::time::Duration;

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    feed::model::Kind,
    foreign::{PersonRef, PostRef},
    hash::sha256,
    seams::social::{Change, NewPost, SocialError, Upload},
};
use serde_json::{Value, json};

use super::{
    oauth::{self, api, is_home, send},
    parse::Parser,
    read::search,
};
use crate::{
    client::{Client, Result, get, json, refused, required, with_body},
    text,
};

/// Seconds to wait for the server to process an upload.
const PROCESSING_SECONDS: usize = 120;

/// A status's URL in the API of the user's server.
async fn status_url(client: &Client<'_>, post: &PostRef) -> Result<String> {
    if is_home(client, &post.id) {
        return Ok(post.id.clone());
    }
    let parser = Parser::new(client, client.server());
    let found = search(client, "statuses", &post.url).await?;
    let mut found = found.iter().filter_map(|status| parser.reference(status));
    Ok(found
        .find(|one| one.url == post.url)
        .ok_or(SocialError::NotFound)?
        .id)
}

async fn act(client: &Client<'_>, target: &PostRef, action: &str) -> Result<Value> {
    let url = format!("{}/{action}", status_url(client, target).await?);
    send(client, json("POST", &url, json!({}))).await
}

pub(crate) async fn publish(client: &Client<'_>, post: &NewPost) -> Result<PostRef> {
    if let (Kind::Like | Kind::Repost, Some(target)) = (post.kind, &post.target) {
        let action = if post.kind == Kind::Like {
            "favourite"
        } else {
            "reblog"
        };
        act(client, target, action).await?;
        return Ok(PostRef {
            id: format!("{}/{action}", target.id),
            ..PostRef::default()
        });
    }
    let mut body = json!({
        "status": post.text,
        "spoiler_text": post.warning.as_deref().unwrap_or_default(),
        "sensitive": post.warning.is_some(),
        "language": post.language.as_ref().and_then(|tag| tag.split('-').next()),
    });
    let mut media = Vec::new();
    for file in &post.files {
        media.push(upload(client, file).await?);
    }
    body["media_ids"] = json!(media);
    if let Some(old) = &post.replaces {
        return send(client, json("PUT", &old.id, body))
            .await
            .map(|_| old.clone());
    }
    if let Some(parent) = &post.target {
        let url = status_url(client, parent).await?;
        body["in_reply_to_id"] = json!(url.rsplit('/').next());
    }
    body["visibility"] = json!(
        post.target
            .as_ref()
            .map(|parent| parent.visibility)
            .unwrap_or_default()
    );
    let mut request = json("POST", &api(client, "v1/statuses"), body);
    request
        .headers
        .push(("idempotency-key", post.key.to_string()));
    let status = send(client, request).await?;
    required(&status["id"])?;
    Parser::new(client, client.server())
        .reference(&status)
        .ok_or(SocialError::NotFound)
}

async fn upload(client: &Client<'_>, file: &Upload) -> Result<String> {
    let Upload {
        name,
        mime,
        alt,
        bytes,
        ..
    } = file;
    let boundary = HEXLOWER.encode(&sha256(bytes)[..20]);
    let field = format!("--{boundary}\r\nContent-Disposition: form-data; name=");
    let head = format!(
        "{field}\"description\"\r\n\r\n{alt}\r\n{field}\"file\"; filename=\"{name}\"\r\nContent-Type: {mime}\r\n\r\n"
    );
    let body = [
        head.as_bytes(),
        bytes,
        format!("\r\n--{boundary}--\r\n").as_bytes(),
    ]
    .concat();
    let form = format!("multipart/form-data; boundary={boundary}");
    let mut media = send(
        client,
        with_body("POST", &api(client, "v2/media"), &form, body),
    )
    .await?;
    let id = required(&media["id"])?;
    for _ in 0..PROCESSING_SECONDS {
        if media["url"].is_string() {
            return Ok(id);
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
        media = send(client, get(&api(client, &format!("v1/media/{id}")), &[])).await?;
    }
    Err(refused("the server did not finish processing a file"))
}

pub(crate) async fn change(client: &Client<'_>, change: Change<'_>) -> Result<()> {
    match change {
        Change::Delete {
            kind: Kind::Like,
            target: Some(target),
            ..
        } => act(client, target, "unfavourite").await,
        Change::Delete {
            kind: Kind::Repost,
            target: Some(target),
            ..
        } => act(client, target, "unreblog").await,
        Change::Delete { post, .. } => delete(client, post).await,
        Change::Follow(person, on) => follow(client, person, on).await,
        Change::Bio(line, on) => {
            let account = send(
                client,
                get(&api(client, "v1/accounts/verify_credentials"), &[]),
            )
            .await?;
            let note = account["source"]["note"]
                .as_str()
                .ok_or_else(|| refused("this server does not let apps edit your bio"))?;
            let body = json!({"note": text::with_line(note, line, on)});
            send(
                client,
                json(
                    "PATCH",
                    &api(client, "v1/accounts/update_credentials"),
                    body,
                ),
            )
            .await
        }
        Change::Restore(_) => Err(SocialError::NotFound),
        Change::SignOut => oauth::revoke(client).await,
    }
    .map(drop)
}

/// A 404 can also mean that the server lacks the route, so the status must really be gone.
async fn delete(client: &Client<'_>, post: &PostRef) -> Result<Value> {
    let url = status_url(client, post).await?;
    match send(client, json("DELETE", &url, json!({}))).await {
        Err(SocialError::NotFound) => send(client, get(&url, &[])).await?,
        result => return result,
    };
    Err(refused(
        "this server does not let apps delete posts; delete it on the server's website",
    ))
}

async fn follow(client: &Client<'_>, person: &PersonRef, on: bool) -> Result<Value> {
    let mut account = person
        .sources
        .iter()
        .find(|url| is_home(client, url))
        .cloned();
    if account.is_none() {
        let found = search(client, "accounts", &person.url).await?;
        let found = found.iter().find(|one| one["url"] == person.url);
        account = found.and_then(|one| {
            Parser::new(client, client.server())
                .person(one)
                .reference
                .sources
                .pop()
        });
    }
    let action = if on { "follow" } else { "unfollow" };
    send(
        client,
        json(
            "POST",
            &format!("{}/{action}", account.ok_or(SocialError::NotFound)?),
            json!({}),
        ),
    )
    .await
}
