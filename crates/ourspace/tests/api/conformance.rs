//! What other programs rely on: the tus specification and record files.

use std::fs;

use crate::{
    nodes::Node,
    served::{Guest, Program},
    support::Shell,
};

#[test]
fn uploads_check_the_tus_version_and_accept_a_method_override() {
    let node = Node::new();
    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "test"), ("writes", "1")]);
    let create = |version: &str| {
        let headers = format!("Tus-Resumable: {version}\r\nUpload-Length: 100000\r\n");
        program.call("POST /api/v1/uploads", &headers, "")
    };
    let refused = create("0.2.2");
    assert_eq!(
        (refused.status, &*refused.headers["tus-version"]),
        (412, "1.0.0")
    );
    let post = format!("POST {}", create("1.0.0").headers["location"]);
    let call = |method: &str, body| {
        let headers = format!(
            "Tus-Resumable: 1.0.0\r\nX-HTTP-Method-Override: {method}\r\nUpload-Offset: 0\r\n\
             Content-Type: application/offset+octet-stream\r\n"
        );
        program.call(&post, &headers, body)
    };
    assert_eq!(call("PATCH", "RIFF").status, 204);
    assert_eq!(call("HEAD", "").headers["upload-offset"], "4");
    assert_eq!(call("DELETE", "").status, 204);
    assert_eq!(call("HEAD", "").status, 404);
}

#[test]
fn verify_accepts_the_json_copy_of_a_record() {
    let shell = Shell::new();
    shell.run(&["export", "site"]).ok();
    for name in ["record.cbor", "record.json"] {
        let from = shell.folder().join("site/.well-known/ourspace").join(name);
        fs::rename(from, shell.folder().join(name)).unwrap();
    }
    shell.run(&["verify", "site"]).refused(1);
    shell
        .run(&["verify", "site", "--record", "record.json"])
        .ok();
}
