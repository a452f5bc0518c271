//! Pages for exporting the user's feed as files and importing content from elsewhere.
//!
//! Both can be slow, so they run on a background thread while the page shows their progress.

use std::{
    collections::BTreeMap, fs::File, io::Seek as _, ops::ControlFlow, path::Path, sync::Arc, thread,
};

use askama::Template;
use axum::{
    extract::{Form as Fields, Multipart, Query},
    http::header::REFRESH,
    response::{IntoResponse as _, Response},
};
use ourspace_node::publishing::{
    import::{Choices, Options, Part, Progress, Source, bundle, is_markdown},
    site::{self, Category, KeptExport, Show, Step},
};
use serde::Deserialize;

use super::{
    backup::saved,
    error::{PageError, PageResult},
    import_preview::{self, Position},
    request::{PageRequest, Shell, go, html},
    upload::Form,
};
use crate::{
    import_export::{Preview, State},
    state::AppState,
};

#[derive(Template)]
#[template(path = "moving.html")]
struct Page {
    shell: Shell,
    state: State,
    kept: Option<KeptExport>,
    categories: Vec<Category>,
}

/// Shows the import and export options, or the running job's progress.
pub(super) fn page(request: &PageRequest, Query(position): Query<Position>) -> PageResult {
    let state = request.app.import_export.state().clone();
    if let State::Review(preview, choices) = &state {
        return import_preview::page(request, preview, choices, position);
    }
    let going = matches!(state, State::Going { .. });
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let page = html(&Page {
        shell: request.shell(&view, "settings", request.words.t("moving"))?,
        state,
        kept: request.node().kept_export()?,
        categories: Category::all().collect(),
    })?;
    Ok(match going {
        true => ([(REFRESH, "1")], page).into_response(),
        false => page,
    })
}

/// Runs a job on a detached thread. The process can safely exit while it runs.
fn begin(
    request: &PageRequest,
    work: impl FnOnce(&AppState) -> State + Send + 'static,
) -> Response {
    if request.app.import_export.begin() {
        let app = Arc::clone(&request.app);
        thread::spawn(move || {
            let ended = work(&app);
            *app.import_export.state() = ended;
        });
    }
    go("/moving")
}

fn watch(app: &AppState, step: Step<'_>) -> ControlFlow<()> {
    match step {
        Step::Total(total) => app.import_export.step(|_| 0, Some(total)),
        Step::Done => app.import_export.step(|done| done + 1, None),
        Step::Write(_) | Step::Remove(_) => {}
    }
    ControlFlow::Continue(())
}

/// The form for the folder that is kept up to date. Without a folder, that ends.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Keep {
    folder: String,
    base_url: String,
    category: Category,
    explicit: Option<String>,
}

/// Starts or stops keeping a folder up to date.
pub(super) fn keep(request: &PageRequest, Fields(form): Fields<Keep>) -> PageResult {
    if form.folder.trim().is_empty() {
        request.node().stop_exporting()?;
        *request.app.import_export.state() = State::Nothing;
        return Ok(go("/moving"));
    }
    let kept = KeptExport {
        folder: form.folder.trim().into(),
        base_url: Some(form.base_url.trim().to_owned()).filter(|url| !url.is_empty()),
        show: Show {
            category: form.category,
            explicit: form.explicit.is_some(),
        },
        problem: None,
    };
    let relative = request.words.t("folder-relative");
    Ok(begin(request, |app| {
        match app.node.keep_exported(kept, &mut |step| watch(app, step)) {
            Ok(report) => State::Exported(report.warnings),
            Err(ourspace_node::api::KeepError::Relative) => State::Failed(relative),
            Err(error) => State::Failed(error.to_string()),
        }
    }))
}

/// Starts exporting the user's site as an archive.
pub(super) fn pack(request: &PageRequest) -> PageResult {
    Ok(begin(request, |app| {
        let above = app.node.home().path().parent().unwrap_or(Path::new("."));
        match site::archive(app.node.home(), above, &mut |step| watch(app, step)) {
            Ok(file) => State::Packed(Arc::new(file)),
            Err(error) => State::Failed(error.to_string()),
        }
    }))
}

/// Serves the site archive.
pub(super) fn packed(request: &PageRequest) -> PageResult {
    let State::Packed(file) = &*request.app.import_export.state() else {
        return Err(PageError::absent());
    };
    Ok(saved(file.try_clone()?, "ourspace.zip")?)
}

/// Starts importing an uploaded file.
pub(super) async fn take(request: PageRequest, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    request
        .answer(move |request| {
            let mut form = form?;
            let profile = form.given("profile").is_some();
            if form.file_names.iter().any(|name| is_markdown(name)) {
                let files = form.files.drain(..).map(|(file, _)| file);
                let archive = bundle(form.file_names.drain(..).zip(files), request.home().path())?;
                form.files.push((archive, String::new()));
            }
            let (file, _) = form
                .files
                .pop()
                .ok_or_else(|| PageError::refused(request.words.t("moving-nothing")))?;
            let choices = Choices {
                interactive: true,
                parts: form
                    .files
                    .drain(..)
                    .map(|(part, _)| Part::File(part.into()))
                    .collect(),
                ..Choices::default()
            };
            import(
                request,
                Arc::new(file),
                Options {
                    profile,
                    ..Options::default()
                },
                choices,
            )
        })
        .await
}

/// Saves the choices on a page of the preview, and shows another page, imports or cancels.
pub(super) fn confirm(
    request: &PageRequest,
    Fields(fields): Fields<BTreeMap<String, String>>,
) -> PageResult {
    let mut state = request.app.import_export.state();
    let State::Review(preview, choices) = &mut *state else {
        return Ok(go("/moving"));
    };
    if fields.get("preview").is_some_and(|id| *id != preview.id) {
        return Ok(go("/moving"));
    }
    if let Some(path) = import_preview::apply(preview, choices, &fields) {
        return Ok(go(&path));
    }
    let ended = std::mem::take(&mut *state);
    drop(state);
    match ended {
        State::Review(preview, choices) if choices.confirmed => import(
            request,
            Arc::clone(&preview.file),
            preview.options,
            *choices,
        ),
        _ => Ok(go("/moving")),
    }
}

fn import(
    request: &PageRequest,
    file: Arc<File>,
    options: Options,
    choices: Choices,
) -> PageResult {
    let size = file.metadata()?.len();
    let words = request.words;
    Ok(begin(request, move |app| {
        app.import_export.step(|_| 0, Some(size));
        let mut progress = |progress: Progress| match progress {
            Progress::Read(bytes) => app.import_export.step(|_| bytes, None),
            Progress::Write(posts) => app.import_export.step(|_| 0, Some(posts)),
        };
        let result = (&*file).rewind().map_err(PageError::from).and_then(|()| {
            Ok(app
                .node
                .import(Source::Pipe(&mut &*file), options, &choices, &mut progress)?)
        });
        match result {
            Ok(result) => match result.review.filter(|review| review.pending) {
                Some(review) => {
                    let preview = Preview {
                        id: Shell::once(),
                        file,
                        options,
                        review,
                        report: result.imported.report,
                    };
                    State::Review(Arc::new(preview), Box::new(choices))
                }
                None => State::Taken(result.imported),
            },
            Err(error) => State::Failed(error.said(words).1),
        }
    }))
}
