//! Finds the files that an operator wants to remove.

use ourspace_e2ee::{group::GroupId, post::PostId};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{check::forms::media_cid, clean, model::Attachment, state::FeedState as _},
    link::unwrap_url,
};
use ourspace_store::{CommunityRow, Reader, Selection};
use serde::{Deserialize, Serialize};

use crate::{communities::membership::id_of, hosting::handles, reading::read::ReadError};

/// What the removal of a URL would delete.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Takedown {
    /// Whether it is a whole community.
    pub is_community: bool,
    /// The account that owns the files; `None` for a community.
    pub owner: Option<Account>,
    /// The start of the public post that they belong to, or the file's alt text.
    pub excerpt: Option<String>,
    #[serde(skip)]
    pub(crate) files: Vec<Cid>,
}

const EXCERPT_BYTES: usize = 200;

/// What a URL or an ID names in a community.
enum Part<'u> {
    Whole,
    /// The post with this ID, as in the links of its feed.
    Post(&'u str),
    File(&'u str),
}

/// Splits the URL of a community's page, or its ID.
fn parse(url: &str) -> Option<(GroupId, Part<'_>)> {
    let (url, fragment) = url.trim().split_once('#').unwrap_or((url.trim(), ""));
    let url = url.split('?').next()?;
    let rest = url.split_once("/c/").map_or(url, |(_, rest)| rest);
    let (id, path) = rest.split_once('/').unwrap_or((rest, ""));
    let part = match (path, fragment) {
        ("", "") => Part::Whole,
        ("", post) => Part::Post(post),
        (path, _) => Part::File(path),
    };
    Some((id_of(id.parse().ok()?).ok()?, part))
}

/// The stored community that a URL or an ID names as a whole.
pub(crate) fn community_at(
    reader: &Reader<'_>,
    url: &str,
) -> Result<Option<CommunityRow>, ReadError> {
    match parse(url) {
        Some((id, Part::Whole)) => Ok(reader.private()?.community(id)?),
        _ => Ok(None),
    }
}

fn files_in(reader: &Reader<'_>, id: GroupId, part: &Part<'_>) -> Result<Vec<Cid>, ReadError> {
    let private = reader.private()?;
    Ok(match (part, private.community(id)?) {
        (Part::File(path), Some(_)) => {
            Vec::from_iter(media_cid(path).and_then(|cid| cid.parse().ok()))
        }
        (Part::Post(post), Some(row)) => {
            let all = private.community_entries(&row, &Selection::Posts, usize::MAX)?;
            let is_meant = |(_, id): PostId| id.to_string().eq_ignore_ascii_case(post);
            let versions = all
                .into_iter()
                .filter(|one| one.entry.post().is_some_and(is_meant));
            let headers = versions.filter_map(|one| one.entry.content.body.header());
            headers.flat_map(|header| header.files).collect()
        }
        _ => Vec::new(),
    })
}

/// The file at a URL in all its sizes, or the files of the post there. Of a community's file, only that size.
pub(crate) fn files_at(reader: &Reader<'_>, url: &str) -> Result<Takedown, ReadError> {
    if let Some((id, part)) = parse(url) {
        return Ok(Takedown {
            files: files_in(reader, id, &part)?,
            ..Takedown::default()
        });
    }
    let linked = unwrap_url(url)
        .rsplit('/')
        .next()
        .and_then(|id| id.parse().ok());
    let url = url.trim().split(['#', '?']).next().unwrap_or_default();
    let (_, rest) = url
        .split_once("/@")
        .or_else(|| url.split_once("/feeds/"))
        .unwrap_or_default();
    let (name, path) = rest.split_once('/').unwrap_or_default();
    let Some((account, _)) = handles::owner(reader, name)? else {
        return Ok(Takedown::default());
    };
    let path = path.trim_start_matches("feed/");
    let mut text = None;
    let attachments: Vec<Attachment> = match path
        .strip_prefix("posts/")
        .and_then(|rest| rest.split('/').next()?.parse().ok())
        .or(linked)
    {
        Some(id) => reader
            .feed(account)?
            .versions(id)?
            .into_iter()
            .flat_map(|item| {
                text.get_or_insert(item.title.unwrap_or(item.text));
                item.attachments
            })
            .collect(),
        None => Vec::from_iter(attachment_with(reader, account, path)?),
    };
    let paths = attachments
        .iter()
        .flat_map(Attachment::files)
        .map(|file| file.path.as_str());
    let files = paths
        .chain([path])
        .filter_map(|path| media_cid(path)?.parse().ok());
    let text = text.or_else(|| Some(attachments.first()?.alt.clone()));
    Ok(Takedown {
        is_community: false,
        owner: Some(account),
        excerpt: text.and_then(|text| clean::line(&text, EXCERPT_BYTES)),
        files: files.collect(),
    })
}

fn attachment_with(
    reader: &Reader<'_>,
    account: Account,
    path: &str,
) -> Result<Option<Attachment>, ReadError> {
    let profile = reader.feed(account)?.profile()?;
    let mut candidates =
        Vec::from_iter(profile.avatar.value.into_iter().chain(profile.banner.value));
    // The JPEG of a link preview has the end of its source's CID in its name.
    let preview = path
        .strip_prefix("previews/")
        .and_then(|name| name.strip_suffix(".jpg")?.rsplit_once('-'));
    let version = preview
        .map(|(_, version)| version)
        .filter(|version| version.len() >= 8);
    let is_meant = |file: &str| {
        file == path
            || media_cid(file)
                .zip(version)
                .is_some_and(|(cid, version)| cid.ends_with(version))
    };
    let mut before = None;
    loop {
        let found = candidates
            .into_iter()
            .find(|one| one.files().any(|file| is_meant(&file.path)));
        let page = reader.timeline(account, before, 256)?;
        before = page.last().map(|item| item.key());
        if found.is_some() || before.is_none() {
            return Ok(found);
        }
        candidates = page.into_iter().flat_map(|item| item.attachments).collect();
    }
}
