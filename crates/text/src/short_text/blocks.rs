//! Recognizes deliberate quotes, lists, headings, tables and code blocks.

use std::ops::Range;

use ourspace_protocol::feed::markdown::is_safe_link;

use super::{
    inline,
    marks::{Marks, Role},
};

/// The deepest nesting of quotes and lists. Deeper marks are text.
const MAX_DEPTH: usize = 8;
/// The indentation that makes a line code.
const CODE_INDENT: usize = 4;
/// The lengths of a code fence.
const FENCE_LENGTHS: Range<usize> = 3..7;
/// The longest language name of a code block.
const LANGUAGE_BYTES: usize = 32;

/// A line without its line break, and without the marks of the quotes and lists around it.
type Line = Range<usize>;

/// Finds the deliberate marks of a text.
pub(super) fn scan(text: &str) -> Marks<'_> {
    let mut marks = Marks::new(text);
    Blocks::new(&mut marks, 0, false).scan(&lines(text));
    marks
}

/// Finds the blocks of a text whose last block defines link references, if links use all of them.
pub(super) fn scan_with_references(text: &str) -> Option<Marks<'_>> {
    let (body, definitions) = text.rsplit_once("\n\n")?;
    let label = |line: &str| {
        let (label, rest) = line.strip_prefix('[')?.split_once("]: ")?;
        is_safe_link(rest.split_whitespace().next()?).then(|| (label.to_lowercase(), false))
    };
    let references = definitions.lines().map(label).collect::<Option<_>>()?;
    let mut marks = Marks::new(text);
    marks.references = references;
    Blocks::new(&mut marks, 0, false).scan(&lines(body));
    marks.set(body.len()..text.len(), Role::Mark);
    let are_used = marks.references.values().all(|is_used| *is_used);
    are_used.then_some(marks)
}

fn lines(text: &str) -> Vec<Line> {
    let mut start = 0;
    let line = |line: &str| {
        let range = start..start + line.len();
        start = range.end + 1;
        range
    };
    text.split('\n').map(line).collect()
}

/// The marker of a list item.
#[derive(Clone, Copy)]
struct Marker {
    /// The bullet, or the character after the number.
    sign: char,
    number: Option<u32>,
    /// Its length in bytes.
    length: usize,
}

impl Marker {
    fn parse(line: &str) -> Option<Self> {
        let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
        let digits = &line[..line.len() - rest.len()];
        let sign = rest.chars().next()?;
        let number = match sign {
            '-' | '*' | '+' if digits.is_empty() => None,
            '.' | ')' if digits.len() < 10 && !digits.starts_with('0') => {
                Some(digits.parse().ok()?)
            }
            _ => return None,
        };
        let content = rest[1..].strip_prefix([' ', '\t'])?.trim();
        let is_sum = sign == '+' && content.starts_with(|c: char| c.is_ascii_digit());
        (!content.is_empty() && !is_sum).then_some(Self {
            sign,
            number,
            length: digits.len() + 1,
        })
    }
}

/// Scans the lines of the whole text, of a quote or of a list item.
struct Blocks<'m, 't> {
    marks: &'m mut Marks<'t>,
    depth: usize,
    in_list: bool,
    /// The lines of the paragraph that is being collected.
    paragraph: Option<Range<usize>>,
    /// No list starts before this position, because its items were found to be text.
    text_until: usize,
    /// The fences that no later line closes.
    unclosed: Vec<&'t str>,
}

impl<'m, 't> Blocks<'m, 't> {
    fn new(marks: &'m mut Marks<'t>, depth: usize, in_list: bool) -> Self {
        Self {
            marks,
            depth,
            in_list,
            paragraph: None,
            text_until: 0,
            unclosed: Vec::new(),
        }
    }

