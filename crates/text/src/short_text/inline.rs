//! Recognizes deliberate emphasis, code and links within a paragraph.

use std::ops::Range;

use ourspace_protocol::feed::{check::forms::media_cid, markdown::is_safe_link};

use super::marks::{Marks, Role};

/// Punctuation after which a word starts without a space.
const BEFORE_WORD: &str = "([{\"'“‘„«‹¿¡—–-，。、：；！？（）「」『』【】《》”";
/// Punctuation with which an emphasized phrase may start.
const PHRASE_START: &str = "([\"'`<“‘„«‹¿¡「『（《#@$€£…";
/// Parts of faces such as `*o*` and `_φ(･_･`.
const MOUTHS: [&str; 6] = ["o", "O", "0", "w", "ω", "ㅁ"];
const EYES: [char; 6] = ['･', '・', '^', '°', '´', '('];
const FIRST_EMOJI: char = '\u{1f300}';
/// The longest run of marks: bold and italic.
const MAX_RUN: usize = 3;
/// The deepest nesting of parentheses in a link's URL.
const MAX_PARENTHESES: usize = 3;

/// A run of one mark, such as `**`, or with a backslash before each, `\*\*`.
#[derive(Clone, Copy)]
struct Run {
    start: usize,
    end: usize,
    sign: char,
    count: usize,
    is_escaped: bool,
}

/// Finds the marks in a paragraph, a heading or a table cell.
pub(super) fn scan(marks: &mut Marks<'_>, range: Range<usize>) {
    let mut at = range.start;
    let mut scanner = Scanner {
        marks,
        range,
        openers: Vec::new(),
        brackets: Vec::new(),
        last_letter: None,
        last_word: None,
        last_space: None,
    };
    while let Some(c) = scanner.after(at) {
        at = scanner.step(at, c).unwrap_or(at + c.len_utf8());
    }
}

struct Scanner<'m, 't> {
    marks: &'m mut Marks<'t>,
    range: Range<usize>,
    /// The runs that may still be closed, at most one of each kind.
    openers: Vec<Run>,
    /// The positions of this line's unclosed `[`.
    brackets: Vec<usize>,
    last_letter: Option<usize>,
    /// The last position with two letters in a row. Faces have none.
    last_word: Option<usize>,
    last_space: Option<usize>,
}

