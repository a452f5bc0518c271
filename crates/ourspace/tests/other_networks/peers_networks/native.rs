//! Mastodon's limits, filters and markup, on a mock of its API.

use std::fs::File;

use image::{Frame, RgbaImage, codecs::gif::GifEncoder};
use serde_json::{Value, json};

use super::{
    hostile::{connected, respond, status},
    server::{Server, is_sent, refresh, shown, with},
};
use crate::{
    chain::{list, text},
    import::cli_content::has_all,
    nodes::until,
    schema,
    served::{Guest, Program},
};

pub(super) fn animation(server: &Server) -> String {
    let path = server.path("a.gif");
    let frames =
        [0, 255].map(|red| Frame::new(RgbaImage::from_pixel(32, 32, [red, 0, 0, 255].into())));
    GifEncoder::new(File::create(&path).unwrap())
        .encode_frames(frames)
        .unwrap();
    path
}

#[test]
fn a_copy_is_previewed_fits_the_server_and_says_what_differs() {
    with("mock", |server| {
        respond(
            server,
            json!({"instance": {"body": {"max_toot_chars": 5000}}, "v2/media": {"body": {"id": "1", "url": "x"}}}),
        );
        let ada = server.ada();
        let words = format!(
            "| Oak | Ash |\n|---|---|\n| 1 | 2 |\n\n{}",
            "word ".repeat(240)
        );
        let post = [
            &words,
            "--also",
            "mastodon",
            "--replies",
            "nobody",
            "--media",
            &animation(server),
            "--alt",
            &"a".repeat(1800),
        ];
        let copies = ada
            .shell
            .json(&[&["post", "--preview"], &post[..]].concat());
        schema::holds("post-preview", &copies);
        assert_eq!(list(&copies[0]["posts"]).len(), 1);
        let app = Guest::enter(&ada.app);
        has_all(
            &app.upload(
                "/write/copies",
                &[("text", words.as_bytes()), ("also-mastodon", b"1")],
            )
            .text(),
            &["Oak | Ash\n1 | 2"],
        );
        let script = Program::new(&app, &[("name", "script"), ("writes", "1")]);
        has_all(
            &script
                .call(
                    "POST /api/v1/connections-preview",
                    "",
                    &json!({"text": words, "also": ["mastodon"]}).to_string(),
                )
                .text(),
            &["Oak | Ash"],
        );
        assert!(shown(&ada, "").is_empty());
        ada.post(&post);
        until("the outbox", || is_sent(&ada));
        has_all(
            text(&server.call("sent", ())),
            &[
                &copies[0]["posts"][0]["text"].to_string(),
                "image/gif\r\n\r\nGIF89a",
            ],
        );
        has_all(
            ada.shell.run(&["connections"]).ok(),
            &["alt text is cut at 1500", "no reply limits"],
        );
    });
}

#[test]
fn filters_apply_in_their_context_and_quotes_and_emoji_are_shown() {
    with("mock", |server| {
        let ada = connected(server);
        let filtered = |action: &str, context: &str| {
            let mut post = status(
                &format!("{action}-{context}"),
                &format!("{action} in {context}"),
            );
            post["filtered"] = json!([{"filter": {"title": "Politics", "filter_action": action, "context": [context]}}]);
            post
        };
        let mut quote = status(
            "1",
            "<p class=\"quote-inline\">RE: <a href='https://a.example/'>it</a></p><p>So :blob_cat:</p>",
        );
        quote["quote"] = json!({"quoted_status": status("2", "Quoted")});
        quote["emojis"] = json!([{"shortcode": "blob_cat", "url": "http://localhost:8001/a.png"}]);
        quote["account"] = json!({"acct": "cy", "url": "http://localhost:8001/@cy", "display_name": "Cy :blob_cat:", "emojis": quote["emojis"]});
        let filters = [
            filtered("hide", "home"),
            filtered("hide", "public"),
            filtered("warn", "home"),
            filtered("warn", "public"),
        ];
        for home in [
            json!([status("hide-home", "hide in home"), quote]),
            json!(filters),
        ] {
            respond(server, json!({"home": {"body": home}}));
            refresh(&ada);
        }
        let warnings: Value = shown(&ada, " in ")
            .iter()
            .map(|post| (text(&post["content_text"]), post["warning"].clone()))
            .collect();
        assert_eq!(
            warnings,
            json!({"hide in public": null, "warn in home": "Filtered: Politics", "warn in public": null})
        );
        let page = Guest::enter(&ada.app).page("/");
        has_all(
            &page,
            &[
                "So <img class=\"custom-emoji\" src=\"/media/",
                ">Cy<",
                "Quoted",
            ],
        );
        assert!(!page.contains("RE:"));
    });
}
