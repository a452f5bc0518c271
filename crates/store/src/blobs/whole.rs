//! Writes a file larger than one block. One thread reads and writes while others hash, in 1 MiB
//! chunks with only a few in flight.

use std::{
    fs::File,
    io::{self, Read},
    sync::{
        Arc, Mutex, PoisonError,
        mpsc::{Receiver, Sender, channel},
    },
    thread,
};

use ourspace_protocol::{
    dag::{Assembler, Block, Cid, Codec, FileDag, Layout},
    limits::CHUNK_BYTES,
};

use crate::{
    blobs::{
        piece::{AlignedBuf, Output},
        volume::{Kind, VolumeId, Volumes},
    },
    error::StoreError,
    steps::Step,
};

/// Maximum hashing threads. One keeps up with most disks if the CPU has SHA-256 instructions;
/// otherwise it takes four.
const HASHERS: usize = 4;

/// A large file that has been written and synced.
#[derive(Debug)]
pub(crate) struct Whole {
    pub(crate) number: i64,
    pub(crate) dag: FileDag,
    /// Chunk digests, in order. Every chunk but the last is 1 MiB.
    pub(crate) pieces: Vec<[u8; 32]>,
    /// Inner DAG nodes, root last.
    pub(crate) nodes: Vec<Block>,
}

pub(crate) fn volume(number: i64) -> VolumeId {
    let kind = Kind::Whole;
    VolumeId { number, kind }
}

/// Writes the chunks in `begin` and the rest of `input` to a new volume.
pub(crate) fn write(
    volumes: &Volumes,
    begin: [AlignedBuf; 2],
    input: &mut dyn Read,
) -> Result<Whole, StoreError> {
    let (volume, file) = volumes.create(Kind::Whole)?;
    let written = write_to(volumes, volume, file, begin, input);
    if written.is_err()
        && let Err(error) = volumes.remove(volume)
    {
        tracing::warn!(%error, "could not remove an unused file; will retry at next startup");
    }
    written
}

fn write_to(
    volumes: &Volumes,
    volume: VolumeId,
    file: File,
    begin: [AlignedBuf; 2],
    input: &mut dyn Read,
) -> Result<Whole, StoreError> {
    let path = volumes.path(volume);
    let mut output = Output::new(file, &path);
    let pieces = if ourspace_platform::IN_BROWSER {
        copy_serially(&mut output, begin, input)
    } else {
        copy_in_parallel(&mut output, begin, input)
    };
    let failed = |error| match error {
        PumpError::Input(error) => error,
        PumpError::Write(error) => StoreError::file("write", &path)(error),
    };
    let pieces = pieces.map_err(failed)?;
    volumes.observer.reached(Step::WholeWritten);
    let synced = output.sync();
    synced.map_err(StoreError::file("sync", &path))?;
    volumes.observer.reached(Step::WholeSynced);
    let size = output.size();
    let (dag, nodes) = assemble(&pieces, size);
    Ok(Whole {
        number: volume.number,
        dag,
        pieces,
        nodes,
    })
}

/// Writes all chunks, and returns their digests.
fn copy_in_parallel(
    output: &mut Output,
    begin: [AlignedBuf; 2],
    input: &mut dyn Read,
) -> Result<Vec<[u8; 32]>, PumpError> {
    thread::scope(|scope| {
        let (work, jobs) = channel();
        let (report, done) = channel();
        let jobs = Arc::new(Mutex::new(jobs));
        let hashers = thread::available_parallelism().map_or(1, usize::from);
        let hashers = hashers.min(HASHERS);
        for _ in 0..hashers {
            let report = report.clone();
            let jobs = Arc::clone(&jobs);
            scope.spawn(move || hash(&jobs, &report));
        }
        drop((report, jobs));
        let mut pump = Pump {
            work,
            done,
            spare: 2 * hashers,
            digests: Vec::new(),
        };
        pump.run(output, begin, input)?;
        Ok(pump.finish())
    })
}

