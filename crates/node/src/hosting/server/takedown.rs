//! Finds the files that an operator wants to remove.

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{check::forms::media_cid, model::Attachment, state::FeedState as _},
    link::unwrap_url,
};
use ourspace_store::{CommunityRow, Reader};

use crate::{communities::membership::id_of, hosting::handles, reading::read::ReadError};

/// The community of a page's URL or with an ID, and the rest of the URL.
pub(crate) fn community_at<'u>(
    reader: &Reader<'_>,
    url: &'u str,
) -> Result<Option<(CommunityRow, &'u str)>, ReadError> {
    let url = url.trim().split(['#', '?']).next().unwrap_or_default();
    let rest = url.split_once("/c/").map_or(url, |(_, rest)| rest);
    let (id, path) = rest.split_once('/').unwrap_or((rest, ""));
    let Some(id) = id.parse().ok().and_then(|id| id_of(id).ok()) else {
        return Ok(None);
    };
    Ok(reader.private()?.community(id)?.map(|row| (row, path)))
}

/// The file at a URL in all its sizes, or the files of the post there. Of a community's file, only that size.
pub(crate) fn files_at(reader: &Reader<'_>, url: &str) -> Result<Vec<Cid>, ReadError> {
    if let Some((_, path)) = community_at(reader, url)? {
        return Ok(Vec::from_iter(
            media_cid(path).and_then(|cid| cid.parse().ok()),
        ));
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
        return Ok(Vec::new());
    };
    let path = path.trim_start_matches("feed/");
    let attachments = match path
        .strip_prefix("posts/")
        .and_then(|rest| rest.split('/').next()?.parse().ok())
        .or(linked)
    {
        Some(id) => reader
            .feed(account)?
            .versions(id)?
            .into_iter()
            .flat_map(|item| item.attachments)
            .collect(),
        None => Vec::from_iter(attachment_with(reader, account, path)?),
    };
    let paths = attachments
        .iter()
        .flat_map(Attachment::files)
        .map(|file| file.path.as_str());
    Ok(paths
        .chain([path])
        .filter_map(|path| media_cid(path)?.parse().ok())
        .collect())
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
