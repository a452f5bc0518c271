//! Superscripts, subscripts and formulas. MathML without its TeX source becomes plain text.

use std::rc::Rc;

use htmd::{
    Element, Node,
    element_handler::{HandlerResult, Handlers},
};
use markup5ever_rcdom::NodeData;
use ourspace_text::formulas;

use super::{super::plain, attribute, in_line, table::tag};

/// `<sup>` and `<sub>`.
#[expect(clippy::needless_pass_by_value, reason = "the signature of a handler")]
pub(super) fn script_position(
    handlers: &dyn Handlers,
    element: Element<'_>,
) -> Option<HandlerResult> {
    let content = handlers.walk_children(element.node).content;
    // The mark of a footnote is a link.
    if content
        .strip_prefix('[')
        .is_some_and(|link| link.starts_with(char::is_numeric))
    {
        return Some(format!("\\[{content}\\]").into());
    }
    if content.contains(['[', '<']) {
        return Some(content.into());
    }
    let text = plain::shifted(
        &content.replace("\\-", "-").replace("\\+", "+"),
        element.tag == "sup",
    );
    Some(
        text.replacen('_', "\\_", usize::from(text.starts_with('_')))
            .into(),
    )
}

/// `<math>`, and the elements that MathJax and KaTeX use beside it.
pub(super) fn handle(handlers: &dyn Handlers, element: Element<'_>) -> Option<HandlerResult> {
    let has = |name, value| attribute(&element, name).is_some_and(|all| all.contains(value));
    let text = || match tex(element.node) {
        Some(tex) if has("type", "mode=display") || has("display", "block") => {
            format!("\n\n{}\n\n", formulas::block(&tex))
        }
        Some(tex) => formulas::inline(&tex),
        None => plain::markdown(&in_line(&linear(element.node))),
    };
    match element.tag {
        // KaTeX draws the formula a second time.
        "span" if has("class", "katex-html") => None,
        "span" => handlers.fallback(element),
        "script" if !has("type", "math/tex") => None,
        // The converter drops the spaces around a script.
        "script" => Some(format!(" {} ", text()).into()),
        _ => Some(text().into()),
    }
}

/// The TeX source in a script or an annotation.
fn tex(node: &Rc<Node>) -> Option<String> {
    let is_source = matches!(&node.data, NodeData::Element { attrs, .. }
        if attrs.borrow().iter().any(|one| &*one.value == "application/x-tex" || one.value.starts_with("math/tex")));
    let parts = node.children.borrow();
    match is_source {
        true => Some(parts.iter().map(linear).collect()),
        false => parts.iter().find_map(tex),
    }
}

/// MathML on one line. The depth of the tree has been checked.
fn linear(node: &Rc<Node>) -> String {
    if let NodeData::Text { contents } = &node.data {
        return contents.borrow().trim().to_owned();
    }
    let parts = node.children.borrow();
    let is_part = |part: &&Rc<Node>| !tag(part).is_empty();
    let operands = || parts.iter().filter(is_part).map(linear).collect::<Vec<_>>();
    let group =
        |text: &String| match text.chars().count() == 1 || text.chars().all(char::is_numeric) {
            true => text.clone(),
            false => format!("({text})"),
        };
    let append = |text: String, part: &Rc<Node>| {
        let is_mixed_number = tag(part) == "mfrac" && text.ends_with(char::is_numeric);
        text + if is_mixed_number { " " } else { "" } + &linear(part)
    };
    let all = || parts.iter().fold(String::new(), append);
    let separator = match tag(node) {
        "annotation" | "annotation-xml" | "mphantom" => return String::new(),
        "msqrt" => return format!("√{}", group(&all())),
        "mroot" => return format!("root({})", operands().join(", ")),
        "mfenced" => return format!("({})", operands().join(", ")),
        "mtable" => return format!("[{}]", operands().join("; ")),
        "mtr" => return operands().join(", "),
        "mspace" => return " ".to_owned(),
        "msup" | "mover" => ["^", ""],
        "msub" | "munder" => ["_", ""],
        "msubsup" | "munderover" => ["_", "^"],
        "mfrac" => ["/", ""],
        _ => return all(),
    };
    let operands = operands();
    let separators = [""]
        .into_iter()
        .chain(separator)
        .chain(std::iter::repeat(""));
    let joined = separators.zip(&operands);
    joined
        .map(|(mark, text)| mark.to_owned() + &group(text))
        .collect()
}
