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
    account,
    event::{
        COMMENT, DELETION, Event, FOLLOWS, GENERIC_REPOST, NOTE, PROFILE, REACTION, REPOST, Tag,
        UPLOAD_AUTH, field, tag,
    },
    names, parse,
    read::inboxes,
    relays,
};
use crate::{
    client::{Client, Result, refused, with_body},
    text,
};

/// The kind and the tags of a response to a post. They have no relay hints, which could differ
/// between attempts.
fn response(kind: Kind, target: &PostRef) -> (u32, Vec<Tag>) {
    let id = target.id.as_str();
    let data = &target.data;
    let mut tags = vec![
        tag(&["e", id]),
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
    let (kind, mut tags) = post
        .target
        .as_ref()
        .map_or((NOTE, Vec::new()), |target| response(post.kind, target));
    let mut content = if kind == REACTION { "+" } else { &post.text }.to_owned();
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
    relays::publish(client, &others, &event).await?;
    let mut reference = parse::reference(&event);
    reference.data["relays"] = json!([relays::own(client), &others].concat());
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
            let mut list = account::existing(client, FOLLOWS).await?;
            if list.values("p").any(|key| key == person.id) == on {
                return Ok(());
            }
            list.tags
                .retain(|tag| (field(tag, 0), field(tag, 1)) != ("p", &person.id));
            list.tags.extend(on.then(|| tag(&["p", &person.id])));
            account::replace(client, list).await
        }
        Change::Bio(line, on) => {
            let old = account::newest(client, PROFILE).await?.unwrap_or_default();
            let mut profile: Map<String, Value> =
                serde_json::from_str(&old.content).map_err(|_| {
                    refused("your profile was not found on these relays; add a relay that has it")
                })?;
            let about = text::with_line(profile.get("about").map_or("", string), line, on);
            profile.insert("about".to_owned(), about.into());
            account::replace(
                client,
                Event {
                    content: json!(profile).to_string(),
                    ..old
                },
            )
            .await
        }
        Change::SignOut => Ok(()),
    }
}

/// A deletion (NIP-09) is done only when all of the user's relays have seen it.
async fn delete(client: &mut Client<'_>, post: &PostRef) -> Result<()> {
    let tags = vec![
        tag(&["e", &post.id]),
        tag(&["k", &post.data["kind"].to_string()]),
    ];
    let event = Event::new(DELETION, tags, String::new())
        .signed(&client.session.token, client.now / 1000)?;
    let mut others = Vec::<String>::deserialize(&post.data["relays"]).unwrap_or_default();
    others.retain(|relay| !relays::own(client).contains(relay));
    relays::publish(client, &others, &event).await?;
    match relays::own(client)
        .iter()
        .find(|relay| client.dead_relays.contains(relay))
    {
        Some(relay) => Err(SocialError::Unavailable(
            format!("{relay} has not received the deletion yet"),
            None,
        )),
        None => Ok(()),
    }
}
