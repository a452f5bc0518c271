//! Finding the right command: the short help, aliases, hints, and a file's name as a post's text.

use crate::{account::cli_init_terminal::terminal, support::Shell};

#[test]
fn the_first_help_is_short_and_leads_to_the_rest() {
    let shell = Shell::empty();
    for word in ["--help", "-h", "help"] {
        let done = shell.run(&[word]);
        assert!(
            done.ok().lines().count() <= 50 && done.out.contains("ourspace help --all"),
            "{}",
            done.out
        );
    }
    assert!(
        shell
            .run(&["help", "--all"])
            .ok()
            .contains("\n  guardians ")
    );
}

#[test]
fn familiar_words_work_or_name_the_command() {
    let shell = Shell::new();
    for (alias, command) in [
        ("dm", "message"),
        ("group", "chat"),
        ("following", "follows"),
    ] {
        assert_eq!(shell.json(&[alias]), shell.json(&[command]));
    }
    for (tried, hint) in [
        ("chat send Family hi", "message send"),
        ("--json mirror add secret", "host add"),
        ("--home x block Ada", "purge"),
    ] {
        let done = shell.run(&Vec::from_iter(tried.split(' ')));
        assert!(
            done.err.contains(&format!("use `ourspace {hint}")) && !done.err.contains("secret"),
            "{}",
            done.err
        );
    }
}

#[test]
fn a_terminal_asks_whether_to_attach_a_named_file() {
    let shell = Shell::new();
    image::RgbImage::new(8, 8)
        .save(shell.folder().join("photo.PNG"))
        .unwrap();
    let newest = || {
        let post = &shell.json(&["timeline"])[0];
        (
            post["content_text"].as_str().unwrap_or_default().to_owned(),
            post["attachments"].as_array().map_or(0, Vec::len),
        )
    };
    for (answer, text, files) in [("y\nA square", "", 1), ("\nn", "photo.PNG", 0)] {
        let mut session = terminal(&shell, &["post", "photo.PNG"]);
        session.exp_string("Attach the file photo.PNG?").unwrap();
        session.send_line(answer).unwrap();
        session.exp_eof().unwrap();
        assert_eq!(newest(), (text.to_owned(), files));
    }
    shell
        .run(&["post", "photo.PNG", "--image", "photo.PNG"])
        .ok();
    assert_eq!(newest(), ("photo.PNG".to_owned(), 1));
}

/// The script for zsh also lists each flag's conflicts, and so finds one that names no flag.
#[test]
fn completions_are_generated_for_the_packaged_shells() {
    for name in ["bash", "fish", "zsh"] {
        let done = Shell::empty().run(&["completions", name]);
        assert!(done.ok().contains("keep-old-device"), "{name}");
    }
}
