//! The app's embedded styles, scripts and images. Their URL prefix changes with their content, so
//! browsers can cache them forever.

use std::{io::Write as _, sync::LazyLock};

use axum::{
    extract::Path,
    http::{
        HeaderMap, StatusCode,
        header::{ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE},
    },
    response::{IntoResponse as _, Response},
};
use flate2::{Compression, write::GzEncoder};
use ourspace_protocol::hash::sha256;
use serde_json::json;

#[cfg(not(target_family = "wasm"))]
const CSS: &str = "text/css; charset=utf-8";
const JS: &str = "text/javascript; charset=utf-8";
#[cfg(not(target_family = "wasm"))]
const SVG: &str = "image/svg+xml";

/// The browser app's service worker serves the assets, from a file of its bundle.
#[cfg(target_family = "wasm")]
static FILES: &[(&str, &str, &[u8])] = &[];

/// Name, media type and content of each asset.
#[cfg(not(target_family = "wasm"))]
static FILES: &[(&str, &str, &[u8])] = &[
    ("notify.js", JS, include_bytes!("../assets/notify.js")),
    (
        "field-error.js",
        JS,
        include_bytes!("../assets/field-error.js"),
    ),
    ("stored.js", JS, include_bytes!("../assets/stored.js")),
    ("unsent.js", JS, include_bytes!("../assets/unsent.js")),
    ("enter.js", JS, include_bytes!("../assets/enter.js")),
    ("forms.js", JS, include_bytes!("../assets/forms.js")),
    (
        "local-time.js",
        JS,
        include_bytes!("../assets/local-time.js"),
    ),
    ("page.js", JS, include_bytes!("../assets/page.js")),
    (
        "navigation.js",
        JS,
        include_bytes!("../assets/navigation.js"),
    ),
    (
        "optimistic.js",
        JS,
        include_bytes!("../assets/optimistic.js"),
    ),
    ("event.js", JS, include_bytes!("../assets/event.js")),
    ("invite.js", JS, include_bytes!("../assets/invite.js")),
    ("inbox.js", JS, include_bytes!("../assets/inbox.js")),
    ("mentions.js", JS, include_bytes!("../assets/mentions.js")),
    (
        "voice-note.js",
        JS,
        include_bytes!("../assets/voice-note.js"),
    ),
    ("pending.js", JS, include_bytes!("../assets/pending.js")),
    (
        "editor-blocks.js",
        JS,
        include_bytes!("../assets/editor-blocks.js"),
    ),
    (
        "alert-names.js",
        JS,
        include_bytes!("../assets/alert-names.js"),
    ),
    ("install.js", JS, include_bytes!("../assets/install.js")),
    (
        "phrase-file.js",
        JS,
        include_bytes!("../assets/phrase-file.js"),
    ),
    (
        "editor-marks.js",
        JS,
        include_bytes!("../assets/editor-marks.js"),
    ),
    ("crop.js", JS, include_bytes!("../assets/crop.js")),
    ("push.js", JS, include_bytes!("../assets/push.js")),
    ("input.js", JS, include_bytes!("../assets/input.js")),
    ("dates.js", JS, include_bytes!("../assets/dates.js")),
    ("paste.js", JS, include_bytes!("../assets/paste.js")),
    ("picker.js", JS, include_bytes!("../assets/picker.js")),
    ("editor.js", JS, include_bytes!("../assets/editor.js")),
    ("emoji.js", JS, include_bytes!("../assets/emoji.js")),
    (
        "articles.css",
        CSS,
        include_bytes!("../assets/articles.css"),
    ),
    ("pairing.js", JS, include_bytes!("../assets/pairing.js")),
    ("app.css", CSS, include_bytes!("../assets/app.css")),
    ("app.js", JS, include_bytes!("../assets/app.js")),
    ("live.js", JS, include_bytes!("../assets/live.js")),
    ("write.js", JS, include_bytes!("../assets/write.js")),
    (
        "conversation.js",
        JS,
        include_bytes!("../assets/conversation.js"),
    ),
    ("copies.js", JS, include_bytes!("../assets/copies.js")),
    ("markdown.js", JS, include_bytes!("../assets/markdown.js")),
    ("password.js", JS, include_bytes!("../assets/password.js")),
    ("photo.js", JS, include_bytes!("../assets/photo.js")),
    ("edit.js", JS, include_bytes!("../assets/edit.js")),
    ("scan.js", JS, include_bytes!("../assets/scan.js")),
    ("wallet.js", JS, include_bytes!("../assets/wallet.js")),
    ("contacts.js", JS, include_bytes!("../assets/contacts.js")),
    ("chat.css", CSS, include_bytes!("../assets/chat.css")),
    (
        "message-menu.js",
        JS,
        include_bytes!("../assets/message-menu.js"),
    ),
    ("voice.js", JS, include_bytes!("../assets/voice.js")),
    ("messages.js", JS, include_bytes!("../assets/messages.js")),
    ("ring.js", JS, include_bytes!("../assets/ring.js")),
    (
        "ring-shell.js",
        JS,
        include_bytes!("../assets/ring-shell.js"),
    ),
    (
        "call-devices.js",
        JS,
        include_bytes!("../assets/call-devices.js"),
    ),
    (
        "call-webrtc.js",
        JS,
        include_bytes!("../assets/call-webrtc.js"),
    ),
    ("ring-tone.js", JS, include_bytes!("../assets/ring-tone.js")),
    ("call.js", JS, include_bytes!("../assets/call.js")),
    (
        "call-media.js",
        JS,
        include_bytes!("../assets/call-media.js"),
    ),
    (
        "call-audio.js",
        JS,
        include_bytes!("../assets/call-audio.js"),
    ),
    ("pay.js", JS, include_bytes!("../assets/pay.js")),
    (
        "reader/ethereum.js",
        JS,
        include_bytes!("../assets/reader/ethereum.js"),
    ),
    ("icons.svg", SVG, include_bytes!("../assets/icons.svg")),
    (
        "icon-192.png",
        "image/png",
        include_bytes!("../assets/icon-192.png"),
    ),
    (
        "icon-512.png",
        "image/png",
        include_bytes!("../assets/icon-512.png"),
    ),
    ("mark.svg", SVG, include_bytes!("../assets/mark.svg")),
];

