//! The file transfers with one contact. The library works in chunks of about a kilobyte, and the
//! node in much larger blocks.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use ourspace_protocol::seams::{FileBlock, FileCommand, FileEvent, FileOffer, TransferId};

use crate::ffi::{FileCallback, Instance};

/// The next block to send is requested when less than this is buffered.
const READ_AHEAD: usize = 512 * 1024;
/// Received chunks are reported at this size, or after this time.
const BLOCK: usize = 128 * 1024;
const BLOCK_DELAY: Duration = Duration::from_millis(200);

/// The client and the contact's friend number.
type Friend<'a, 'b> = (&'a Instance<'b>, u32);

#[derive(Default)]
pub(crate) struct Transfers {
    all: BTreeMap<TransferId, Transfer>,
    events: Vec<(TransferId, FileEvent)>,
}

#[derive(Default)]
struct Transfer {
    number: u32,
    size: u64,
    buffer: Vec<u8>,
    /// The offset of the buffer in the file.
    position: u64,
    /// When receiving, the time at which the buffer is reported.
    due: Option<Instant>,
    /// When sending, set once the contact has accepted.
    upload: Option<Upload>,
}

struct Upload {
    /// The length of every chunk but the last.
    chunk: usize,
    /// The offsets up to which chunks were sent, and requested by the library.
    sent: u64,
    requested: u64,
    is_reading: bool,
}

impl Transfers {
    pub(crate) fn obey(
        &mut self,
        (tox, friend): Friend<'_, '_>,
        id: TransferId,
        command: FileCommand,
    ) {
        match (command, self.all.get_mut(&id)) {
            (FileCommand::Offer(file), None) => match tox.offer_file(friend, &id, &file) {
                Some(number) => drop(self.all.insert(id, Transfer::new(number, file.size))),
                None => self.events.push((id, FileEvent::Cancelled)),
            },
            (FileCommand::Data(block), Some(transfer)) => transfer.fill(&block),
            (FileCommand::Accept(from), Some(transfer)) => {
                transfer.position = from;
                if !tox.accept_file(friend, transfer.number, from) {
                    self.obey((tox, friend), id, FileCommand::Cancel);
                    self.events.push((id, FileEvent::Cancelled));
                }
            }
            (FileCommand::Cancel, Some(transfer)) => {
                tox.cancel_file(friend, transfer.number);
                self.all.remove(&id);
            }
            (FileCommand::Offer(_), Some(_)) | (_, None) => {}
        }
    }

    pub(crate) fn handle(
        &mut self,
        (tox, friend): Friend<'_, '_>,
        number: u32,
        callback: FileCallback,
    ) {
        if let FileCallback::Offer(name, size) = callback {
            let id = tox
                .file_id(friend, number)
                .filter(|id| !self.all.contains_key(id));
            let Some((id, name)) = id.zip(name) else {
                return tox.cancel_file(friend, number);
            };
            let name = String::from_utf8_lossy(&name).into_owned();
            self.all.retain(|_, transfer| transfer.number != number);
            self.all.insert(id, Transfer::new(number, size));
            return self
                .events
                .push((id, FileEvent::Offered(FileOffer { name, size })));
        }
        let Some((&id, transfer)) = self.all.iter_mut().find(|(_, one)| one.number == number)
        else {
            return;
        };
        let last = match callback {
            FileCallback::ChunkRequest(_, 0) => FileEvent::Sent,
            FileCallback::ChunkRequest(position, length) => {
                return transfer.request(position, length);
            }
            FileCallback::Chunk(bytes) if !bytes.is_empty() => {
                self.events
                    .extend(transfer.receive(&bytes).map(|event| (id, event)));
                if transfer.position == transfer.size {
                    self.all.remove(&id);
                }
                return;
            }
            _ => FileEvent::Cancelled,
        };
        self.all.remove(&id);
        self.events.push((id, last));
    }

    /// Sends the chunks that the library has requested, and returns what to tell the node.
    pub(crate) fn flush(
        &mut self,
        friend: Friend<'_, '_>,
        now: Instant,
    ) -> Vec<(TransferId, FileEvent)> {
        for (id, transfer) in &mut self.all {
            let event = match transfer.due {
                Some(due) => (due <= now).then(|| transfer.take()),
                None => transfer.send(friend),
            };
            self.events.extend(event.map(|event| (*id, event)));
        }
        std::mem::take(&mut self.events)
    }
}

impl Transfer {
    fn new(number: u32, size: u64) -> Self {
        Self {
            number,
            size,
            ..Self::default()
        }
    }

    /// The offset after the buffer.
    fn end(&self) -> u64 {
        self.position + self.buffer.len() as u64
    }

    /// Buffers a chunk, and returns the block that it completes. One iteration of the library can
    /// deliver more than fits into a message to the node.
    fn receive(&mut self, chunk: &[u8]) -> Option<FileEvent> {
        self.buffer.extend(chunk);
        self.due.get_or_insert_with(|| Instant::now() + BLOCK_DELAY);
        (self.buffer.len() >= BLOCK || self.end() == self.size).then(|| self.take())
    }

    fn take(&mut self) -> FileEvent {
        let position = self.position;
        (self.position, self.due) = (self.end(), None);
        FileEvent::Data(FileBlock {
            position,
            bytes: std::mem::take(&mut self.buffer),
        })
    }

    fn request(&mut self, position: u64, length: usize) {
        let requested = position + length as u64;
        match &mut self.upload {
            Some(upload) => upload.requested = requested,
            None => {
                self.position = position;
                self.upload = Some(Upload {
                    chunk: length,
                    sent: position,
                    requested,
                    is_reading: false,
                });
            }
        }
    }

    fn fill(&mut self, block: &FileBlock) {
        let end = self.end();
        if let Some(upload) = self.upload.as_mut().filter(|_| block.position == end) {
            self.buffer.drain(..(upload.sent - self.position) as usize);
            self.buffer.extend(&block.bytes);
            (self.position, upload.is_reading) = (upload.sent, false);
        }
    }

    fn send(&mut self, (tox, friend): Friend<'_, '_>) -> Option<FileEvent> {
        let end = self.end();
        let upload = self.upload.as_mut()?;
        while upload.sent < upload.requested {
            let start = (upload.sent - self.position) as usize;
            let length = (self.size - upload.sent).min(upload.chunk as u64);
            match self.buffer.get(start..start + length as usize) {
                Some(chunk) if tox.send_chunk(friend, self.number, upload.sent, chunk) => {
                    upload.sent += length
                }
                _ => break,
            }
        }
        let reads = !upload.is_reading && end < self.size && end - upload.sent < READ_AHEAD as u64;
        upload.is_reading |= reads;
        reads.then_some(FileEvent::Read(end))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_of_chunks_is_reported_in_small_blocks() {
        let mut transfer = Transfer::new(0, 5_000_000);
        let mut end = 0;
        for event in (0..5_000).filter_map(|_| transfer.receive(&[7; 1_000])) {
            let FileEvent::Data(block) = event else {
                unreachable!()
            };
            assert!(block.position == end && block.bytes.len() < BLOCK + 1_000);
            end += block.bytes.len() as u64;
        }
        assert_eq!(end, 5_000_000);
    }
}
