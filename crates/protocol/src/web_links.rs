//! Finds the web links in plain text, for posts, messages and cross-posts. Internal to the workspace.

use core::ops::Range;

use finl_unicode::categories::CharacterCategories as _;
use linkify::{LinkFinder, LinkKind};

/// Punctuation that ends a link although no space follows it.
const PUNCTUATION: &str = "。，、；：！？（）「」『』【】《》〈〉［］＜＞＃“”„«»‘—…．～｡､،؛؟۔।॥։።။។\u{200b}\u{200e}\u{200f}";
/// The top-level domains that make a bare name a link. IANA's whole list would also link
/// `user.name` and `notes.zip`.
const DOMAINS: &str = "com org net edu gov io co dev app blog info biz xyz social online site shop club wiki news tech art \
    cloud museum onion eu tv fm gg ly me ae ar at au bd be bg br by ca ch cl cn cz de dk ec ee eg es fi fr gr hk hr hu ie il \
    ir is it jp ke kr kz lk lt lu lv ma mx my ng nl no nz pe ph pk pt ro ru sa se sg si sk th tn tr tw ua uk us uy ve vn za рф";
/// Top-level domains that are also file extensions or words in code. They need a path, or a label such as `co`.
const AMBIGUOUS_DOMAINS: &str =
    "ac ai am cc id im in md ml ms pl pm ps py rs sh so st to page pub link name store space world";
/// Particles that follow a link without a space. A Japanese sentence goes on after one, and a Korean word ends.
const JAPANESE_PARTICLES: [&str; 8] = ["を", "で", "に", "へ", "は", "が", "から", "まで"];
const KOREAN_PARTICLES: [&str; 9] = ["에", "에서", "을", "를", "로", "으로", "은", "는", "입니다"];
/// The most characters of a shortened link, unless its host is longer.
const LABEL_CHARS: usize = 30;

/// A plain line as Markdown. Escapes would become part of a link, so such a link is marked up instead.
#[must_use]
pub fn to_markdown(text: &str) -> String {
    use crate::feed::text::escape_markdown as escape;

    let mut out = String::new();
    let mut done = 0;
    for link in find(text) {
        let label = escape(link.text);
        if label != link.text && !link.text.contains(['<', '>', '\\']) {
            out.push_str(&escape(&text[done..link.range.start]));
            out.push_str(&match link.has_scheme {
                true => format!("<{}>", link.text),
                false => format!("[{label}](<{}>)", link.url()),
            });
            done = link.range.end;
        }
    }
    out + &escape(&text[done..])
}

/// A plain text as HTML, with its links.
#[must_use]
pub fn to_html(text: &str) -> String {
    use crate::feed::text::{push_escaped, push_href};

    let mut out = String::new();
    let mut done = 0;
    for link in find(text)
        .iter()
        .filter(|link| crate::feed::markdown::is_safe_link(&link.url()))
    {
        push_escaped(&mut out, &text[done..link.range.start]);
        out.push_str("<a href=\"");
        push_href(&mut out, &link.url());
        out.push_str("\" rel=\"nofollow ugc noreferrer\" dir=\"ltr\">");
        push_escaped(&mut out, link.text);
        out.push_str("</a>");
        done = link.range.end;
    }
    push_escaped(&mut out, &text[done..]);
    out
}

/// A link in a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebLink<'t> {
    pub range: Range<usize>,
    /// The link as it is written.
    pub text: &'t str,
    pub has_scheme: bool,
}

impl WebLink<'_> {
    /// The URL that it leads to.
    #[must_use]
    pub fn url(&self) -> String {
        let scheme = if self.has_scheme { "" } else { "https://" };
        format!("{scheme}{}", self.text)
    }

    /// A short form for display, which keeps the whole host.
    #[must_use]
    pub fn label(&self) -> String {
        if self.text.chars().count() <= LABEL_CHARS {
            return self.text.to_owned();
        }
        let rest = self
            .text
            .split_once("://")
            .filter(|_| self.has_scheme)
            .map_or(self.text, |(_, rest)| rest);
        let host = rest.chars().take_while(|c| !"/?".contains(*c)).count();
        let kept = (LABEL_CHARS - 3).max(host + 1);
        match rest.chars().count() > kept + 3 {
            true => rest.chars().take(kept).chain("...".chars()).collect(),
            false => rest.to_owned(),
        }
    }
}

/// Whether a character is of a script that puts no spaces around a link.
fn is_unspaced(c: char) -> bool {
    matches!(c, '\u{e00}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{2e80}'..)
}

fn ends_link(c: char) -> bool {
    c.is_whitespace()
        || !c.is_ascii() && (PUNCTUATION.contains(c) || c > '\u{2000}' && c.is_symbol_other())
}

/// The HTTP URLs and bare domains of a text, in order.
#[must_use]
pub fn find(text: &str) -> Vec<WebLink<'_>> {
    let mut found = Vec::new();
    let mut start = 0;
    for piece in text.split_inclusive(ends_link) {
        let word = piece.trim_end_matches(ends_link);
        if word.trim_end_matches('.').contains(['.', '/']) {
            found.extend(
                in_word(word)
                    .into_iter()
                    .map(|(range, has_scheme)| WebLink {
                        text: &word[range.clone()],
                        range: start + range.start..start + range.end,
                        has_scheme,
                    }),
            );
        }
        start += piece.len();
    }
    found
}

