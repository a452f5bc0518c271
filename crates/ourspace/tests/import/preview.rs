//! Changing what an import publishes: by option, in the terminal and in the app.

use std::fs;

use super::{
    cli_archives::{posts, write},
    cli_content::has_all,
    cli_private::{page, preview},
};
use crate::{
    account::cli_init_terminal::terminal, chain::text, nodes::until, owner, served::Guest,
    support::Shell,
};

/// Two public posts, two that are held back, and a draft.
fn archive(shell: &Shell) {
    let files = [
        ("a.md", ""),
        ("b.md", ""),
        ("c.md", "wip: true"),
        ("d.md", "wip: true"),
        ("e.md", "draft: true"),
    ];
    write(
        shell,
        &files.map(|(name, fields)| (name, page(fields, &format!("{name:.1} $x^2$")))),
    );
}

fn imported(shell: &Shell) -> String {
    let mut all: Vec<_> = posts(shell)
        .iter()
        .map(|post| text(&post["content_text"])[..1].to_owned())
        .collect();
    all.sort();
    all.concat()
}

#[test]
fn options_choose_posts_and_a_typo_publishes_nothing() {
    let shell = Shell::new();
    archive(&shell);
    has_all(
        shell
            .run(&["import", "archive", "--yes", "--exclude", "aa.md"])
            .refused(1),
        &["aa.md"],
    );
    let held = preview(&shell, "archive").remove(2);
    shell
        .run(&[
            "import",
            "archive",
            "--yes",
            "--exclude",
            "a.md",
            "--include",
            text(&held["key"]),
            "--include",
            "e.md",
        ])
        .ok();
    assert_eq!(imported(&shell), "bce");
    has_all(
        shell.run(&["import", "archive", "--dry-run"]).ok(),
        &[
            "c.md (A page): an earlier import published it",
            "an earlier import published 1 of",
        ],
    );
}

#[test]
fn the_terminal_lists_every_post_and_takes_changes() {
    let shell = Shell::new();
    archive(&shell);
    let mut session = terminal(&shell, &["import", "archive"]);
    has_all(
        &session.exp_string("[y/N]").unwrap(),
        &[
            "a.md",
            "d.md  A page  (the field `wip`",
            "e.md  (the field `draft`",
        ],
    );
    for answer in ["9", "2-3"] {
        session.send_line(answer).unwrap();
        session.exp_string("[y/N]").unwrap();
    }
    assert_eq!(imported(&shell), "");
    session.send_line("y").unwrap();
    session.exp_eof().unwrap();
    assert_eq!(imported(&shell), "ac");
}

#[test]
fn the_app_keeps_choices_across_pages_and_typesets_formulas() {
    let node = owner::node();
    archive(&node.shell);
    let app = Guest::enter(&node.app);
    app.upload(
        "/moving",
        &[(
            "file",
            &fs::read(node.shell.folder().join("archive.zip")).unwrap(),
        )],
    );
    until("the preview", || app.page("/moving").contains("b.md"));
    app.send(
        "/moving/confirm",
        &[("preview", "of another tab"), ("confirmed", "true")],
    );
    app.send(
        "/moving/confirm",
        &[("rows", "0 1"), ("post-1", "true"), ("show", "1 0")],
    );
    has_all(&app.page("/moving?tab=1"), &["d.md", "the field `wip`"]);
    app.send(
        "/moving/confirm",
        &[("rows", "2 3"), ("post-3", "true"), ("confirmed", "true")],
    );
    until("the import", || app.page("/moving").contains("Imported"));
    assert_eq!(imported(&node.shell), "bd");
    has_all(
        &app.page(&text(&posts(&node.shell)[0]["uri"]).replace("ourspace:", "/at/")),
        &["<math><msup>"],
    );
}
