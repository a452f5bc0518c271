//! Public posts from an ActivityPub outbox, for servers whose API needs a login.

use ourspace_protocol::{
    foreign::{PersonRef, array, string},
    hash::sha256,
};
use serde_json::{Value, json};

use crate::client::{Client, MAX_ENTRIES, Result, get};

const PUBLIC: &str = "https://www.w3.org/ns/activitystreams#Public";

/// An object that is embedded or linked.
async fn resolve(client: &Client<'_>, link: &Value) -> Result<Value> {
    let Some(url) = link.as_str() else {
        return Ok(link.clone());
    };
    let mut request = get(url, &[]);
    request
        .headers
        .push(("accept", "application/activity+json".to_owned()));
    client.send(request).await
}

/// A person's newest posts, in the form of the API's statuses.
pub(super) async fn statuses(client: &Client<'_>, person: &PersonRef) -> Result<Value> {
    let actor = resolve(client, &json!(person.url)).await?;
    let mut page = resolve(client, &actor["outbox"]).await?;
    if page.get("orderedItems").is_none() {
        page = resolve(client, &page["first"]).await?;
    }
    let account = json!({
        "url": person.url, "acct": person.handle, "display_name": short(&actor["name"]),
        "note": short(&actor["summary"]), "avatar": short(&actor["icon"]["url"]),
    });
    let notes = array(&page["orderedItems"])
        .iter()
        .take(MAX_ENTRIES)
        .map(|activity| &activity["object"]);
    let is_public = |note: &&Value| {
        note["attributedTo"] == actor["id"] && array(&note["to"]).iter().any(|to| to == PUBLIC)
    };
    Ok(notes
        .filter(is_public)
        .map(|note| status(note, &account))
        .collect())
}

/// Bounds a text that every status repeats.
fn short(text: &Value) -> String {
    string(text).chars().take(4096).collect()
}

fn status(note: &Value, account: &Value) -> Value {
    let id = |url: &Value| {
        url.as_str()
            .map(|url| data_encoding::HEXLOWER.encode(&sha256(url.as_bytes())))
    };
    let file = |file: &Value| json!({"type": string(&file["mediaType"]).split('/').next(), "url": file["url"], "description": file["name"]});
    json!({
        "id": id(&note["id"]), "in_reply_to_id": id(&note["inReplyTo"]), "uri": note["id"], "url": note["url"],
        "account": account, "visibility": "public", "created_at": note["published"], "content": note["content"],
        "spoiler_text": note["summary"], "sensitive": note["sensitive"],
        "media_attachments": array(&note["attachment"]).iter().take(MAX_ENTRIES).map(file).collect::<Value>(),
    })
}
