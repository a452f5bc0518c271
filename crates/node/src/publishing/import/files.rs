//! Imports the files that posts reference and the source contains.
//!
//! Images, audio and video are processed like user attachments: identified by content and stripped
//! of metadata. Files of an exported feed are already processed, so they are stored byte for byte
//! if they match the CID in their name.

use std::{
    collections::{HashMap, HashSet},
    io::Read as _,
};

use ourspace_import::{
    draft::Media,
    inline,
    merge::{Planned, file_name},
    persona::Persona,
    report::Tally,
    vault::Vault,
};
use ourspace_protocol::{
    feed::{
        check::forms,
        model::{Attachment, File, Item, Profile, Stamped},
    },
    limits,
    time::Millis,
};
use ourspace_store::Stage;

use super::{ImportError, SourceError};
use crate::{
    home::Home,
    publishing::attach::{AttachError, Attacher},
};

/// Downloads a URL into a temporary file.
pub(crate) type Download<'d> = &'d dyn Fn(&str) -> Result<std::fs::File, String>;

/// Imports media files as attachments of posts.
#[derive(Debug)]
pub(super) struct MediaImporter<'h, 'v> {
    vault: &'v Vault,
    attacher: Attacher<'h>,
    tally: &'v mut Tally,
    /// The entry of the post whose files are being imported.
    entry: Option<usize>,
}

impl<'h, 'v> MediaImporter<'h, 'v> {
    /// # Errors
    /// [`ImportError::Attach`] if the data directory is not writable.
    pub(super) fn new(
        home: &'h Home,
        vault: &'v Vault,
        tally: &'v mut Tally,
    ) -> Result<Self, ImportError> {
        Ok(Self {
            vault,
            attacher: Attacher::new(home, 0)?,
            entry: None,
            tally,
        })
    }

    /// Attaches a post's files and returns whether to add it to the feed: `false` if it was planned
    /// only for new files and got none.
    ///
    /// # Errors
    /// [`ImportError::Attach`] if they cannot be stored. Files other than images, audio and video
    /// are only counted.
    pub(super) fn attach(
        &mut self,
        planned: &mut Planned,
        download: Download<'_>,
    ) -> Result<bool, ImportError> {
        self.attacher.date(planned.item.date);
        self.entry = Some(planned.entry);
        let before = match planned.had {
            Some(_) => std::mem::take(&mut planned.item.attachments),
            None => Vec::new(),
        };
        for (at, media) in std::mem::take(&mut planned.media).iter().enumerate() {
            let name = media.local.as_deref().unwrap_or_default();
            if planned.item.attachments.len() >= limits::ATTACHMENTS {
                self.lost(name, "a post can have at most 32 files");
            } else if let Some(attachment) = self.attachment(name, media, download)? {
                inline::place(&mut planned.item, at, &attachment.file.path);
                planned.item.attachments.push(attachment);
            } else if let Some(url) = media.download() {
                inline::place(&mut planned.item, at, url);
            }
        }
        let mut new = planned.item.attachments.len();
        if let Some(had) = &planned.had {
            new = complete(&mut planned.item.attachments, before, had);
        }
        self.tally.media += new as u64;
        if planned.had.is_some() && new == 0 {
            self.tally.updated -= 1;
            return Ok(false);
        }
        Ok(true)
    }

    fn attachment(
        &mut self,
        name: &str,
        media: &Media,
        download: Download<'_>,
    ) -> Result<Option<Attachment>, ImportError> {
        let mut alt = media.alt.clone();
        ourspace_protocol::feed::clean::shorten(&mut alt, limits::ALT_BYTES);
        let added = match media.download() {
            Some(url) => download(url).map(|file| self.attacher.add_remote(file, &alt)),
            None => self
                .vault
                .open(name)?
                .map(|file| self.attacher.add(file, &alt, false))
                .ok_or_else(|| "file not found".to_owned()),
        };
        match added {
            Ok(Ok(attachment)) => {
                if let Some(warning) = self
                    .attacher
                    .warning()
                    .filter(|_| media.download().is_none())
                {
                    self.tally.warn(format!("{name}: {warning}"));
                }
                return Ok(Some(attachment));
            }
            Ok(Err(error)) => self.not_taken(name, error)?,
            Err(why) => self.lost(name, &why),
        }
        Ok(None)
    }

    /// Imports the avatar and banner.
    ///
    /// # Errors
    /// As [`attach`](Self::attach).
    pub(super) fn portraits(
        &mut self,
        persona: &Persona,
        now: Millis,
    ) -> Result<(Option<Attachment>, Option<Attachment>), ImportError> {
        self.attacher.date(now);
        self.entry = None;
        let taken = |importer: &mut Self, name: &Option<String>, wide| match name {
            Some(name) => importer.portrait(name, wide),
            None => Ok(None),
        };
        let avatar = taken(self, &persona.avatar, false)?;
        let banner = taken(self, &persona.banner, true)?;
        Ok((avatar, banner))
    }

