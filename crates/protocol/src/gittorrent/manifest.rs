//! The manifest: a signed list of a history's packs, together with the record of its last commit.

use super::{
    Invalid,
    object::Id,
    pack::{HEADER_BYTES, HISTORY_BYTES, OBJECTS, TRAILER_BYTES},
};
use crate::{
    account::Account,
    cbor::{CborError, Reader, Writer},
    hash::keccak256,
    limits,
    record::SignedRecord,
    signature::Signature,
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify, verify_grant},
};

/// Packs in a manifest.
pub const PACKS: usize = 128;
/// Bytes of an encoded manifest.
pub const MANIFEST_BYTES: usize = 16 * 1024;

/// Precedes the signed bytes, so that no other signature is valid as a manifest's.
const DOMAIN: &[u8] = b"ourspace/gittorrent/1";

/// A pack: the entries of one or more consecutive commits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pack {
    /// Its commits.
    pub commits: u64,
    /// Its objects, including the commits.
    pub objects: u64,
    /// Bytes of its entries.
    pub bytes: u64,
    /// SHA-256 of its entries.
    pub sha256: [u8; 32],
    /// The torrent of the pack file.
    pub infohash: Id,
}

impl Pack {
    /// The name of the pack file.
    #[must_use]
    pub fn file_name(&self) -> String {
        let short = data_encoding::HEXLOWER.encode(&self.sha256[..8]);
        format!("pack-{short}.pack")
    }

    /// The size of the pack file.
    #[must_use]
    pub fn file_size(&self) -> u64 {
        HEADER_BYTES + self.bytes + TRAILER_BYTES
    }
}

/// A history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// When its first commit was made. A new value is a restart.
    pub started: Millis,
    /// Tombstones in its first commit. Later deletions leave the deleted item in the history.
    pub deletions: u64,
    /// Its last commit.
    pub head: Id,
    /// Its packs, oldest first.
    pub packs: Vec<Pack>,
}

/// The order of an account's manifests: the record's epoch and timestamp, then `started`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(pub [u64; 3]);

impl Manifest {
    /// The sum of one field of all packs.
    pub fn total(&self, field: impl Fn(&Pack) -> u64) -> u64 {
        self.packs.iter().map(field).fold(0, u64::saturating_add)
    }

    /// Bytes of all entries.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.total(|pack| pack.bytes)
    }

    /// Each pack, with the offset of its entries among all.
    pub fn placed(&self) -> impl Iterator<Item = (u64, &Pack)> {
        self.packs.iter().scan(0, |end, pack| {
            *end += pack.bytes;
            Some((*end - pack.bytes, pack))
        })
    }

    /// Encodes and signs it. `grant` is the signer's, if another device has signed the record.
    ///
    /// # Errors
    /// Those of `sign`, which signs a hash.
    pub fn sign<E>(
        &self,
        record: &SignedRecord,
        grant: Option<&[u8]>,
        sign: impl FnOnce(&[u8; 32]) -> Result<Signature, E>,
    ) -> Result<Vec<u8>, E> {
        let mut body = Writer::new();
        body.array(7);
        body.uint(1);
        body.bytes(&record.to_bytes());
        body.bytes(grant.unwrap_or_default());
        body.uint(self.started);
        body.uint(self.deletions);
        body.bytes(&self.head.0);
        body.array(self.packs.len());
        for pack in &self.packs {
            body.array(5);
            body.uint(pack.commits);
            body.uint(pack.objects);
            body.uint(pack.bytes);
            body.bytes(&pack.sha256);
            body.bytes(&pack.infohash.0);
        }
        let body = body.finish();
        let signature = sign(&signing_hash(&body))?;
        Ok([body.as_slice(), &signature.0].concat())
    }

    fn check_limits(&self) -> Result<(), Invalid> {
        let is_empty = |pack: &Pack| pack.commits == 0 || pack.objects == 0 || pack.bytes == 0;
        if self.packs.is_empty() || self.packs.iter().any(is_empty) {
            return Err("the manifest lists no pack, or an empty one".into());
        }
        let objects = self.total(|pack| pack.objects.max(pack.commits));
        match self.bytes() <= HISTORY_BYTES && objects <= OBJECTS {
            true => Ok(()),
            false => Err("the history has over 1 GiB or 1,048,576 objects".into()),
        }
    }
}

