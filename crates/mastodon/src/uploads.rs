//! Files that wait for their status. They are unnamed, so nothing is left of them after a crash.

use std::{
    fs::File,
    io::{self, Read as _, Seek as _},
    sync::{Arc, Mutex, PoisonError},
};

use ourspace_media::Kind;
use ourspace_node::publishing::attach::{self, HEAD};
use ourspace_protocol::{account::Account, time::Millis};

use crate::error::{Error, Result};

pub(crate) const MAX_BYTES: u64 = 1 << 30;
/// Beyond this many, the oldest is dropped.
const MAX_PENDING: usize = 32;
const LIFETIME: Millis = 6 * 3_600_000;

#[derive(Clone)]
pub(crate) struct Upload {
    /// When it arrived.
    pub(crate) id: Millis,
    /// The ID of the only token that can use it.
    owner: Millis,
    pub(crate) kind: &'static str,
    pub(crate) extension: &'static str,
    pub(crate) description: String,
    /// The recipient and the ID of the message that it became, so that a repeated status does not send it again.
    pub(crate) sent: Arc<Mutex<Option<(Account, String)>>>,
    file: Arc<Mutex<File>>,
}

#[derive(Default)]
pub(crate) struct Uploads(Vec<Upload>);

impl Upload {
    /// Runs a job on the file, from its start.
    pub(crate) fn read<T>(&self, job: impl FnOnce(&File) -> T) -> io::Result<T> {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        file.rewind().map(|()| job(&file))
    }
}

impl Uploads {
    pub(crate) fn add(&mut self, file: &File, owner: Millis, now: Millis) -> Result<String> {
        let mut head = Vec::new();
        file.take(HEAD).read_to_end(&mut head)?;
        let kind = match attach::kind(&head).map_err(Error::refused)? {
            Kind::Picture => "image",
            Kind::Video => "video",
            Kind::Audio => "audio",
        };
        let id = self.0.last().map_or(now, |last| now.max(last.id + 1));
        self.0.retain(|one| one.id.abs_diff(now) < LIFETIME);
        self.0.drain(..self.0.len().saturating_sub(MAX_PENDING - 1));
        let extension = ourspace_media::sniff(&head).map_or("bin", |found| found.extension);
        self.0.push(Upload {
            id,
            owner,
            kind,
            extension,
            description: String::new(),
            sent: Arc::default(),
            file: Arc::new(file.try_clone()?.into()),
        });
        Ok(id.to_string())
    }

    pub(crate) fn get(&mut self, id: &str, owner: Millis) -> Result<&mut Upload> {
        self.0
            .iter_mut()
            .find(|one| id.parse() == Ok(one.id) && one.owner == owner)
            .ok_or_else(Error::not_found)
    }

    pub(crate) fn remove(&mut self, used: &[Upload]) {
        self.0
            .retain(|one| used.iter().all(|other| other.id != one.id));
    }
}
