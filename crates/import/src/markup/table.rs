//! HTML tables as Markdown tables, with every cell: htmd drops the headings of rows.

use std::rc::Rc;

use htmd::{
    Element, Node,
    element_handler::{HandlerResult, Handlers},
};
use markup5ever_rcdom::NodeData;

use super::in_line;

/// The most rows or columns that one cell spans.
const SPAN: usize = 16;

/// The tag name of an element; empty for other nodes.
pub(super) fn tag(node: &Node) -> &str {
    match &node.data {
        NodeData::Element { name, .. } => &name.local,
        _ => "",
    }
}

fn children(node: &Node, tags: &[&str]) -> Vec<Rc<Node>> {
    let all = node.children.borrow();
    let wanted = all.iter().filter(|child| tags.contains(&tag(child)));
    wanted.cloned().collect()
}

fn span(cell: &Node, name: &str) -> usize {
    let NodeData::Element { attrs, .. } = &cell.data else {
        return 1;
    };
    let attrs = attrs.borrow();
    let found = attrs.iter().find(|one| &*one.name.local == name);
    let value = found.and_then(|one| one.value.trim().parse().ok());
    value.unwrap_or(1).clamp(1, SPAN)
}

pub(super) fn handle(handlers: &dyn Handlers, element: Element<'_>) -> Option<HandlerResult> {
    let sections = children(element.node, &["thead", "tbody", "tfoot"]);
    let rows = sections.iter().flat_map(|part| children(part, &["tr"]));
    let rows: Vec<_> = rows.map(|row| children(&row, &["th", "td"])).collect();
    let is_heading = |cell: &Rc<Node>| tag(cell) == "th";
    let has_head = sections.first().is_some_and(|part| tag(part) == "thead");
    if !has_head && !rows.iter().flatten().any(is_heading) {
        // It may only lay out the page.
        return handlers.fallback(element);
    }
    // The corner above the headings of rows is often an ordinary cell.
    let first = rows.first().map(Vec::as_slice).unwrap_or_default();
    let has_header = has_head || first.last().is_some_and(is_heading);
    let mut lines = cells(handlers, &rows);
    let width = lines.iter().map(Vec::len).max().unwrap_or(0);
    let mut header = match has_header && !lines.is_empty() {
        true => lines.remove(0),
        false => Vec::new(),
    };
    header.resize(width, String::new());
    let mut text = String::from("\n\n");
    for caption in children(element.node, &["caption"]) {
        text.push_str(&in_line(&handlers.walk_children(&caption).content));
        text.push_str("\n\n");
    }
    let rule = vec!["---".to_owned(); width];
    for line in [header, rule].iter().chain(&lines) {
        if !line.is_empty() {
            text.push_str(&format!("| {} |\n", line.join(" | ")));
        }
    }
    Some((text + "\n").into())
}

/// The text of every cell, with empty ones where another cell spans.
fn cells(handlers: &dyn Handlers, rows: &[Vec<Rc<Node>>]) -> Vec<Vec<String>> {
    // For each column, the first row that no cell from above covers.
    let mut free_from: Vec<usize> = Vec::new();
    let mut lines = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        let mut line = Vec::new();
        for cell in row {
            while free_from.get(line.len()).is_some_and(|free| *free > at) {
                line.push(String::new());
            }
            let columns = line.len()..line.len() + span(cell, "colspan");
            let text = in_line(&handlers.walk_children(cell).content);
            line.push(text.replace('|', "\\|"));
            line.resize(columns.end, String::new());
            free_from.resize(free_from.len().max(columns.end), 0);
            free_from[columns].fill(at + span(cell, "rowspan"));
        }
        lines.push(line);
    }
    lines
}