/// The same on one thread.
fn copy_serially(
    output: &mut Output,
    begin: [AlignedBuf; 2],
    input: &mut dyn Read,
) -> Result<Vec<[u8; 32]>, PumpError> {
    let [mut piece, mut next] = begin;
    let mut digests = Vec::new();
    while !piece.is_empty() {
        output.push(&piece).map_err(PumpError::Write)?;
        digests.push(*Cid::of(Codec::Raw, piece.bytes()).digest());
        piece.fill(input).map_err(PumpError::Input)?;
        std::mem::swap(&mut piece, &mut next);
    }
    Ok(digests)
}

fn stopped() -> io::Error {
    io::Error::other("a worker thread stopped unexpectedly")
}

/// A chunk and its index in the file.
type Job = (usize, AlignedBuf);
/// A chunk's index and digest, and its buffer for reuse.
type Done = (usize, [u8; 32], AlignedBuf);

fn hash(jobs: &Mutex<Receiver<Job>>, report: &Sender<Done>) {
    loop {
        let job = jobs.lock().unwrap_or_else(PoisonError::into_inner).recv();
        let Ok((at, piece)) = job else {
            return;
        };
        let cid = Cid::of(Codec::Raw, piece.bytes());
        if report.send((at, *cid.digest(), piece)).is_err() {
            return;
        }
    }
}

enum PumpError {
    Input(StoreError),
    Write(io::Error),
}

/// Reads, writes, and keeps the hashers busy.
struct Pump {
    work: Sender<Job>,
    done: Receiver<Done>,
    /// Number of buffers that may still be allocated.
    spare: usize,
    digests: Vec<[u8; 32]>,
}

impl Pump {
    fn run(
        &mut self,
        output: &mut Output,
        begin: [AlignedBuf; 2],
        input: &mut dyn Read,
    ) -> Result<(), PumpError> {
        for piece in begin {
            self.piece(output, piece)?;
        }
        loop {
            let mut piece = if self.spare > 0 {
                self.spare -= 1;
                AlignedBuf::new()
            } else {
                self.one_done()?
            };
            piece.fill(input).map_err(PumpError::Input)?;
            if piece.is_empty() {
                return Ok(());
            }
            self.piece(output, piece)?;
        }
    }

    fn piece(&mut self, output: &mut Output, piece: AlignedBuf) -> Result<(), PumpError> {
        let at = self.digests.len();
        self.digests.push([0; 32]);
        // Hashing during the write would be faster, but a buffer has one owner. Instead, hashing
        // overlaps with the next chunk's I/O.
        output.push(&piece).map_err(PumpError::Write)?;
        let stopped = |_| PumpError::Write(stopped());
        self.work.send((at, piece)).map_err(stopped)
    }

    fn one_done(&mut self) -> Result<AlignedBuf, PumpError> {
        let done = self.done.recv();
        let (at, digest, piece) = done.map_err(|_| PumpError::Write(stopped()))?;
        self.digests[at] = digest;
        Ok(piece)
    }

    /// Waits for pending hashes and returns all digests.
    fn finish(self) -> Vec<[u8; 32]> {
        let Self {
            work,
            done,
            mut digests,
            ..
        } = self;
        drop(work);
        for (at, digest, _) in done {
            digests[at] = digest;
        }
        digests
    }
}

/// Builds the DAG over 1 MiB chunks.
pub(crate) fn assemble(pieces: &[[u8; 32]], size: u64) -> (FileDag, Vec<Block>) {
    let mut nodes = Vec::new();
    let mut keep = |block: Block| -> Result<(), std::convert::Infallible> {
        nodes.push(block);
        Ok(())
    };
    let mut assembler = Assembler::new(Layout::UNIXFS_V1_2025);
    let mut left = size;
    for digest in pieces {
        let length = left.min(CHUNK_BYTES as u64);
        left -= length;
        let cid = Cid::from_digest(Codec::Raw, *digest);
        let Ok(()) = assembler.push(cid, length, &mut keep);
    }
    let Ok(root) = assembler.finish(&mut keep);
    let dag = FileDag {
        cid: root.cid,
        size,
        tsize: root.tsize,
    };
    (dag, nodes)
}
