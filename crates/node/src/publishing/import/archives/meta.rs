//! Instagram and Facebook exports in JSON. Neither states the audience of a post.

use ourspace_protocol::{
    foreign::{array, string},
    time::Millis,
};
use serde_json::Value;

use super::read::{self, ancestors, each, split};
use crate::publishing::import::{
    collector::Collector,
    draft::{Draft, Excluded, Media, Text},
    error::ImportError,
};

/// Since September 2023, posts can be for Close Friends.
const CLOSE_FRIENDS_ERA: Millis = 1_693_526_400_000;
const CLOSE_FRIENDS: Excluded = Excluded::Uncertain(
    "from September 2023 or later, and the export does not mark posts for Close Friends",
);
const PRIVATE_ACCOUNT: Excluded =
    Excluded::Uncertain("the account is private, or the export does not say that it is public");
const UNKNOWN: Excluded =
    Excluded::Uncertain("Facebook's export does not say who could see a post");

pub(super) fn is_instagram(path: &str) -> bool {
    let (folder, file) = split(path);
    let number = file
        .strip_prefix("posts_")
        .and_then(|rest| rest.strip_suffix(".json"));
    (file == "reels.json" || number.is_some_and(|number| number.parse::<u32>().is_ok()))
        && !folder.contains("messages/")
}

pub(super) fn is_facebook(path: &str) -> bool {
    let (folder, file) = split(path);
    file.starts_with("your_posts")
        && file.ends_with(".json")
        && !file.contains("group")
        && matches!(folder.rsplit('/').nth(1), None | Some("posts"))
}

/// Meta writes each byte of UTF-8 as a character of its own.
fn text(value: &Value) -> String {
    let bytes: Option<Vec<u8>> = string(value).chars().map(|c| c.try_into().ok()).collect();
    bytes
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .unwrap_or_else(|| string(value).to_owned())
}

/// Paths are relative to the export's root, which is somewhere above the list of posts.
fn media(names: &[String], list: &str, entry: &Value) -> Option<Media> {
    let uri =
        Some(text(&entry["uri"])).filter(|uri| !uri.is_empty() && !uri.contains("messages/"))?;
    let found = ancestors(list)
        .map(|root| format!("{root}{uri}"))
        .find(|path| names.binary_search(path).is_ok());
    Some(Media::at(found.unwrap_or(uri), ""))
}

/// Posts have no IDs. Those of one second are told apart by their content.
fn draft(service: &str, seconds: &Value, text: String, media: Vec<Media>) -> Draft {
    Draft {
        identity: Some(format!("urn:{service}:{seconds}")),
        published: seconds.as_u64().map(|seconds| seconds.saturating_mul(1000)),
        body: Some(Text::Plain(text)),
        media,
        ..Draft::default()
    }
}

pub(super) fn instagram(
    names: &[String],
    collector: &mut Collector<'_>,
) -> Result<(), ImportError> {
    let profile = names
        .iter()
        .find(|name| split(name).1 == "personal_information.json");
    let profile = profile
        .map(|name| read::text(collector, name))
        .transpose()?
        .unwrap_or_default();
    let profile: Value = serde_json::from_str(&profile).unwrap_or_default();
    let is_public =
        string(&profile["profile_user"][0]["string_map_data"]["Private Account"]["value"])
            .eq_ignore_ascii_case("false");
    for name in names.iter().filter(|name| is_instagram(name)) {
        each(collector, name, |collector, post| {
            // A single photo has the caption and the date itself.
            let field = |key| {
                post.get(key)
                    .filter(|value| *value != "")
                    .unwrap_or(&post["media"][0][key])
            };
            let files = array(&post["media"])
                .iter()
                .filter_map(|entry| media(names, name, entry))
                .collect();
            let draft = draft(
                "instagram",
                field("creation_timestamp"),
                text(field("title")),
                files,
            );
            let excluded = match draft.published {
                _ if !is_public => Some(PRIVATE_ACCOUNT),
                Some(..CLOSE_FRIENDS_ERA) => None,
                _ => Some(CLOSE_FRIENDS),
            };
            collector.take(Draft { excluded, ..draft })
        })?;
    }
    Ok(())
}

pub(super) fn facebook(names: &[String], collector: &mut Collector<'_>) -> Result<(), ImportError> {
    for name in names.iter().filter(|name| is_facebook(name)) {
        each(collector, name, |collector, post| {
            let attached = || {
                array(&post["attachments"])
                    .iter()
                    .flat_map(|one| array(&one["data"]))
                    .take(256)
            };
            let mut body = array(&post["data"])
                .iter()
                .find_map(|one| one.get("post"))
                .map(text)
                .unwrap_or_default();
            for extra in attached().flat_map(|one| {
                [
                    text(&one["media"]["description"]),
                    text(&one["external_context"]["url"]),
                ]
            }) {
                if !body.contains(&extra) {
                    body.extend(["\n\n", &extra]);
                }
            }
            let files = attached()
                .filter_map(|one| media(names, name, &one["media"]))
                .collect();
            let title = text(&post["title"]).replace('’', "'");
            let is_elsewhere = [
                " group",
                " posted in ",
                " wrote on ",
                "'s timeline",
                "'s profile",
            ]
            .iter()
            .any(|words| title.contains(words));
            let is_limited = post
                .get("privacy")
                .is_some_and(|audience| !string(audience).eq_ignore_ascii_case("public"));
            let excluded = Some(if is_elsewhere || is_limited {
                Excluded::Private
            } else {
                UNKNOWN
            });
            collector.take(Draft {
                excluded,
                ..draft("facebook", &post["timestamp"], body, files)
            })
        })?;
    }
    Ok(())
}
