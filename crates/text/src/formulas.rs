//! TeX formulas in Markdown. They are published as code, in GitHub's syntax (spec 4.13), so that the
//! frozen renderer shows them as written.

use super::{
    html::{self, Token},
    markdown_source::{line_prefix, replace_outside_code},
};

/// How far the end of a formula is looked for.
const MAX_BYTES: usize = 8 * 1024;
/// The opening and closing delimiters of formulas. Some sites double the backslashes.
const DELIMITERS: [(&str, &str); 6] = [
    ("$$", "$$"),
    (r"\\[", r"\\]"),
    (r"\[", r"\]"),
    (r"\\(", r"\\)"),
    (r"\(", r"\)"),
    ("$", "$"),
];

/// A formula within a line.
pub fn inline(tex: &str) -> String {
    format!("$`{}`$", tex.trim().replace('\n', " ").replace('`', "'"))
}

/// A formula on lines of its own.
pub fn block(tex: &str) -> String {
    format!("```math\n{}\n```", tex.trim().replace('`', "'"))
}

/// Turns the formulas between `$`, `$$`, `\(`, `\[` or `\begin` and their ends into code.
pub fn protect(text: &str) -> String {
    replace_outside_code(text, &['$', '\\'], |before, rest| {
        let Formula {
            tex,
            length,
            prefix,
        } = Formula::at(before, rest)?;
        let new = match prefix.map(|prefix| format!("\n{prefix}")) {
            Some(next_line) => block(&tex.replace(&next_line, "\n")).replace('\n', &next_line),
            None => inline(tex),
        };
        Some((length, new))
    })
}

/// An element with a formula whose TeX source is escaped already.
pub fn element(tex: &str, is_block: bool) -> String {
    let display = if is_block { "block" } else { "inline" };
    format!(
        "<math display={display}><annotation encoding=\"application/x-tex\">{tex}</annotation></math>"
    )
}

/// Turns the formulas that a script would typeset in a page into elements.
pub fn mark_up(page: &str) -> String {
    let mut out = String::with_capacity(page.len());
    let mut literal = None;
    let mut starts_block = true;
    let mut tokens = html::tokens(page).peekable();
    while let Some((token, source)) = tokens.next() {
        let mut done = 0;
        match &token {
            Token::Start(tag) if ["code", "pre", "kbd", "math", "a"].contains(&&*tag.name) => {
                literal.get_or_insert_with(|| tag.name.clone());
            }
            Token::End(name) if literal.as_ref() == Some(name) => literal = None,
            Token::Text if literal.is_none() => {
                let is_paragraph =
                    starts_block && matches!(tokens.peek(), None | Some((Token::End(_), _)));
                for (at, _) in source.match_indices(['$', '\\']) {
                    if at >= done
                        && let Some(formula) = Formula::at(&source[..at], &source[at..])
                    {
                        out.push_str(&source[done..at]);
                        out.push_str(&element(
                            formula.tex,
                            is_paragraph && formula.prefix.is_some(),
                        ));
                        done = at + formula.length;
                    }
                }
            }
            _ => {}
        }
        starts_block = matches!(token, Token::Start(tag) if ["p", "div"].contains(&&*tag.name));
        out.push_str(&source[done..]);
    }
    out
}

struct Formula<'t> {
    tex: &'t str,
    /// The formula's length, with its delimiters.
    length: usize,
    /// The indentation of a formula on lines of its own.
    prefix: Option<&'t str>,
}

impl<'t> Formula<'t> {
    /// The formula that `rest` starts with.
    fn at(before: &'t str, rest: &'t str) -> Option<Self> {
        let (open, tex, length) = delimited(&rest[..rest.floor_char_boundary(MAX_BYTES)])
            .filter(|_| !before.ends_with(['\\', '`', '$']))?;
        let after = &rest[length..];
        let ends_line = after
            .trim_start_matches(' ')
            .chars()
            .next()
            .is_none_or(|c| c == '\n');
        let prefix =
            line_prefix(before).filter(|_| ends_line && open != "$" && !open.ends_with('('));
        let has_operator = tex.contains(['\\', '^', '_', '=', '+', '<', '{']);
        let is_word_part = |c: char| c.is_ascii_alphanumeric();
        let is_formula = match open {
            // Pandoc's rule, which tells formulas from prices.
            "$" => {
                tex == tex.trim()
                    && (has_operator || !is_price(tex))
                    && !before.ends_with(|c| is_word_part(c) || "/?&=".contains(c))
                    && !after.starts_with(|c: char| {
                        c.is_ascii_digit() || c.is_ascii_uppercase() || "{(_".contains(c)
                    })
                    && !tex.contains("](")
                    && !tex.ends_with('\\')
            }
            "$$" | "" => true,
            // Some editors escape every bracket.
            _ if open.ends_with('(') => {
                has_operator
                    || tex
                        .split(|c: char| !c.is_alphanumeric())
                        .all(|word| word.len() < 3)
            }
            _ => !tex.starts_with('^') && has_operator || tex.starts_with('\n'),
        };
        if !is_formula
            || tex.trim().is_empty()
            || tex.contains('`')
            || prefix.is_none() && tex.contains("\n\n")
        {
            return None;
        }
        Some(Self {
            tex,
            length,
            prefix,
        })
    }
}

/// Whether a text starts with a number that words follow, and so is a price and not a formula.
fn is_price(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit())
        && text
            .split(' ')
            .skip(1)
            .any(|word| word.matches(char::is_alphabetic).count() > 1)
}

/// The opening delimiter, the content and the length of what may be a formula.
fn delimited(text: &str) -> Option<(&'static str, &str, usize)> {
    if let Some(rest) = text.strip_prefix(r"\begin{") {
        let close = format!(r"\end{{{}}}", rest.split_once('}')?.0);
        let length = text.find(&close)? + close.len();
        return Some(("", &text[..length], length));
    }
    let (open, close) = DELIMITERS
        .into_iter()
        .find(|(open, _)| text.starts_with(open))?;
    let (tex, _) = text[open.len()..].split_once(close)?;
    Some((open, tex, open.len() + tex.len() + close.len()))
}

#[cfg(test)]
mod tests {
    use super::protect;

    #[test]
    fn formulas_become_code_once() {
        for (text, expected) in [
            (
                r"Let \(x\) be in $\{1, 2\}$, the $n$th $$a*b*c$$.",
                r"Let $`x`$ be in $`\{1, 2\}`$, the $`n`$th $`a*b*c`$.",
            ),
            ("$$\n3\\,x \\\\\n- z\n$$", "```math\n3\\,x \\\\\n- z\n```"),
            ("> \\[\n> a\n> \\]", "> ```math\n> a\n> ```"),
            (
                "\\begin{align}a\\end{align}",
                "```math\n\\begin{align}a\\end{align}\n```",
            ),
        ] {
            assert_eq!(protect(text), expected);
            assert_eq!(protect(expected), expected);
        }
    }

    #[test]
    fn prices_variables_and_escaped_brackets_are_text() {
        for text in [
            "$5 and $10, or $5-$10",
            "5$/10$",
            "I paid $20 (in US$).",
            "$HOME/$USER",
            r"\[1\] \(see above\) \$a$",
            "`$a$`",
            "$$ or\n\n$$$ here",
        ] {
            assert_eq!(protect(text), text);
        }
    }
}