    fn portrait(&mut self, name: &str, wide: bool) -> Result<Option<Attachment>, ImportError> {
        let Some(file) = self.vault.open(name)? else {
            return Ok(None);
        };
        let taken = match wide {
            true => self.attacher.add_banner(file),
            false => self.attacher.add_avatar(file),
        };
        match taken {
            Ok(picture) => Ok(Some(picture)),
            Err(error) => self.not_taken(name, error).map(|()| None),
        }
    }

    fn not_taken(&mut self, name: &str, error: AttachError) -> Result<(), ImportError> {
        match error {
            AttachError::Store(_) => Err(error.into()),
            error => {
                self.lost(name, &error.to_string());
                Ok(())
            }
        }
    }

    fn lost(&mut self, name: &str, why: &str) {
        self.tally.lost_media += 1;
        let name: String = name.escape_debug().take(120).collect();
        match self.entry {
            Some(entry) => self
                .tally
                .note(entry, &format!("lost the file {name}: {why}")),
            None => self.tally.warn(format!("{name}: {why}")),
        }
    }

    /// Returns the staged files.
    pub(super) fn finish(self) -> Stage<'h> {
        self.attacher.finish()
    }
}

/// Merges a post's attachments (`before`) with the source's (`all`) into `all`. Adds only files
/// that no version `had`, so removed ones stay removed. Returns the number added.
fn complete(all: &mut Vec<Attachment>, before: Vec<Attachment>, had: &HashSet<String>) -> usize {
    fn name(attachment: &Attachment) -> &str {
        file_name(&attachment.file.path)
    }
    let capacity = limits::ATTACHMENTS.saturating_sub(before.len());
    let mut before: Vec<Option<Attachment>> = before.into_iter().map(Some).collect();
    let mut new = 0;
    let mut whole = Vec::new();
    for attachment in std::mem::take(all) {
        let same = |known: &&mut Option<Attachment>| {
            known
                .as_ref()
                .is_some_and(|known| name(known) == name(&attachment))
        };
        // The author may have edited the alt text.
        if let Some(known) = before.iter_mut().find(same) {
            whole.extend(known.take());
        } else if !had.contains(name(&attachment)) && new < capacity {
            new += 1;
            whole.push(attachment);
        }
    }
    whole.extend(before.into_iter().flatten());
    *all = whole;
    new
}

/// Bytes read to detect a file's type.
const HEAD: u64 = 8 * 1024;

/// Stores the files that an exported feed's items reference. Drops attachments whose file is
/// missing or does not match.
///
/// # Errors
/// [`ImportError::Attach`] if they cannot be stored.
pub(super) fn keep(
    stage: &mut Stage<'_>,
    vault: &Vault,
    items: &mut [Item],
    tally: &mut Tally,
) -> Result<(), ImportError> {
    let mut known = HashMap::new();
    for item in items {
        super::detached::keep(stage, vault, item, tally)?;
        let mut kept = Vec::new();
        for attachment in std::mem::take(&mut item.attachments) {
            let mut good = true;
            for file in attachment.files() {
                let known = match known.get(&file.path) {
                    Some(known) => *known,
                    None => keep_one(stage, vault, file)?,
                };
                good &= known;
                tally.media += u64::from(known);
            }
            known.extend(attachment.files().map(|file| (file.path.clone(), good)));
            match good {
                true => kept.push(attachment),
                false => tally.lost_media += 1,
            }
        }
        item.attachments = kept;
    }
    Ok(())
}

/// Stores a profile's images. One with missing files is treated as never set.
///
/// # Errors
/// [`ImportError::Attach`] if they cannot be stored.
pub(super) fn keep_portraits(
    stage: &mut Stage<'_>,
    vault: &Vault,
    profile: &mut Profile,
) -> Result<(), ImportError> {
    for picture in [&mut profile.avatar, &mut profile.banner] {
        let mut good = true;
        for file in picture.value.iter().flat_map(Attachment::files) {
            good &= keep_one(stage, vault, file)?;
        }
        if !good {
            *picture = Stamped::default();
        }
    }
    Ok(())
}

/// Stores a file and returns whether its content matches its path.
fn keep_one(stage: &mut Stage<'_>, vault: &Vault, file: &File) -> Result<bool, ImportError> {
    let Some(mut bytes) = vault.open(&file.path)? else {
        return Ok(false);
    };
    let mut head = Vec::new();
    let mut begin = (&mut bytes).take(HEAD);
    begin.read_to_end(&mut head).map_err(SourceError::Read)?;
    let right = ourspace_media::sniff(&head).is_ok_and(|found| found.mime == file.mime);
    let size = bytes.metadata().map_err(SourceError::Read)?.len();
    if !right || size != file.size {
        return Ok(false);
    }
    let mut whole = std::io::Cursor::new(head).chain(bytes);
    let dag = stage.add(&mut whole).map_err(AttachError::from)?;
    Ok(forms::media_cid(&file.path) == Some(dag.cid.to_string().as_str()))
}
