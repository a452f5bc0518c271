//! Reading and changing the user's own data through the HTTP API.

use crate::schema;
use crate::served::{Guest, Program, Server};
use crate::support::Shell;
use data_encoding::BASE64;
use serde_json::{Value, json};

fn picture() -> Vec<u8> {
    let mut bytes = std::io::Cursor::new(Vec::new());
    let pixels = image::RgbImage::from_fn(64, 48, |x, y| image::Rgb([x as u8 * 4, y as u8, 9]));
    let written = pixels.write_to(&mut bytes, image::ImageFormat::Png);
    written.unwrap();
    bytes.into_inner()
}

/// Makes a call and expects 204 No Content.
fn done(program: &Program<'_>, line: &str, body: &Value) {
    let reply = program.call(line, "", &body.to_string());
    assert_eq!(reply.status, 204, "{line}: {}", reply.text());
}

#[test]
fn api_supports_the_same_actions_as_the_app() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let program = Program::new(&guest, &[("name", "w"), ("writes", "1")]);
    let get = |path: &str| program.json(&format!("GET /api/v1{path}"), "", "");
    let own = server.account.as_str();

    // Profile: omitted fields are kept, and null fields are cleared.
    let data = BASE64.encode(&picture());
    let coin =
        json!([{ "kind": "bitcoin", "address": "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4" }]);
    let face = json!({ "data": data, "alt": "Ada" });
    let new = json!({ "display_name": "Ada", "bio": "Numbers", "avatar": face, "payments": coin });
    let changed = program.json("PATCH /api/v1/profile", "", &new.to_string());
    schema::holds("profile", &changed);
    assert_eq!(changed["display_name"], "Ada");
    let tag = program.call("GET /api/v1/me", "", "").ok().headers["etag"].clone();
    let less = r#"{"bio": null, "payments": null}"#;
    let late = program.call("PATCH /api/v1/profile", "If-Match: \"0\"\r\n", less);
    assert_eq!(late.status, 412);
    let changed = program.json(
        "PATCH /api/v1/profile",
        &format!("If-Match: {tag}\r\n"),
        less,
    );
    assert!(!changed.to_string().contains("bc1q"), "{changed}");
    assert_eq!(changed["display_name"], "Ada");
    assert!(changed["bio"].as_str().unwrap_or_default().is_empty());
    assert!(changed["avatar"].is_object(), "{changed}");
    assert_eq!(get("/me"), changed);
    let wrong = program.call("PATCH /api/v1/profile", "", r#"{"avatar": {}}"#);
    assert_eq!(wrong.status, 400);

    // Bookmarks.
    let id = shell.json(&["post", "to be found again"])["id"].clone();
    let at = format!("/api/v1/bookmarks/{own}/{}", id.as_str().unwrap());
    done(&program, &format!("PUT {at}"), &json!({}));
    assert_eq!(get("/bookmarks")["items"][0]["id"], id);
    assert!(guest.page("/bookmarks").contains("to be found again"));
    done(&program, &format!("DELETE {at}"), &json!({}));
    assert_eq!(get("/bookmarks"), json!({ "items": [] }));

    // Mutes.
    let silence = json!({ "kind": "word", "what": "found", "until": "2999-01-01T00:00:00.000Z" });
    done(&program, "POST /api/v1/muted", &silence);
    assert_eq!(get("/muted"), json!({ "muted": [silence] }));
    assert!(guest.page("/settings?tab=preferences").contains("found"));
    done(&program, "POST /api/v1/muted/end", &silence);
    assert!(!guest.page("/settings?tab=preferences").contains("found"));
    let nobody = json!({ "kind": "account", "what": "somebody" }).to_string();
    assert_eq!(program.call("POST /api/v1/muted", "", &nobody).status, 400);

    // Lists.
    let list = json!({ "name": "Friends", "accounts": [own] });
    done(&program, "PUT /api/v1/lists", &list);
    assert_eq!(get("/lists"), json!({ "lists": [list] }));
    let long = json!({ "name": "x".repeat(41), "accounts": [own] }).to_string();
    assert_eq!(program.call("PUT /api/v1/lists", "", &long).status, 422);
    done(
        &program,
        "PUT /api/v1/lists",
        &json!({ "name": "Friends", "accounts": [] }),
    );
    assert_eq!(get("/lists"), json!({ "lists": [] }));

    let devices = get("/devices");
    schema::holds("device-list", &devices);
    assert_eq!(devices[0]["this"], true);
}
