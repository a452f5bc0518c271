//! Syntax highlighting.

use std::{
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
};

use ourspace_protocol::feed::text::push_escaped;
use synoptic::{Highlighter, TokOpt};

/// Code with a longer line is left plain, which bounds the time per byte.
const LINE_BYTES: usize = 400;

/// Highlighters by language. A new one is slow until its regular expressions have warmed up.
static CACHE: Mutex<BTreeMap<String, Highlighter>> = Mutex::new(BTreeMap::new());
const MAX_CACHED: usize = 8;

fn extension(language: &str) -> &str {
    match language {
        "rust" => "rs",
        "python" | "python3" => "py",
        "javascript" | "jsx" | "mjs" => "js",
        "typescript" => "ts",
        "golang" => "go",
        "csharp" | "c#" => "cs",
        "kotlin" => "kt",
        "haskell" => "hs",
        "perl" => "pm",
        "shell" | "zsh" | "console" => "sh",
        "latex" => "tex",
        other => other,
    }
}

fn class(token: &str) -> Option<&'static str> {
    Some(match token {
        "keyword" | "tag" | "deletion" => "hl-keyword",
        "string" | "character" | "insertion" => "hl-string",
        "digit" | "boolean" => "hl-number",
        "function" | "macro" | "struct" | "key" | "table" => "hl-name",
        "comment" => "hl-comment",
        _ => return None,
    })
}

/// Code as escaped HTML with a `span` around each token.
pub(super) fn highlight(language: &str, code: &str) -> Option<String> {
    // The browser app leaves out the regular expression engine, for its size.
    if ourspace_platform::IN_BROWSER {
        return None;
    }
    // The highlighter expands tabs and counts columns, so it sees one ASCII character for each of ours.
    let narrow = |c: char| match c {
        ' '..='~' => c,
        '\t' => ' ',
        _ => 'x',
    };
    let lines = code
        .split('\n')
        .map(|line| (line.len() <= LINE_BYTES).then(|| line.chars().map(narrow).collect()));
    let lines: Vec<String> = lines.collect::<Option<_>>()?;
    let cache = || CACHE.lock().unwrap_or_else(PoisonError::into_inner);
    let language = language.to_lowercase();
    let cached = cache().remove(&language);
    let mut highlighter = cached.or_else(|| synoptic::from_extension(extension(&language), 1))?;
    highlighter.run(&lines);
    let mut out = String::new();
    for (at, (narrowed, line)) in lines.iter().zip(code.split_inclusive('\n')).enumerate() {
        let mut rest = line.chars();
        for token in highlighter.line(at, narrowed) {
            let (length, class) = match &token {
                TokOpt::Some(text, name) => (text.len(), class(name)),
                TokOpt::None(text) => (text.len(), None),
            };
            out.extend(
                class
                    .into_iter()
                    .flat_map(|class| ["<span class=\"", class, "\">"]),
            );
            push_escaped(&mut out, &rest.by_ref().take(length).collect::<String>());
            out.extend(class.map(|_| "</span>"));
        }
        push_escaped(&mut out, rest.as_str());
    }
    let mut cache = cache();
    if cache.len() == MAX_CACHED {
        cache.pop_first();
    }
    cache.insert(language, highlighter);
    Some(out)
}
