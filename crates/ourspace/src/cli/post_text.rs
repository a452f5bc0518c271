//! Reads the text of a post from the command line, standard input or the user's editor.

use std::{
    env, fs,
    io::{self, IsTerminal as _, Read},
};

use ourspace_protocol::limits;
use tempfile::NamedTempFile;

use crate::{
    cli::{context::Context, prompt::without_mark},
    failure::Failure,
};

/// Marks the end of the post's text in the editor's file.
const MARK: &str = "<!-- ourspace: nothing from this line on is published.";
const HELP: &str = "\
     Write Markdown above. #words become tags, @0x... addresses become mentions.
     Save and close to publish; leave it empty to cancel. -->";

/// A post's text, and the editor's draft file if there is one.
#[derive(Debug)]
pub(crate) struct Words {
    pub(crate) text: String,
    file: Option<NamedTempFile>,
}

impl Words {
    /// Empty text.
    pub(crate) fn none() -> Self {
        Self::of(String::new())
    }

    /// Text without a draft file.
    pub(crate) fn of(text: String) -> Self {
        Self { text, file: None }
    }

    /// Whether the text was written in an editor.
    pub(crate) fn is_edited(&self) -> bool {
        self.file.is_some()
    }

    /// Passes the text to `publish`, saving the editor's draft if that fails.
    pub(crate) fn publish<T>(
        self,
        context: &Context,
        publish: impl FnOnce(String) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let result = publish(self.text);
        if let (Err(_), Some(file)) = (&result, self.file) {
            save(file, context);
        }
        result
    }
}

/// Keeps the draft file and prints its path.
fn save(file: NamedTempFile, context: &Context) {
    if let Ok((_, path)) = file.keep() {
        let text = format!("your draft is saved in {}", path.display());
        context.output.say(text);
    }
}

/// The text from the arguments, if any; `-` reads standard input.
pub(crate) fn given(arguments: &[String]) -> Result<Option<Words>, Failure> {
    match arguments {
        [] => Ok(None),
        [one] if one == "-" => piped().map(Some),
        words => Ok(Some(Words::of(words.join(" ")))),
    }
}

/// Whether standard input is redirected.
pub(crate) fn is_piped() -> bool {
    !io::stdin().is_terminal()
}

/// Reads standard input, up to the size limit of a post.
pub(crate) fn piped() -> Result<Words, Failure> {
    bounded(io::stdin().lock(), "standard input").map(Words::of)
}

/// Reads text up to the size limit of a post, plus one byte for a trailing newline.
fn bounded(input: impl Read, what: &str) -> Result<String, Failure> {
    let longest = limits::TEXT_BYTES as u64 + 1;
    let mut bytes = Vec::new();
    input.take(longest + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > longest {
        return Err(Failure::refused(format!(
            "{what} exceeds the limit of {} bytes per post: publish it in parts",
            limits::TEXT_BYTES
        )));
    }
    let text = String::from_utf8(bytes).map(|text| without_mark(&text).to_owned());
    text.map_err(|_| {
        Failure::refused(format!(
            "{what} is not UTF-8 text; to attach images, audio or video, use --media FILE"
        ))
    })
}

/// Lets the user write in an editor, starting from `old`.
pub(crate) fn written(context: &Context, old: &str) -> Result<Words, Failure> {
    let Some(editor) = editor() else {
        let keys = match ourspace_platform::SYSTEM {
            ourspace_platform::System::Windows => "Ctrl-Z and Enter",
            _ => "Ctrl-D",
        };
        context.output.say(format!(
            "Write your post, then press {keys} on an empty line (or set EDITOR):"
        ));
        return piped();
    };
    let file = tempfile::Builder::new()
        .prefix("ourspace-")
        .suffix(".md")
        .tempfile()?;
    fs::write(file.path(), format!("{old}\n\n{MARK}\n{HELP}\n"))?;
    // By convention the variable may include options, so run it through a shell.
    let status = ourspace_platform::process::shell(&editor, file.path())
        .status()
        .map_err(|error| Failure::refused(format!("could not run the editor {editor}: {error}")))?;
    if !status.success() {
        return Err(Failure::refused(format!(
            "the editor {editor} failed ({status}); nothing was published"
        )));
    }
    match bounded(fs::File::open(file.path())?, "the file") {
        Ok(text) => Ok(Words {
            text: above_mark(&text).to_owned(),
            file: Some(file),
        }),
        Err(failure) => {
            save(file, context);
            Err(failure)
        }
    }
}

fn editor() -> Option<String> {
    ["VISUAL", "EDITOR"]
        .iter()
        .filter_map(|name| env::var(name).ok())
        .find(|editor| !editor.trim().is_empty())
}

fn above_mark(text: &str) -> &str {
    let mut start = 0;
    for line in text.split_inclusive('\n') {
        if line.starts_with(MARK) {
            break;
        }
        start += line.len();
    }
    text[..start].trim_end()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_below_editor_marker_is_dropped() {
        let text = format!("# A\n<!-- mine -->\n\n{MARK}\n{HELP}\n");
        assert_eq!(above_mark(&text), "# A\n<!-- mine -->");
        assert_eq!(above_mark("all of it\n"), "all of it");
        assert_eq!(above_mark(&format!("\n\n{MARK}")), "");
    }

    #[test]
    fn oversized_and_binary_input_is_rejected() {
        let full = "x".repeat(limits::TEXT_BYTES) + "\n";
        assert_eq!(bounded(full.as_bytes(), "it").unwrap(), full);
        let endless = bounded(io::repeat(b'x'), "it").unwrap_err();
        assert!(format!("{endless:?}").contains("in parts"));
        let marked = bounded(&b"\xef\xbb\xbfHello"[..], "it").unwrap();
        assert_eq!(marked, "Hello");
        let binary = bounded(&b"\xff\xd8"[..], "it").unwrap_err();
        assert!(format!("{binary:?}").contains("--media"));
    }
}
