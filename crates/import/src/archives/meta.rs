//! Instagram and Facebook exports in JSON. Neither states the audience of a post.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::{
    foreign::{array, string},
    time::Millis,
};
use ourspace_text::html;
use serde_json::Value;

use super::read::{self, each, split};
use crate::{
    audience::{self, Restriction},
    collector::Collector,
    draft::{Draft, Excluded, Media, Text},
    error::SourceError,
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
    (file == "reels.json"
        || file == "posts.json" && folder.ends_with("media/")
        || number.is_some_and(|number| number.parse::<u32>().is_ok()))
        && !folder.contains("messages/")
}

pub(super) fn is_facebook(path: &str) -> bool {
    let (folder, file) = split(path);
    (file.starts_with("your_posts") || file.starts_with("profile_posts"))
        && file.ends_with(".json")
        && !file.contains("group")
        && matches!(folder.rsplit('/').nth(1), None | Some("posts"))
}

/// Decodes a string of the export, in which Meta writes each byte of UTF-8 as a character of its own.
fn text(value: &Value) -> String {
    let bytes: Option<Vec<u8>> = string(value).chars().map(|c| c.try_into().ok()).collect();
    bytes
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .unwrap_or_else(|| string(value).to_owned())
}

/// Replaces Facebook's `@[ID:TYPE:NAME]` with the name.
fn without_ids(text: &str) -> String {
    html::replace(text, "@[", "]", |mention| {
        let mut parts = mention.splitn(3, ':');
        parts.next()?.parse::<u64>().ok()?;
        Some(
            parts
                .last()
                .filter(|name| name.parse::<u64>().is_err())
                .unwrap_or_default()
                .to_owned(),
        )
    })
}

/// The paths of an export's files by their names, in whichever part they are.
struct Files<'n>(HashMap<&'n str, Vec<&'n str>>);

impl<'n> Files<'n> {
    /// Indexes the files, and reports any gap in the numbered lists of posts.
    fn new(names: &'n [String], collector: &mut Collector<'_>) -> Self {
        let mut files = HashMap::<_, Vec<_>>::new();
        for name in names.iter().filter(|name| !name.contains("messages/")) {
            files.entry(split(name).1).or_default().push(name.as_str());
        }
        for list in names
            .iter()
            .filter(|name| is_instagram(name) || is_facebook(name))
        {
            if let Some((stem, number)) = split(list).1.trim_end_matches(".json").rsplit_once('_')
                && let Ok(number @ 2..) = number.parse::<u32>()
                && let previous = format!("{stem}_{}.json", number - 1)
                && !files.contains_key(previous.as_str())
            {
                collector.lacks(&previous);
            }
        }
        Self(files)
    }

    fn media(&self, entry: &Value, collector: &mut Collector<'_>) -> Option<Media> {
        let uri = Some(text(&entry["uri"]))
            .filter(|uri| !uri.is_empty() && !uri.contains("messages/"))?;
        let is_meant = |path: &&&str| {
            path.strip_suffix(&uri)
                .is_some_and(|root| root.is_empty() || root.ends_with('/'))
        };
        let found = self
            .0
            .get(split(&uri).1)
            .and_then(|paths| paths.iter().find(is_meant));
        if found.is_none() && !uri.contains("://") {
            collector.lacks(&uri);
        }
        let path = found.map_or(uri.as_str(), |path| path);
        // The ID of a post must not depend on the order of the parts.
        let url = path
            .split_once(":/")
            .filter(|_| found.is_some())
            .map_or(path, |(_, inner)| inner);
        Some(Media {
            url: url.to_owned(),
            ..Media::at(path.to_owned(), "")
        })
    }
}

/// The entries of the `label_values` that newer exports have, at any depth.
fn labelled(post: &Value) -> Vec<&Value> {
    let entries = ["label_values", "dict", "vec"]
        .into_iter()
        .flat_map(|key| array(&post[key]));
    entries
        .flat_map(|entry| [entry].into_iter().chain(labelled(entry)))
        .collect()
}

fn restriction(post: &Value) -> Option<Restriction> {
    let labels = labelled(post).into_iter().filter_map(|entry| {
        let label = string(&entry["label"]);
        let value = entry["value"].as_str().filter(|value| !value.is_empty())?;
        let is_removed = ["Archived", "Deleted", "Close friends"]
            .iter()
            .any(|one| label.eq_ignore_ascii_case(one));
        audience::of_field(if is_removed { "hidden" } else { label }, value)
    });
    labels
        .chain(audience::of_json(
            post.as_object()?,
            "media title data attachments timestamp creation_timestamp",
        ))
        .max()
}

/// Builds the draft of a post. Posts have no IDs, so two of the same second are told apart by their content.
fn draft(service: &str, seconds: &Value, text: String, media: Vec<Media>) -> Draft {
    Draft {
        identity: Some(format!("urn:{service}:{seconds}")),
        // Some exports count milliseconds.
        published: seconds.as_u64().map(|time| {
            if time < 100_000_000_000 {
                time * 1000
            } else {
                time
            }
        }),
        body: Some(Text::Plain(text)),
        media,
        ..Draft::default()
    }
}

