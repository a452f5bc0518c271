//! The list of drafts, the article editor and its preview.

use std::sync::Arc;

use askama::Template;
use axum::{
    Router,
    extract::{DefaultBodyLimit, Multipart, Path},
    http::header::CONTENT_TYPE,
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use ourspace_node::{
    api::Intent,
    blog::articles::{ArticleDraft, Content},
    communities::of_audience,
};
use ourspace_protocol::{feed::model::ItemId, tox::Peer};
use serde_json::json;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    held::next_page,
    mentions::{self, Names},
    request::{PageRequest, Shell, go, html},
    upload::Form,
};
use crate::{state::AppState, view::Reading};

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(
            "/articles",
            get(Blocking(list))
                .post(submit)
                .layer(DefaultBodyLimit::disable()),
        )
        .route("/articles/new", get(Blocking(new)))
        .route("/articles/{id}", get(Blocking(edit)).post(change_post))
        .route("/articles/{id}/delete", post(Blocking(delete)))
        .route("/articles/{id}/preview", get(Blocking(preview)))
        .route("/articles/{id}/{image}", get(Blocking(image)))
}

#[derive(Template)]
#[template(path = "drafts.html")]
struct List {
    shell: Shell,
    /// Each with the names that stand for the addresses in its text.
    drafts: Vec<(ArticleDraft, Names)>,
    now: u64,
    communities: Vec<(Peer, String)>,
}

impl List {
    /// A community's name in place of its ID, or else the audience as it is.
    fn audience_name<'a>(&'a self, audience: &'a str) -> &'a str {
        let mut all = self.communities.iter();
        let found = all.find(|(id, _)| Some(*id) == of_audience(audience));
        found.map_or(audience, |(_, name)| name)
    }

    /// Live updates would replace their forms.
    fn has_posts(&self) -> bool {
        self.drafts.iter().any(|(draft, _)| draft.post.is_some())
    }
}

#[derive(Template)]
#[template(path = "editor.html")]
struct Editor {
    shell: Shell,
    draft: Option<ArticleDraft>,
    content: Content,
    cover: String,
    error: Option<String>,
}

#[derive(Template)]
#[template(path = "draft_preview.html")]
struct Preview {
    shell: Shell,
    id: ItemId,
    article: Reading,
}

fn shell(request: &PageRequest, title: &str) -> Result<Shell, PageError> {
    request.shell(
        &request.view(&request.snapshot()?)?,
        "own",
        request.words.t(title),
    )
}

fn list(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut drafts = Vec::new();
    for mut draft in snapshot.drafts()? {
        let mut names = Names::new();
        if draft.post.is_some() {
            (draft.content.text, names) = mentions::with_names(&view, &draft.content.text)?;
        }
        drafts.push((draft, names));
    }
    html(&List {
        shell: request.shell(&view, "own", request.words.t("articles"))?,
        drafts,
        communities: snapshot.community_names()?,
        now: request.node().now(),
    })
}

/// The URL of a draft's cover; empty if it has none.
fn cover_url(request: &PageRequest, draft: &ArticleDraft) -> String {
    let name = &draft.content.fields.cover;
    match name.strip_prefix("media/") {
        Some(path) => format!("/media/{}/{path}", request.own()),
        None if name.is_empty() => String::new(),
        None => format!("/articles/{}/{name}", draft.id),
    }
}

fn editor(request: &PageRequest, draft: Option<ArticleDraft>, error: Option<String>) -> PageResult {
    let (mut content, cover) = draft
        .as_ref()
        .map(|draft| (draft.content.clone(), cover_url(request, draft)))
        .unwrap_or_default();
    if draft.is_none() {
        content.language = request.post_language()?.unwrap_or_default();
    }
    html(&Editor {
        shell: shell(request, "article-new")?,
        draft,
        content,
        cover,
        error,
    })
}

fn new(request: &PageRequest) -> PageResult {
    editor(request, None, None)
}

fn edit(request: &PageRequest, Path(id): Path<ItemId>) -> PageResult {
    let draft = request.snapshot()?.draft(id)?;
    match draft.post {
        Some(_) => Ok(go("/articles")),
        None => editor(request, Some(draft), None),
    }
}

/// Saves the text and the time of a scheduled post, or publishes it now.
async fn change_post(request: PageRequest, Path(id): Path<ItemId>, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    let publishes = form.as_ref().is_ok_and(|form| form.text("do") == "publish");
    request
        .ask(publishes.then_some(Intent::Draft(id)))
        .await
        .answer(move |request| {
            let form = form?;
            let mut draft = request.snapshot()?.draft(id)?;
            draft.content.text = mentions::with_addresses(&content(&form).text, form.fields());
            request
                .node()
                .articles()
                .save_draft(Some(id), None, draft.content)?;
            if publishes {
                return Ok(go(&publish(request, id)?));
            }
            if form.given("at").is_some() {
                request
                    .node()
                    .articles()
                    .schedule_draft(id, Some(form.time()?))?;
            }
            Ok(go("/articles"))
        })
        .await
}

/// Publishes a draft, and returns the page to go to.
fn publish(request: &PageRequest, id: ItemId) -> Result<String, PageError> {
    let sent = request.node().articles().publish_draft(id)?;
    Ok(next_page(sent, |posted| {
        format!("/at/{}/{}", posted.account, posted.id)
    }))
}

