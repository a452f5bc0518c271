//! Routes for the folder that the node keeps up to date.

use std::ops::ControlFlow;

use serde_json::json;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        ("GET", "/export"),
        "Get the folder that the node keeps up to date with a static site.",
        Some("export-folder"),
        status,
    ),
    taking(
        route(
            ("PUT", "/export"),
            "Export the feed to a folder on the node's computer, now and after each change. The folder must be new, empty or an earlier export.",
            Some("export-folder"),
            keep,
        ),
        "export_folder",
    ),
    route(
        ("DELETE", "/export"),
        "Stop updating the folder. Its files stay.",
        None,
        stop,
    ),
];

fn status(asked: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&json!({ "kept": asked.app.node.kept_export()? }))
}

fn keep(asked: &ApiCall) -> Result<Answer, Problem> {
    let kept = asked
        .app
        .node
        .keep_exported(asked.object()?, &mut |_| ControlFlow::Continue(()));
    let warnings = kept.map_err(Problem::refused)?.warnings;
    Ok(status(asked)?.with("warnings", warnings.into()))
}

fn stop(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.app.node.stop_exporting()?;
    Ok(Answer::done())
}
