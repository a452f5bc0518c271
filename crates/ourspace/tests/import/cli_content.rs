//! An import keeps the words, links, images and slugs of its source, or says what it lost.

use std::fs;

use ourspace_protocol::feed::model::ItemId;
use serde_json::{Value, json};

use super::{
    cli_archives::{self, posts, script, tweet},
    cli_private::page,
};
use crate::{
    blog::articles::write,
    chain::{list, text},
    support::Shell,
};

const PHOTO: &[u8] = include_bytes!("../../demo/lake.jpg");

fn import(shell: &Shell, path: &str) -> Value {
    shell.json(&[
        "import",
        path,
        "--yes",
        "--no-download",
        "--include-held-back",
    ])
}

#[track_caller]
pub(crate) fn has_all(whole: &str, parts: &[&str]) {
    for part in parts {
        assert!(whole.contains(part), "{part} is not in {whole}");
    }
}

fn html(shell: &Shell) -> String {
    posts(shell)
        .iter()
        .map(|post| text(&post["content_html"]))
        .collect()
}

fn website(shell: &Shell, path: &str) -> String {
    shell
        .run(&[
            "website",
            "publish",
            "www",
            "--url",
            "https://example.org/blog/",
        ])
        .ok();
    fs::read_to_string(shell.folder().join("www").join(path)).unwrap()
}

#[test]
fn a_jekyll_post_arrives_whole_and_is_updated_in_place() {
    let shell = Shell::new();
    let post = "---\ntitle: Oak\ndate: 2024-03-05 21:00:00\nslug: bench\ntags: wood garden\n---\nIt is\nwrapped.[^1] a %% b <!-- left\n\n\
        ![Top][photo] c %% d\n\n<img src=\"/img/a.jpg\" alt=\"Leg\">\n\n{% highlight bat %}\nfor %%f in (*.a) do %%f\n{% endhighlight %}\n\n[^1]: Ibid.\n\n[photo]: /img/a.jpg";
    write(&shell, "blog/_config.yml", "timezone: Asia/Tokyo");
    write(&shell, "blog/img/a.jpg", PHOTO);
    write(&shell, "blog/_posts/2024-03-05-a.md", post);
    assert_eq!(import(&shell, "blog")["warnings"], json!([]));
    has_all(
        &html(&shell),
        &[
            "It is wrapped.",
            "a %% b &lt;!-- left",
            "c %% d",
            "for %%f in (*.a) do %%f",
            "Ibid.",
            "alt=\"Top\"",
            "alt=\"Leg\"",
        ],
    );
    let first = posts(&shell).remove(0);
    assert_eq!(
        json!([first["tags"], text(&first["date"])[..16]]),
        json!([["wood", "garden"], "2024-03-05T12:00"])
    );
    for (from, to, updated) in [
        ("Oak", "Oak", 0),
        ("bench", "seat", 1),
        ("Oak", "Ash", 1),
        ("21:00", "22:00", 1),
    ] {
        write(
            &shell,
            "blog/_posts/2024-03-05-a.md",
            post.replace(from, to),
        );
        assert_eq!(import(&shell, "blog/_posts")["updated"], updated, "{to}");
    }
    assert_eq!(posts(&shell).len(), 1);
    has_all(&website(&shell, "seat/index.html"), &["bench/"]);
    has_all(
        &website(&shell, "rss.xml"),
        &[
            "<link>https://example.org/blog/bench/</link>",
            "https://example.org/blog/feed/media/",
        ],
    );
    shell.run(&["delete", text(&first["id"]), "--yes"]).ok();
    write(
        &shell,
        "blog/_posts/2024-03-05-a.md",
        post.replace("Oak", "Elm"),
    );
    assert_eq!(import(&shell, "blog")["added"], 0);
}

#[test]
fn a_post_with_the_id_of_release_0_3_is_updated_and_a_namesake_is_not() {
    let shell = Shell::new();
    let id = "urn:markdown:1709596800000:a.md:Old title";
    write(
        &shell,
        "old.xml",
        format!(
            "<rss><channel><item><guid>{id}</guid><title>Old title</title><description>The text</description><pubDate>2024-03-05</pubDate></item></channel></rss>"
        ),
    );
    import(&shell, "old.xml");
    write(
        &shell,
        "site/content/de/a.md",
        page("slug: b", "Der Inhalt"),
    );
    write(&shell, "site/content/en/a.md", page("", "The text"));
    for expected in [1, 0] {
        let report = import(&shell, "site");
        assert_eq!([&report["added"], &report["updated"]], [expected; 2]);
    }
    assert_eq!(
        shell.json(&["show", &ItemId::of_import(id).to_string()])[0]["article"]["slug"],
        "a"
    );
    has_all(&website(&shell, "old-title/index.html"), &["../a/"]);
}

