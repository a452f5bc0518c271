//! The files of messages without Tox: through feeds, in backups, and as the web app serves them.

use std::{fs, io::Cursor};

use super::direct::{catches_up, without_tox};
use crate::{
    nodes::until,
    observed::containing,
    served::{Guest, Program},
    support::Shell,
    tox::{follow_each_other, last, received, saved, send, send_file},
};

const OTHER: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";

/// A JPEG with a comment.
pub(crate) fn photo(comment: &str) -> Vec<u8> {
    let image = image::RgbImage::from_pixel(64, 48, [200, 40, 40].into());
    let mut jpeg = Cursor::new(Vec::new());
    image.write_to(&mut jpeg, image::ImageFormat::Jpeg).unwrap();
    let segment = [0xff, 0xfe, 0, comment.len() as u8 + 2];
    [
        &jpeg.get_ref()[..2],
        &segment,
        comment.as_bytes(),
        &jpeg.get_ref()[2..],
    ]
    .concat()
}

#[test]
fn photos_lose_their_metadata_and_other_files_never_run_in_the_app() {
    let node = without_tox(Shell::new());
    let shell = &node.shell;
    let original = photo("at home");
    send_file(&node, OTHER, "Grüße 1.JPEG", &original);
    let stripped = received(&node, OTHER, "Grüße 1.JPEG");
    assert!(memchr::memmem::find(&stripped, b"at home").is_none());
    assert_eq!(image::load_from_memory(&stripped).unwrap().width(), 64);
    let id =
        shell.json(&["message", "send-file", OTHER, "Grüße 1.JPEG", "--original"])["id"].clone();
    let id = id.as_str().unwrap();
    assert!(
        shell
            .run(&["message", "save", OTHER, id])
            .refused(1)
            .contains("exists")
    );

    let guest = Guest::enter(&node.app);
    let served = guest.get(&format!("/messages/{OTHER}/files/{id}")).ok();
    assert!(served.body == original && served.headers["content-type"] == "image/jpeg");
    assert_eq!(
        served.headers["content-disposition"],
        "inline; filename*=UTF-8''Gr%C3%BC%C3%9Fe%201.JPEG"
    );
    let program = Program::new(
        &guest,
        &[("name", "files"), ("writes", "1"), ("messages", "1")],
    );
    let sent = program.json(
        &format!("POST /api/v1/contacts/{OTHER}/files?name=..%2F..%2Fa%0D%0A%22.html"),
        "",
        "<script>",
    );
    assert_eq!(sent["text"], "a \".html");
    let line = format!(
        "GET /api/v1/contacts/{OTHER}/messages/{}/file",
        sent["id"].as_str().unwrap()
    );
    let served = program.call(&line, "", "").ok();
    assert_eq!(
        (&*served.text(), &*served.headers["content-type"]),
        ("<script>", "application/octet-stream")
    );
    assert!(served.headers["content-disposition"].starts_with("attachment;"));
    assert_eq!(
        Program::new(&guest, &[("name", "posts")])
            .call(&line, "", "")
            .status,
        403
    );
}

#[test]
fn a_file_that_cannot_be_sent_is_explained() {
    let shell = Shell::new();
    let original = photo("at home");
    fs::write(shell.folder().join("empty"), "").unwrap();
    fs::write(shell.folder().join("cut.jpg"), &original[..40]).unwrap();
    fs::File::create(shell.folder().join("huge"))
        .unwrap()
        .set_len((4 << 30) + 1)
        .unwrap();
    for (name, error) in [
        ("empty", "is empty"),
        ("cut.jpg", "metadata"),
        ("huge", "too large"),
        (".", "a folder"),
        ("absent", "not found"),
    ] {
        let refused = shell.run(&["message", "send-file", OTHER, name]);
        assert!(refused.refused(1).contains(error), "{}", refused.err);
    }
    assert_eq!(shell.json(&["message", "contacts"]), serde_json::json!([]));
}

mod slow {
    use super::*;

    #[test]
    fn a_follower_carries_a_file_that_it_cannot_read() {
        let [mut ada, mut bea, mirror] = [(); 3].map(|()| without_tox(Shell::new()));
        follow_each_other(&ada, &bea);
        mirror.follow(&ada.account, &ada);
        send(&ada, &bea.account, "hello");
        until("the receipt", || {
            last(&ada, &bea.account)["status"] == "delivered"
        });
        bea.kill();
        let bytes = b"zqsecretfileforbea ".repeat(150_000);
        send_file(&ada, &bea.account, "notes.txt", &bytes);
        until("the outbox", || {
            last(&ada, &bea.account)["status"] == "sent"
        });
        catches_up(&mirror, &ada, "marker");
        let stored = |shell: &Shell| {
            let files = fs::read_dir(shell.home().join("files"))
                .into_iter()
                .flatten();
            files
                .map(|file| {
                    file.and_then(|file| file.metadata())
                        .map_or(0, |file| file.len())
                })
                .sum::<u64>()
        };
        until("the mirror's copy", || {
            mirror.shell.json(&["status"])["media_files"] == 1
        });
        mirror.wait_for_feed(&ada);
        ada.kill();
        bea.start();
        bea.dial(&mirror);
        assert!(received(&bea, &ada.account, "notes.txt") == bytes);
        assert_eq!(
            containing(mirror.shell.folder(), b"zqsecretfileforbea"),
            [""; 0]
        );

        // The acknowledgement takes the file out of the feed, and both sides keep it.
        ada.start();
        ada.dial(&bea);
        ada.dial(&mirror);
        until("the mirror's cleanup", || stored(&mirror.shell) == 0);
        catches_up(&bea, &ada, "later");
        assert!(received(&ada, &bea.account, "notes.txt") == bytes);
        bea.shell.run(&["backup", "backup"]).ok();
        let restored = Shell::empty();
        let backup = bea.shell.folder().join("backup");
        restored.run(&["restore", backup.to_str().unwrap()]).ok();
        assert!(saved(&restored, &ada.account, &last(&bea, &ada.account)["id"]) == bytes);
        bea.shell
            .run(&["message", "delete", &ada.account, "--all"])
            .ok();
        until("the deletion", || stored(&bea.shell) == 0);
    }
}
