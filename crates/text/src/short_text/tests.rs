use std::time::Instant;

use ourspace_protocol::feed::markdown::note_html;
use ourspace_testkit::random::Random;

use super::*;

/// The HTML of a typed text, without the attributes that every link has.
fn html(text: &str) -> String {
    note_html(&Syntax::Typed.prepare(text)).replace(" rel=\"nofollow ugc noopener\"", "")
}

/// Checks that a text has no formatting, keeps its lines, and is edited as it was typed.
#[track_caller]
fn assert_literal(text: &str) {
    let html = html(text);
    let tags = html
        .split('<')
        .skip(1)
        .map(|tag| tag.split([' ', '>']).next());
    let known = ["p", "/p", "br", "a", "/a"];
    let is_plain = tags.flatten().all(|tag| known.contains(&tag));
    assert!(is_plain, "{text:?} became {html}");
    let shown = ourspace_protocol::feed::markdown::plain_text_of_html(&html);
    assert_eq!(shown, text.replace("\n\n", "\n"), "{html}");
    assert_eq!(as_typed(&Syntax::Typed.prepare(text)), text);
}

/// Everyday text that looks like Markdown.
const WORDS: &[&str] = &[
    // Faces
    "*_*",
    "(*^_^*)",
    "m(_ _)m",
    r"¯\_(ツ)_/¯",
    "^_^",
    ">_<",
    ">.<",
    ">:(",
    "-_-",
    "(*´▽`*)",
    "(*≧ω≦*)",
    "(´・ω・`)",
    "(`･ω･´)",
    "_(:3」∠)_",
    "(*ﾟーﾟ*)",
    r"\o/",
    r"\(^o^)/",
    "<3",
    "~_~",
    "好的~明天见~",
    "好的~~明天见~~",
    "またね～♪~",
    "좋아요~~",
    // Paths and code
    r"C:\Users\_me\*.txt",
    r"\\server\share\.git",
    "src/*.rs",
    "*.md",
    "~/.config/a_b_",
    "__init__.py",
    "__main__",
    "_private_name",
    "**kwargs",
    "arr[0](x)",
    "Vec<String>",
    "<b>",
    "<!--",
    "&amp;",
    "&#42;",
    "&copy;",
    "a|b",
    "it`s",
    // Formulas
    "2*3*4",
    "2**8",
    "(a+b)*(c)*(d)",
    "长*宽*高",
    "х*у*з",
    "x_1+y_2",
    r"\(x\)",
    r"\[a_i\]",
    "1~2",
    "~5",
    ">50%",
    ">=",
    "f***ing",
    "***",
    "---",
    "#1",
    "C#",
    "[WIP]",
    "[1]",
    "[Update]:",
    "[a](b)",
    "Wow!",
    // Handles and links
    "@ada@social.example",
    "@_ada_",
    "ada_l@example.org",
    "<ada@example.org>",
    "https://photos.example/ada_",
    "https://a.example/__init__.py",
    "https://a.example/x*y*z?a=1&copy;b",
    "(https://a.example/Set_(x))",
    "[https://a.example/]",
    "example.org/a_b_",
    "www.example.org",
    "ftp://a.example/x_y_",
    "见https://a.example/北京。",
    // Words
    "Juni",
    "שלום",
    "مرحبا",
    "नमस्ते",
    "สวัสดี",
    "🎉",
];

/// Starts of lines, of which no two in a row make a list.
const STARTS: &[&str] = &[
    "", "", "", "3. ", "12. ", "28) ", "2027. ", "01. ", "-", "+ 4 ",
];

fn random_text(random: &mut Random) -> String {
    let mut text = String::new();
    for _ in 0..=random.below(4) {
        text += random.pick(STARTS).unwrap();
        let words = (0..=random.below(5)).map(|_| *random.pick(WORDS).unwrap());
        text += &Vec::from_iter(words).join(" ");
        text += random.pick(&["\n", "\n", "\n\n"]).unwrap();
    }
    text.trim_end().to_owned()
}

