//! Timelines, threads, notifications and profiles.

use std::collections::BTreeMap;

use ourspace_protocol::{
    feed::model::Kind,
    foreign::{Post, Role, array, optional, string},
    seams::social::{MutedWord, Mutes, Page, Query},
};
use serde_json::Value;

use super::{
    parse::{self, Parser, SIGNED_IN_ONLY, has_label},
    xrpc::query,
};
use crate::{
    client::{Client, MAX_ENTRIES, MAX_MUTED_IDS, MAX_MUTED_WORDS, Result, refused},
    text::date,
};

pub(crate) async fn read(client: &mut Client<'_>, wanted: Query<'_>) -> Result<Page> {
    let mut parser = Parser {
        user: client.session.user.clone(),
        hidden_labels: client.state("hidden-labels").clone(),
        page: Page::default(),
    };
    match wanted {
        Query::Home { cursor, .. } => {
            let params = [("limit", "40"), ("cursor", cursor.unwrap_or_default())];
            parser.feed(&query(client, "app.bsky.feed.getTimeline", &params).await?);
        }
        Query::Author(person) => {
            let params = [("limit", "40"), ("actor", &person.id)];
            parser.feed(&query(client, "app.bsky.feed.getAuthorFeed", &params).await?);
        }
        Query::Thread(post) => {
            let params = [("depth", "25"), ("parentHeight", "40"), ("uri", &post.id)];
            parser.thread(&query(client, "app.bsky.feed.getPostThread", &params).await?["thread"]);
        }
        Query::Follows(cursor) => {
            let params = [
                ("limit", "100"),
                ("actor", &parser.user.id),
                ("cursor", cursor.unwrap_or_default()),
            ];
            let response = query(client, "app.bsky.graph.getFollows", &params).await?;
            parser.page.people = array(&response["follows"])
                .iter()
                .take(MAX_ENTRIES)
                .map(parse::profile)
                .collect();
            parser.page.cursor = optional(&response["cursor"]);
        }
        Query::Lookup(handle) => {
            let params = [("actor", handle.trim_start_matches('@'))];
            let profile = query(client, "app.bsky.actor.getProfile", &params).await?;
            if !client.is_signed_in() && has_label(&profile, &[SIGNED_IN_ONLY]) {
                return Err(refused(
                    "this account is only shown to people who are signed in; connect a Bluesky account to follow it",
                ));
            }
            parser.page.people.push(parse::profile(&profile));
        }
        Query::Preferences => preferences(client).await?,
        Query::Notifications => notifications(client, &mut parser).await?,
    }
    Ok(parser.page)
}

/// Reads the muted words, hidden posts and hidden labels.
async fn preferences(client: &mut Client<'_>) -> Result<()> {
    let response = query(client, "app.bsky.actor.getPreferences", &[]).await?;
    let of = |kind: &'static str| {
        array(&response["preferences"])
            .iter()
            .filter(move |one| string(&one["$type"]).ends_with(kind))
    };
    let items = |kind| of(kind).flat_map(|one| array(&one["items"]));
    let word = |one: &Value| {
        let sign = if array(&one["targets"])
            .iter()
            .any(|target| target == "content")
        {
            ""
        } else {
            "#"
        };
        MutedWord {
            text: format!("{sign}{}", string(&one["value"]).trim_start_matches('#')),
            except_followed: one["actorTarget"] == "exclude-following",
            expires: date(&one["expiresAt"]),
        }
    };
    client.session.mutes = Mutes {
        words: items("#mutedWordsPref")
            .take(MAX_MUTED_WORDS)
            .map(word)
            .collect(),
        ids: items("#hiddenPostsPref")
            .take(MAX_MUTED_IDS)
            .filter_map(optional)
            .collect(),
        ..Mutes::default()
    };
    let labels = of("#contentLabelPref")
        .filter(|one| one["visibility"] == "hide")
        .filter_map(|one| optional(&one["label"]));
    client.set_state("hidden-labels", labels.take(MAX_ENTRIES).collect::<Value>());
    Ok(())
}

/// Notifications have no media URLs, so the posts of new ones take another request.
async fn notifications(client: &mut Client<'_>, parser: &mut Parser) -> Result<()> {
    let response = query(
        client,
        "app.bsky.notification.listNotifications",
        &[("limit", "50")],
    )
    .await?;
    let mut missing = BTreeMap::new();
    for entry in array(&response["notifications"]).iter().take(50) {
        let Some(date) = date(&entry["indexedAt"]).filter(|_| !parser.hides(&entry["author"]))
        else {
            continue;
        };
        let author = parse::profile(&entry["author"]);
        let record = &entry["record"];
        let uri = string(&entry["uri"]);
        match string(&entry["reason"]) {
            "follow" => parser.page.followers.push((author, date)),
            reason @ ("like" | "repost") => {
                let kind = if reason == "like" {
                    Kind::Like
                } else {
                    Kind::Repost
                };
                let target = parse::reference(&record["subject"], &Value::Null);
                let reaction = Post::reaction(kind, author, &target, date);
                parser.page.posts.push(Post {
                    role: Role::Notification,
                    ..reaction
                });
                missing
                    .entry(string(&record["subject"]["uri"]))
                    .or_insert(Role::Context);
            }
            "reply" | "mention" | "quote" if (client.is_cached)(uri) => {
                parser.page.notified.push(uri.to_owned())
            }
            "reply" | "mention" | "quote" => {
                missing.insert(uri, Role::Notification);
                missing
                    .entry(string(&record["reply"]["parent"]["uri"]))
                    .or_insert(Role::Context);
            }
            _ => {}
        }
    }
    missing.retain(|uri, _| uri.contains("/app.bsky.feed.post/") && !(client.is_cached)(uri));
    fetch_posts(client, &missing, parser).await?;
    Ok(())
}

async fn fetch_posts(
    client: &mut Client<'_>,
    missing: &BTreeMap<&str, Role>,
    parser: &mut Parser,
) -> Result<()> {
    let params: Vec<_> = missing.keys().map(|uri| ("uris", *uri)).collect();
    for params in params.chunks(25) {
        let response = query(client, "app.bsky.feed.getPosts", params).await?;
        for view in array(&response["posts"]).iter().take(params.len()) {
            parser.post(
                view,
                missing
                    .get(string(&view["uri"]))
                    .copied()
                    .unwrap_or_default(),
            );
        }
    }
    Ok(())
}