#[test]
fn a_translation_that_is_imported_later_replaces_nothing() {
    let shell = Shell::new();
    write(&shell, "site/hugo.toml", "title = 'A site'");
    write(&shell, "site/content/en/a.md", page("", "The text"));
    write(&shell, "site/content/de/a.md", page("", "Der Inhalt"));
    for (folder, added) in [("site/content/en", 1), ("site/content/de", 1), ("site", 0)] {
        let report = import(&shell, folder);
        assert_eq!([&report["added"], &report["updated"]], [added, 0]);
    }
}

#[test]
fn the_namesake_of_a_deleted_post_can_be_chosen_once() {
    let shell = Shell::new();
    write(&shell, "old/content/a.md", page("", "The text"));
    write(&shell, "new/content/a.md", page("", "Der Inhalt"));
    import(&shell, "old");
    let delete = || {
        shell
            .run(&["delete", text(&posts(&shell)[0]["id"]), "--yes"])
            .ok();
    };
    delete();
    assert_eq!(import(&shell, "new")["added"], 0);
    let preview = shell.json(&["import", "new", "--dry-run"]);
    let choose = [
        "import",
        "new",
        "--yes",
        "--include",
        text(&preview["review"]["posts"][0]["key"]),
    ];
    assert_eq!(shell.json(&choose)["added"], 1);
    assert_eq!(shell.json(&choose)["added"], 0);
    delete();
    assert_eq!(shell.json(&choose)["added"], 0);
}

#[test]
fn article_and_import_read_a_file_alike() {
    let fields =
        "slug: sets\ntags: \"#wood #garden\"\ncover:\n  alt: A lake at St. Moritz\n  image: a.jpg";
    let body = "In $\\{1, 2\\}$.\n\n$$\n3\\,x\n- z\n$$\n\n![One](the lake.jpg) ![[the lake.jpg|Two|300]]\n\n途中で\n折り返し H<sub>2</sub>O [up](/about) example.org";
    for command in [
        ["article", "notes/a.md", "--new"],
        ["import", "notes", "--yes"],
    ] {
        let shell = Shell::new();
        write(&shell, "notes/a.md", page(fields, body));
        write(
            &shell,
            "notes/a.jpg",
            include_bytes!("../../demo/forest.jpg"),
        );
        write(&shell, "notes/the lake.jpg", PHOTO);
        let done = shell.run(&command);
        has_all(&[done.ok(), &done.err].concat(), &["lost links: /about"]);
        has_all(
            &html(&shell),
            &[
                r"\{1, 2\}",
                "3\\,x\n- z",
                "alt=\"One\"",
                "alt=\"Two\"",
                "途中で折り返し H₂O",
                "href=\"https://example.org\"",
            ],
        );
        let post = posts(&shell).remove(0);
        assert_eq!(
            json!([post["tags"], post["attachments"][0]["alt"]]),
            json!([["wood", "garden"], "A lake at St. Moritz"])
        );
        has_all(
            &website(&shell, "sets/index.html"),
            &["<math>", "<math display=\"block\">"],
        );
    }
}

#[test]
fn substack_keeps_its_embeds_and_names_a_missing_file() {
    let shell = Shell::new();
    let embeds = [
        ("span", json!({"name": "The <Timber> Letter"})),
        ("div", json!({"persistentExpression": "M = F_1 / 4"})),
        (
            "div",
            json!({"gallery": {"images": [{"src": "https://a.example/b.jpg"}], "caption": "The beam"}}),
        ),
        (
            "div",
            json!({"url": "https://x.example/1", "full_text": "Measure twice."}),
        ),
        ("div", json!({"id": 1})),
    ];
    write(
        &shell,
        "s/posts/1.old-name.html",
        embeds
            .map(|(tag, data)| format!("<{tag} class=poll data-attrs='{data}'></{tag}>"))
            .concat(),
    );
    write(
        &shell,
        "s/posts.csv",
        "post_id,is_published,audience,title,subtitle\n1.old-name,true,everyone,Beams,\n2.gone,true,everyone,Gone,Subtitle",
    );
    has_all(
        shell.run(&["import", "s", "--yes"]).ok(),
        &[
            "1 added",
            "2.gone.html (Gone): its file is missing",
            "(Beams): lost embedded content: poll;",
        ],
    );
    has_all(
        &html(&shell),
        &[
            "The &lt;Timber&gt; Letter",
            "M = F_1 / 4",
            "https://a.example/b.jpg",
            "The beam",
            "Measure twice.",
            "href=\"https://x.example/1",
        ],
    );
    has_all(&website(&shell, "old-name/index.html"), &["<msub>"]);
}

