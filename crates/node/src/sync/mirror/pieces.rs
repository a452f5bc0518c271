//! Lists the chunks of a large file.

use ourspace_protocol::{
    dag::{Cid, Codec, file::tsize_of},
    limits,
    seams::{Session, Want},
};

use super::{
    error::MirrorError,
    pool::{ask, parts},
};

/// Returns a file's chunks and their sizes in order, or `None` if its nodes do not match the UnixFS
/// profile for this size.
pub(crate) async fn pieces(
    root: Cid,
    size: u64,
    session: &mut dyn Session,
) -> Result<Option<Vec<(Cid, u64)>>, MirrorError> {
    let most = size.div_ceil(limits::CHUNK_BYTES as u64);
    let mut level = vec![(root, size)];
    // Three levels of nodes cover more than 1 TiB.
    for _ in 0..4 {
        if level.iter().all(|(cid, _)| cid.codec() == Codec::Raw) {
            let sum: u64 = level.iter().map(|(_, size)| size).sum();
            return Ok((sum == size).then_some(level));
        }
        let wants = level.iter().map(|(cid, _)| Want::block(*cid)).collect();
        let came = ask(session, wants).await;
        came.complete()?;
        let mut below = Vec::new();
        for (cid, size) in &level {
            let block = came.blocks.iter().find(|block| block.cid() == *cid);
            let parts = block.and_then(|block| parts(block.bytes()));
            let Some(parts) = parts.filter(|parts| adds_up(parts, *size)) else {
                return Ok(None);
            };
            below.extend(parts);
        }
        if below.len() as u64 > most {
            return Ok(None);
        }
        level = below;
    }
    Ok(None)
}

/// A request for the block at an offset of a file. A detached file has an empty path, so web hosts
/// are asked for the block instead of a byte range.
pub(crate) fn piece(cid: Cid, path: &std::sync::Arc<str>, offset: u64) -> Want {
    let place = (!path.is_empty()).then(|| (path.clone(), offset));
    Want { cid, place }
}

fn adds_up(parts: &[(Cid, u64)], size: u64) -> bool {
    let sum = parts
        .iter()
        .try_fold(0u64, |sum, (_, size)| sum.checked_add(*size));
    sum == Some(size) && !parts.is_empty() && tsize_of(size) >= size
}
