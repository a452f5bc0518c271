//! A seeder of hand-made histories, which a hostile account could sign.

use std::{
    collections::HashMap,
    convert::Infallible,
    io::{Read as _, Write as _},
    net::{SocketAddr, TcpListener, TcpStream},
    thread,
};

use ourspace_protocol::{
    dag::{Cid, update_tree},
    feed::{all, error::Budget, set::Changes, state::MemoryState, tree::merge},
    gittorrent::{
        manifest::{Manifest, Pack},
        object::{Commit, Id, Kind},
        pack::{Stored, entry_header},
        request::Request,
    },
    hash::sha256,
    record::{Record, SignedRecord},
};
use ourspace_testkit::signing::{self, TestKey};

/// A tree's entry: its mode, name and object.
pub(crate) type Entry = (&'static str, String, Id);

/// A history under construction. It starts as that of a valid, empty feed.
pub(crate) struct Forge {
    pub(crate) entries: Vec<u8>,
    pub(crate) objects: u64,
    pub(crate) record: SignedRecord,
    /// The entries of the next commit's tree, without the record.
    pub(crate) files: Vec<Entry>,
    pub(crate) head: Option<Id>,
    commits: u64,
    written: Vec<Id>,
}

pub(crate) fn author() -> TestKey {
    TestKey::named("author")
}

/// A zlib stream without compression.
pub(crate) fn zlib(data: &[u8]) -> Vec<u8> {
    let step = |(a, b): (u32, u32), byte: &u8| {
        let a = (a + u32::from(*byte)) % 65_521;
        (a, (a + b) % 65_521)
    };
    let (a, b) = data.iter().fold((1, 0), step);
    let length = data.len() as u16;
    let (length, inverse) = (length.to_le_bytes(), (!length).to_le_bytes());
    [
        &[0x78, 1, 1][..],
        &length,
        &inverse,
        data,
        &(b << 16 | a).to_be_bytes(),
    ]
    .concat()
}

impl Forge {
    pub(crate) fn new() -> Self {
        let key = author();
        let mut state = MemoryState::new();
        let paths = merge(&mut state, key.address(), &Changes::default(), Budget::OWN).unwrap();
        let paths: Vec<_> = paths
            .iter()
            .map(|(path, link)| (path.as_str(), *link))
            .collect();
        let root = update_tree(&HashMap::<Cid, Vec<u8>>::new(), None, &paths, &mut drop);
        let record = Record {
            root: root.unwrap().cid,
            timestamp: 1_750_000_000_000,
            ..signing::record(&key)
        };
        let mut forge = Self {
            entries: Vec::new(),
            objects: 0,
            record: signing::sign_record(record, None, &key),
            files: Vec::new(),
            head: None,
            commits: 0,
            written: Vec::new(),
        };
        for (name, bytes) in all::live(&state, key.address()).unwrap() {
            if name.ends_with(".json") {
                let id = forge.object(Kind::Blob, &bytes);
                forge.files.push(("100644", name, id));
            }
        }
        forge
    }

    pub(crate) fn entry(&mut self, stored: Stored, size: usize, data: &[u8]) {
        self.entries
            .extend([entry_header(stored, size), zlib(data)].concat());
        self.objects += 1;
    }

    pub(crate) fn object(&mut self, kind: Kind, bytes: &[u8]) -> Id {
        let id = Id::of(kind, bytes);
        if !self.written.contains(&id) {
            self.written.push(id);
            self.entry(Stored::Whole(kind), bytes.len(), bytes);
        }
        id
    }

    pub(crate) fn tree(&mut self, mut entries: Vec<Entry>) -> Id {
        entries.sort_by(|a, b| a.1.cmp(&b.1));
        let encode =
            |(mode, name, id): &Entry| [format!("{mode} {name}\0").as_bytes(), &id.0].concat();
        self.object(
            Kind::Tree,
            &entries.iter().flat_map(encode).collect::<Vec<_>>(),
        )
    }

    pub(crate) fn commit(&mut self) {
        let mut id = self.object(Kind::Blob, &self.record.to_bytes());
        for (mode, name) in [("100644", "record.cbor"), ("40000", "ourspace")] {
            id = self.tree(vec![(mode, name.to_owned(), id)]);
        }
        let known = ("40000", ".well-known".to_owned(), id);
        let commit = Commit {
            tree: self.tree([self.files.clone(), vec![known]].concat()),
            parent: self.head,
            seconds: 1_750_000_000,
        };
        self.head = Some(self.object(Kind::Commit, &commit.to_bytes(author().address())));
        self.commits += 1;
    }

    pub(crate) fn manifest(&self) -> Manifest {
        Manifest {
            started: 1,
            deletions: 0,
            head: self.head.unwrap(),
            packs: vec![Pack {
                commits: self.commits,
                objects: self.objects,
                bytes: self.entries.len() as u64,
                sha256: sha256(&self.entries),
                infohash: Id([1; 20]),
            }],
        }
    }

    /// Serves the entries under a manifest that `key` signs.
    pub(crate) fn serve_as(&self, manifest: &Manifest, key: &TestKey) -> FakeSeeder {
        let Ok::<_, Infallible>(manifest) =
            manifest.sign(&self.record, None, |hash| Ok(key.sign(hash)));
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let entries = self.entries.clone();
        let address = listener.local_addr().unwrap();
        let answer = move |mut stream: TcpStream| {
            let mut head = [0; 24];
            stream.read_exact(&mut head).ok()?;
            let mut request = vec![0; head[23].into()];
            stream.read_exact(&mut request).ok()?;
            let response = match Request::from_bytes(&request).ok()? {
                Request::Manifest(_) => &manifest[..],
                Request::Entries { offset, length, .. } => {
                    &entries[offset as usize..][..length as usize]
                }
                // Torrent metadata with a path, in place of piece hashes.
                _ => b"d5:filesld6:lengthi1e4:pathl2:..1:xeeee",
            };
            let frame = [&(response.len() as u32).to_be_bytes(), response].concat();
            stream.write_all(&frame).ok()
        };
        let thread = thread::spawn(move || {
            listener
                .incoming()
                .flatten()
                .map_while(answer)
                .for_each(drop)
        });
        FakeSeeder {
            address,
            thread: Some(thread),
        }
    }

    pub(crate) fn serve(&self) -> FakeSeeder {
        self.serve_as(&self.manifest(), &author())
    }
}

/// A record service, which ends at the first connection without a request.
pub(crate) struct FakeSeeder {
    address: SocketAddr,
    thread: Option<thread::JoinHandle<()>>,
}

impl FakeSeeder {
    pub(crate) fn url(&self) -> String {
        format!("gittorrent://{}?peer={}", author().address(), self.address)
    }
}

impl Drop for FakeSeeder {
    fn drop(&mut self) {
        drop(TcpStream::connect(self.address));
        drop(self.thread.take().map(thread::JoinHandle::join));
    }
}