#[test]
fn ghost_posts_are_whole_in_every_format() {
    let shell = Shell::new();
    let lexical = json!({"root": {"children": [{"type": "paragraph", "children": [{"type": "extended-text", "text": "Lexical", "format": 1}]}, {"type": "email", "html": "CANARY"}]}});
    let mobiledoc = json!({"markups": [["a", ["href", "https://a.example/"]]], "cards": [["markdown", {"markdown": "*Card*"}]], "sections": [[1, "p", [[0, [0], 1, "Link"]]], [10, 0]]});
    let bodies = [
        (
            "html",
            r"<p>$5 or $10: \(a_1 &lt; b_1\) <code>$$c$$</code></p><p>$$x*y*z$$</p><!--members-only--><p>Below</p>".to_owned(),
        ),
        ("lexical", lexical.to_string()),
        ("mobiledoc", mobiledoc.to_string()),
        ("other", String::new()),
    ];
    let all = bodies.map(|(key, body)| json!({"id": key, "slug": key, "title": "T", "status": "published", "visibility": "public", key: body}));
    write(
        &shell,
        "ghost.json",
        json!({"db": [{"data": {"posts": all}}]}).to_string(),
    );
    has_all(
        &import(&shell, "ghost.json")["warnings"].to_string(),
        &[
            "other (T): the export has no text",
            "lexical (T): its card `email`",
        ],
    );
    has_all(
        &html(&shell),
        &[
            "Below",
            "$5 or $10: $<code>a_1 &lt; b_1</code>$ <code>$$c$$</code>",
            "x*y*z\n</code></pre>",
            "<strong>Lexical",
            "href=\"https://a.example/",
            "<em>Card",
        ],
    );
    assert!(!website(&shell, "lexical/index.html").contains("CANARY"));
}

#[test]
fn facebook_pages_mentions_polls_and_life_events_are_read() {
    let shell = Shell::new();
    let all = json!([
        {"timestamp": 1, "data": [{"post": "From @[10001:2048:The Bakery: Ghent] @[a]"}]},
        {"timestamp": 2, "attachments": [{"data": [{"life_event": {"title": "Moved", "description": "With @[10001:274:Bo]"}}]}]},
        {"timestamp": 1_600_000_000_000_u64, "attachments": [{"data": [{"poll": {"question": "Which?", "options": [{"option": "Oak"}, {"option": "Ash"}]}}, {"place": {}}]}]},
    ]);
    write(&shell, "f/posts/profile_posts_1.json", all.to_string());
    has_all(
        &import(&shell, "f")["warnings"].to_string(),
        &["`place` was left out"],
    );
    has_all(&posts(&shell)[2].to_string(), &["2020-09-13"]);
    has_all(
        &html(&shell),
        &[
            "From The Bakery: Ghent @[a]",
            "Moved",
            "With Bo",
            "Which?",
            "Oak",
            "Ash",
        ],
    );
}

