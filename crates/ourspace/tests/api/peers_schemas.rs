//! Validates command output against `spec/schemas` with Python's jsonschema, using real images,
//! audio and video from Pillow and FFmpeg.
//!
//! Needs jsonschema, Pillow and imageio-ffmpeg in a Python environment: `cargo xtask test` installs
//! them and sets `OURSPACE_PEERS`.

#![expect(clippy::expect_used, reason = "a test's helpers fail by panicking")]

use std::{
    fs,
    io::Write as _,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use crate::support::Shell;
use serde_json::{Value, json};

const OTHER: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";

/// A third-party feed to import.
const FEED: &str = r#"{"version": "https://jsonfeed.org/version/1.1", "title": "Old",
 "items": [{"id": "1", "url": "https://example.org/1", "content_text": "Imported",
            "date_published": "2015-01-02T03:04:05Z"}]}"#;

fn python() -> Command {
    let peers = std::env::var_os("OURSPACE_PEERS")
        .expect("OURSPACE_PEERS must name the folder with the peers; cargo xtask test sets it");
    Command::new(PathBuf::from(peers).join("venv/bin/python"))
}

/// Validates each output against its named schema and returns the errors.
fn faults(answers: &[(&str, Value)]) -> Value {
    let schemas = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec/schemas");
    let request = json!({ "schemas": schemas, "answers": answers });
    let mut child = python()
        .args(["-c", include_str!("../peers/schemas.py")])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut pipe = child.stdin.take().unwrap();
    pipe.write_all(request.to_string().as_bytes()).unwrap();
    drop(pipe);
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success());
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Generates images, audio and a video in `folder`.
fn media(folder: &Path) {
    let script = include_str!("../../../protocol/tests/peers/media.py");
    let made = python().args(["-c", script]).arg(folder).status().unwrap();
    assert!(made.success());
}

/// A test environment that records every command's output.
struct Recorder {
    shell: Shell,
    answers: Vec<(&'static str, Value)>,
}

impl Recorder {
    /// Runs `|`-separated arguments; the first names both the command and its schema.
    fn ask(&mut self, command: &str) -> Value {
        const NAMES: [&str; 9] = [
            "delete", "edit", "import", "post", "profile", "search", "show", "status", "timeline",
        ];
        let words: Vec<&str> = command.split('|').collect();
        let answer = self.shell.json(&words);
        let name = NAMES.into_iter().find(|name| *name == words[0]).unwrap();
        self.answers.push((name, answer.clone()));
        answer
    }

    /// Publishes a post and returns its ID.
    fn post(&mut self, rest: &str) -> String {
        let answer = self.ask(&format!("post|{rest}"));
        answer["id"].as_str().unwrap().to_owned()
    }
}

/// Attaches every media type to one post and checks the metadata that readers see.
fn post_media(recorder: &mut Recorder) {
    media(recorder.shell.folder());
    let id = recorder.post(
        "All kinds|--original|--media|picture-0.webp|--alt|Bands|--media|sound.mp3\
         |--media|sound.wav|--media|video.mp4|--date|2021-06-01",
    );
    let shown = recorder.ask(&format!("show|{id}"));
    let parts = shown[0]["attachments"].as_array().unwrap();
    let types: Vec<&str> = parts
        .iter()
        .map(|p| p["mime_type"].as_str().unwrap())
        .collect();
    assert_eq!(
        types,
        ["image/webp", "audio/mpeg", "audio/wav", "video/mp4"]
    );
    assert_eq!(
        (&parts[3]["width"], &parts[3]["height"]),
        (&json!(320), &json!(180))
    );
    for sound in &parts[1..] {
        assert_eq!(sound["duration_in_seconds"], 1, "{sound}");
    }
    let size = |file: &Value| file["size_in_bytes"].as_u64().unwrap();
    assert!(size(&parts[0]["original"]) > size(&parts[0]["variants"][0]));
}

fn ask_everything(recorder: &mut Recorder) {
    for command in ["timeline", "status", "profile"] {
        recorder.ask(command);
    }
    post_media(recorder);
    let first = recorder.post("--title|T|--tag|t|--warning|W|--lang|en|#x");
    let reply = recorder.post(&format!("--reply-to|{first}|Answer"));
    recorder.post(&format!("--reply-to|{reply}|Thread|--mention|{OTHER}"));
    recorder.post("--quote|https://example.org/|Words");
    recorder.post(&format!("--repost|{first}"));
    let like = recorder.post(&format!("--like|{first}|🎉"));
    recorder.ask(&format!("edit|{first}|New"));
    recorder.ask(&format!("edit|{first}|New"));
    recorder.ask(&format!("show|{first}|{like}"));
    recorder.ask("timeline");
    recorder.ask("search|new");
    let tox = "0".repeat(76);
    recorder.ask(&format!(
        "profile|--name|Ada|--avatar|avatar.webp|--banner|poster.webp|--link|A=https://a.org/\
         |--pay|monero=44AFFq5kSiGBoZ|--claim-name|ada.eth|--email|a@b.org|--lang|en\
         |--follow|https://example.org/feed.xml|--tox|{tox}"
    ));
    recorder.ask(&format!("delete|{reply}|{like}|--yes"));
    let feed = recorder.shell.folder().join("feed.json");
    fs::write(feed, FEED).unwrap();
    recorder.ask("import|feed.json");
    recorder.ask("status");
    let refused = recorder.shell.run(&["show", "zzzz", "--json"]);
    let error = serde_json::from_str(refused.refused(1)).unwrap();
    recorder.answers.push(("error", error));
}

#[test]
fn every_response_matches_its_schema() {
    let mut recorder = Recorder {
        shell: Shell::new(),
        answers: Vec::new(),
    };
    ask_everything(&mut recorder);
    let mut answers = recorder.answers;
    assert_eq!(faults(&answers), json!([]));

    // Check that the validator can fail.
    for (_, answer) in &mut answers {
        let object = match answer {
            Value::Array(items) => items.first_mut(),
            object => Some(object),
        };
        if let Some(object) = object {
            object["unheard_of"] = json!(1);
        }
    }
    let changed = answers.iter().filter(|(_, answer)| *answer != json!([]));
    assert_eq!(faults(&answers).as_array().unwrap().len(), changed.count());
}