    /// A line without its indentation.
    fn content(&self, line: &Line) -> &'t str {
        self.marks.text[line.clone()].trim_start_matches([' ', '\t'])
    }

    fn start(&self, line: &Line) -> usize {
        line.end - self.content(line).len()
    }

    /// The indentation in columns.
    fn indent(&self, line: &Line) -> usize {
        let blanks = self.marks.text[line.start..self.start(line)].bytes();
        blanks.map(width).sum()
    }

    fn scan(&mut self, mut lines: &[Line]) {
        let mut follows_blank = false;
        let mut follows_container = false;
        while let Some(line) = lines.first() {
            if self.content(line).is_empty() {
                self.end_paragraph();
                [follows_blank, follows_container] = [true, false];
                lines = &lines[1..];
                continue;
            }
            if std::mem::take(&mut follows_blank) && self.depth == 0 {
                self.marks.block_starts.push(line.start);
            }
            let leaf = self.code(lines).or_else(|| self.heading(lines));
            let container = match leaf {
                None if self.indent(line) < CODE_INDENT => self.container(lines),
                _ => None,
            };
            let taken = leaf.or(container).unwrap_or_else(|| {
                if follows_container && self.depth == 0 {
                    self.marks.gaps.push(line.start);
                }
                self.add_to_paragraph(line);
                1
            });
            follows_container = container.is_some();
            lines = &lines[taken..];
        }
        self.end_paragraph();
    }

    fn container(&mut self, lines: &[Line]) -> Option<usize> {
        if self.depth == MAX_DEPTH {
            return None;
        }
        self.quote(lines)
            .or_else(|| self.list(lines))
            .or_else(|| self.table(lines))
    }

    fn add_to_paragraph(&mut self, line: &Line) {
        let content = self.content(line);
        let number = content.trim_start_matches(|c: char| c.is_ascii_digit());
        let signs = if number == content { "#>-*+" } else { ".)" };
        if let [b'\\', sign, b' ' | b'#', ..] = number.as_bytes()
            && signs.as_bytes().contains(sign)
        {
            self.marks.roles[line.end - number.len()] = Role::Escape;
        }
        self.paragraph.get_or_insert(line.clone()).end = line.end;
    }

    fn end_paragraph(&mut self) {
        if let Some(range) = self.paragraph.take() {
            inline::scan(self.marks, range);
        }
    }

    /// An indented line, or a fenced block that is closed. Returns the number of its lines, as the others do.
    fn code(&mut self, lines: &[Line]) -> Option<usize> {
        let first = &lines[0];
        if self.indent(first) >= CODE_INDENT {
            let is_code = self.paragraph.is_none();
            is_code.then(|| self.marks.set(first.clone(), Role::Verbatim))?;
            return Some(1);
        }
        let content = self.content(first);
        let sign = content.chars().next().filter(|c| "`~".contains(*c))?;
        let language = content.trim_start_matches(sign);
        let fence = &content[..content.len() - language.len()];
        let language = language.trim();
        let is_name = |c: char| c.is_ascii_alphanumeric() || "+-#._".contains(c);
        // Tildes alone are a decoration.
        if !FENCE_LENGTHS.contains(&fence.len())
            || language.len() > LANGUAGE_BYTES
            || !language.chars().all(is_name)
            || sign == '~' && language.is_empty()
            || self.unclosed.contains(&fence)
        {
            return None;
        }
        let closes = |line: &Line| self.content(line).trim_end() == fence;
        let Some(inside) = lines[1..].iter().position(closes) else {
            self.unclosed.push(fence);
            return None;
        };
        self.end_paragraph();
        for line in &lines[1..=inside] {
            self.marks.set(line.clone(), Role::Verbatim);
        }
        for line in [first, &lines[inside + 1]] {
            self.marks.set(line.clone(), Role::Mark);
        }
        Some(inside + 2)
    }

    /// `# Heading`, or a single line with an underline.
    fn heading(&mut self, lines: &[Line]) -> Option<usize> {
        let first = &lines[0];
        let content = self.content(first);
        let title = content.trim_start_matches('#');
        if (1..=6).contains(&(content.len() - title.len()))
            && title.starts_with(' ')
            && !title.trim().is_empty()
            && self.indent(first) < CODE_INDENT
        {
            self.end_paragraph();
            let start = first.end - title.len();
            self.marks.set(first.start..start, Role::Mark);
            inline::scan(self.marks, start..first.end);
            return Some(1);
        }
        let second = lines.get(1).filter(|_| self.paragraph.is_none())?;
        let underline = self.content(second).trim_end();
        let consists_of = |sign| underline.len() >= 3 && underline.bytes().all(|byte| byte == sign);
        // Dashes of another length separate, as above a signature.
        let is_underlined = consists_of(b'=')
            || consists_of(b'-') && underline.len().abs_diff(content.chars().count()) <= 2;
        (is_underlined && content.starts_with(char::is_alphabetic)).then(|| {
            inline::scan(self.marks, first.clone());
            self.marks.set(second.clone(), Role::Mark);
            2
        })
    }

    fn quote(&mut self, lines: &[Line]) -> Option<usize> {
        let mut inner = Vec::new();
        for line in lines {
            let Some(rest) = self.content(line).strip_prefix('>') else {
                break;
            };
            let is_word = rest.chars().take(2).filter(|c| c.is_alphabetic()).count() == 2;
            let is_quoted = rest.starts_with(' ') && !rest.trim().is_empty()
                || is_word && !rest.contains('<')
                || (!inner.is_empty() || self.depth > 0)
                    && (rest.trim().is_empty() || rest.starts_with('>'));
            if !is_quoted {
                break;
            }
            inner.push(line.end - rest.strip_prefix(' ').unwrap_or(rest).len()..line.end);
        }
        inner.first()?;
        self.end_paragraph();
        for (line, rest) in lines.iter().zip(&inner) {
            self.marks.set(line.start..rest.start, Role::Mark);
        }
        Blocks::new(self.marks, self.depth + 1, false).scan(&inner);
        Some(inner.len())
    }

    /// Two or more items with the same bullet, or with numbers that count up by one.
    fn list(&mut self, lines: &[Line]) -> Option<usize> {
        let line = &lines[0];
        let first = Marker::parse(self.content(line)).filter(|_| line.start >= self.text_until)?;
        let (items, end) = self.items(lines, first);
        let is_regular = items.iter().zip(0..).all(|((_, marker), count)| {
            marker.sign == first.sign && marker.number == first.number.map(|number| number + count)
        });
        let counts_from_one = first.number.is_none_or(|number| number == 1);
        // A single dash is more often a minus or a signature, but not before a task box or a link.
        let is_list = items.len() > 1
            || counts_from_one && (self.in_list || end > 1)
            || first.number.is_none() && self.content(line)[1..].starts_with(" [");
        if !is_regular || !is_list || self.paragraph.is_some() && !counts_from_one {
            self.text_until = lines[end - 1].end;
            return None;
        }
        self.end_paragraph();
        let ends = items.iter().skip(1).map(|(index, _)| *index).chain([end]);
        for ((start, marker), end) in items.iter().zip(ends) {
            self.item(&lines[*start..end], *marker);
        }
        Some(end)
    }

    /// The line numbers and markers of the items from the first line on, and the number of their lines.
    fn items(&self, lines: &[Line], first: Marker) -> (Vec<(usize, Marker)>, usize) {
        let mut items = vec![(0, first)];
        let mut end = 1;
        let indent = self.indent(&lines[0]);
        for (index, line) in lines.iter().enumerate().skip(1) {
            if self.content(line).is_empty() {
                continue;
            }
            if self.indent(line) <= indent + 1 {
                let sibling = Marker::parse(self.content(line)).filter(|marker| {
                    marker.sign == first.sign
                        || index == end && marker.number.is_some() == first.number.is_some()
                });
                let Some(marker) = sibling else { break };
                items.push((index, marker));
            }
            end = index + 1;
        }
        (items, end)
    }

    fn item(&mut self, lines: &[Line], marker: Marker) {
        let first = &lines[0];
        let start = self.start(first);
        let after = start + marker.length..first.end;
        let columns = self.indent(first) + marker.length + self.indent(&after);
        let content = self.content(&after);
        let is_task = ["[ ] ", "[x] ", "[X] "].map(|task| content.starts_with(task));
        let skipped = if is_task.contains(&true) { 4 } else { 0 };
        let mut inner = Vec::with_capacity(lines.len());
        inner.push(self.start(&after) + skipped..first.end);
        self.marks.set(start..inner[0].start, Role::Mark);
        self.marks.set(start..after.start - 1, Role::Verbatim);
        for line in &lines[1..] {
            let mut passed = 0;
            let blanks = self.marks.text[line.start..self.start(line)].bytes();
            let removed = blanks.take_while(|byte| {
                passed += width(*byte);
                passed - width(*byte) < columns
            });
            inner.push(line.start + removed.count()..line.end);
        }
        Blocks::new(self.marks, self.depth + 1, true).scan(&inner);
    }

    /// A header, a row of dashes with as many cells, and further rows.
    fn table(&mut self, lines: &[Line]) -> Option<usize> {
        let has_pipe = |line: &&Line| self.content(line).contains('|');
        let dashes = lines.get(1).filter(has_pipe)?;
        let is_dashes = |cell: &Line| {
            let cell = self.content(cell).trim_end().trim_matches(':');
            !cell.is_empty() && cell.bytes().all(|byte| byte == b'-')
        };
        let columns = self.cells(dashes);
        if !columns.iter().all(is_dashes)
            || self.cells(lines.first().filter(has_pipe)?).len() != columns.len()
        {
            return None;
        }
        self.end_paragraph();
        let count = lines
            .iter()
            .take_while(|line| self.content(line).contains('|'));
        let rows = &lines[..count.count()];
        for row in rows {
            self.marks.set(row.clone(), Role::Mark);
            for cell in self.cells(row).into_iter().filter(|_| row != dashes) {
                self.marks.set(cell.clone(), Role::Text);
                for (at, _) in self.marks.text[cell.clone()].match_indices("\\|") {
                    self.marks.roles[cell.start + at] = Role::Mark;
                    self.marks.roles[cell.start + at + 1] = Role::Verbatim;
                }
                inline::scan(self.marks, cell);
            }
        }
        Some(rows.len())
    }

    fn cells(&self, row: &Line) -> Vec<Line> {
        let content = self.content(row).trim_end();
        let offset = self.start(row);
        let pipes = content.match_indices('|').map(|(at, _)| at);
        let mut cells = Vec::new();
        let mut start = 0;
        for at in pipes.filter(|at| !content[..*at].ends_with('\\')) {
            cells.extend((at > 0).then_some(offset + start..offset + at));
            start = at + 1;
        }
        cells.extend((start < content.len()).then_some(offset + start..offset + content.len()));
        cells
    }
}

/// The columns of a space or a tab.
fn width(blank: u8) -> usize {
    if blank == b'\t' { CODE_INDENT } else { 1 }
}
