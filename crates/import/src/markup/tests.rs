use ourspace_protocol::feed::markdown::note_html;
use proptest::prelude::*;

use super::*;

fn markdown(html: &str) -> String {
    Converter::new()
        .convert(html, Some("https://b.example/p/"))
        .text
}

#[test]
fn common_blog_html_converts_to_markdown() {
    for (html, expected) in [
        (
            "<p>One<br>two<br/><br/>three</p><p>four</p>",
            "One\ntwo\n\nthree\n\nfour",
        ),
        (
            "<h2>A</h2><p>b <em>c</em> <strong>d</strong> <del>e</del></p>",
            "## A\n\nb *c* **d** ~~e~~",
        ),
        (
            "<p><a href='/x?a=1&amp;b=2'>l <b>m</b></a></p>",
            "[l **m**](https://b.example/x?a=1&b=2)",
        ),
        ("<p><a href='javascript:x()'>l</a></p>", "l"),
        (
            "<a href='https://c.example/d_e'>https://c.example/d_e</a>",
            "<https://c.example/d_e>",
        ),
        (
            "<p>see https://c.example/d_e_f now</p>",
            "see https://c.example/d_e_f now",
        ),
        (
            "<img src='i.png' alt='A [cat]'>",
            "![A cat](https://b.example/p/i.png)",
        ),
        ("<img src='t.gif' width='1' height='1'>x", "x"),
        ("<img class='emoji' alt='🙂' src='s.png'>", "🙂"),
        (
            "<ul><li>a</li><li>b<ul><li>c</li></ul></li></ul>",
            "- a\n- b\n  - c",
        ),
        ("<ol><li>a</li><li>b</li></ol>", "1. a\n2. b"),
        ("<blockquote><p>q</p><p>r</p></blockquote>", "> q\n> \n> r"),
        (
            "<pre><code class='language-rust'>fn *a() {}\n</code></pre>",
            "```rust\nfn *a() {}\n```",
        ),
        (
            "a<script>alert(1)</script><style>b{}</style>c<form>d</form>",
            "ac",
        ),
        (
            "<iframe src='https://v.example/1'></iframe>",
            "<https://v.example/1>",
        ),
        (
            "<p>*not* _em_ [no](x) &lt;b&gt;</p>",
            "\\*not\\* \\_em\\_ \\[no\\](x) \\<b>",
        ),
        ("<x-y>unknown</x-y>", "unknown"),
    ] {
        assert_eq!(markdown(html), expected, "{html}");
    }
}

#[test]
fn html_tables_convert_to_markdown() {
    let text = markdown(
        "<table><tr><th>a</th><th>b</th></tr><tr><td>1<br>2</td><td>3|4</td></tr></table>",
    );
    let shown = note_html(&text);
    assert!(
        shown.contains("<th>a</th>") && shown.contains("<td>3|4</td>"),
        "{text}\n{shown}"
    );
}

#[test]
fn nothing_that_readers_see_is_lost() {
    for (html, expected) in [
        (
            "<a href='/Set_(maths)'>s</a>",
            "[s](https://b.example/Set_%28maths%29)",
        ),
        (
            "<img src='a (1).png'>",
            "![](https://b.example/p/a%20%281%29.png)",
        ),
        (
            "<img width=1 src='blank.gif' data-lazy-src='a.png'>",
            "![](https://b.example/p/a.png)",
        ),
        (
            "<img srcset='a.png 1x, b.png 2x'>",
            "![](https://b.example/p/a.png)",
        ),
        (
            "2<sup>-10</sup> H<sub>2</sub>O e<sup>x</sup> 1<sup>st</sup>",
            "2⁻¹⁰ H₂O e^x 1st",
        ),
        (
            "a <math><mfrac><mrow><mi>x</mi><mo>+</mo><mn>1</mn></mrow> \
             <msup><mi>y</mi><mn>2</mn></msup></mfrac></math> b",
            "a (x+1)/(y^2) b",
        ),
        (
            "<span class=katex><math><semantics><mi>x</mi><annotation>x</annotation></semantics>\
             </math><span class=katex-html>x</span></span>",
            "x",
        ),
        (
            "<p>Let <script type='math/tex'>x</script> be</p>",
            "Let $`x`$ be",
        ),
        (
            "<math><mn>2</mn><mfrac><mn>1</mn><mn>2</mn></mfrac></math>",
            "2 1/2",
        ),
        (
            "2020<sup><a href='#f'>2</a></sup>",
            "2020\\[[2](https://b.example/p/#f)\\]",
        ),
        (
            "<ruby>漢<rp>(</rp><rt>かん</rt><rp>)</rp></ruby>",
            "漢(かん)",
        ),
    ] {
        assert_eq!(markdown(html), expected, "{html}");
    }
}

#[test]
fn addresses_and_table_cells_are_kept() {
    for (html, expected) in [
        ("Write to <ada@b.example>", "Write to \\<ada@b.example>"),
        (
            "<table><tr><th>a</th><td>1</td></tr><tr><th>b</th><td>2</td></tr></table>",
            "|  |  |\n| --- | --- |\n| a | 1 |\n| b | 2 |",
        ),
        (
            "<table><tr><td></td><th colspan=2>h</th></tr><tr><th rowspan=2>a</th><td>1</td>\
             <td>2</td></tr><tr><td>3</td></tr></table>",
            "|  | h |  |\n| --- | --- | --- |\n| a | 1 | 2 |\n|  | 3 |",
        ),
        ("<table><tr><td>a</td><td>b</td></tr></table>", "a\n\nb"),
    ] {
        assert_eq!(markdown(html), expected, "{html}");
    }
}

#[test]
fn pathological_html_converts_in_bounded_time() {
    let deep = format!("{}x", "<div>".repeat(200_000));
    assert_eq!(markdown(&deep), "x");
    let deep: String = (0..200_000).map(|n| format!("<b{n}>")).collect();
    assert_eq!(markdown(&format!("{deep}x")), "x");
    let lying: String = "<b></i>".repeat(50_000);
    assert_eq!(markdown(&format!("{lying}x")), "x");
    let long = format!("<p>{}</p>", "word ".repeat(1_000_000));
    assert!(markdown(&long).len() > 4_000_000);
    let many = "<p>a<p>".repeat(20_000);
    assert!(markdown(&many).len() > 20_000);
    for piece in [
        "<a href=x>",
        "<li>",
        "<table><tr><td>",
        "<p><b>",
        "<q>",
        "<ol><li>",
        "<blockquote>",
        "<b></b>",
        "<i>a</i>",
    ] {
        let began = std::time::Instant::now();
        markdown(&piece.repeat(20_000));
        assert!(began.elapsed().as_secs() < 20, "{piece}");
    }
}

proptest! {
    #[test]
    fn output_never_contains_scripts(html in "(</?(p|a|b|ul|li|table|td|tr|pre|code|br|blockquote|h1|script|img|span)( (href|src|alt|class)=\"[^\"]{0,9}\")?>|[a-z&;<>!*_`#~|\\[\\]()\\\\ \n-]{0,4}){0,40}") {
        let shown = note_html(&markdown(&html));
        prop_assert!(!shown.contains("<script") && !shown.contains("javascript:"));
    }
}
