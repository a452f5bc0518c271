//! Serves feed files to the app and API clients. A missing file is streamed while it downloads.

use std::{sync::Arc, time::Duration};

use axum::{
    http::{StatusCode, request::Parts},
    response::{IntoResponse as _, Redirect, Response},
};
use ourspace_platform::task::{offload, spawn_blocking};

use crate::{
    site,
    site::{Content, Found, Resource, Site},
};

use axum::http::{
    HeaderValue,
    header::{CACHE_CONTROL, CONTENT_DISPOSITION},
};
use ourspace_node::{
    api::{EncryptedFile, KeptFile, Node},
    foreign::{Network, RemoteFile},
    messages::OpenFile,
    people::friends::DecryptingStream,
};
use ourspace_protocol::{account::Account, dag::Cid, feed::check::forms};

/// Answers with a media file of an account, or with a range of it. Files of friends-only posts are
/// found only if `private`.
pub async fn give(
    (node, site): (&Arc<Node>, &Arc<Site>),
    (account, path): (&str, String),
    request: &Parts,
    private: bool,
) -> Response {
    let Ok(account) = account.parse() else {
        return StatusCode::NOT_FOUND.into_response();
    };
    if Network::of(account).is_some()
        && let Some(response) = remote(node, account, &path, request).await
    {
        return response;
    }
    let reader = Arc::clone(node);
    let site = Arc::clone(site);
    let found = spawn_blocking(move || {
        let found = site.media(account, &path)?;
        let encrypted = match found {
            Found::Nothing if private => reader.snapshot()?.encrypted_file(account, &path)?,
            _ => None,
        };
        Ok::<_, Box<dyn std::error::Error + Send + Sync>>((found, encrypted, path))
    });
    let found = match found.await {
        Ok(Ok((_, Some(file), path))) => return decrypted(node, file, path, request).await,
        Ok(Ok((Found::Nothing | Found::Coming(..), None, path)))
            if private
                && let Some(cid) = cid_at(&path)
                && node.communities().names_file(cid) =>
        {
            let content = of_community(node, cid).await.map(Content::Kept);
            return uncached(content, cid, path, request);
        }
        Ok(Ok((found, ..))) => found,
        Ok(Err(error)) => return failed(&*error),
        Err(error) => return failed(&error),
    };
    let Found::Coming(path, cid, size) = found else {
        return site::found(request, found);
    };
    let playing = node.daemon().stream(account, &path, (cid, size)).await;
    let playing = playing.map_or(Found::Nothing, |playing| {
        Found::File(Resource {
            path,
            cid,
            immutable: true,
            content: Content::Playing(Box::new(playing)),
        })
    });
    site::found(request, playing)
}

/// A file of another network. A browser has six connections to the app, so a slow download
/// redirects to itself, which frees its connection for the next page.
async fn remote(
    node: &Arc<Node>,
    account: Account,
    path: &str,
    request: &Parts,
) -> Option<Response> {
    const MAX_REDIRECTS: u64 = 15;
    let attempt: u64 = request
        .uri
        .query()
        .and_then(|query| query.strip_prefix("attempt=")?.parse().ok())
        .unwrap_or(0);
    let wait = Duration::from_millis(if path.ends_with(".jpg") { 1500 } else { 20_000 });
    let node = Arc::clone(node);
    let wanted = path.to_owned();
    let found = spawn_blocking(move || node.connections().remote_file(account, &wanted, wait));
    Some(match found.await.ok()?.ok()?? {
        RemoteFile::Ready(file, extension) => site::media_file(request, path, (file, extension)),
        RemoteFile::Pending if attempt < MAX_REDIRECTS => {
            Redirect::temporary(&format!("?attempt={}", attempt + 1)).into_response()
        }
        _ => StatusCode::NOT_FOUND.into_response(),
    })
}

fn cid_at(path: &str) -> Option<Cid> {
    forms::media_path(path).ok()?;
    forms::media_cid(path)?.parse().ok()
}

/// A file of a community's post. Its author may still be uploading it.
async fn of_community(node: &Arc<Node>, cid: Cid) -> Option<KeptFile> {
    const ATTEMPTS: u32 = 10;
    for attempt in 0..ATTEMPTS {
        tokio::time::sleep(attempt * Duration::from_millis(300)).await;
        let node = Arc::clone(node);
        let file = offload(async move { Box::pin(node.communities().open_file(cid)).await });
        if let Ok(Some(file)) = file.await {
            return Some(file);
        }
    }
    None
}

async fn decrypted(
    node: &Arc<Node>,
    file: EncryptedFile,
    path: String,
    request: &Parts,
) -> Response {
    let cid = file.ciphertext.0;
    let content = match file.stored {
        Some(stored) => Some(Content::Encrypted(stored, file.cipher)),
        None if node.communities().names_file(cid) => {
            let stored = of_community(node, cid).await;
            stored.map(|stored| Content::Encrypted(stored, file.cipher))
        }
        None => {
            let source = node.daemon().stream(file.feed, "", file.ciphertext).await;
            source.map(|source| {
                Content::EncryptedStream(Box::new(DecryptingStream::new(source, file.cipher)))
            })
        }
    };
    uncached(content, cid, path, request)
}

/// Answers with a file that the browser's disk cache must not keep after its post is deleted.
fn uncached(content: Option<Content>, cid: Cid, path: String, request: &Parts) -> Response {
    let Some(content) = content else {
        return site::found(request, Found::Nothing);
    };
    let resource = Resource {
        path,
        cid,
        immutable: true,
        content,
    };
    let mut response = site::found(request, Found::File(resource));
    response
        .headers_mut()
        .insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// The path that gives a file of a message its media type. Only images, audio and video have one.
pub(crate) fn media_path(name: &str) -> String {
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    format!(
        "media/file.{}",
        extension.to_ascii_lowercase().replace("jpeg", "jpg")
    )
}

/// Answers with the file of a message, or with a range of it.
pub fn of_message(file: OpenFile, request: &Parts) -> Response {
    let name: String = url::form_urlencoded::byte_serialize(file.name.as_bytes()).collect();
    let resource = Resource {
        path: media_path(&file.name),
        cid: file.ciphertext.cid(),
        immutable: true,
        content: Content::Encrypted(file.ciphertext, file.cipher),
    };
    let mut response = site::found(request, Found::File(resource));
    let headers = response.headers_mut();
    let kind = if headers.contains_key(CONTENT_DISPOSITION) {
        "attachment"
    } else {
        "inline"
    };
    let name = name.replace('+', "%20").replace('*', "%2A");
    if let Ok(value) = HeaderValue::try_from(format!("{kind}; filename*=UTF-8''{name}")) {
        headers.insert(CONTENT_DISPOSITION, value);
    }
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

fn failed(error: &dyn std::error::Error) -> Response {
    tracing::error!(%error, "could not serve a file");
    StatusCode::INTERNAL_SERVER_ERROR.into_response()
}
