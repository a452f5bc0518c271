//! Routes for the drafts of articles. They are not public, so they need the friends scope.

use ourspace_node::{
    api::Node,
    blog::articles::{ArticleError, Content},
};
use ourspace_protocol::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
    write::File,
};
use crate::uploads::Upload;

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/drafts",
        "List the drafts of articles. Every route for drafts needs the friends scope.",
        Some("drafts"),
        list,
    ),
    taking(
        route(
            "POST",
            "/drafts",
            "Start a draft.",
            Some("article-draft"),
            create,
        ),
        "article_content",
    ),
    route(
        "GET",
        "/drafts/{id}",
        "Get a draft, or one of your articles as a draft.",
        Some("article-draft"),
        get,
    ),
    taking(
        route(
            "PUT",
            "/drafts/{id}",
            "Save a draft, or unpublished changes to an article.",
            Some("article-draft"),
            save,
        ),
        "article_content",
    ),
    taking(
        route(
            "POST",
            "/scheduled-posts",
            "Schedule a post. Until it is published, it is a draft.",
            Some("article-draft"),
            super::write::schedule,
        ),
        "scheduled_post",
    ),
    route("DELETE", "/drafts/{id}", "Delete a draft.", None, delete),
    taking(
        route(
            "POST",
            "/drafts/{id}/images",
            "Add an image. Use its name as the `cover`, or as a destination in the text.",
            Some("draft_image"),
            add_image,
        ),
        "new_image",
    ),
    taking(
        route(
            "PUT",
            "/drafts/{id}/schedule",
            "Schedule a draft, or cancel its schedule.",
            Some("article-draft"),
            schedule,
        ),
        "draft_schedule",
    ),
    super::gated(route(
        "POST",
        "/drafts/{id}/publish",
        "Publish a draft now.",
        Some("item"),
        publish,
    )),
];

#[derive(Deserialize, JsonSchema)]
pub(super) struct Saved {
    /// The revision that was edited. If the draft has changed since, this is saved under a new ID.
    revision: Option<Millis>,
    #[serde(flatten)]
    content: Content,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Schedule {
    /// RFC 3339; `null` cancels it.
    publish_at: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Image {
    /// Its name.
    name: String,
}

impl From<ArticleError> for Problem {
    fn from(error: ArticleError) -> Self {
        match error {
            ArticleError::NotFound => Self::absent(),
            ArticleError::Read(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

fn node(call: &ApiCall) -> Result<&Node, Problem> {
    call.needs_friends()?;
    Ok(&call.app.node)
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.snapshot()?.drafts()?)
}

fn get(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.snapshot()?.draft(call.id()?)?)
}

fn create(call: &ApiCall) -> Result<Answer, Problem> {
    Ok(Answer::of(
        &node(call)?
            .articles()
            .save_draft(None, None, call.sent()?)?,
    )?
    .made())
}

fn save(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Saved { revision, content } = call.object()?;
    Answer::of(
        &node
            .articles()
            .save_draft(Some(call.id()?), revision, content)?,
    )
}

fn delete(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.articles().delete_draft(call.id()?)?;
    Ok(Answer::done())
}

fn add_image(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let mut uploads = Vec::new();
    let name = node.articles().add_draft_image(
        call.id()?,
        call.object::<File>()?.open(node.home(), &mut uploads)?,
    )?;
    uploads.iter().for_each(Upload::forget);
    Ok(Answer::of(&Image { name })?.made())
}

fn schedule(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Schedule { publish_at } = call.object()?;
    let at = publish_at.map(|at| {
        call.instant(&at)
            .map_err(|error| Problem::unreadable(format!("`publish_at`: {error}")))
    });
    Answer::of(
        &node
            .articles()
            .schedule_draft(call.id()?, at.transpose()?)?,
    )
}

fn publish(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let sent = node.articles().publish_draft(call.id()?)?;
    Answer::sent(sent, |posted| call.posted(&posted).map(Answer::made))
}
