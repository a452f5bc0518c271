//! Notes, reactions, deletions and Blossom uploads. A retry signs the same event again.

use data_encoding::{BASE64, HEXLOWER};
use ourspace_protocol::{
    feed::model::Kind,
    foreign::{PostRef, array, string},
    hash::sha256,
    seams::social::{Change, NewPost, SocialError, Upload},
};
use serde::Deserialize as _;
use serde_json::{Map, Value, json};

use super::{
    event::{
        COMMENT, DELETION, Event, FOLLOWS, GENERIC_REPOST, NOTE, PROFILE, REACTION, REPOST, Tag,
        UPLOAD_AUTH, field, tag,
    },
    lists, names, parse,
    read::inboxes,
    relays::{self, Wait},
};
use crate::{
    client::{Client, Result, refused, with_body},
    text,
};

const MAX_REPOSTED_BYTES: usize = 24_000;

/// The kind and the tags of a response to a post. Only a repost needs the `relay` that has it.
fn response(kind: Kind, target: &PostRef, relay: &str) -> (u32, Vec<Tag>) {
    let id = target.id.as_str();
    let data = &target.data;
    let mut tags = vec![
        if kind == Kind::Repost {
            tag(&["e", id, relay])
        } else {
            tag(&["e", id])
        },
        tag(&["p", string(&data["author"])]),
        tag(&["k", &data["kind"].to_string()]),
    ];
    match (kind, data["kind"] == NOTE) {
        (Kind::Like, _) => (REACTION, tags),
        (Kind::Repost, true) => (REPOST, tags),
        (Kind::Repost, false) => (GENERIC_REPOST, tags),
        (_, false) => {
            tags.extend(Vec::<Tag>::deserialize(&data["scope"]).unwrap_or_default());
            (COMMENT, tags)
        }
        (_, true) => {
            let mut tags = vec![tag(&["e", data["root"].as_str().unwrap_or(id), "", "root"])];
            tags.extend(
                data["root"]
                    .is_string()
                    .then(|| tag(&["e", id, "", "reply"])),
            );
            let others = array(&data["people"])
                .iter()
                .filter(|key| **key != data["author"]);
            tags.extend(
                others
                    .chain([&data["author"]])
                    .map(|key| tag(&["p", string(key)])),
            );
            (NOTE, tags)
        }
    }
}

pub(crate) async fn publish(client: &mut Client<'_>, post: &NewPost) -> Result<PostRef> {
    let relay = post
        .target
        .as_ref()
        .and_then(|target| target.data["relay"].as_str())
        .unwrap_or(client.server())
        .to_owned();
    let (kind, mut tags) = post.target.as_ref().map_or((NOTE, Vec::new()), |target| {
        response(post.kind, target, &relay)
    });
    let mut content = if kind == REACTION { "+" } else { &post.text }.to_owned();
    if let Some(target) = post.target.as_ref().filter(|_| post.kind == Kind::Repost) {
        let found = relays::query(client, &[relay], &[json!({"ids": [target.id]})]).await?;
        // A protected note (NIP-70) is not passed on, and a large one would exceed relays' limits.
        let note = found
            .first()
            .filter(|note| note.tagged("-").next().is_none())
            .map(|note| json!(note).to_string());
        content = note
            .filter(|note| note.len() <= MAX_REPOSTED_BYTES)
            .unwrap_or_default();
    }
    tags.extend(text::prefixed(&post.text, '#').map(|(_, name)| tag(&["t", &name.to_lowercase()])));
    let mentioned = parse::linked_names(&post.text).filter_map(names::decode);
    tags.extend(
        mentioned.map(|entity| tag(&[if entity.is_person { "p" } else { "q" }, &entity.hex])),
    );
    tags.extend(
        post.warning
            .iter()
            .map(|why| tag(&["content-warning", why])),
    );
    for file in &post.files {
        let url = upload(client, file).await?;
        let mut meta = tag(&[
            "imeta",
            &format!("url {url}"),
            &format!("m {}", file.mime),
            &format!("alt {}", file.alt),
        ]);
        meta.extend(
            file.pixels
                .map(|(width, height)| format!("dim {width}x{height}")),
        );
        tags.push(meta);
        content.extend(["\n", &url]);
    }
    let event = Event::new(kind, tags, content.trim().to_owned())
        .signed(&client.session.token, post.date / 1000)?;
    let others = match &post.target {
        Some(target) => inboxes(client, target).await,
        None => Vec::new(),
    };
    let mut answers =
        relays::publish(client, relays::with(client, &others), &event, Wait::Briefly).await?;
    answers.retain(|one| one.is_sent && !matches!(one.result, Err(SocialError::Refused(_))));
    let mut reference = parse::reference(&event);
    reference.data["relays"] = answers.into_iter().map(|one| one.relay).collect();
    Ok(reference)
}

