//! Routes for the folder that the node keeps up to date.

use std::ops::ControlFlow;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
};
use crate::responses::ExportFolder;

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/export",
        "Get the folder that the node keeps up to date with a static site.",
        Some("export-folder"),
        status,
    ),
    taking(
        route(
            "PUT",
            "/export",
            "Export the feed to a folder on the node's computer, now and after each change. The folder must be new, empty or an earlier export.",
            Some("export-folder"),
            keep,
        ),
        "export_folder",
    ),
    route(
        "DELETE",
        "/export",
        "Stop updating the folder. Its files stay.",
        None,
        stop,
    ),
];

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&ExportFolder {
        kept: call.app.node.kept_export()?,
        warnings: None,
    })
}

fn keep(call: &ApiCall) -> Result<Answer, Problem> {
    let kept = call
        .app
        .node
        .keep_exported(call.object()?, &mut |_| ControlFlow::Continue(()));
    let warnings = kept.map_err(Problem::refused)?.warnings;
    Answer::of(&ExportFolder {
        kept: call.app.node.kept_export()?,
        warnings: Some(warnings),
    })
}

fn stop(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.stop_exporting()?;
    Ok(Answer::done())
}