pub(super) fn instagram(
    names: &[String],
    collector: &mut Collector<'_>,
) -> Result<(), SourceError> {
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
    let files = Files::new(names, collector);
    // An export may list a post in both formats. The older one has the dates of earlier imports, and the newer one marks drafts.
    let mut lists: Vec<_> = names.iter().filter(|name| is_instagram(name)).collect();
    lists.sort_by_key(|name| split(name).1 == "posts.json");
    let mut restricted = HashMap::new();
    for name in &lists {
        each(collector, name, |_, post| {
            restricted.extend(
                instagram_media(post)
                    .first()
                    .map(|first| text(&first["uri"]))
                    .zip(restriction(post)),
            );
            Ok(())
        })?;
    }
    let mut seen = HashSet::new();
    for name in lists {
        each(collector, name, |collector, post| {
            let entries = instagram_media(post);
            // A single photo has the caption and the date itself.
            let first = entries.first().copied().unwrap_or(&Value::Null);
            let uri = text(&first["uri"]);
            if !uri.is_empty() && !seen.insert(uri.clone()) && split(name).1 == "posts.json" {
                return Ok(());
            }
            let caption = labelled(post)
                .into_iter()
                .find(|entry| entry["label"] == "Caption")
                .map(|entry| &entry["value"]);
            let caption = caption
                .into_iter()
                .chain([&post["title"], &first["title"]])
                .map(text)
                .find(|text| !text.is_empty());
            let seconds = post
                .get("creation_timestamp")
                .or(post.get("timestamp"))
                .unwrap_or(&first["creation_timestamp"]);
            let media = entries
                .iter()
                .filter_map(|entry| files.media(entry, collector))
                .collect();
            let mut draft = draft("instagram", seconds, caption.unwrap_or_default(), media);
            draft.excluded = match draft.published {
                _ if !is_public => Some(PRIVATE_ACCOUNT),
                Some(..CLOSE_FRIENDS_ERA) => None,
                _ => Some(CLOSE_FRIENDS),
            };
            draft.restrict(restriction(post).or_else(|| restricted.get(&uri).cloned()));
            collector.take(draft)
        })?;
    }
    Ok(())
}

fn instagram_media(post: &Value) -> Vec<&Value> {
    let mut seen = HashSet::new();
    let all = [post]
        .into_iter()
        .chain(labelled(post))
        .flat_map(|entry| array(&entry["media"]));
    all.filter(|entry| seen.insert(string(&entry["uri"])))
        .take(256)
        .collect()
}

/// The paragraphs that an attachment adds to a post. Locations are left out.
fn attachment_text(attachment: &Value) -> Vec<String> {
    const FIELDS: [&str; 14] = [
        "/media/description",
        "/external_context/url",
        "/text",
        "/name",
        "/poll/question",
        "/life_event/title",
        "/life_event/description",
        "/event/name",
        "/event/description",
        "/note/title",
        "/note/text",
        "/fundraiser/title",
        "/for_sale_item/title",
        "/for_sale_item/description",
    ];
    let options: Vec<_> = array(&attachment["poll"]["options"])
        .iter()
        .map(|one| format!("○ {}", text(&one["option"])))
        .collect();
    FIELDS
        .iter()
        .filter_map(|path| attachment.pointer(path))
        .map(text)
        .chain([options.join("\n")])
        .filter(|text| !text.is_empty())
        .collect()
}

pub(super) fn facebook(names: &[String], collector: &mut Collector<'_>) -> Result<(), SourceError> {
    let files = Files::new(names, collector);
    for name in names.iter().filter(|name| is_facebook(name)) {
        each(collector, name, |collector, post| {
            let mut body = array(&post["data"])
                .iter()
                .find_map(|one| one.get("post"))
                .map(|one| without_ids(&text(one)))
                .unwrap_or_default();
            let mut media = Vec::new();
            let mut notes = Vec::new();
            for one in array(&post["attachments"])
                .iter()
                .flat_map(|one| array(&one["data"]))
                .take(256)
            {
                let photos = [&one["media"]]
                    .into_iter()
                    .chain(array(&one["life_event"]["photos"]));
                media.extend(
                    photos
                        .take(256)
                        .filter_map(|entry| files.media(entry, collector)),
                );
                let paragraphs = attachment_text(one);
                if paragraphs.is_empty() && one.get("media").is_none() {
                    notes.extend(
                        one.as_object()
                            .and_then(|all| all.keys().next())
                            .map(|kind| format!("its attachment `{kind:.60}` was left out")),
                    );
                }
                for extra in paragraphs.iter().map(|text| without_ids(text)) {
                    if !body.contains(&extra) {
                        body.extend(["\n\n", &extra]);
                    }
                }
            }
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
            let is_limited = restriction(post).is_some();
            let excluded = Some(if is_elsewhere || is_limited {
                Excluded::Private
            } else {
                UNKNOWN
            });
            collector.take(Draft {
                excluded,
                notes,
                ..draft("facebook", &post["timestamp"], body, media)
            })
        })?;
    }
    Ok(())
}