/// Uploads a file (BUD-02). Its URL follows from its hash, whatever the server responds.
async fn upload(client: &Client<'_>, file: &Upload) -> Result<String> {
    let server = client
        .session
        .media_server
        .as_ref()
        .ok_or_else(|| refused("no media server is set"))?;
    let hash = HEXLOWER.encode(&sha256(&file.bytes));
    let now = client.now / 1000;
    let tags = vec![
        tag(&["t", "upload"]),
        tag(&["x", &hash]),
        tag(&["expiration", &(now + 3600).to_string()]),
    ];
    let permit = Event::new(UPLOAD_AUTH, tags, "Upload".to_owned())
        .signed(&client.session.token, now.saturating_sub(30))?;
    let mut request = with_body(
        "PUT",
        &format!("{server}/upload"),
        &file.mime,
        file.bytes.clone(),
    );
    request.headers.push((
        "authorization",
        format!(
            "Nostr {}",
            BASE64.encode(json!(permit).to_string().as_bytes())
        ),
    ));
    request.headers.push(("x-sha-256", hash.clone()));
    client.send(request).await.map_err(|error| match error {
        SocialError::SignedOut | SocialError::NotFound => refused(format!("{server} does not accept your uploads; check this computer's clock, or choose another media server")),
        error => error,
    })?;
    Ok(format!(
        "{server}/{hash}.{}",
        file.name.rsplit('.').next().unwrap_or_default()
    ))
}

pub(crate) async fn change(client: &mut Client<'_>, change: Change<'_>) -> Result<()> {
    match change {
        Change::Delete { post, .. } => delete(client, post).await,
        Change::Follow(person, on) => {
            let mut list = lists::to_edit(client, FOLLOWS).await?;
            if list.values("p").any(|key| key == person.id) == on {
                return Ok(());
            }
            list.tags
                .retain(|tag| (field(tag, 0), field(tag, 1)) != ("p", &person.id));
            list.tags.extend(on.then(|| tag(&["p", &person.id])));
            lists::replace(client, list, Wait::ForAll).await
        }
        Change::Bio(line, on) => {
            let old = match lists::to_edit(client, PROFILE).await {
                Err(SocialError::NotFound) => Event::default(),
                found => found?,
            };
            let mut profile: Map<String, Value> =
                serde_json::from_str(&old.content).map_err(|_| {
                    refused("your profile was not found on these relays; add a relay that has it")
                })?;
            let about = text::with_line(profile.get("about").map_or("", string), line, on);
            profile.insert("about".to_owned(), about.into());
            lists::replace(
                client,
                Event {
                    content: json!(profile).to_string(),
                    ..old
                },
                Wait::ForAll,
            )
            .await
        }
        Change::Restore(id) => lists::restore(client, id).await,
        Change::SignOut => Ok(()),
    }
}

/// A deletion (NIP-09) is done only when all of the user's relays that may have the post have seen it.
async fn delete(client: &mut Client<'_>, post: &PostRef) -> Result<()> {
    let tags = vec![
        tag(&["e", &post.id]),
        tag(&["k", &post.data["kind"].to_string()]),
    ];
    let event = Event::new(DELETION, tags, String::new())
        .signed(&client.session.token, client.now / 1000)?;
    let holders = Vec::<String>::deserialize(&post.data["relays"]).unwrap_or_default();
    relays::publish(
        client,
        relays::with(client, &holders),
        &event,
        Wait::Briefly,
    )
    .await?;
    match relays::with(client, &[])
        .iter()
        .find(|relay| holders.contains(relay) && client.dead_relays.contains_key(*relay))
    {
        Some(relay) => Err(SocialError::Unavailable(
            format!("{relay} has not received the deletion yet"),
            None,
        )),
        None => Ok(()),
    }
}
