//! The user's website, lists, drafts and imports, as the app shows them.

use std::fs;

use crate::{
    chain::{STRANGER, list, text},
    invitations::links::person,
    nodes::{Node, until},
    served::{Guest, Program},
};

fn ada() -> (Node, Guest) {
    let node = person("Ada");
    let app = Guest::enter(&node.app);
    (node, app)
}

/// Submits a multipart form. A field's name may be followed by a space and a file's name.
fn submit(app: &Guest, path: &str, language: &str, fields: &[(&str, &str)]) {
    let mut body = String::new();
    for (name, value) in fields {
        let name = name.replace(' ', "\"; filename=\"");
        body += &format!(
            "--limit\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n"
        );
    }
    let headers = [
        "Sec-Fetch-Site: same-origin",
        "Content-Type: multipart/form-data; boundary=limit",
        &format!("Accept-Language: {language}"),
    ];
    let reply = app.ask(
        &format!("POST {path}"),
        &headers,
        (body + "--limit--\r\n").as_bytes(),
    );
    assert_eq!(reply.status, 303, "{}", reply.text());
}

#[test]
fn the_website_and_its_feed_show_a_whole_thread() {
    let (ada, app) = ada();
    ada.shell
        .run(&["website", "--url", "https://ada.example/"])
        .ok();
    ada.post(&["Part one", "--then", "Part two", "--then", "Part three"]);
    let other = format!("ourspace:{STRANGER}/aaaaaaaaaaaaaaaa");
    let aside = ada.post(&["To someone else", "--reply-to", &other]);
    ada.post(&["And more to them", "--reply-to", &aside]);
    for path in ["", "rss.xml"] {
        let page = app.page(&format!("/website/preview/{path}"));
        let places = ["Part one", "Part two", "Part three"].map(|part| page.rfind(part));
        assert!(
            places.is_sorted() && places[0].is_some() && !page.contains("more to them"),
            "{page}"
        );
    }
}

#[test]
fn a_websites_calendar_is_a_subscription() {
    let (ada, app) = ada();
    ada.shell
        .run(&["website", "--url", "https://ada.example/"])
        .ok();
    crate::events::answers::create(&ada.shell, &[]);
    assert!(
        app.page("/website/preview/")
            .contains("\"webcal://ada.example/calendar.ics\"")
    );
}

#[test]
fn posts_and_the_website_have_the_users_language() {
    let (ada, app) = ada();
    let language = || ada.shell.json(&["timeline"])[0]["language"].take();
    for (browser, expected) in [("fr-CA,en;q=0.8", "fr"), ("de-DE,de", "de")] {
        submit(
            &app,
            "/write",
            browser,
            &[("text", "Hallo"), ("audience", "public")],
        );
        assert_eq!(language(), expected);
    }
    assert!(app.page("/website/preview/").contains("<html lang=\"de\""));
    ada.shell
        .run(&["feed", "set", "German", "--lang", "de"])
        .ok();
    assert_eq!(list(&ada.shell.json(&["feed", "show", "German"])).len(), 1);
    submit(
        &app,
        "/settings",
        "de",
        &[("name", "Ada"), ("post-language", "es")],
    );
    submit(
        &app,
        "/write",
        "de",
        &[("text", "Hola"), ("audience", "public")],
    );
    assert_eq!(language(), "es");
    assert!(
        app.page("/settings")
            .contains("value=\"es\" lang=\"es\" selected")
    );
}

