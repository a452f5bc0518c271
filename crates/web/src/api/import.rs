//! The route that imports a feed, an archive or a list of subscriptions.

use ourspace_node::publishing::import::{Choices, Options, Part, Source};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    route, taking,
    write::File,
};
use crate::uploads::Upload;

pub(super) const ROUTES: &[Route] = &[taking(
    route(
        "POST",
        "/imports",
        "Preview an import, or with `confirmed` make it. Needs the admin scope.",
        Some("import"),
        import,
    ),
    "new_import",
)];

#[derive(Deserialize, JsonSchema)]
pub(super) struct Sent {
    /// Either `data` or `upload`.
    file: File,
    /// The upload IDs of the further parts of an export.
    #[serde(default)]
    parts: Vec<String>,
    #[serde(flatten)]
    choices: Choices,
}

fn import(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Sent {
        file,
        parts,
        mut choices,
    } = call.object()?;
    let mut uploads = Vec::new();
    let mut file = file.open(node.home(), &mut uploads)?;
    for id in parts {
        let upload = Upload::find(node.home().path(), &id)?;
        choices.parts.push(Part::File(upload.open()?.into()));
        uploads.push(upload);
    }
    let options = Options {
        dry_run: !choices.confirmed,
        ..Options::default()
    };
    let result = node
        .import(Source::Pipe(&mut file), options, &choices, &mut |_| {})
        .map_err(Problem::refused)?;
    if !choices.confirmed {
        return Answer::of(&result);
    }
    uploads.iter().for_each(Upload::forget);
    Answer::of(&result).map(Answer::made)
}
