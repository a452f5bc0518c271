//! Tests the API with independent clients: schemathesis, which generates calls from the API
//! description, a tus client, and this repository's example app.
//!
//! `cargo xtask test` installs them under `OURSPACE_PEERS`.

use std::{
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use crate::served;
use crate::served::{Guest, Program, Server};
use crate::support::Shell;

fn python() -> PathBuf {
    let peers = PathBuf::from(std::env::var_os("OURSPACE_PEERS").unwrap());
    peers.join("venv-api/bin/python")
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Runs a command to completion and returns its standard output.
fn run(command: &mut Command) -> String {
    let done = command.stdin(Stdio::null()).output().unwrap();
    let output = String::from_utf8_lossy(&done.stdout).into_owned();
    let wrong = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{output}{wrong}");
    output
}

struct Api {
    _shell: Shell,
    _server: Server,
    guest: Guest,
}

impl Api {
    fn new() -> Self {
        let shell = Shell::new();
        shell.run(&["post", "A first post"]).ok();
        let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
        let guest = Guest::enter(&server.app);
        Self {
            _shell: shell,
            _server: server,
            guest,
        }
    }

    fn program(&self) -> Program<'_> {
        Program::new(
            &self.guest,
            &[("name", "test"), ("writes", "1"), ("address_book", "1")],
        )
    }
}

#[test]
fn example_script_posts_and_prints_timeline() {
    let api = Api::new();
    let program = api.program();
    let picture = Path::new(env!("CARGO_MANIFEST_DIR")).join("demo/lake.jpg");
    let example = || {
        let mut command = Command::new("python3");
        command
            .arg(root().join("examples/timeline.py"))
            .env("OURSPACE_URL", format!("http://{}", program.host))
            .env("OURSPACE_TOKEN", &program.token);
        command
    };
    let picture = picture.to_str().unwrap();
    let output = run(example().args(["Good morning", "--picture", picture, "--alt", "A lake"]));
    let lines: Vec<&str> = output.lines().collect();
    assert!(lines[0].ends_with("A first post"), "{output}");
    assert!(lines[1].ends_with("Good morning"), "{output}");
    assert!(lines[2].trim().ends_with("] A lake"), "{output}");
    let wrong = example().env("OURSPACE_TOKEN", "x").output().unwrap();
    let why = String::from_utf8_lossy(&wrong.stderr);
    assert!(!wrong.status.success() && why.contains("token"), "{why}");
}

mod slow {
    use super::*;

    #[test]
    fn api_conforms_to_openapi_spec() {
        let api = Api::new();
        let program = api.program();
        let scratch = tempfile::tempdir().unwrap();
        let mut command = Command::new(python());
        command
            .current_dir(scratch.path())
            .args(["-m", "schemathesis.cli", "run"])
            .arg(format!("http://{}/api/v1/openapi.json", program.host))
            .arg("--header")
            .arg(format!("Authorization: Bearer {}", program.token))
            .args([
                "--max-examples",
                "5",
                "--seed",
                "1",
                "--generation-database",
                "none",
            ])
            // Schema-valid input can still be rejected, such as an empty post or a mistyped address. It
            // cannot generate the media type of upload chunks; the tus client covers those.
            .args(["--exclude-checks", "positive_data_acceptance"])
            .args(["--exclude-path", "/uploads/{id}"])
            .args(["--no-color", "--request-timeout", "30"]);
        run(&mut command);
    }

    #[test]
    fn tus_client_resumes_large_upload() {
        let api = Api::new();
        let program = api.program();
        let scratch = tempfile::tempdir().unwrap();
        let sound = served::sound();
        std::fs::write(scratch.path().join("tone.wav"), &sound).unwrap();
        let script = "import sys\n\
        from tusclient.client import TusClient\n\
        url, token = sys.argv[1:]\n\
        client = TusClient(url, headers={'Authorization': 'Bearer ' + token})\n\
        first = client.uploader('tone.wav', chunk_size=100_000)\n\
        first.upload_chunk()\n\
        rest = client.uploader('tone.wav', chunk_size=300_000, url=first.url)\n\
        assert rest.offset == 100_000, rest.offset\n\
        rest.upload()\n\
        print(rest.url.rsplit('/', 1)[1])\n";
        let mut command = Command::new(python());
        command
            .current_dir(scratch.path())
            .args(["-c", script])
            .arg(format!("http://{}/api/v1/uploads", program.host))
            .arg(&program.token);
        let id = run(&mut command);
        let draft = serde_json::json!({ "files": [{ "upload": id.trim(), "alt": "A tone" }] });
        let posted = program.json("POST /api/v1/items", "", &draft.to_string());
        let file = &posted["attachments"][0];
        assert_eq!(file["alt"], "A tone", "{posted}");
        assert_eq!(file["mime_type"], "audio/wav");
        // Publishing consumed the upload.
        let again = program.call("POST /api/v1/items", "", &draft.to_string());
        assert_eq!(again.status, 404);
    }
}