fn delete(request: &PageRequest, Path(id): Path<ItemId>) -> PageResult {
    Ok(request
        .node()
        .articles()
        .delete_draft(id)
        .map(|()| go("/articles"))?)
}

fn image(request: &PageRequest, Path((id, name)): Path<(ItemId, String)>) -> PageResult {
    let bytes = request.snapshot()?.draft_image(id, &name)?;
    let mime = ourspace_media::sniff(&bytes)
        .map_err(PageError::failed)?
        .mime;
    Ok(([(CONTENT_TYPE, mime)], bytes).into_response())
}

/// The names of new images are relative URLs here.
fn preview(request: &PageRequest, Path(id): Path<ItemId>) -> PageResult {
    let shell = shell(request, "write-preview")?;
    let snapshot = request.snapshot()?;
    let mut draft = snapshot.draft(id)?;
    if draft.content.title.trim().is_empty() {
        draft.content.title = request.words.t("article-untitled");
    }
    let item = snapshot.preview_draft(&draft.content)?;
    let mut article = request
        .view(&snapshot)?
        .reading(request.own(), &item)?
        .ok_or_else(PageError::absent)?;
    article.part.media.clear();
    if let Some(cover) = &mut article.cover {
        cover.url = cover_url(request, &draft);
    }
    html(&Preview { shell, id, article })
}

fn content(form: &Form) -> Content {
    let mut content = Content::default();
    let text = |name| form.text(name).replace("\r\n", "\n");
    (content.title, content.text, content.language) =
        (text("title"), text("text"), text("language"));
    (content.fields.slug, content.fields.summary) = (text("slug"), text("summary"));
    if form.text("do") != "uncover" {
        (content.fields.cover, content.cover_alt) = (text("cover"), text("cover-alt"));
    }
    content.tags = form
        .text("tags")
        .replace(" #", ",")
        .split([',', '،'])
        .map(|tag| tag.trim().to_owned())
        .filter(|tag| !tag.is_empty())
        .collect();
    content.replies = form.text("replies").parse().unwrap_or_default();
    content
}

/// Saves the draft before anything else, so that no failure loses it.
async fn submit(request: PageRequest, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    request
        .answer(move |request| {
            let form = form?;
            let id = form.text("draft").parse().ok();
            let seen = form.text("revision").parse().ok();
            let mut draft = save(request, &form, id, seen, content(&form))?;
            let mut images = String::new();
            let result = add_images(request, &form, &mut draft, &mut images)
                .and_then(|()| act(request, &form, draft.id));
            let result = result.map_err(|error| error.said(request.words));
            if request.swaps {
                let state = json!({
                "id": draft.id,
                "revision": draft.revision,
                "cover": draft.content.fields.cover,
                "coverUrl": cover_url(request, &draft),
                "images": images,
                "next": result.as_ref().ok(),
                "error": result.as_ref().err().map(|(_, text)| text),
                });
                return Ok(
                    ([(CONTENT_TYPE, "application/json")], state.to_string()).into_response()
                );
            }
            match result {
                Ok(next) => Ok(go(
                    &next.unwrap_or_else(|| format!("/articles/{}", draft.id))
                )),
                Err((status, error)) => {
                    Ok((status, editor(request, Some(draft), Some(error))?).into_response())
                }
            }
        })
        .await
}

/// Only the Save button changes what is scheduled.
fn save(
    request: &PageRequest,
    form: &Form,
    id: Option<ItemId>,
    seen: Option<u64>,
    content: Content,
) -> Result<ArticleDraft, PageError> {
    let articles = request.node().articles();
    Ok(match form.text("do") {
        "save" => articles.save_draft(id, seen, content)?,
        _ => articles.autosave_draft(id, seen, content)?,
    })
}

/// Stores the form's images, and writes their `markdown`. A script inserts that at the caret.
fn add_images(
    request: &PageRequest,
    form: &Form,
    draft: &mut ArticleDraft,
    markdown: &mut String,
) -> Result<(), PageError> {
    let node = request.node();
    let mut content = draft.content.clone();
    if let Some(file) = &form.banner {
        content.fields.cover = node.articles().add_draft_image(draft.id, file)?;
    }
    for (file, _) in &form.files {
        markdown.extend([
            "\n\n![](",
            &node.articles().add_draft_image(draft.id, file)?,
            ")",
        ]);
    }
    if !request.swaps {
        content.text.push_str(markdown);
    }
    if content != draft.content {
        *draft = save(request, form, Some(draft.id), Some(draft.revision), content)?;
    }
    Ok(())
}

/// Does what the pressed button says, and returns the page to go to.
fn act(request: &PageRequest, form: &Form, id: ItemId) -> Result<Option<String>, PageError> {
    let at = match form.text("do") {
        "publish" if form.given("at").is_none() => return publish(request, id).map(Some),
        "preview" => return Ok(Some(format!("/articles/{id}/preview"))),
        "publish" | "schedule" => Some(form.time()?),
        "unschedule" => None,
        _ => return Ok(None),
    };
    request.node().articles().schedule_draft(id, at)?;
    Ok(Some("/articles".to_owned()))
}

/// Converts the HTML in the request body to Markdown.
pub(super) async fn paste(request: PageRequest, html: String) -> Response {
    request
        .answer(move |_| {
            Ok(ourspace_node::publishing::import::pasted_markdown(&html).into_response())
        })
        .await
}
