//! Marks up the links that the frozen renderer would miss or let run on: bare domains, and URLs in
//! scripts that put no spaces around them.

use std::borrow::Cow;

use ourspace_protocol::web_links::{self, WebLink};

use super::markdown_source;

/// How far before a link the start of an emphasis is looked for.
const EMPHASIS_BYTES: usize = 500;

/// The Markdown text, with those links marked up.
pub fn mark_up(text: &str) -> Cow<'_, str> {
    let mut links = web_links::find(text);
    links.retain(|link| needs_markup(text, link));
    if links.is_empty() {
        return text.into();
    }
    let prose = markdown_source::prose(text);
    let mut out = String::new();
    let mut done = 0;
    for link in links {
        let start = link.range.start;
        if !prose
            .get(prose.partition_point(|range| range.end <= start))
            .is_some_and(|range| range.contains(&start))
        {
            continue;
        }
        let url = link.text.trim_end_matches(['~', '\\']);
        out.push_str(&text[done..start]);
        out.push_str(&match link.has_scheme {
            true => format!("<{url}>"),
            false => format!("[{url}](https://{url})"),
        });
        done = start + url.len();
    }
    (out + &text[done..]).into()
}

/// A published text with its bare domains as they were typed, if publishing marks them up the same way again.
pub fn without_markup(text: &str) -> String {
    let typed = markdown_source::replace_outside_code(text, &['['], |_, rest| {
        let (label, after) = rest[1..].split_at(rest[1..].find(['[', ']', ' ', '\n'])?);
        let end = after
            .strip_prefix("](https://")?
            .strip_prefix(label)?
            .strip_prefix(')')?;
        Some((rest.len() - end.len(), label.to_owned()))
    });
    match mark_up(&typed) == text {
        true => typed,
        false => text.to_owned(),
    }
}

fn needs_markup(text: &str, link: &WebLink<'_>) -> bool {
    let after = text[link.range.end..].chars().take(8);
    let runs_on = after
        .take_while(|c| !c.is_ascii_whitespace())
        .any(|c| !c.is_ascii());
    let starts_word = !text[..link.range.start].ends_with(|c: char| !c.is_ascii());
    // The renderer drops a final underscore, which belongs to the link unless it closes an emphasis.
    let before = &text[text.floor_char_boundary(link.range.start.saturating_sub(EMPHASIS_BYTES))
        ..link.range.start];
    let mut words = before
        .rsplit('\n')
        .take(1)
        .flat_map(|line| line.rsplit(' '));
    let is_cut = link.text.ends_with('_')
        && words
            .find(|word| word.starts_with('_') || word.ends_with('_'))
            .is_none_or(|word| word.trim_start_matches('_').contains('_'));
    runs_on || is_cut || !(link.has_scheme || starts_word && link.text.starts_with("www."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_ends_before_the_punctuation_of_its_sentence() {
        for (typed, expected) in [
            (
                "**a.org**, b.org/x_y.",
                "**[a.org](https://a.org)**, [b.org/x_y](https://b.org/x_y).",
            ),
            (
                "见https://a.example/x。再见",
                "见<https://a.example/x>。再见",
            ),
            (
                "https://a.example/北京，或https://b.example/?a&b！",
                "<https://a.example/北京>，或<https://b.example/?a&b>！",
            ),
            ("_a_ https://a.org/b_ c", "_a_ <https://a.org/b_> c"),
            ("（https://a.example/）です", "（<https://a.example/>）です"),
            (
                "انظر https://a.example/x، ثم",
                "انظر <https://a.example/x>، ثم",
            ),
            (
                "见 www.a.example/x。",
                "见 [www.a.example/x](https://www.a.example/x)。",
            ),
        ] {
            assert_eq!(mark_up(typed), expected);
            assert!(!without_markup(expected).contains("]("));
        }
        for same in [
            "[a.org](https://a.org) `b.org` ![c.org](x) [d][e.org]\n\n[e.org]: https://e.org",
            "`a https://a.example/x。`",
            "```\nhttps://a.example/x。\n```",
            "[文](https://a.example/x。)",
            "<https://a.example/x。>",
            "https://a.example/北京 。",
            "_see https://a.org/b_ _https://a.org/c_",
        ] {
            assert_eq!(mark_up(same), same);
        }
    }
}