fn signing_hash(body: &[u8]) -> [u8; 32] {
    keccak256(&[DOMAIN, body].concat())
}

/// A manifest whose record, signature and limits have been checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VerifiedManifest {
    manifest: Manifest,
    record: Verified<SignedRecord>,
    bytes: Vec<u8>,
}

impl VerifiedManifest {
    /// Checks the manifest that a peer offers for an account.
    pub fn verify(bytes: &[u8], account: Account, context: Context) -> Result<Self, Invalid> {
        let split = bytes.split_last_chunk();
        let split = split.filter(|_| bytes.len() <= MANIFEST_BYTES);
        let (body, signature) = split.ok_or("the manifest is truncated or too large")?;
        let (record, grant, manifest) =
            decode(body).map_err(|error| Invalid(format!("malformed manifest: {error}")))?;
        let record = verify(record, context, &mut KnownGrants::new())
            .map_err(|refusal| Invalid(format!("the record was rejected: {refusal}")))?;
        let signer = Signature(*signature).signer(&signing_hash(body)).ok();
        let authorized = authorized_signer(&record, grant);
        if record.record().account != account || signer.is_none() || signer != authorized {
            return Err("the history is not signed by the account".into());
        }
        if manifest.started > context.now.saturating_add(limits::CLOCK_SKEW) {
            return Err("the history starts in the future; check this computer's clock".into());
        }
        manifest.check_limits()?;
        Ok(Self {
            manifest,
            record,
            bytes: bytes.to_vec(),
        })
    }

    /// The history.
    #[must_use]
    pub fn get(&self) -> &Manifest {
        &self.manifest
    }

    /// The record in the last commit.
    #[must_use]
    pub fn record(&self) -> &Verified<SignedRecord> {
        &self.record
    }

    /// The feed's account.
    #[must_use]
    pub fn account(&self) -> Account {
        self.record.record().account
    }

    /// The encoded manifest.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Its place in the order of manifests.
    #[must_use]
    pub fn version(&self) -> Version {
        let record = self.record.record();
        Version([record.epoch, record.timestamp, self.manifest.started])
    }
}

/// The record's signer, or the device of a grant that has not ended before the record.
fn authorized_signer(record: &Verified<SignedRecord>, grant: &[u8]) -> Option<Account> {
    if grant.is_empty() {
        return Some(record.signer());
    }
    let verified = verify_grant(grant, &mut KnownGrants::new()).ok()?;
    let grant = &verified.get().grant;
    let record = record.record();
    let same = (grant.account, grant.epoch) == (record.account, record.epoch);
    (same && record.timestamp <= grant.expires_at).then_some(grant.device)
}

fn decode(body: &[u8]) -> Result<(&[u8], &[u8], Manifest), CborError> {
    let mut reader = Reader::new(body);
    reader.version_1(7)?;
    let record = reader.bytes()?;
    let grant = reader.bytes()?;
    let mut manifest = Manifest {
        started: reader.uint()?,
        deletions: reader.uint()?,
        head: Id(reader.array_bytes()?),
        packs: Vec::new(),
    };
    for _ in 0..reader.array(PACKS)? {
        reader.array_of(5)?;
        manifest.packs.push(Pack {
            commits: reader.uint()?,
            objects: reader.uint()?,
            bytes: reader.uint()?,
            sha256: reader.array_bytes()?,
            infohash: Id(reader.array_bytes()?),
        });
    }
    reader.end()?;
    Ok((record, grant, manifest))
}
