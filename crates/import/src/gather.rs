//! Reads a whole source before anything is modified.

use std::{
    fs::File,
    io::{BufReader, Cursor, Read, Seek as _},
    path::Path,
};

use super::{
    archives,
    choices::Part,
    collector::{Collector, CollectorConfig, Gathered},
    error::SourceError,
    follow_list,
    input::{Decoded, Meter},
    jsonfeed, loose, mastodon, opml, parts,
    source::{Form, form},
    spool::{Spool, SpoolError},
    vault::{Packing, Vault},
    xml,
};
use crate::collector::Progress;

/// The input of an import.
pub enum Source<'s> {
    /// A file, an archive or a folder.
    Path(&'s Path),
    /// Piped input, which is spooled to disk before parsing.
    Pipe(&'s mut dyn Read),
}

/// Reads a source. `read_export` gets it if it is an OurSpace export, which has to be verified.
pub fn gather<E: From<SourceError>>(
    source: Source<'_>,
    config: CollectorConfig<'_>,
    progress: &mut dyn FnMut(Progress),
    read_export: impl FnOnce(Vault, &mut Collector<'_>) -> Result<(), E>,
) -> Result<Gathered, E> {
    let meter = Meter::default();
    let mut collector = Collector::new(config, &meter, progress);
    read(source, &meter, &mut collector)?;
    if let Some(vault) = collector.export.take() {
        read_export(vault, &mut collector)?;
    }
    let mut gathered = collector.gathered;
    gathered.tally.encoding = meter.encoding_warnings();
    Ok(gathered)
}

fn read(
    source: Source<'_>,
    meter: &Meter,
    collector: &mut Collector<'_>,
) -> Result<(), SourceError> {
    let config = collector.config();
    if let Source::Path(path) = source {
        if let Some(file) = loose::of_paths(path, &config.choices.parts, config.scratch)? {
            return archives::read(
                Vault::archive(file, Packing::Tar, config.scratch)?,
                collector,
            );
        }
        collector.neighbors = parts::near(path);
    }
    match source {
        Source::Path(path) if path.is_dir() => {
            let vault = Vault::folder(path, config.scratch)?;
            of_vault(vault, meter, collector)?;
        }
        Source::Path(path) => {
            let fail = |source| SourceError::Open {
                path: path.to_owned(),
                source,
            };
            let mut file = File::open(path).map_err(fail)?;
            if !file.metadata().map_err(fail)?.is_file() {
                let file = whole(&mut file, config.scratch)?;
                return of_file(file, None, meter, collector);
            }
            let beside = path
                .parent()
                .filter(|parent| !parent.as_os_str().is_empty());
            let beside = Vault::folder(beside.unwrap_or(Path::new(".")), config.scratch)?;
            of_file(file, Some(beside), meter, collector)?;
        }
        Source::Pipe(pipe) => {
            let file = whole(pipe, config.scratch)?;
            of_file(file, None, meter, collector)?;
        }
    }
    Ok(())
}

const ONE_SOURCE: &str =
    "only the parts of one X, Instagram or Facebook export can be imported together";
/// Bytes read to detect the format.
const HEAD: u64 = 8 * 1024;
/// GiB of an archive that may come through a pipe: more than any that services hand out.
const PIPED_ARCHIVE: u64 = 64;
/// GiB of a feed that may come through a pipe: about two million posts.
const PIPED_FEED: u64 = 1;

/// Spools piped input to a file. Fails early if its first bytes match no supported format.
fn whole(pipe: &mut dyn Read, scratch: &Path) -> Result<File, SourceError> {
    let head = head(pipe)?;
    let limit = match Packing::of(&head) {
        Some(_) => PIPED_ARCHIVE,
        None => known(&head).map(|_| PIPED_FEED)?,
    };
    let mut all = Cursor::new(&head).chain(pipe);
    match Spool::new(scratch)?.fill(&mut all, limit << 30) {
        Ok((file, _)) => Ok(file),
        Err(SpoolError::Input(error)) => Err(SourceError::Read(error)),
        Err(SpoolError::TooMuch) => Err(SourceError::Endless(limit)),
        Err(SpoolError::Import(error)) => Err(error),
    }
}

fn head(input: &mut dyn Read) -> Result<Vec<u8>, SourceError> {
    let mut head = Vec::new();
    let mut begin = input.take(HEAD);
    begin.read_to_end(&mut head).map_err(SourceError::Read)?;
    Ok(head)
}

/// Detects the format of a file that is not an archive.
fn known(head: &[u8]) -> Result<Form, SourceError> {
    match form(head) {
        Form::Other if head.is_empty() => Err(SourceError::NotAFeed("the file is empty")),
        Form::Other => Err(SourceError::NotAFeed(
            "this is not a recognized feed format",
        )),
        form => Ok(form),
    }
}

fn of_file(
    mut file: File,
    beside: Option<Vault>,
    meter: &Meter,
    collector: &mut Collector<'_>,
) -> Result<(), SourceError> {
    let head = head(&mut file)?;
    if let Some(packing) = Packing::of(&head) {
        file.rewind().map_err(SourceError::Read)?;
        let vault = Vault::archive(file, packing, collector.config().scratch)?;
        return of_vault(vault, meter, collector);
    }
    if !collector.config().choices.parts.is_empty() {
        return Err(SourceError::refused(ONE_SOURCE));
    }
    collector.gathered.format = Some("Feed");
    collector.gathered.vault = beside;
    let input = Decoded::new(Cursor::new(&head).chain(&file), meter).map_err(SourceError::Read)?;
    match known(&head)? {
        Form::Xml => {
            let feed = xml::read(input, meter, &mut |draft| collector.take(draft))?;
            collector.gathered.feed = feed;
            Ok(())
        }
        Form::Json => {
            let feed = jsonfeed::read(input, meter, &mut |draft| collector.take(draft))?;
            collector.gathered.feed = feed;
            Ok(())
        }
        Form::Opml => {
            collector.gathered.subscriptions = Some(opml::read(input)?);
            Ok(())
        }
        Form::Follows => {
            collector.gathered.subscriptions = Some(follow_list::read(input)?);
            Ok(())
        }
        form @ (Form::Car | Form::Ghost) => {
            (&file).rewind().map_err(SourceError::Read)?;
            archives::read_file(form, &file, collector)
        }
        Form::PartOfArchive => Err(SourceError::NotAFeed(
            "this is one file of an X archive, which does not say what was private; import the whole archive",
        )),
        Form::Outbox => {
            mastodon::read(input, meter, collector)?;
            mastodon::person(collector)
        }
        Form::Other => Err(SourceError::NotAFeed(
            "this is not a recognized feed format",
        )),
    }
}

/// Feed file names to look for in a directory, in order of preference.
const FEEDS: [&str; 6] = [
    "feed.json",
    "feed.xml",
    "rss.xml",
    "atom.xml",
    "index.xml",
    "feed.rss",
];

fn of_vault(
    mut vault: Vault,
    meter: &Meter,
    collector: &mut Collector<'_>,
) -> Result<(), SourceError> {
    if join_parts(&mut vault, collector)? {
        return archives::read(vault, collector);
    }
    if vault.find("outbox.json")
        && let Some(outbox) = vault.open("outbox.json")?
    {
        collector.gathered.vault = Some(vault);
        let input = Decoded::new(BufReader::new(outbox), meter).map_err(SourceError::Read)?;
        mastodon::read(input, meter, collector)?;
        return mastodon::person(collector);
    }
    if vault.find("feed.json") && is_export(&vault)? {
        collector.export = Some(vault);
        return Ok(());
    }
    // The feed in a site's source is a template, or a build that may have drafts.
    let is_site = archives::is_site(&vault.names());
    for name in FEEDS {
        if vault.find(name)
            && !is_site
            && let Some(file) = vault.open(name)?
        {
            return of_file(file, Some(vault), meter, collector);
        }
    }
    archives::read(vault, collector)
}

/// Adds the other parts of an export, and returns whether it has any.
fn join_parts(vault: &mut Vault, collector: &mut Collector<'_>) -> Result<bool, SourceError> {
    let CollectorConfig {
        choices, scratch, ..
    } = collector.config();
    let neighbors = std::mem::take(&mut collector.neighbors);
    let found: Vec<_> = neighbors.iter().cloned().map(Part::Path).collect();
    let is_given = !choices.parts.is_empty();
    vault.parts = parts::open(if is_given { &choices.parts } else { &found }, scratch)?;
    if vault.parts.is_empty() || !archives::comes_in_parts(&vault.names()) {
        vault.parts.clear();
        return if is_given {
            Err(SourceError::refused(ONE_SOURCE))
        } else {
            Ok(false)
        };
    }
    if !is_given {
        let names: Vec<_> = neighbors
            .iter()
            .filter_map(|path| path.file_name()?.to_str())
            .collect();
        collector.gathered.tally.warn(format!(
            "read as one export together with {}",
            names.join(", ")
        ));
    }
    Ok(true)
}

/// Bytes read to detect an OurSpace feed.
const EXPORT_HEAD: u64 = 4096;

/// Whether `feed.json` is one of ours.
///
/// # Errors
/// [`SourceError::Read`], [`SourceError::Archive`].
fn is_export(vault: &Vault) -> Result<bool, SourceError> {
    let Some(file) = vault.open("feed.json")? else {
        return Ok(false);
    };
    let mut head = Vec::new();
    let mut begin = file.take(EXPORT_HEAD);
    begin.read_to_end(&mut head).map_err(SourceError::Read)?;
    Ok(String::from_utf8_lossy(&head).contains("\"_ourspace\":{\"account\":"))
}