impl<'t> Scanner<'_, 't> {
    fn rest(&self, at: usize) -> &'t str {
        &self.marks.text[at..self.range.end]
    }

    fn after(&self, at: usize) -> Option<char> {
        self.rest(at).chars().next()
    }

    fn before(&self, at: usize) -> Option<char> {
        self.marks.text[self.range.start..at].chars().next_back()
    }

    /// Handles a character. Returns where to continue if it starts something longer.
    fn step(&mut self, at: usize, c: char) -> Option<usize> {
        if self.marks.roles[at] != Role::Text {
            return None;
        }
        if let Some(end) = self.span(at) {
            return Some(self.word(at, end));
        }
        match c {
            '*' | '_' | '~' | '\\' => return self.emphasis(at),
            '`' => return Some(self.code(at)),
            '<' => return self.autolink(at),
            ']' => return self.link(at),
            '[' => self.brackets.push(at),
            '\n' => {
                self.last_space = Some(at);
                self.brackets.clear();
                self.openers.retain(|run| run.count > 1);
            }
            c if c.is_whitespace() => self.last_space = Some(at),
            c if is_letter(c) => {
                if self.before(at).is_some_and(is_letter) {
                    self.last_word = Some(at);
                }
                self.last_letter = Some(at);
            }
            _ => {}
        }
        None
    }

    /// Counts code or a link as a word, and returns its end.
    fn word(&mut self, at: usize, end: usize) -> usize {
        [self.last_letter, self.last_word] = [Some(at); 2];
        end
    }

    fn span(&mut self, at: usize) -> Option<usize> {
        let mut span = self.marks.span_at(at, self.range.end)?;
        // A link keeps its final underscore, unless that closes an emphasis.
        let open = self.openers.iter().rfind(|run| run.sign == '_');
        let closer = "_".repeat(open.map_or(0, |run| run.count));
        let link = self.marks.text[span.range.clone()].strip_suffix(&closer);
        if let Some(link) = link.filter(|link| !link.is_empty()) {
            span.range.end = at + link.len();
        }
        let end = span.range.end;
        self.marks.spans.push(span);
        Some(end)
    }

    fn starts_word(&self, at: usize) -> bool {
        self.before(at).is_none_or(|c| {
            c.is_whitespace()
                || BEFORE_WORD.contains(c)
                || self.marks.roles[at - 1] == Role::Mark
                || self.openers.last().is_some_and(|run| run.end == at)
        })
    }

    fn run(&self, start: usize) -> Option<Run> {
        let rest = self.rest(start);
        let is_escaped = rest.starts_with('\\');
        let signs = if is_escaped { "*_~`" } else { "*_~" };
        let width = 1 + usize::from(is_escaped);
        let sign = rest.chars().nth(width - 1).filter(|c| signs.contains(*c))?;
        let units = rest.as_bytes().chunks(width);
        // A long escaped run is looked at again from each backslash.
        let limit = if is_escaped { MAX_RUN + 1 } else { usize::MAX };
        let same = units.take_while(|unit| *unit == &rest.as_bytes()[..width]);
        let count = same.take(limit).count();
        Some(Run {
            start,
            end: start + count * width,
            sign,
            count,
            is_escaped,
        })
    }

    fn emphasis(&mut self, at: usize) -> Option<usize> {
        let run = self.run(at)?;
        let is_valid = run.count <= MAX_RUN && (run.sign != '~' || run.count == 2);
        let is_taken = is_valid && (self.close(run) || self.open(run));
        if !is_taken {
            // A phrase does not contain its own mark.
            self.forget(run);
        }
        (is_taken || !run.is_escaped).then_some(run.end)
    }

    fn open(&mut self, run: Run) -> bool {
        let is_double = run.count > 1 && run.sign != '_';
        let attaches = |c: char| is_double && (is_unspaced(c) || ":,;.!?".contains(c));
        let opens = (self.starts_word(run.start) || self.before(run.start).is_some_and(attaches))
            && self.first_of_phrase(run).is_some_and(|c| {
                is_letter(c) || PHRASE_START.contains(c) || is_double && !c.is_whitespace()
            });
        if opens {
            self.forget(run);
            self.openers.push(run);
        }
        opens
    }

    /// Drops the opener that is written like this run.
    fn forget(&mut self, run: Run) {
        self.openers
            .retain(|old| !old.is_like(run) || old.count != run.count);
    }

    /// The first character after a run and the marks that may be nested in it.
    fn first_of_phrase(&self, run: Run) -> Option<char> {
        first_unmarked(self.rest(run.end).chars())
    }

    fn close(&mut self, run: Run) -> bool {
        let before = self.marks.text[self.range.start..run.start].chars().rev();
        if first_unmarked(before).is_none_or(char::is_whitespace) {
            return false;
        }
        let same = self.openers.iter().filter(|old| old.is_like(run));
        let mut closed = Vec::from_iter(same.clone().filter(|old| old.count == run.count).copied());
        // `***` may close both `**` and `*`.
        if closed.is_empty() && run.count == MAX_RUN && same.clone().count() == 2 {
            closed.extend(same);
        }
        if closed.is_empty() || !closed.iter().all(|opener| self.is_meant(*opener, run)) {
            return false;
        }
        self.openers.retain(|old| old.start < closed[0].start);
        for run in closed.into_iter().chain([run]) {
            match run.is_escaped {
                true => (run.start..run.end)
                    .step_by(2)
                    .for_each(|at| self.marks.roles[at] = Role::Escape),
                false => self.marks.set(run.start..run.end, Role::Mark),
            }
        }
        true
    }

    /// Whether two runs enclose a phrase, and are not parts of a face, a formula, a glob or a name in code.
    fn is_meant(&self, opener: Run, closer: Run) -> bool {
        let contains = |last: Option<usize>| last.is_some_and(|at| at >= opener.end);
        let is_double = opener.count > 1;
        let inside = &self.marks.text[opener.end..closer.start];
        // Markdown cannot put a mark between a letter outside and punctuation inside.
        let is_stuck = |outer: Option<char>, inner: Option<char>| {
            outer.is_some_and(is_letter)
                && inner.is_some_and(|c| BEFORE_WORD.contains(c) || c.is_ascii_punctuation())
        };
        if is_stuck(self.before(opener.start), inside.chars().next())
            || is_stuck(self.after(closer.end), inside.chars().next_back())
            || inside.starts_with('/') && inside.ends_with('/')
        {
            return false;
        }
        let is_phrase = contains(self.last_word)
            || is_double
                && (contains(self.last_letter) || inside.starts_with(|c| c >= FIRST_EMOJI))
            || self.first_of_phrase(opener).is_some_and(is_letter)
                && !MOUTHS.contains(&inside)
                && !inside.ends_with(EYES)
                && !matches!(self.before(opener.start), Some('(' | '（'));
        let rest = self.rest(closer.end);
        let next = self.after(closer.end).filter(|c| is_letter(*c));
        let extension = rest.strip_prefix('.').and_then(|rest| rest.chars().next());
        let has_suffix = rest.starts_with('(') || extension.is_some_and(|c| c.is_ascii_lowercase());
        let is_one_word = !contains(self.last_space);
        is_phrase
            && match opener.sign {
                '_' => next.is_none() && !(is_one_word && (is_double || has_suffix)),
                // In Chinese, Japanese and Korean, tildes also draw out the end of a sentence.
                '~' if self.before(opener.start).is_some_and(is_unspaced_letter) => next.is_some(),
                _ if is_double => next.is_none_or(|c| is_unspaced(c) || is_one_word),
                _ => next.is_none_or(is_unspaced) && !(is_one_word && has_suffix),
            }
    }

    fn code(&mut self, at: usize) -> usize {
        let rest = self.rest(at).trim_start_matches('`');
        let start = self.range.end - rest.len();
        let count = start - at;
        let attaches = |c: char| is_unspaced_letter(c) || ":,;/=".contains(c);
        let opens = self.starts_word(at) || self.before(at).is_some_and(attaches);
        let code = (opens && count <= MAX_RUN)
            .then(|| before_backticks(rest, count))
            .flatten();
        let Some(code) = code.filter(|code| is_code(code)) else {
            return start;
        };
        let end = start + code.len();
        self.marks.set(at..start, Role::Mark);
        for role in &mut self.marks.roles[start..end] {
            if *role == Role::Text {
                *role = Role::Verbatim;
            }
        }
        self.marks.set(end..end + count, Role::Mark);
        self.word(at, end + count)
    }

    /// `<https://example.org>`.
    fn autolink(&mut self, at: usize) -> Option<usize> {
        let rest = self.rest(at + 1);
        let length = rest.find(|c: char| c.is_whitespace() || "<>".contains(c))?;
        if !rest[length..].starts_with('>')
            || rest.starts_with('#')
            || !is_safe_link(&rest[..length])
        {
            return None;
        }
        let end = at + length + 2;
        self.marks.set(at..end, Role::Mark);
        self.marks.set(at + 1..end - 1, Role::Verbatim);
        Some(self.word(at, end))
    }

    /// `[text](URL)`, `![alt text](URL)` or `[text][reference]`, from its first `]`.
    fn link(&mut self, at: usize) -> Option<usize> {
        let open = self.brackets.pop()?;
        let is_image = self.before(open) == Some('!') && self.starts_word(open - 1);
        let is_empty = self.marks.text[open + 1..at].trim_start().is_empty();
        let rest = self.rest(at + 1);
        let (url, length) = match self.reference(rest) {
            Some(length) => ("", length),
            None => destination(rest)
                .filter(|(url, _)| is_safe_link(url) || is_image && media_cid(url).is_some())?,
        };
        if is_empty && !is_image {
            return None;
        }
        if self.before(open) == Some('\\') {
            self.marks.roles[open - 1] = Role::Escape;
            return None;
        }
        let end = at + 1 + length;
        let first = open - usize::from(is_image);
        self.marks.set(first..open + 1, Role::Mark);
        self.marks.set(at..end, Role::Mark);
        if is_empty {
            self.marks.set(at + 2..at + 2 + url.len(), Role::Verbatim);
        }
        let spans = &mut self.marks.spans;
        spans.truncate(spans.partition_point(|span| span.range.start < open));
        self.openers.retain(|run| run.start < open);
        if !is_image {
            self.brackets.clear();
        }
        Some(self.word(at, end))
    }

    /// The length of the `[label]` that a text starts with, if that label is defined.
    fn reference(&mut self, text: &str) -> Option<usize> {
        let rest = text.strip_prefix('[')?;
        let length = rest.find(['[', ']', '\n'])?;
        let label = rest[..=length].strip_suffix(']')?.to_lowercase();
        *self.marks.references.get_mut(&label)? = true;
        Some(length + 2)
    }
}

