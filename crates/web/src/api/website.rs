//! Routes for the user's website.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/website",
        "Get the website's settings.",
        Some("website"),
        get,
    ),
    taking(
        route(
            "PATCH",
            "/website",
            "Change the website's settings.",
            Some("website"),
            change,
        ),
        "website_change",
    ),
    taking(
        route(
            "PUT",
            "/website/folder",
            "Write the website to a folder on the node's computer, now and after each change. Needs the admin scope.",
            Some("website-publish"),
            publish,
        ),
        "website_folder",
    ),
    route(
        "DELETE",
        "/website/folder",
        "Stop updating the folder. Its files stay. Needs the admin scope.",
        None,
        stop,
    ),
    route(
        "GET",
        "/website/server",
        "Get the state of the public web server.",
        Some("website-server"),
        server,
    ),
    route(
        "PUT",
        "/website/server",
        "Serve the feed and the website to anyone who reaches this computer. Needs the admin scope.",
        Some("website-server"),
        serve::<true>,
    ),
    route(
        "DELETE",
        "/website/server",
        "Turn the public web server off. Needs the admin scope.",
        Some("website-server"),
        serve::<false>,
    ),
    route(
        "PUT",
        "/website/replies/{account}/{id}",
        "Show a public reply on the website.",
        None,
        reply::<true>,
    ),
    route(
        "DELETE",
        "/website/replies/{account}/{id}",
        "Remove a reply from the website.",
        None,
        reply::<false>,
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Folder {
    /// An absolute path.
    folder: PathBuf,
}

fn get(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.snapshot()?.website()?.unwrap_or_default())
}

fn change(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.website().change(call.sent()?)?;
    get(call)
}

fn publish(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(
        &node(call)?
            .website()
            .publish(&call.object::<Folder>()?.folder, true)?,
    )
}

fn stop(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.website().stop()?;
    Ok(Answer::done())
}

fn reply<const ON: bool>(call: &ApiCall) -> Result<Answer, Problem> {
    call.app
        .node
        .website()
        .show((call.account()?, call.id()?), ON)?;
    Ok(Answer::done())
}

fn server(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.app.node.public_server()?)
}

fn serve<const ON: bool>(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.set_public_server(ON)?;
    server(call)
}
