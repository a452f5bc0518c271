//! Download of a password-encrypted backup of the whole data directory, including keys.

use std::{fs::File, io};

use axum::{
    Form,
    body::{Body, Bytes},
    http::{
        StatusCode,
        header::{CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_TYPE},
    },
    response::{IntoResponse as _, Response},
};
use futures::stream;
use ourspace_node::{
    account::access::Channel,
    recovery::backup::{self, Options},
};
use ourspace_platform::fs::FileExt as _;
use ourspace_platform::task::spawn_blocking;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{error::PageError, request::PageRequest};

/// Chunk size in bytes.
const CHUNK_BYTES: usize = 256 * 1024;

#[derive(Deserialize)]
pub(super) struct Wanted {
    password: Zeroizing<String>,
    /// Password confirmation, required if there is no local keystore to catch a typo.
    again: Option<Zeroizing<String>>,
}

pub(super) async fn backup(request: PageRequest, Form(wanted): Form<Wanted>) -> Response {
    request
        .answer(move |request| {
            let home = request.home();
            let has_key = home.keystore_path().exists();
            if !has_key && wanted.again.as_ref() != Some(&wanted.password) {
                return Err(PageError::known("password-differs"));
            }
            // The keys in a backup outlast the revocation of a stolen phone's login.
            match request.channel {
                Channel::Loopback if !(request.swaps && has_key) => {}
                _ if has_key => drop(request.unlock(&wanted.password)?),
                _ => return Err(PageError::known("backup-local")),
            }
            // A script only checks the form, and leaves the download to the browser.
            if request.swaps {
                return Ok(StatusCode::NO_CONTENT.into_response());
            }
            let folder = tempfile::tempdir_in(home.path())?;
            let path = folder.path().join("backup");
            let options = Options {
                password: &wanted.password,
                media: true,
                now: request.node().now(),
            };
            backup::backup(home, &path, options, &mut |_, _| {})?;
            // The open file stays readable after it is unlinked.
            Ok(saved(File::open(&path)?, "ourspace.backup")?)
        })
        .await
}

/// Serves a file as a download named `name`.
pub(super) fn saved(file: File, name: &str) -> io::Result<Response> {
    let headers = [
        (CONTENT_TYPE, "application/octet-stream".to_owned()),
        (CONTENT_LENGTH, file.metadata()?.len().to_string()),
        (
            CONTENT_DISPOSITION,
            format!("attachment; filename=\"{name}\""),
        ),
    ];
    let chunks = chunks(file);
    Ok((headers, Body::from_stream(chunks)).into_response())
}

/// Streams a file in chunks, reading each on a blocking thread.
fn chunks(file: File) -> impl futures::Stream<Item = io::Result<Bytes>> {
    stream::try_unfold((file, 0), |(file, at)| async move {
        let read = spawn_blocking(move || {
            let mut piece = vec![0; CHUNK_BYTES];
            // Use positional reads: other requests may share the open file.
            let length = file.read_at(&mut piece, at)?;
            piece.truncate(length);
            Ok::<_, io::Error>((Bytes::from(piece), file))
        });
        let (piece, file) = read.await.map_err(io::Error::other)??;
        let next = at + piece.len() as u64;
        Ok((!piece.is_empty()).then_some((piece, (file, next))))
    })
}
