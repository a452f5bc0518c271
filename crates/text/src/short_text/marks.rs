//! What each byte of a typed text is for.

use std::{collections::HashMap, ops::Range};

use ourspace_protocol::web_links::{self, WebLink};

/// The purpose of one byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// Shown, and escaped where the renderer could take it for a mark.
    Text,
    /// Shown and never escaped: code, and the number of a list item.
    Verbatim,
    /// Deliberate Markdown, which is not shown.
    Mark,
    /// A backslash that was typed to cancel a mark.
    Escape,
}

/// What a [`Span`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SpanKind {
    Url,
    /// A link without a scheme, such as `example.org/page`.
    Domain,
    /// A fediverse handle, which the renderer would take for an email address.
    Handle,
}

/// A link or a handle that was typed without markup.
#[derive(Clone, Debug)]
pub(super) struct Span {
    pub(super) range: Range<usize>,
    pub(super) kind: SpanKind,
}

/// A typed text and its deliberate marks. All lists are sorted by position.
pub(super) struct Marks<'t> {
    pub(super) text: &'t str,
    pub(super) roles: Vec<Role>,
    pub(super) spans: Vec<Span>,
    /// The lines that Markdown would pull into the quote, list or table above them.
    pub(super) gaps: Vec<usize>,
    /// The starts of the top-level blocks that follow a blank line.
    pub(super) block_starts: Vec<usize>,
    /// The labels of link reference definitions in lowercase, and whether a link uses each.
    pub(super) references: HashMap<String, bool>,
    /// Everything that looks like a link, also within code.
    candidates: Vec<WebLink<'t>>,
}

impl<'t> Marks<'t> {
    pub(super) fn new(text: &'t str) -> Self {
        Self {
            text,
            roles: vec![Role::Text; text.len()],
            spans: Vec::new(),
            gaps: Vec::new(),
            block_starts: Vec::new(),
            references: HashMap::new(),
            candidates: web_links::find(text),
        }
    }

    /// A text without formatting.
    pub(super) fn only_links(text: &'t str) -> Self {
        let mut marks = Self::new(text);
        let mut done = 0;
        for (at, _) in text.char_indices() {
            if at >= done
                && let Some(span) = marks.span_at(at, text.len())
            {
                done = span.range.end;
                marks.spans.push(span);
            }
        }
        marks
    }

    pub(super) fn set(&mut self, range: Range<usize>, role: Role) {
        self.roles[range].fill(role);
    }

    pub(super) fn has_marks(&self, range: Range<usize>) -> bool {
        self.roles[range].iter().any(|role| *role != Role::Text)
    }

    /// The top-level blocks, each with the blank lines after it.
    pub(super) fn blocks(&self) -> impl Iterator<Item = Range<usize>> {
        let starts = [0].into_iter().chain(self.block_starts.iter().copied());
        let ends = self.block_starts.iter().copied().chain([self.text.len()]);
        starts.zip(ends).map(|(start, end)| start..end)
    }

    /// The spans that start within a range.
    pub(super) fn spans_in(&self, range: Range<usize>) -> &[Span] {
        let index = |at| self.spans.partition_point(|span| span.range.start < at);
        &self.spans[index(range.start)..index(range.end)]
    }

    /// The link or handle that starts at a position, cut off at `end`.
    pub(super) fn span_at(&self, at: usize, end: usize) -> Option<Span> {
        let rest = &self.text[at..end];
        let (length, kind) = if rest.starts_with('@') {
            let is_mid_word = self.text[..at].ends_with(is_handle_part);
            let length = handle_length(rest).filter(|_| !is_mid_word)?;
            (length, SpanKind::Handle)
        } else {
            let start = |link: &WebLink<'_>| link.range.start;
            let link = &self.candidates[self.candidates.binary_search_by_key(&at, start).ok()?];
            let url = self.text[at..link.range.end.min(end)].trim_end_matches(['~', '\\']);
            match link.has_scheme {
                true => (url.len(), SpanKind::Url),
                false => (url.len(), SpanKind::Domain),
            }
        };
        let range = at..at + length;
        (length > 0).then_some(Span { range, kind })
    }
}

fn is_handle_part(c: char) -> bool {
    c.is_ascii_alphanumeric() || "_.-".contains(c)
}

/// The length of the `@user@host` that a text starts with.
pub(super) fn handle_length(text: &str) -> Option<usize> {
    let user = text.strip_prefix('@')?;
    let host = user.trim_start_matches(is_handle_part).strip_prefix('@')?;
    let length = host.len() - host.trim_start_matches(is_handle_part).len();
    let name = host[..length].trim_end_matches(['.', '-', '_']);
    (!user.starts_with('@') && name.contains('.')).then_some(text.len() - host.len() + name.len())
}
