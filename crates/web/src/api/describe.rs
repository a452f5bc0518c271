//! The API reference, as OpenAPI 3.1 and as an HTML page.

use askama::Template;
use axum::{
    http::header::CONTENT_TYPE,
    response::{Html, IntoResponse as _, Response},
};
use serde_json::{Map, Value, json};

use super::{FILE, ROOT, Route, message_files, operations, routes, schemas::api_schemas, uploads};
use crate::assets;

pub(super) async fn openapi() -> Response {
    let kind = [(CONTENT_TYPE, "application/json")];
    (kind, document().to_string()).into_response()
}

#[derive(Template)]
#[template(path = "api.html")]
struct Page {
    assets: String,
}

impl Page {
    fn routes() -> Vec<&'static Route> {
        routes().collect()
    }
}

pub(super) async fn page() -> Response {
    let assets = assets::folder();
    let page = Page { assets };
    Html(page.render().unwrap_or_default()).into_response()
}

fn document() -> Value {
    let mut paths = Map::new();
    let schemas = api_schemas().generate("#/components/schemas/");
    for route in routes() {
        let path = paths.entry(route.path).or_insert_with(|| json!({}));
        path[route.method.to_lowercase()] = operation(route, &schemas);
    }
    paths.insert("/events".to_owned(), events());
    paths.insert(FILE.to_owned(), file());
    #[cfg(not(target_os = "wasi"))]
    paths.insert(
        super::call::SOCKET.to_owned(),
        super::call::described(&problem()),
    );
    let uploads = uploads::described(&problem()).into_iter();
    let uploads = uploads.chain(message_files::described(&problem(), &content("message")));
    paths.extend(uploads.map(|(path, what)| (path.to_owned(), what)));
    for (path, methods) in &mut paths {
        for (method, operation) in methods
            .as_object_mut()
            .into_iter()
            .flatten()
            .filter(|(_, value)| value.is_object())
        {
            operation["operationId"] = operations::id(method, path).into();
            operation["tags"] = json!([operations::tag(path).0]);
        }
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "OurSpace",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "The local API of an OurSpace node, for programs on the same \
                computer. Create an API token in Settings and send it as `Authorization: Bearer \
                …`.",
        },
        "servers": [{ "url": ROOT }],
        "security": [{ "token": [] }],
        "tags": operations::TAGS.map(|(name, ..)| json!({ "name": name })),
        "paths": paths,
        "components": {
            "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } },
            "schemas": schemas,
        },
    })
}

fn operation(route: &Route, schemas: &Map<String, Value>) -> Value {
    let named = route.path.split('{').skip(1);
    let named = named.filter_map(|rest| rest.split('}').next());
    let named = named.map(|name| {
        json!({
            "name": name, "in": "path", "required": true,
            "schema": { "$ref": format!("#/components/schemas/{name}") },
        })
    });
    let requested = route.query.iter().map(|(name, what)| {
        let schema = match *name {
            "limit" => json!({ "type": "integer", "minimum": 1, "maximum": 100 }),
            "from" => json!({ "type": "integer", "format": "int64" }),
            _ => json!({ "type": "string" }),
        };
        json!({ "name": name, "in": "query", "description": what, "schema": schema })
    });
    let heeded = route.heeds.iter().map(|(name, what)| {
        json!({ "name": name, "in": "header", "description": what, "schema": { "type": "string" } })
    });
    let parameters: Vec<Value> = named.chain(requested).chain(heeded).collect();
    let (status, answer) = match (route.gives, route.method) {
        (None, _) => ("204", json!({ "description": "Success, no content." })),
        (Some(schema), "POST") => ("201", content(schema)),
        (Some(schema), _) => ("200", content(schema)),
    };
    let mut responses = json!({ status: answer, "4XX": problem(), "5XX": problem() });
    if status == "201" {
        // A retry with the same idempotency key.
        responses["200"] = responses["201"].clone();
    }
    if route.may_wait {
        responses["202"] = content("held-item");
        responses["202"]["description"] =
            json!("It is stored, and goes by itself once a source has answered.");
    }
    if status == "200" {
        responses["304"] = json!({ "description": "Not modified." });
    }
    let mut operation = json!({
        "summary": route.what,
        "parameters": parameters,
        "responses": responses,
    });
    if let Some(schema) = route.takes {
        let is_required = schemas
            .get(schema)
            .is_some_and(|body| body["required"][0].is_string());
        operation["requestBody"] =
            json!({ "content": content(schema)["content"], "required": is_required });
    }
    operation
}

fn content(schema: &str) -> Value {
    let schema = format!("#/components/schemas/{schema}");
    json!({
        "description": "Success.",
        "content": { "application/json": { "schema": { "$ref": schema } } },
    })
}

fn problem() -> Value {
    json!({
        "description": "Error details (RFC 9457).",
        "content": { "application/problem+json": {
            "schema": { "$ref": "#/components/schemas/problem" },
        } },
    })
}

fn events() -> Value {
    json!({ "get": {
        "summary": "Stream live events: `feed` when an account's posts change, `alerts` when an \
            account's notifications change. The data is the account address, or `*` after many \
            changes. With access to messages, `messages` when a conversation, a contact or presence changes.",
        "responses": { "200": {
            "description": "Server-sent events.",
            // OpenAPI 3.1 tools apply this either to the whole body or to each parsed event.
            "content": { "text/event-stream": { "schema": {
                "type": ["string", "object"],
                "properties": { "event": { "enum": ["feed", "alerts", "messages"] }, "data": { "type": "string" } },
            } } },
        }, "4XX": problem(), "5XX": problem() },
    } })
}

fn file() -> Value {
    let named = ["account", "year", "month", "name"].map(|name| {
        json!({ "name": name, "in": "path", "required": true, "schema": { "type": "string" } })
    });
    let bytes = json!({
        "description": "The file's content, streamed even while it is still downloading.",
        "content": { "application/octet-stream": { "schema": { "type": "string", "format": "binary" } }, "*/*": {} },
    });
    json!({ "get": {
        "summary": "Get an image, audio or video file. Items and profiles refer to it by the part of the path after the account.",
        "parameters": named,
        "responses": {
            "200": bytes,
            "206": { "description": "The bytes requested in the `Range` header." },
            "304": { "description": "Not modified." },
            "416": { "description": "Range not satisfiable." },
            "4XX": problem(),
            "5XX": problem(),
        },
    } })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_referenced_schema_and_route_is_documented() {
        let document = document();
        let text = document.to_string();
        let named = text.split("#/components/schemas/").skip(1);
        for name in named.filter_map(|rest| rest.split('"').next()) {
            let schema = &document["components"]["schemas"][name];
            assert!(schema.is_object(), "{name}");
        }
        assert_eq!(
            document["paths"].as_object().unwrap().len(),
            routes()
                .map(|route| route.path)
                .collect::<std::collections::BTreeSet<_>>()
                .len()
                + 7
        );
    }
}