#[test]
fn a_list_loses_a_blocked_member_and_is_renamed_and_deleted() {
    let (ada, app) = ada();
    let other = format!("0x{}", "1".repeat(40));
    for name in ["Family", "Work"] {
        ada.shell
            .run(&["list", name, "--add", STRANGER, "--add", &other])
            .ok();
    }
    app.send("/do/block", &[("account", STRANGER)]);
    assert!(
        app.page("/?list=Family")
            .contains("href=\"/lists?list=Family\"")
    );
    let change = |list, field| app.send("/lists/change", &[("list", list), field]).status;
    assert!(app.page("/lists?list=Family").contains(STRANGER));
    assert_eq!(change("Family", ("remove", STRANGER)), 303);
    assert!(!app.page("/lists?list=Family").contains(STRANGER));
    assert_eq!(
        ["Work", " ", "Kin"].map(|name| change("Family", ("name", name))),
        [422, 422, 303]
    );
    assert_eq!(change("Work", ("delete", "1")), 303);
    ada.shell.run(&["list", "Kin", "--rename", "Folks"]).ok();
    let body = format!(r#"{{"name": "Clan", "previous_name": "Folks", "accounts": ["{other}"]}}"#);
    let program = Program::new(&app, &[("name", "w"), ("writes", "1")]);
    assert_eq!(
        program
            .call(
                "PUT /api/v1/lists",
                "Content-Type: application/json\r\n",
                &body
            )
            .status
            / 100,
        2
    );
    assert_eq!(ada.shell.run(&["list"]).ok().trim(), "lists: 1\n  Clan (1)");
}

fn import(app: &Guest, files: &[(&str, &str)]) -> String {
    submit(app, "/moving", "en", files);
    until("the import", || {
        !app.get("/moving").headers.contains_key("refresh")
    });
    app.page("/moving")
}

#[test]
fn markdown_files_are_imported_one_by_one_or_together() {
    let (ada, app) = ada();
    let post = |title| format!("---\ntitle: {title}\ndate: 2024-03-01\n---\nAbout {title}.");
    for files in [
        &[("file Peas.MD", "Peas")][..],
        &[("file beans.md", "Beans"), ("file kale.md", "Kale")],
    ] {
        let texts = Vec::from_iter(files.iter().map(|(name, title)| (*name, post(*title))));
        let page = import(
            &app,
            &Vec::from_iter(texts.iter().map(|(name, text)| (*name, &**text))),
        );
        assert!(
            files.iter().all(|(_, title)| page.contains(title)),
            "{page}"
        );
        app.send("/moving/confirm", &[("confirmed", "true")]);
        until("the import", || {
            !app.get("/moving").headers.contains_key("refresh")
        });
    }
    fs::write(ada.shell.folder().join("leek.md"), post("Leek")).unwrap();
    ada.shell.run(&["import", "leek.md", "--yes"]).ok();
    assert_eq!(list(&ada.shell.json(&["timeline"])).len(), 4);
}

#[test]
fn the_app_imports_a_mastodon_list_and_an_opml_file_and_names_no_flag() {
    let (ada, app) = ada();
    let opml = "<opml><body><outline xmlUrl='https://a.example/feed'/></body></opml>";
    assert!(import(&app, &[("file feeds.opml", opml)]).contains("Feeds followed quietly"));
    let csv = "\u{feff}Account address,Show boosts\r\nada@social.example,true\r\n";
    assert!(
        import(&app, &[("file following_accounts.csv", csv)]).contains("Feeds followed quietly")
    );
    let follows = ada.shell.json(&["follows"]).to_string();
    assert!(
        follows.contains("a.example/feed") && follows.contains("social.example/@ada"),
        "{follows}"
    );
    let page = import(
        &app,
        &[("file blocked_accounts.csv", "ada@social.example\n")],
    );
    assert!(
        !page.contains(" --") && !page.contains("`ourspace"),
        "{page}"
    );
}

#[test]
fn a_scheduled_post_shows_its_poll_and_keeps_the_mention_that_it_names() {
    let (ada, app) = ada();
    let text = format!("Lunch, @{}?", ada.account);
    ada.shell
        .run(&[
            "post",
            &text,
            "--poll",
            "Pizza",
            "--poll",
            "Sushi",
            "--at",
            "2041-05-01T12:00Z",
        ])
        .ok();
    let page = app.page("/articles");
    assert!(
        page.contains(">Sushi<") && page.contains("Lunch, @Ada?"),
        "{page}"
    );
    let id = ada.shell.json(&["drafts"])[0]["id"].take();
    let fields = [
        ("text", "Dinner, @Ada?"),
        (&format!("@{}", ada.account), "@Ada"),
        ("do", "publish"),
    ];
    submit(
        &app,
        &format!("/articles/{}", self::text(&id)),
        "en",
        &fields,
    );
    assert!(ada.texts(&ada.account)[0].starts_with(&text.replace("Lunch", "Dinner")));
}

#[test]
fn a_teaser_has_no_tex() {
    let (ada, app) = ada();
    fs::write(
        ada.shell.folder().join("a.md"),
        "# Sums\n\nLet $n$ be $\\frac{a}{b}$ here.",
    )
    .unwrap();
    ada.shell.run(&["article", "a.md"]).ok();
    let page = app.page("/");
    assert!(page.contains("Let n be … here."), "{page}");
}

#[test]
fn the_website_shows_events_and_polls_as_such() {
    let (ada, app) = ada();
    ada.shell
        .run(&["website", "--url", "https://ada.example/"])
        .ok();
    crate::events::answers::create(&ada.shell, &[]);
    ada.post(&["Lunch?", "--poll", "Pizza", "--poll", "Sushi"]);
    let pages = ["", "notes/"]
        .map(|path| app.page(&format!("/website/preview/{path}")))
        .concat();
    assert!(
        pages.contains(">Sushi</li>")
            && !pages.contains(['○', '📅'])
            && !pages.contains("min read"),
        "{pages}"
    );
}

#[test]
fn a_long_name_or_place_is_refused_in_characters() {
    let shell = crate::support::Shell::new();
    let long = "語".repeat(200);
    let event = [
        "event",
        "create",
        "Party",
        "--start",
        "2041-07-01",
        "--place",
        &long,
    ];
    for command in [&["profile", "--name", &long][..], &event] {
        assert!(
            shell
                .run(command)
                .refused(2)
                .contains("shorten it to 170 characters")
        );
    }
}