#[test]
fn everyday_text_is_shown_and_edited_as_typed() {
    for text in WORDS.iter().chain(&[
        "12. Mai: Flohmarkt\n3. Juni: Konzert\n28. Juni: Sommerfest",
        "1. a\n1. b\n1. c",
        "Two accounts\n\n[Morning Post]: https://example.org/flood\n[Radio]: https://example.net/",
        "[Update]: cancelled",
        "See [1]\n\n[1]: https://example.org/",
        "That cake *_* and the tea *_*\n\nThanks\n--\nAda",
        "Regards\n---\nAda",
        "+",
        "-",
        "#",
        ">",
        "- 5 °C",
        "+ fast\n- loud",
        "12\n+ 30\n+ 7\n----\n49",
        "~~~\nA poem\n~~~",
        "```\nnever closed *",
        "a | b\n-|-\nc | d | e",
        "the end\\\nof a line",
        ">>> print(1)",
        "*o* wow _o_",
        "_φ(･_･",
        "**/foo/**",
        "`quoted' and `quoted'",
    ]) {
        assert_literal(text);
    }
}

#[test]
fn random_everyday_text_is_shown_and_edited_as_typed() {
    for seed in 0..3_000 {
        let text = random_text(&mut Random::new(seed));
        // Dashes below a word underline it.
        if !text.contains("\n---") {
            assert_literal(&text);
        }
    }
}

#[test]
fn deliberate_marks_work_beside_random_everyday_text() {
    for seed in 0..1_000 {
        let random = &mut Random::new(seed);
        let word = random.pick(WORDS).unwrap();
        let rest = random_text(random);
        let text = format!("# Hi\n- **bold** {word}\n- *it* `a*b`\n\n{rest}");
        let html = html(&text);
        for part in ["<h3>Hi", "<li><strong>bold</", "<em>it</em> <code>a*b</"] {
            assert!(html.contains(part), "{text:?} became {html}");
        }
        assert_eq!(as_typed(&Syntax::Typed.prepare(&text)), text);
    }
}

#[test]
fn any_mix_of_marks_keeps_its_letters_and_plain_text_keeps_everything() {
    let pieces = "*|**|_|~~|`|```|[|]|](https://a.org)|\\|<|>|> |- |1. |2. |#|# |&|!|=|:|a|é|字|é.org/é|@a@b.org|![|&#42;| |    |\t|\n|\n\n";
    let pieces = Vec::from_iter(pieces.split('|').chain(["|", "|-|"]));
    let count = |text: &str| text.matches('字').count();
    for seed in 0..10_000 {
        let random = &mut Random::new(seed);
        let text = String::from_iter((0..30).map(|_| *random.pick(&pieces).unwrap()));
        let markdown = Syntax::Typed.prepare(&text);
        let shown = check::Shown::of(&markdown).characters;
        assert_eq!(count(&shown), count(&text), "{text:?}");
        assert!(count(&as_typed(&markdown)) >= count(&text), "{text:?}");
        let shown = check::Shown::of(&Syntax::Plain.prepare(&text)).characters;
        assert_eq!(
            shown,
            String::from_iter(text.split_whitespace()),
            "{text:?}"
        );
    }
}

#[test]
fn deliberate_markdown_is_published_unchanged() {
    for text in [
        "*a* _b_ **c**s ~~d~~ __e f__ ***g*** **h *ii*** **_j_** (*kk*) \"**$5**\"",
        "这是**重点**吗，这是~~错误~~的",
        "**two\nlines**",
        "`2*3*4` ``a`b`` `C:\\dir\\`",
        "```rust\n__init__ \\*\n\n1. a\n```",
        "    code *a*",
        "[text](https://a.example/x_(y) \"title\") [[1]](https://a.example/) <mailto:a@b.org>",
        "![alt](https://a.example/x.png) **https://a.example/x** _https://a.example/y_",
        "[text][1]\n\n[1]: https://a.example/",
        "> quote\n>\n> > nested\n> - a\n> - b",
        ">quote",
        "Shopping:\n- a\n  - b\n- c\n\n* d\n* e\n\n+ f\n+ g",
        "- [ ] task",
        "1. a\n   - b\n2. c\n\n3. d\n\n   ```\n   e\n   ```",
        "9) a\n10) b",
        "# Title\n## *Second*\ntext",
        "Title\n=====\n\nSecond\n------",
        "| a | *b* |\n|:--|--:|\n| `c` | d |",
        r"\*not italic\* \`not code\`",
        "\\# no heading\n1\\. no list",
    ] {
        assert_eq!(Syntax::Typed.prepare(text), text);
        assert_eq!(as_typed(text), text);
    }
}