#[test]
fn the_parts_of_an_export_are_read_as_one_and_a_missing_part_stops_it() {
    let shell = Shell::new();
    let media = |name| json!([{"uri": format!("media/posts/{name}.png"), "creation_timestamp": 1_500_000_000, "title": name}]);
    let labelled = |name, draft| json!({"timestamp": 1_500_000_009, "label_values": [{"label": "Media", "media": media(name)}, {"label": "Draft", "value": draft}]});
    let lists = [
        (
            "activity/media/posts_1.json",
            json!([{"media": media("a")}]).to_string(),
        ),
        (
            "activity/media/posts.json",
            json!([
                labelled("a", "False"),
                labelled("bb", "False"),
                labelled("c", "True")
            ])
            .to_string(),
        ),
    ];
    let photos = [
        "media/posts/a.png",
        "media/posts/bb.png",
        "media/posts/c.png",
    ]
    .map(|name| (name, String::new()));
    let rename = |from: &str, to: &str| {
        fs::rename(shell.folder().join(from), shell.folder().join(to)).unwrap()
    };
    fs::create_dir(shell.folder().join("both")).unwrap();
    for (name, files) in [("one", &lists[..]), ("two", &photos)] {
        cli_archives::write(&shell, files);
        rename("archive.zip", &format!("{name}.zip"));
        rename("archive", &format!("both/{name}"));
        has_all(
            shell
                .run(&[
                    "import",
                    &format!("{name}.zip"),
                    "--yes",
                    "--include-held-back",
                ])
                .refused(1),
            &["all parts together"],
        );
    }
    write(
        &shell,
        "x/tweets-part1.js",
        script(&json!([tweet(1, "Thu Jan 02 2020", "Open", Value::Null)])),
    );
    has_all(
        shell.run(&["import", "x", "--yes"]).refused(1),
        &["lacks tweets.js"],
    );
    assert!(posts(&shell).is_empty());
    shell
        .run(&[
            "import",
            "two.zip",
            "one.zip",
            "--yes",
            "--include-held-back",
        ])
        .ok();
    assert_eq!(
        posts(&shell)
            .iter()
            .map(|post| list(&post["attachments"]).len())
            .collect::<Vec<_>>(),
        [1, 1]
    );
    rename("one.zip", "my-part-1.zip");
    rename("two.zip", "my-part-2.zip");
    for path in ["my-part-1.zip", "my-part-2.zip", "both"] {
        assert_eq!(import(&shell, path)["skipped"], 3, "{path}");
    }
    assert_eq!(
        shell.json(&["import", "x", "--yes", "--allow-missing"])["added"],
        1
    );
}

#[test]
fn wordpress_keeps_paragraphs_footnotes_and_slugs() {
    let shell = Shell::new();
    write(&shell, "blog.xml", "<rss xmlns:wp='http://wordpress.org/export/1.2/'><channel><item><title>A bench</title>
        <description><![CDATA[<b>One</b>\n\nTwo\nlines [caption id=1]Oak[/caption] [gallery]]]></description>
        <wp:post_type>post</wp:post_type><wp:status>publish</wp:status><wp:post_name>old</wp:post_name>
        <wp:postmeta><wp:meta_key>footnotes</wp:meta_key><wp:meta_value>[{\"content\":\"Ibid.\"}]</wp:meta_value></wp:postmeta>
        </item></channel></rss>");
    has_all(shell.run(&["import", "blog.xml"]).ok(), &["lost a gallery"]);
    has_all(
        &website(&shell, "old/index.html"),
        &["<p>Two<br>", "<p>Oak</p>", "<li>Ibid."],
    );
}

#[test]
fn liquid_applies_within_code_and_other_formats_are_named() {
    let shell = Shell::new();
    let file = "blog/_posts/testing/2024-3-5-a.md";
    write(
        &shell,
        "blog/_config.yml",
        "url: https://a.example\nexclude: [test]",
    );
    write(&shell, "blog/_posts/2024-03-05-b.html", page("", "Old"));
    write(
        &shell,
        file,
        page(
            "",
            "## Head {#h}\n\n[Up](/about) {% raw %}{# kept #}{% endraw %} in Safari.app\n\n```\na{% comment %}x{% endcomment %}{% raw %}b{% endraw %}\n```",
        ),
    );
    has_all(
        shell.run(&["import", "blog", "--yes"]).ok(),
        &["1 added", "b.html was skipped"],
    );
    has_all(
        &html(&shell),
        &[
            "Head</h",
            "https://a.example/about",
            "{# kept #} in Safari.app",
            "<code>ab\n",
        ],
    );
    has_all(shell.run(&["article", file]).refused(1), &["--update"]);
}

#[test]
fn an_article_is_read_in_the_dialect_of_its_site() {
    for (marker, is_kept) in [("hugo.toml", true), (".obsidian/app.json", false)] {
        let shell = Shell::new();
        write(&shell, "site/hugo.toml", "");
        write(&shell, &format!("site/{marker}"), "");
        write(
            &shell,
            "site/content/a.md",
            "# Oak\n\nBefore %%between%% after",
        );
        shell.run(&["article", "site/content/a.md"]).ok();
        assert_eq!(html(&shell).contains("between"), is_kept, "{marker}");
    }
}
