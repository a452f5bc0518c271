//! Imports fail closed. `CANARY` marks what must not be published by default.

use serde_json::{Value, json};

use super::cli_archives::{posts, publishes, script, tweet};
use crate::{
    blog::articles::write,
    chain::{list, text},
    schema,
    support::Shell,
};

pub(crate) fn page(fields: &str, body: &str) -> String {
    format!("---\ntitle: A page\ndate: 2024-03-05\n{fields}\n---\n{body}\n")
}

/// The preview's entries. Each one that is not published has a reason.
pub(crate) fn preview(shell: &Shell, path: &str) -> Vec<Value> {
    let report = shell.json(&["import", path, "--dry-run"]);
    schema::holds("import", &report);
    let entries = list(&report["review"]["posts"]).to_vec();
    assert_eq!(report["found"], entries.len());
    assert!(
        entries.iter().all(|one| one["reason"].is_string()
            != ["publish", "update"].contains(&text(&one["action"]))),
        "{report}"
    );
    entries
}

pub(crate) fn published(shell: &Shell, path: &str) -> Vec<String> {
    preview(shell, path)
        .iter()
        .filter(|one| one["action"] == "publish")
        .map(|one| text(&one["name"]).to_owned())
        .collect()
}

#[test]
fn any_mark_of_privacy_keeps_a_file_out_of_import_and_article() {
    let shell = Shell::new();
    let fields = [
        "encrypted: true",
        "params:\n  password: tulip",
        "extra: {Passphrase: tulip}",
        "dg-publish: false",
        "audience: friends",
        "members_only: yes",
        "ready: false",
        "for: family",
        "for: close friends",
        "show_to: [ada]",
        "ready: 0",
        "tags: [wood, Private]",
        "draft: false\ndraft: true",
        "draft:true",
        "password: tulip: [",
        "expiryDate: 2024-06-01",
        "build: {list: local}",
        "a: &a {x: z}\n<<: *a",
    ];
    let bodies = [
        "{{% hugo-encryptor \"tulip\" %}}\nCANARY\n{{% /hugo-encryptor %}}",
        "{{< vault >}}CANARY{{< /vault >}}",
        "{% if false %}CANARY{% endif %}",
        "#private CANARY",
        "> [!secret]\n> CANARY",
        "<div hidden>CANARY</div>",
        "publish:: false\n\nCANARY",
        "---\npassword: tulip\n---\nCANARY",
    ];
    let headers = [
        "title: A\npassword: tulip\n---",
        "Title: A\nStatus: draft\nKey: tulip\n",
        "{\"title\": \"A\", \"password\": \"tulip\"}",
        "#+TITLE: A\n#+DRAFT: true\n",
        "<!-- a -->\n---\ntitle: A\nkey: tulip\n---",
        ";;;\n\"key\": \"tulip\"\n;;;",
        "---\ntitle: A\nkey: tulip\n",
    ];
    let files = fields
        .map(|fields| page(fields, "CANARY"))
        .into_iter()
        .chain(bodies.map(|body| page("", body)))
        .chain(headers.map(|head| format!("{head}\nCANARY")));
    for (at, file) in files.enumerate() {
        let name = format!("blog/content/2024-03-05-{at}.md");
        write(&shell, &name, file);
        shell.run(&["article", &name, "--new"]);
    }
    write(
        &shell,
        "blog/content/open.md",
        page(
            "draft: false\nShowToc: true\ncomments: false\nmood: calm\ncover: {hidden: true}\ntags: [family, NFL draft]\nlocale: no\nlayout: post\nshare: false",
            "Open",
        ),
    );
    assert_eq!(published(&shell, "blog"), ["content/open.md"]);
    shell.run(&["import", "blog", "--yes"]).ok();
    assert_eq!(posts(&shell).len(), 1);
    shell
        .run(&["import", "blog", "--yes", "--include-held-back"])
        .ok();
    assert!(publishes(&shell, "CANARY") && !publishes(&shell, "tulip"));
}

