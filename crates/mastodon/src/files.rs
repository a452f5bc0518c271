//! Serves files. Apps fetch them without their token, so each URL has a MAC of that token.

use std::sync::Arc;

use axum::http::request::Parts;
use ourspace_node::messages::parse_id;
use ourspace_protocol::{hash::sha256, tox::Peer};
use ourspace_web::frontend;
use tokio::task::spawn_blocking;

use crate::{
    error::{Error, Result},
    state::{State, lock},
};

pub(crate) async fn serve(state: &Arc<State>, signed: &str, request: &Parts) -> Result {
    let (mac, path) = signed.split_once('/').ok_or_else(Error::not_found)?;
    // Comparing hashes takes the same time wherever they differ.
    let token = state
        .node
        .tokens()
        .all()?
        .into_iter()
        .find(|token| {
            !token.suspended && sha256(token.sign(path).as_bytes()) == sha256(mac.as_bytes())
        })
        .ok_or_else(Error::not_found)?;
    let node = Arc::clone(&state.node);
    match Vec::from_iter(path.splitn(3, '/'))[..] {
        ["uploads", id, _] => {
            let upload = lock(&state.uploads).get(id, token.made)?.clone();
            let extension = upload.extension;
            // An unnamed file has one position, so a slow reader gets a copy.
            let copy = spawn_blocking(move || {
                let mut copy = tempfile::tempfile_in(node.home().path())?;
                upload
                    .read(|mut file| std::io::copy(&mut file, &mut copy))?
                    .map(|_| copy)
            });
            Ok(frontend::media_file(request, id, (copy.await??, extension)))
        }
        [account, "message", id] if token.messages => {
            let (peer, id) = account
                .parse::<Peer>()
                .ok()
                .zip(parse_id(id))
                .ok_or_else(Error::not_found)?;
            let file =
                spawn_blocking(move || node.snapshot().ok()?.message_file(peer, id).ok()).await?;
            Ok(frontend::message_file(
                file.ok_or_else(Error::not_found)?,
                request,
            ))
        }
        [account, "media", rest] => Ok(frontend::media(
            (&node, &state.site),
            (account, format!("media/{rest}")),
            request,
            token.friends,
        )
        .await),
        _ => Err(Error::not_found()),
    }
}
