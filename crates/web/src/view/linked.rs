//! Turns hashtags and mentions into links to their pages in the app.
//!
//! A feed's signed pages show them as plain text; only the app links them.

use ourspace_node::publishing::compose::{
    HASH_SIGNS, leading_name, leading_tag, opens_mark, opens_mention,
};
use ourspace_protocol::{account::Account, feed::text::push_escaped};

/// Elements whose text is not linkified.
const CLOSED: [(&str, &str); 4] = [
    ("<math", "</math>"),
    ("<a ", "</a>"),
    ("<code", "</code>"),
    ("<pre", "</pre>"),
];
/// Length of an address, without its `@`.
pub(super) const ADDRESS: usize = 42;

/// How mentions are shown.
struct Mentions<F> {
    /// What an account is called.
    name: F,
    /// Whether `@example.org` becomes a link.
    by_name: bool,
}

/// Makes links of `#tag`, `@0x…` and, if `by_name`, `@example.org` in the HTML of a text. `name`
/// gives the name of an account.
pub(super) fn linked(html: &str, by_name: bool, name: impl Fn(Account) -> String) -> String {
    let mentions = Mentions { name, by_name };
    let mut out = String::with_capacity(html.len() + html.len() / 8);
    let mut rest = html;
    while !rest.is_empty() {
        let text = rest.find('<').unwrap_or(rest.len());
        let (words, markup) = rest.split_at(text);
        push_words(&mut out, words, &mentions);
        let closed = CLOSED.iter().find(|(open, _)| markup.starts_with(open));
        let close = closed.map_or(">", |(_, close)| close);
        let end = markup
            .find(close)
            .map_or(markup.len(), |at| at + close.len());
        let (markup, after) = markup.split_at(end);
        out.push_str(markup);
        rest = after;
    }
    out
}

/// Linkifies a run of text between two HTML tags.
fn push_words(out: &mut String, text: &str, mentions: &Mentions<impl Fn(Account) -> String>) {
    let mut rest = text;
    let mut before = None;
    while let Some(at) = rest.find(|c| c == '@' || HASH_SIGNS.contains(&c)) {
        let (passed, marked) = rest.split_at(at);
        out.push_str(passed);
        before = passed.chars().next_back().or(before);
        let length = match opens_mark(before) || marked.starts_with('@') && opens_mention(before) {
            true => push_link(out, marked, mentions),
            false => 0,
        };
        // If there is no link, copy the `@` or `#` and move past it.
        let (shown, after) = marked.split_at(marked.ceil_char_boundary(length.max(1)));
        if length == 0 {
            out.push_str(shown);
        }
        before = shown.chars().next_back();
        rest = after;
    }
    out.push_str(rest);
}

/// Writes the link at the start of `marked`. Returns the bytes consumed, or 0 if there is no link.
fn push_link(
    out: &mut String,
    marked: &str,
    mentions: &Mentions<impl Fn(Account) -> String>,
) -> usize {
    let mut chars = marked.chars();
    let mark = chars.next().unwrap_or('@');
    let words = chars.as_str();
    if mark != '@' {
        let Some(tag) = leading_tag(words) else {
            return 0;
        };
        let query: String = url::form_urlencoded::byte_serialize(tag.as_bytes()).collect();
        out.push_str(&format!("<a href=\"/search?q=%23{query}\">{mark}{tag}</a>"));
        return mark.len_utf8() + tag.len();
    }
    let word = words.split(|c: char| !c.is_ascii_alphanumeric()).next();
    let word = word.unwrap_or_default();
    if let Some((name, length)) = leading_name(words).filter(|_| mentions.by_name) {
        // A name has no characters that are special in HTML or in a URL.
        out.push_str(&format!(
            "<a href=\"/at/{name}\">@<bdi>{}</bdi></a>",
            name.display()
        ));
        return 1 + length;
    }
    let account = word.parse::<Account>().ok();
    let Some(account) = account.filter(|_| word.len() == ADDRESS) else {
        return 0;
    };
    out.push_str(&format!("<a href=\"/at/{account}\">@<bdi>"));
    push_escaped(out, (mentions.name)(account).trim_start_matches('@'));
    out.push_str("</bdi></a>");
    1 + word.len()
}

#[cfg(test)]
mod tests {
    use super::linked;

    const ADA: &str = "0x52908400098527886E0F7030069857D2E4169EE7";

    #[test]
    fn tags_and_mentions_become_links() {
        let show = |html: &str| linked(html, false, |_| "Ada <b>".to_owned());
        let rain = "<a href=\"/search?q=%23rain\">#rain</a>";
        for (html, expected) in [
            ("<p>#rain, (#rain)</p>", format!("<p>{rain}, ({rain})</p>")),
            ("<em>#rain-</em>", format!("<em>{rain}-</em>")),
            (
                "。＃e\u{301} ＃",
                "。<a href=\"/search?q=%23e%CC%81\">＃e\u{301}</a> ＃".to_owned(),
            ),
            (
                "#ünï",
                "<a href=\"/search?q=%23%C3%BCn%C3%AF\">#ünï</a>".to_owned(),
            ),
        ] {
            assert_eq!(show(html), expected);
        }
        let at = format!("<a href=\"/at/{ADA}\">@<bdi>Ada &lt;b&gt;</bdi></a>");
        assert_eq!(show(&format!("Hi @{ADA}!")), format!("Hi {at}!"));
        let same = [
            "a#b #12 # ## &#35;x &amp;#y me@0xabc",
            "<a href=\"/x\">#rain</a> <code>#rain</code> <pre class=\"plain\">#rain</pre>",
            "<img alt=\"#rain\">",
            "<p>#",
            "",
        ];
        for html in same {
            assert_eq!(show(html), html);
        }
    }
}