#[test]
fn links_are_whole_and_handles_are_no_email_addresses() {
    for (text, expected) in [
        (
            "at https://photos.example/ada_ now",
            r#"at <a href="https://photos.example/ada_">https://photos.example/ada_</a> now"#,
        ),
        (
            "[Radio]: https://example.net/",
            r#"[Radio]: <a href="https://example.net/">https://example.net/</a>"#,
        ),
        (
            "**a.org**",
            r#"<strong><a href="https://a.org">a.org</a></strong>"#,
        ),
        ("**Note:**text *this*", "**Note:**text <em>this</em>"),
        (
            "**注意：**明天 **🎉**",
            "**注意：**明天 <strong>🎉</strong>",
        ),
        ("I am @ada@social.example.", "I am @ada@social.example."),
        (r"\*a\* **b** 2*3*4", "*a* <strong>b</strong> 2*3*4"),
    ] {
        assert_eq!(html(text), format!("<p>{expected}</p>"));
        assert_eq!(as_typed(&Syntax::Typed.prepare(text)), text);
    }
}

#[test]
fn a_line_below_a_quote_or_a_list_is_not_part_of_it() {
    let text = "> question\nanswer\n- a\n- b\n3. Juni";
    let expected = "<blockquote>\n<p>question</p>\n</blockquote>\n<p>answer</p>\n\
                    <ul>\n<li>a</li>\n<li>b</li>\n</ul>\n<p>3. Juni</p>";
    assert_eq!(html(text), expected);
    assert_eq!(as_typed(&Syntax::Typed.prepare(text)), text);
}

#[test]
fn only_the_block_that_would_lose_a_character_is_escaped() {
    let shown = html("**a**\n\nb|c\n-|-\nd|e|f");
    assert!(shown.starts_with("<p><strong>a</") && shown.ends_with("d|e|f</p>"));
}

#[test]
fn line_breaks_and_a_byte_order_mark_do_not_matter() {
    let text = "\u{feff}\r\n1. a\r\n2. b\u{b}3. c\u{2028}4. d\r\n";
    assert_eq!(Syntax::Typed.prepare(text), "1. a\n2. b\n3. c\n4. d");
}

#[test]
fn an_edit_of_the_published_markdown_is_not_escaped_twice() {
    let old = Syntax::Typed.prepare(r"2*3*4 is 25 ¯\_(ツ)_/¯");
    let new = Syntax::Typed.prepare_edit(&old, &old.replace("25", "24"));
    assert_eq!(as_typed(&new), r"2*3*4 is 24 ¯\_(ツ)_/¯");
    let imported = "a\n\n---\n\n- b";
    assert_eq!(Syntax::Typed.prepare_edit(imported, imported), imported);
}

#[test]
fn the_time_grows_linearly() {
    let units = "*|*a |*a* |_a |`|`a |[|[a](|](a)|<|\\*|> |- |- a\n|1. a\n|```a\n|@a|a.org |&|a\n\n|**a**\n\n";
    for unit in units.split('|').chain(["|", "a|b\n-|-\nc|d|e\n\n"]) {
        let seconds = [limits::TEXT_BYTES / 16, limits::TEXT_BYTES].map(|bytes| {
            let text = unit.repeat(bytes / unit.len());
            let once = |_| {
                let begin = Instant::now();
                Syntax::Typed.prepare(&text);
                begin.elapsed().as_secs_f64()
            };
            (0..3).map(once).fold(f64::MAX, f64::min)
        });
        // Quadratic growth would be a factor of 256.
        assert!(
            seconds[1] < 0.05 + 80.0 * seconds[0],
            "{unit:?}: {seconds:?}"
        );
    }
}
