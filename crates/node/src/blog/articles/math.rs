//! Typesets formulas as MathML.

use std::thread;

use math_core::{LatexToMathML, MathDisplay};
use ourspace_protocol::feed::text::push_escaped;
use ourspace_text::html::{self, Token};

/// How the frozen renderer shows formulas.
const FORMS: [(&str, &str, MathDisplay); 2] = [
    (
        "<pre tabindex=\"0\"><code class=\"language-math\">",
        "</code></pre>",
        MathDisplay::Block,
    ),
    ("$<code>", "</code>$", MathDisplay::Inline),
];
const MAX_FORMULA_BYTES: usize = 2_000;
/// The stack size for the parser, which recurses without a limit, at most once per byte.
const STACK_BYTES: usize = MAX_FORMULA_BYTES * 64 * 1024;

/// Replaces the formulas in the renderer's output. One that is too long or not understood stays code.
#[must_use]
pub fn typeset(html: String) -> String {
    if ourspace_platform::IN_BROWSER || !FORMS.iter().any(|(open, ..)| html.contains(open)) {
        return html;
    }
    let convert = || {
        let converter = LatexToMathML::default();
        FORMS
            .into_iter()
            .fold(html.clone(), |html, (open, close, display)| {
                html::replace(&html, open, close, |tex| {
                    let tex = Some(tex)
                        .filter(|tex| !tex.contains('<'))
                        .map(html::decode)
                        .filter(|tex| tex.len() <= MAX_FORMULA_BYTES)?;
                    Some(sanitize(
                        &converter
                            .convert_with_local_state(&tex, display)
                            .ok()?
                            .mathml,
                    ))
                })
            })
    };
    let typeset = thread::scope(|scope| {
        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn_scoped(scope, convert)
            .ok()?
            .join()
            .ok()
    });
    typeset.unwrap_or(html)
}

/// Prepares the renderer's output for plain text. A formula that reads as it is written stays, and any other becomes an ellipsis.
pub(super) fn simplify(html: &str) -> String {
    FORMS
        .into_iter()
        .fold(html.to_owned(), |html, (open, close, _)| {
            html::replace(&html, open, close, |tex| {
                let is_plain = !tex.contains(['\\', '{', '^', '_']);
                Some(if is_plain { tex } else { "…" }.to_owned())
            })
        })
}

/// Keeps the elements and attributes of MathML's layout. Pages allow no inline styles, so the
/// alignment of cells becomes a class.
fn sanitize(mathml: &str) -> String {
    const ELEMENTS: &str = "math mi mn mo mtext mspace mrow mfrac msqrt mroot mstyle mpadded mphantom msub msup msubsup munder mover munderover mmultiscripts mprescripts mtable mtr mtd menclose";
    const ATTRIBUTES: &str = "display displaystyle scriptlevel mathvariant form stretchy symmetric largeop movablelimits lspace rspace minsize maxsize accent accentunder linethickness width notation";
    let is_in = |list: &str, name: &str| list.split(' ').any(|one| one == name);
    let mut out = String::new();
    for (token, source) in html::tokens(mathml) {
        match token {
            Token::Text => push_escaped(&mut out, &html::decode(source)),
            Token::End(name) if is_in(ELEMENTS, &name) => out.extend(["</", &name, ">"]),
            Token::Start(tag) if is_in(ELEMENTS, &tag.name) => {
                out.extend(["<", &tag.name]);
                for (name, value) in tag
                    .attributes
                    .iter()
                    .filter(|(name, _)| is_in(ATTRIBUTES, name))
                {
                    out.extend([" ", name, "=\""]);
                    push_escaped(&mut out, value);
                    out.push('"');
                }
                let style = tag.get("style").unwrap_or_default();
                if let Some(side) = ["left", "right"]
                    .iter()
                    .find(|side| style.contains(&format!("text-align: {side}")))
                {
                    out.extend([" class=\"align-", side, "\""]);
                }
                out.push_str(if source.ends_with("/>") { "/>" } else { ">" });
            }
            _ => {}
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::feed::markdown::note_html;

    use super::*;
    use ourspace_text::formulas::{block, inline};

    #[test]
    fn formulas_are_typeset_and_their_text_stays_text() {
        assert!(typeset(note_html(&inline("a<b^2"))).contains("<mi>a</mi><mo>&lt;</mo><msup>"));
        let html = typeset(note_html(&block(
            r"\begin{align}a &= \text{<script>}\label{main}\end{align}",
        )));
        assert!(
            html.starts_with("<math display=\"block\">") && html.contains("class=\"align-right\""),
            "{html}"
        );
        assert!(
            ["<script", "id=", "style=\"text"]
                .iter()
                .all(|part| !html.contains(part)),
            "{html}"
        );
    }

    #[test]
    fn the_deepest_formulas_fit_the_stack_and_longer_ones_stay_code() {
        for open in ["{", "^{", r"\sqrt", r"\left(", r"\frac1"] {
            let html = note_html(&inline(&open.repeat(MAX_FORMULA_BYTES / open.len())));
            assert_eq!(typeset(html.clone()), html);
        }
        let is_typeset = |bytes| typeset(note_html(&inline(&"x".repeat(bytes)))).contains("<math");
        assert!(is_typeset(MAX_FORMULA_BYTES) && !is_typeset(MAX_FORMULA_BYTES + 1));
    }
}
