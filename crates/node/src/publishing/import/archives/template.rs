//! The comments and template tags in the Markdown source of a site.

/// How far a tag, or code within a line, may reach.
const TAG_BYTES: usize = 500;
const COMMENTS: [(&str, &str); 3] = [("<!--", "-->"), ("{/*", "*/}"), ("{::comment}", "{:/")];

/// Removes comments and resolves the tags that name images, except within code.
pub(crate) fn render(mut rest: &str) -> String {
    let mut out = String::new();
    while let Some(at) = rest.find(['`', '~', '<', '{', '%', '[']) {
        out.push_str(&rest[..at]);
        rest = &rest[at..];
        let line = rest[..rest.floor_char_boundary(TAG_BYTES)]
            .lines()
            .next()
            .unwrap_or_default();
        if let Some(after) = after_comment(&out, line, rest) {
            rest = after;
        } else if let Some((length, value)) = tag(line) {
            out.push_str(&value);
            rest = &rest[length..];
        } else {
            let code = enclosed("```", rest)
                .or_else(|| enclosed("~~~", rest))
                .or_else(|| enclosed("`", line));
            let (kept, after) = rest.split_at(code.unwrap_or(1));
            out.push_str(kept);
            rest = after;
        }
    }
    out + rest
}

/// The length of the text from its opening mark to the closing one.
fn enclosed(mark: &str, text: &str) -> Option<usize> {
    Some(text.strip_prefix(mark)?.find(mark)? + 2 * mark.len())
}

fn after<'t>(text: &'t str, mark: &str) -> &'t str {
    text.split_once(mark).unwrap_or_default().1
}

/// What follows the comment that `rest` starts with. One that is never closed hides everything.
fn after_comment<'t>(before: &str, line: &str, rest: &'t str) -> Option<&'t str> {
    let opens = |mark| {
        line.strip_prefix(mark).is_some_and(|tag: &str| {
            tag.split(['-', ' ', '<', '>', '%'])
                .find(|word| !word.is_empty())
                == Some("comment")
        })
    };
    let target = || after(line, "]:").split_whitespace().next();
    match COMMENTS.iter().find(|(open, _)| line.starts_with(open)) {
        Some((_, "{:/")) => Some(after(after(rest, "{:/"), "}")),
        Some((_, close)) => Some(after(rest, close)),
        None if opens("{%") => Some(after(after(rest, "endcomment"), "%}")),
        None if opens("{{") => Some(after(after(rest, "/comment"), "}}")),
        None if line.starts_with("[//]:")
            || line.starts_with('[') && matches!(target(), Some("#" | "<>")) =>
        {
            Some(after(rest, "\n"))
        }
        // Obsidian's mark also starts a notebook's commands, which appear in indented code.
        None if before.ends_with("\n\n    ") || before.ends_with("\n\n\t") => None,
        None => enclosed("%%", rest).map(|end| &rest[end..]),
    }
}

/// The length and the value of a tag for the site's address, a path or a figure.
fn tag(line: &str) -> Option<(usize, String)> {
    let (inner, _) = line.strip_prefix("{{")?.split_once("}}")?;
    let attribute = |name| after(inner, name).split('"').next().unwrap_or_default();
    let value = match inner.trim_matches([' ', '-', '<', '>', '%']) {
        "site.url" | "site.baseurl" => String::new(),
        path if path.ends_with("_url") => path.split(['"', '\'']).nth(1)?.to_owned(),
        figure if figure.starts_with("figure ") && figure.contains("src=\"") => {
            format!(
                "![{}](<{}>) {}",
                attribute("alt=\""),
                attribute("src=\""),
                attribute("caption=\"")
            )
        }
        _ => return None,
    };
    Some((inner.len() + 4, value))
}

#[cfg(test)]
mod tests {
    use super::render;

    #[test]
    fn comments_are_removed_and_code_is_kept() {
        for comment in [
            "<!-- x -->",
            "{/* x */}",
            "{::comment}x{:/}",
            "{%comment%}x{%- endcomment -%}",
            "{{< comment >}}x{{< /comment >}}",
            "[comment]: <> (x)\n",
            "[//]: # (x)\n",
            "%% x\n\nx %%",
        ] {
            assert_eq!(render(&format!("é\n{comment}b")), "é\nb", "{comment}");
        }
        for code in [
            "`<!--` a",
            "~~~\n<!-- a -->\n~~~",
            "a\n\n    %%time\n\nb\n\n    %%bash",
            "[a]: #top",
            "{{ comments }} a",
        ] {
            assert_eq!(render(code), code);
        }
    }

    #[test]
    fn image_tags_become_paths() {
        let source = r#"{{site.baseurl}}/a {{ "/b" | relative_url }} {{< figure src="c" alt="C" caption="See" >}}"#;
        assert_eq!(render(source), "/a /b ![C](<c>) See");
    }
}