static VERSION: LazyLock<String> = LazyLock::new(|| {
    let all: Vec<u8> = FILES.iter().flat_map(|(.., bytes)| sha256(bytes)).collect();
    let digest = sha256(&all);
    let start = digest.iter().take(6);
    start.map(|byte| format!("{byte:02x}")).collect()
});

/// The versioned URL prefix.
pub(crate) fn folder() -> String {
    format!("/assets/{}", *VERSION)
}

/// All assets, gzipped once (RFC 1952).
static PACKED: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
    let pack = |(_, kind, bytes): &(&str, &str, &[u8])| {
        let mut packed = GzEncoder::new(Vec::new(), Compression::best());
        // Strip comment lines and indentation from scripts, a quarter of their size. This is safe
        // because they have no multi-line strings.
        let is_said = |line: &&[u8]| *kind == JS && line.trim_ascii_start().starts_with(b"//");
        let lines = bytes.split_inclusive(|byte| *byte == b'\n');
        for line in lines.filter(|line| !is_said(line)) {
            // Writing to a `Vec` cannot fail.
            let line = if *kind == JS {
                line.trim_ascii_start()
            } else {
                line
            };
            drop(packed.write_all(line));
        }
        packed.finish().unwrap_or_default()
    };
    FILES.iter().map(pack).collect()
});

/// Serves an asset.
pub(crate) async fn asset(
    Path((version, name)): Path<(String, String)>,
    headers: HeaderMap,
) -> Response {
    let mut all = FILES.iter().zip(0_usize..);
    let found = all.find(|((own, ..), _)| *own == name);
    let Some(((_, kind, bytes), index)) = found.filter(|_| version == *VERSION) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let keep = "public, max-age=31536000, immutable";
    let said = [(CONTENT_TYPE, *kind), (CACHE_CONTROL, keep)];
    let accepted = headers.get(ACCEPT_ENCODING);
    let accepted = accepted.and_then(|value| value.to_str().ok());
    match accepted.is_some_and(|accepted| accepted.contains("gzip")) {
        true => (said, [(CONTENT_ENCODING, "gzip")], PACKED[index].as_slice()).into_response(),
        false => (said, *bytes).into_response(),
    }
}

/// Serves the service worker, whose URL must outlast this version.
pub(crate) async fn push_worker() -> Response {
    (
        [(CONTENT_TYPE, JS)],
        include_str!("../assets/push-worker.js"),
    )
        .into_response()
}

/// Serves the web app manifest, for installation on a phone or desktop.
pub(crate) async fn manifest() -> Response {
    let icon = |name, sizes, purpose| json!({ "src": format!("{}/{name}", folder()), "sizes": sizes, "purpose": purpose });
    let text = json!({
        "name": "OurSpace",
        "short_name": "OurSpace",
        "start_url": "/",
        "display": "standalone",
        "background_color": "#f5f3ee",
        "theme_color": "#14594f",
        "icons": [
            icon("mark.svg", "any", "any"),
            icon("icon-192.png", "192x192", "any"),
            icon("icon-512.png", "512x512", "any maskable"),
        ],
    })
    .to_string();
    ([(CONTENT_TYPE, "application/manifest+json")], text).into_response()
}
