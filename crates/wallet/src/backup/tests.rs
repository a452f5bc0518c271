//! Tests of the backup file's encryption.

use super::*;
use std::sync::LazyLock;

/// Uses a cheap KDF, since these tests cover only chunking.
static SEALER: LazyLock<Sealer> = LazyLock::new(|| {
    let mut header = [7; HEADER_BYTES];
    header[..16].copy_from_slice(MAGIC);
    header[16] = VERSION;
    Sealer::new(header, "secret words", Kdf::pbkdf2(1).unwrap()).unwrap()
});
const START: usize = HEADER_BYTES + TAG_BYTES;
const SEALED_CHUNK: usize = CHUNK_BYTES + TAG_BYTES;

fn content(len: usize) -> Vec<u8> {
    (0..len).map(|at| (at % 251) as u8).collect()
}

fn sealed(len: usize) -> Vec<u8> {
    let mut sealed = Vec::new();
    let total = seal_chunks(&mut content(len).as_slice(), &mut sealed, &SEALER).unwrap();
    assert_eq!(total, len as u64);
    sealed
}

fn opened(mut chunks: &[u8]) -> Result<Vec<u8>, BackupError> {
    let mut content = Vec::new();
    let total = open_chunks(&mut chunks, &mut content, &SEALER)?;
    assert_eq!(total, content.len() as u64);
    Ok(content)
}

#[test]
fn a_backup_with_the_test_password_opens_at_either_cost() {
    let password = crate::TEST_PASSWORD;
    let header = SEALER.header.as_slice().try_into().unwrap();
    for kdf in [Kdf::for_password(password), Kdf::STANDARD] {
        let sealer = Sealer::new(header, password, kdf).unwrap();
        let mut sealed = Vec::new();
        seal_chunks(&mut content(9).as_slice(), &mut sealed, &sealer).unwrap();
        let mut back = Vec::new();
        open(&mut sealed.as_slice(), &mut back, password).unwrap();
        assert_eq!(back, content(9));
    }
}

#[test]
fn backup_decrypts_only_with_its_password() {
    let mut sealed = Vec::new();
    seal(&mut content(100_000).as_slice(), &mut sealed, "pässword").unwrap();
    assert_eq!(sealed.len(), START + 100_000 + 2 * TAG_BYTES);
    let mut back = Vec::new();
    open(&mut sealed.as_slice(), &mut back, "pässword").unwrap();
    assert_eq!(back, content(100_000));
    let mut back = Vec::new();
    let error = open(&mut sealed.as_slice(), &mut back, "password").unwrap_err();
    assert!(matches!(error, BackupError::WrongPassword), "{error}");
    assert!(back.is_empty());
    // Corrupt the salt, then the check tag.
    for at in [17, START - 1] {
        let mut changed = sealed.clone();
        changed[at] ^= 1;
        let error = open(&mut changed.as_slice(), &mut back, "pässword").unwrap_err();
        assert!(matches!(error, BackupError::WrongPassword), "{at}: {error}");
    }
    let mut again = Vec::new();
    seal(&mut content(100_000).as_slice(), &mut again, "pässword").unwrap();
    assert_ne!(
        sealed[START..],
        again[START..],
        "every backup has its own key"
    );
}

#[test]
fn sizes_around_a_chunk_boundary_round_trip() {
    for len in [
        0,
        1,
        CHUNK_BYTES - 1,
        CHUNK_BYTES,
        CHUNK_BYTES + 1,
        3 * CHUNK_BYTES,
    ] {
        let sealed = sealed(len);
        let chunks = len.div_ceil(CHUNK_BYTES).max(1);
        assert_eq!(sealed.len(), START + len + chunks * TAG_BYTES);
        assert_eq!(opened(&sealed[START..]).unwrap(), content(len));
    }
}

#[test]
fn header_is_checked_before_the_password() {
    let sealed = sealed(10);
    let error = |bytes: &[u8]| open(&mut &*bytes, &mut Vec::new(), "").unwrap_err();
    assert!(matches!(error(b""), BackupError::NotABackup));
    assert!(matches!(error(b"PK\x03\x04"), BackupError::NotABackup));
    for end in 0..START {
        let error = error(&sealed[..end]);
        if end < 16 {
            assert!(matches!(error, BackupError::NotABackup), "{end}: {error}");
        } else {
            assert!(
                matches!(error, BackupError::Truncated { at: 0 }),
                "{end}: {error}"
            );
        }
    }
    let mut newer = sealed;
    newer[16] = 2;
    assert!(matches!(error(&newer), BackupError::Newer(2)));
}

#[test]
fn modified_bytes_are_detected() {
    let len = CHUNK_BYTES + 40;
    let whole = sealed(len)[START..].to_vec();
    for at in (0..whole.len())
        .step_by(3001)
        .chain(SEALED_CHUNK - 20..whole.len())
    {
        let mut changed = whole.clone();
        changed[at] ^= 0x80;
        let error = opened(&changed).unwrap_err();
        let start = if at < SEALED_CHUNK {
            0
        } else {
            CHUNK_BYTES as u64
        };
        assert!(
            matches!(error, BackupError::Damaged { at } if at == start),
            "byte {at}: {error}"
        );
    }
}

#[test]
fn truncation_is_detected() {
    let whole = sealed(2 * CHUNK_BYTES + 100)[START..].to_vec();
    for end in (0..whole.len())
        .step_by(2003)
        .chain([SEALED_CHUNK - 1, SEALED_CHUNK + 15])
    {
        let error = opened(&whole[..end]).unwrap_err();
        let known = matches!(
            error,
            BackupError::Damaged { .. } | BackupError::Truncated { .. }
        );
        assert!(known, "{end}: {error}");
    }
    for chunks in 0..=2 {
        let error = opened(&whole[..chunks * SEALED_CHUNK]).unwrap_err();
        let there = (chunks * CHUNK_BYTES) as u64;
        assert!(
            matches!(error, BackupError::Truncated { at } if at == there),
            "{chunks} chunks: {error}"
        );
    }
}

#[test]
fn chunks_cannot_be_moved_repeated_or_added() {
    let whole = sealed(3 * CHUNK_BYTES)[START..].to_vec();
    let chunks: Vec<&[u8]> = whole.chunks(SEALED_CHUNK).collect();
    for order in [&[1, 0, 2][..], &[0, 2], &[0, 0, 1, 2], &[1, 2], &[2]] {
        let moved: Vec<u8> = order.iter().flat_map(|at| chunks[*at]).copied().collect();
        assert!(
            matches!(opened(&moved), Err(BackupError::Damaged { .. })),
            "{order:?}"
        );
    }
    let mut longer = whole.clone();
    longer.push(0);
    let error = opened(&longer).unwrap_err();
    let end = 3 * CHUNK_BYTES as u64;
    assert!(
        matches!(error, BackupError::Trailing { at } if at == end),
        "{error}"
    );
}

#[test]
fn write_errors_are_propagated() {
    struct Full;
    impl Write for Full {
        fn write(&mut self, _: &[u8]) -> io::Result<usize> {
            Err(io::ErrorKind::StorageFull.into())
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    let error = seal_chunks(&mut content(9).as_slice(), &mut Full, &SEALER).unwrap_err();
    assert!(
        matches!(error, BackupError::Write(error) if error.kind() == io::ErrorKind::StorageFull)
    );
}