#[test]
fn what_a_configuration_may_hide_is_held_back_also_from_a_subfolder() {
    let shell = Shell::new();
    let cases = [
        ("hugo.toml", "ignoreFiles = ['content/diary/']", 1),
        (
            "hugo.toml",
            "[[cascade]]\ndraft = true\n[cascade.target]\npath = '/diary/**'",
            1,
        ),
        ("config/_default/hugo.yaml", "disableLanguages: [de]", 1),
        (
            "content/diary/_index.de.md",
            "---\ncascade:\n  draft: true\n---",
            1,
        ),
        ("content/diary/index.html", "A bundle", 1),
        ("_config.yml", "exclude: [content/dia*]", 1),
        ("content/diary/diary.json", "{\"permalink\": false}", 1),
        (
            "content/diary/diary.11tydata.js",
            "export default { permalink: false }",
            1,
        ),
        (".eleventyignore", "# Not yet\ncontent/diary/", 1),
        ("hugo.toml", "ignoreFiles = [", 0),
        (
            ".eleventy.js",
            "export default {dir: {input: 'content/bench'}}",
            1,
        ),
        (".eleventyignore", "/bench\n/content/diary", 1),
        ("hugo.toml", "ignoreFiles = ['(']", 0),
        (
            "pelicanconf.py",
            "DEFAULT_METADATA = {'status': 'draft'}",
            0,
        ),
        (".obsidian/app.json", "{}", 0),
    ];
    for (at, (name, content, count)) in cases.into_iter().enumerate() {
        write(
            &shell,
            &format!("{at}/{name}"),
            format!("\u{feff}{}", content.replace('\n', "\r\n")),
        );
        write(
            &shell,
            &format!("{at}/content/bench/index.md"),
            page("", "Open"),
        );
        write(
            &shell,
            &format!("{at}/content/diary/monday.de.md"),
            page("", "CANARY"),
        );
        assert_eq!(
            published(&shell, &at.to_string()),
            ["content/bench/index.md"][..count],
            "{name}: {content}"
        );
        assert_eq!(
            published(&shell, &format!("{at}/content")).len(),
            count,
            "{name}: {content}"
        );
    }
    assert!(
        shell
            .run(&["import", "9", "--yes"])
            .ok()
            .contains("hugo.toml cannot be parsed")
    );
}

#[test]
fn where_some_notes_opt_in_the_others_are_held_back() {
    let shell = Shell::new();
    write(&shell, "vault/Monday.md", page("", "CANARY"));
    for mark in [
        "publish: true",
        "dg-publish: \"True\"",
        "share: yes",
        "visibility: public",
    ] {
        write(&shell, "vault/Wood/Bench.md", page(mark, "Open"));
        assert_eq!(published(&shell, "vault"), ["Wood/Bench.md"]);
    }
}

#[test]
fn local_only_posts_and_unknown_audiences_are_not_published() {
    let shell = Shell::new();
    let notes = [
        json!({"content": "<p>👁️ Open</p>", "localOnly": false}),
        json!({"content": "CANARY", "localOnly": true}),
        json!({"content": "CANARY", "local_only": "true"}),
        json!({"content": "<p>CANARY 👁️</p>"}),
        json!({"contentMap": {"en": "<p>CANARY &#x1f441; </p>"}}),
        json!({"content": "CANARY", "visibility": "mutuals"}),
    ];
    let items = notes.map(|note| json!({"type": "Create", "to": "as:Public", "object": note}));
    write(
        &shell,
        "outbox.json",
        json!({"type": "OrderedCollection", "orderedItems": items}).to_string(),
    );
    let tweets = [
        (1, "Open", Value::Null),
        (2, "CANARY", json!({"exclusive_tweet": true})),
    ];
    write(
        &shell,
        "x/tweets.js",
        script(&json!(tweets.map(|(id, text, more)| tweet(
            id,
            "Thu Jan 02 2020",
            text,
            more
        )))),
    );
    let item = |text, access| {
        format!("<item><description>{text}</description><wp:post_type>post</wp:post_type><wp:status>publish</wp:status>
        <wp:postmeta><wp:meta_key>_newsletter_access</wp:meta_key><wp:meta_value>{access}</wp:meta_value></wp:postmeta></item>")
    };
    let items = [
        item("Open", "everybody"),
        item("CANARY", "subscribers"),
        item("[private]CANARY[/private]", ""),
        item("[mepr-active rule=1]CANARY[/mepr-active]", ""),
        item("&lt;p style='display: none'>CANARY", ""),
        item(
            r#"&lt;!-- wp:group {"metadata":{"blockVisibility":false}} -->CANARY"#,
            "",
        ),
    ]
    .concat();
    write(
        &shell,
        "blog.xml",
        format!(
            "<rss xmlns:wp='http://wordpress.org/export/1.2/'><channel>{items}</channel></rss>"
        ),
    );
    for path in ["outbox.json", "x", "blog.xml"] {
        assert_eq!(published(&shell, path).len(), 1, "{path}");
        shell.run(&["import", path, "--yes"]).ok();
    }
    assert!(posts(&shell).len() == 3 && !publishes(&shell, "CANARY"));
}

#[test]
fn comments_are_left_out_and_reported_even_if_never_closed() {
    let shell = Shell::new();
    write(
        &shell,
        "notes/a.md",
        page(
            "",
            "Start with ``` here.\n\n%% CANARY %% 20 %% 3 CANARY\nCANARY %%\n\n```\n%% code\n```\n\n%%\nCANARY",
        ),
    );
    let article = shell.run(&["article", "notes/a.md"]);
    assert!(article.err.contains("comments"), "{}", article.err);
    assert!(
        shell
            .run(&["import", "notes", "--yes"])
            .ok()
            .contains("a.md (A page): a comment is never closed")
    );
    assert!(
        posts(&shell).len() == 2 && publishes(&shell, "%% code") && !publishes(&shell, "CANARY")
    );
}
