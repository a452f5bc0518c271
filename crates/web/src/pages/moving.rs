//! Taking one's feed along as files, and bringing in what one has elsewhere. Both may take long: they go on
//! in a thread of their own while the page shows how far they are.

use std::{ops::ControlFlow, path::Path, sync::Arc, thread};

use askama::Template;
use axum::{
    extract::Multipart,
    http::header::REFRESH,
    response::{IntoResponse as _, Response},
};
use ourspace_node::{
    import::{self, Options, Progress, Source},
    site::{self, Step},
};

use super::{
    backup::saved,
    call::{Call, Shell, go, html},
    trouble::Trouble,
    upload::Form,
};
use crate::{moving::State, place::Place};

#[derive(Template)]
#[template(path = "moving.html")]
struct Page {
    shell: Shell,
    state: State,
}

/// What can be moved, or how far it is.
pub(super) async fn page(call: Call) -> Response {
    call.answer(|call| {
        let state = call.place.moving.state().clone();
        let going = matches!(state, State::Going { .. });
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        let page = html(&Page {
            shell: call.shell(&show, "settings", call.words.t("moving"))?,
            state,
        })?;
        Ok(match going {
            true => ([(REFRESH, "1")], page).into_response(),
            false => page,
        })
    })
    .await
}

/// Does something in a thread of its own: the program may end meanwhile, and nothing is harmed.
fn begin(call: &Call, work: impl FnOnce(&Place) -> State + Send + 'static) -> Response {
    if call.place.moving.begin() {
        let place = Arc::clone(&call.place);
        thread::spawn(move || {
            let ended = work(&place);
            *place.moving.state() = ended;
        });
    }
    go("/moving")
}

/// Begins to pack the own site.
pub(super) async fn pack(call: Call) -> Response {
    call.answer(|call| {
        Ok(begin(call, |place| {
            let mut watch = |step: Step<'_>| {
                match step {
                    Step::Total(total) => place.moving.step(|_| 0, Some(total)),
                    Step::Done => place.moving.step(|done| done + 1, None),
                    Step::Write(_) | Step::Remove(_) => {}
                }
                ControlFlow::Continue(())
            };
            let above = place.node.home().path().parent().unwrap_or(Path::new("."));
            match site::archive(place.node.home(), above, &mut watch) {
                Ok(file) => State::Packed(Arc::new(file)),
                Err(error) => State::Failed(error.to_string()),
            }
        }))
    })
    .await
}

/// The packed site.
pub(super) async fn packed(call: Call) -> Response {
    call.answer(|call| {
        let State::Packed(file) = &*call.place.moving.state() else {
            return Err(Trouble::absent());
        };
        Ok(saved(file, "ourspace.zip")?)
    })
    .await
}

/// Begins to take in what somebody has elsewhere.
pub(super) async fn take(call: Call, body: Multipart) -> Response {
    let form = Form::read(body, call.home().path()).await;
    call.answer(move |call| {
        let mut form = form?;
        let profile = form.given("profile").is_some();
        let (mut file, _) = form
            .files
            .pop()
            .ok_or_else(|| Trouble::refused(call.words.t("moving-nothing")))?;
        let size = file.metadata()?.len();
        let words = call.words;
        Ok(begin(call, move |place| {
            place.moving.step(|_| 0, Some(size));
            let mut progress = |progress: Progress| match progress {
                Progress::Read(bytes) => place.moving.step(|_| bytes, None),
                Progress::Write(posts) => place.moving.step(|_| 0, Some(posts)),
            };
            let options = Options {
                profile,
                ..Options::default()
            };
            let taken = place.node.publish_with(|home, now| {
                import::import(home, now, Source::Pipe(&mut file), options, &mut progress)
            });
            match taken {
                Ok(report) => State::Taken(report),
                Err(error) => State::Failed(Trouble::from(error).said(words).1),
            }
        }))
    })
    .await
}