impl Run {
    fn is_like(self, other: Self) -> bool {
        self.sign == other.sign && self.is_escaped == other.is_escaped
    }
}

fn first_unmarked(characters: impl Iterator<Item = char>) -> Option<char> {
    characters.take(2 * MAX_RUN).find(|c| !"*_~".contains(*c))
}

/// A letter or a digit, except the modifier letters and half-width kana that faces are drawn with.
fn is_letter(c: char) -> bool {
    c.is_alphanumeric() && !matches!(c, '\u{2b0}'..='\u{2ff}' | 'ー' | '\u{ff61}'..='\u{ff9f}')
}

/// Whether a character is an emoji, or of a script that joins words or particles without a space.
fn is_unspaced(c: char) -> bool {
    matches!(c, '\u{590}'..='\u{1cff}' | '\u{2600}'..)
}

fn is_unspaced_letter(c: char) -> bool {
    is_unspaced(c) && is_letter(c)
}

/// The text before the next run of exactly `count` backticks in the same line.
fn before_backticks(text: &str, count: usize) -> Option<&str> {
    let mut rest = text;
    loop {
        let run = &rest[rest.find(['`', '\n'])?..];
        rest = run.strip_prefix('`')?.trim_start_matches('`');
        if run.len() - rest.len() == count {
            return Some(&text[..text.len() - run.len()]);
        }
    }
}

/// Whether what lies between two backticks is code, and not the text between two quotations or faces.
fn is_code(text: &str) -> bool {
    let closes_first = text.chars().find(|c| "()（）".contains(*c));
    let is_face =
        !text.is_ascii() && (text.contains('´') || matches!(closes_first, Some(')' | '）')));
    !text.trim().is_empty() && text.starts_with(' ') == text.ends_with(' ') && !is_face
}

/// The URL and the length of the `(URL)` or `(URL "title")` that a text starts with.
fn destination(text: &str) -> Option<(&str, usize)> {
    let inside = text.strip_prefix('(')?;
    let mut depth = 0;
    let length = inside.find(|c: char| {
        match c {
            '(' => depth += 1,
            ')' if depth > 0 => depth -= 1,
            _ => return c == ')' || c.is_whitespace(),
        }
        depth > MAX_PARENTHESES
    })?;
    let (url, mut rest) = inside.split_at(length);
    if let Some(title) = rest.strip_prefix(" \"") {
        rest = title[title.find(['"', '\n'])?..].strip_prefix('"')?;
    }
    Some((url, text.len() - rest.strip_prefix(')')?.len()))
}
