//! Parses the repeatable `--media FILE --alt TEXT` options.
//!
//! Each alt text belongs to the preceding file, so a file without one does not shift the others.

use std::{fs::File, path::PathBuf};

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use ourspace_node::publishing::attach::{self, Attacher};
use ourspace_protocol::feed::model::Attachment;

use crate::{
    cli::{context::Context, prompt},
    failure::Failure,
};

const EXTENSIONS: &str =
    "jpg jpeg png gif webp avif heic mp4 m4v mov webm mp3 m4a ogg opus flac wav";

/// The files of a post.
#[derive(Debug, Clone, Default)]
pub(crate) struct MediaArgs {
    files: Vec<Wanted>,
    /// A usage error. The command reports it, because clap would append the whole program's usage.
    wrong: Option<String>,
}

#[derive(Debug, Clone)]
struct Wanted {
    path: PathBuf,
    alt: Option<String>,
}

/// An open file and its alt text.
#[derive(Debug)]
pub(crate) struct Ready {
    path: PathBuf,
    file: File,
    alt: String,
}

impl MediaArgs {
    pub(crate) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Offers to attach the words of a text that name media files, and removes those that are accepted.
    pub(crate) fn take_from(&mut self, words: &mut Vec<String>) -> Result<(), Failure> {
        for word in std::mem::take(words) {
            let path = PathBuf::from(&word);
            let is_media = path.extension().is_some_and(|one| {
                EXTENSIONS
                    .split(' ')
                    .any(|known| one.eq_ignore_ascii_case(known))
            });
            if is_media
                && path.is_file()
                && prompt::choose(
                    &format!("Attach the file {word}? Otherwise its name is posted as text. [y/n]"),
                    None,
                )?
            {
                self.files.push(Wanted { path, alt: None });
            } else {
                words.push(word);
            }
        }
        Ok(())
    }

    /// Reports any usage error. Call it before other work.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        self.wrong
            .as_ref()
            .map_or(Ok(()), |wrong| Err(Failure::usage(wrong)))
    }

    /// Opens the files and prompts for missing alt text. Call it before other work.
    pub(crate) fn open(&self, context: &Context) -> Result<Vec<Ready>, Failure> {
        let mut ready = Vec::with_capacity(self.files.len());
        for Wanted { path, alt } in &self.files {
            let file = attach::open(path)?;
            ready.push((path, file, alt));
        }
        ready
            .into_iter()
            .map(|(path, file, alt)| {
                let alt = match alt {
                    Some(alt) => alt.clone(),
                    None if context.can_ask() => describe(path)?,
                    None => String::new(),
                };
                let path = path.clone();
                Ok(Ready { path, file, alt })
            })
            .collect()
    }
}

fn describe(path: &std::path::Path) -> Result<String, Failure> {
    let question = format!("Alt text for {} (Enter to skip): ", path.display());
    Ok(prompt::line(&question)?.to_string())
}

impl Ready {
    pub(crate) fn into_parts(self) -> (File, String) {
        (self.file, self.alt)
    }

    /// Takes the file into the home. Returns the warning about it too, if there is one.
    pub(crate) fn attach(
        self,
        attacher: &mut Attacher<'_>,
        original: bool,
        context: &Context,
    ) -> Result<(Attachment, Option<String>), Failure> {
        let length = self.file.metadata()?.len();
        let bar = context.output.progress(length, "reading");
        let added = attacher.add(bar.wrap_read(self.file), &self.alt, original);
        bar.finish_and_clear();
        let attachment = added.map_err(|error| named(&self.path, error))?;
        let warning = attacher.warning();
        Ok((
            attachment,
            warning.map(|text| format!("{}: {text}", self.path.display())),
        ))
    }
}

/// Adds the file's path to an attachment error.
pub(crate) fn named(path: &std::path::Path, error: attach::AttachError) -> Failure {
    match error {
        attach::AttachError::Media(_) | attach::AttachError::Alt(_) => {
            Failure::refused(format!("{}: {error}", path.display()))
        }
        error => error.into(),
    }
}

impl Args for MediaArgs {
    fn augment_args(command: Command) -> Command {
        let media = Arg::new("media")
            .long("media")
            .aliases(["image", "photo", "video", "attach"])
            .value_name("FILE")
            .value_parser(value_parser!(PathBuf))
            .action(ArgAction::Append)
            .help("Attach an image, audio or video file (repeatable)")
            .help_heading("Media options");
        let alt = Arg::new("alt")
            .long("alt")
            .value_name("TEXT")
            .action(ArgAction::Append)
            .help("Alt text for the preceding --media")
            .help_heading("Media options");
        command.arg(media).arg(alt)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for MediaArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let placed = |name: &str| matches.indices_of(name).into_iter().flatten();
        let files = matches.get_many::<PathBuf>("media").into_iter().flatten();
        let mut files: Vec<(usize, Wanted)> = placed("media")
            .zip(files)
            .map(|(at, path)| {
                let wanted = Wanted {
                    path: path.clone(),
                    alt: None,
                };
                (at, wanted)
            })
            .collect();
        let mut wrong = None;
        let alts = matches.get_many::<String>("alt").into_iter().flatten();
        for (at, alt) in placed("alt").zip(alts) {
            let before = files.iter_mut().rev().find(|(place, _)| *place < at);
            match before {
                Some((_, wanted)) if wanted.alt.is_none() => wanted.alt = Some(alt.clone()),
                Some((_, wanted)) => {
                    wrong = Some(format!(
                        "{} has more than one alt text; use one --alt after each --media",
                        wanted.path.display()
                    ));
                }
                None => {
                    let text = "--alt must follow the file it describes: --media FILE --alt TEXT";
                    wrong = Some(text.to_owned());
                }
            }
        }
        let files = files.into_iter().map(|(_, wanted)| wanted).collect();
        Ok(Self { files, wrong })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(arguments: &[&str]) -> Result<Vec<(String, Option<String>)>, String> {
        let command = MediaArgs::augment_args(Command::new("post"));
        let matches = command.try_get_matches_from([&["post"], arguments].concat());
        let parsed = MediaArgs::from_arg_matches(&matches.unwrap()).unwrap();
        if let Some(wrong) = parsed.wrong {
            return Err(wrong);
        }
        let pair = |wanted: Wanted| (wanted.path.display().to_string(), wanted.alt);
        Ok(parsed.files.into_iter().map(pair).collect())
    }

    #[test]
    fn omitted_alt_text_does_not_shift_later_values() {
        let parsed = parse(&["--media", "a", "--media", "b", "--alt", "B", "--media", "c"]);
        let some = |name: &str, alt: Option<&str>| (name.to_owned(), alt.map(str::to_owned));
        let wanted = [some("a", None), some("b", Some("B")), some("c", None)];
        assert_eq!(parsed.unwrap(), wanted);
        assert_eq!(parse(&[]).unwrap(), []);
        assert!(parse(&["--alt", "x", "--media", "a"]).is_err());
        assert!(parse(&["--media", "a", "--alt", "x", "--alt", "y"]).is_err());
        assert!(parse(&["--alt", "x"]).is_err());
    }
}