fn in_word(word: &str) -> Vec<(Range<usize>, bool)> {
    let masked = mask(word);
    let mut finder = LinkFinder::new();
    finder.kinds(&[LinkKind::Url]).url_must_have_scheme(false);
    let check = |link: linkify::Link<'_>| {
        let range = link.start()..link.end();
        match link
            .as_str()
            .split_once("://")
            .filter(|(scheme, _)| !scheme.contains('/'))
        {
            Some((scheme, _)) => {
                // In `see.https://…`, the word before looks like part of the scheme.
                let name = scheme.rsplit(['.', '-']).next()?;
                let is_web = ["http", "https"]
                    .iter()
                    .any(|web| name.eq_ignore_ascii_case(web));
                is_web.then_some((range.start + scheme.len() - name.len()..range.end, true))
            }
            None => is_domain(&masked, range.clone()).then_some((range, false)),
        }
    };
    finder.links(&masked).filter_map(check).collect()
}

/// Blanks the surrounding text that would be read as part of a host, and keeps all offsets.
fn mask(word: &str) -> String {
    let mut out = String::with_capacity(word.len());
    let mut in_url = false;
    let mut in_path = false;
    let mut has_dot = false;
    let is_wiki = word.contains("wiki/");
    for (at, c) in word.char_indices() {
        let follows_ascii = out.ends_with(|c: char| c.is_ascii_alphanumeric());
        let is_outside = !in_path
            && ("*~’".contains(c) || is_unspaced(c) && (!in_url || has_dot && follows_ascii));
        let precedes_url = (is_unspaced(c) || ".,".contains(c))
            && ["http://", "https://"]
                .iter()
                .any(|scheme| word[at + c.len_utf8()..].starts_with(scheme));
        // The titles in a wiki have particles of their own.
        let ends_path = in_path && follows_ascii && !is_wiki && starts_with_particle(&word[at..]);
        if is_outside || precedes_url || ends_path {
            out.extend(core::iter::repeat_n(' ', c.len_utf8()));
            [in_url, in_path, has_dot] = [false; 3];
        } else {
            out.push(c);
            in_url |= out.ends_with("://");
            has_dot |= c == '.';
            in_path |= has_dot && "/?".contains(c);
        }
    }
    out
}

fn starts_with_particle(text: &str) -> bool {
    let ends_word =
        |rest: &str| !rest.starts_with(|c: char| c.is_alphanumeric() || "-_/".contains(c));
    text.starts_with(is_unspaced)
        && (JAPANESE_PARTICLES.iter().any(|one| text.starts_with(one))
            || KOREAN_PARTICLES
                .iter()
                .any(|one| text.strip_prefix(one).is_some_and(ends_word)))
}

/// Whether a dotted name is meant as a link, and not as a handle, a file or code.
fn is_domain(word: &str, range: Range<usize>) -> bool {
    let text = &word[range.clone()];
    let host = text.split(['/', ':', '?']).next().unwrap_or_default();
    let Some((name, top)) = host.rsplit_once('.') else {
        return false;
    };
    let is_in = |list: &str| list.split(' ').any(|one| one == top);
    let is_qualified = text.contains('/')
        || [".co", ".com", ".org", ".gov", ".ac"]
            .iter()
            .any(|end| name.ends_with(end));
    let is_code = top == "app" && name.starts_with(char::is_uppercase)
        || top == "info"
            && ["log", "logger", "logging", "console"]
                .iter()
                .any(|one| name.rsplit('.').next() == Some(one));
    (is_qualified || !is_code)
        && word[..range.start]
            .chars()
            .next_back()
            .is_none_or(|c| " ([{<>\"',;|".contains(c))
        && !word[range.end..].starts_with(['(', '@', '_', '='])
        && (name.starts_with("www.") || is_in(DOMAINS) || is_qualified && is_in(AMBIGUOUS_DOMAINS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_are_found_in_every_script() {
        for (text, expected) in [
            (
                "写真は https://a.org/a。図面は（https://a.org/b）です",
                "https://a.org/a https://a.org/b",
            ),
            (
                "見てhttps://a.orgを、b.org/北京とhttps://例え.jp",
                "https://a.org b.org/北京 https://例え.jp",
            ),
            (
                "https://a.org/event에서 a.org/bを見て a.org/LG에너지 a.org/wiki/Aで",
                "https://a.org/event a.org/b a.org/LG에너지 a.org/wiki/Aで",
            ),
            (
                "انظر https://a.org/x، ثم «https://b.org/y» https://c.org/z🎉",
                "https://a.org/x https://b.org/y https://c.org/z",
            ),
            (
                "(example.org), **münchen.de** docs.rs/x www.a.example.",
                "example.org münchen.de docs.rs/x www.a.example",
            ),
            (
                "see.https://a.org/Set_(x)! HTTP://localhost:1/a",
                "https://a.org/Set_(x) HTTP://localhost:1/a",
            ),
            (
                "main.rs README.md a@b.org @c.bsky.social d.me@e.org 1.5 ada.eth end.It f.at(1) ftp://g.org",
                "",
            ),
        ] {
            let found: Vec<_> = find(text)
                .into_iter()
                .map(|link| &text[link.range])
                .collect();
            assert_eq!(found.join(" "), expected);
        }
    }

    #[test]
    fn a_label_never_hides_part_of_the_host() {
        let label = |text| find(text)[0].label();
        assert_eq!(
            label("https://example.org/articles/2024/garden-bench"),
            "example.org/articles/2024/g..."
        );
        assert_eq!(
            label("https://accounts.of.your.bank.example.org/sign-in"),
            "accounts.of.your.bank.example.org/..."
        );
    }
}
