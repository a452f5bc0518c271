//! Git's delta encoding (`gitformat-pack(5)`): copies from a base, and literal bytes.

use std::collections::HashMap;

use super::Invalid;

/// The shortest match that is looked for.
const BLOCK: usize = 16;
/// The longest literal, and the longest copy that is written.
const LITERAL_BYTES: usize = 0x7f;
const COPY_BYTES: usize = 0xffff;
/// The size of a copy whose size field is zero.
const DEFAULT_COPY: usize = 0x1_0000;

/// A delta that turns `base` into `target`. Both are shorter than 4 GiB.
#[must_use]
pub fn encode(base: &[u8], target: &[u8]) -> Vec<u8> {
    let blocks = base.chunks_exact(BLOCK).enumerate().rev();
    let blocks: HashMap<&[u8], usize> = blocks.map(|(at, block)| (block, at * BLOCK)).collect();
    let mut delta = Vec::new();
    write_size(&mut delta, base.len());
    write_size(&mut delta, target.len());
    let mut written = 0;
    let mut at = 0;
    while let Some(block) = target.get(at..at + BLOCK) {
        let Some(&found) = blocks.get(block) else {
            at += 1;
            continue;
        };
        let before = common(base[..found].iter().rev(), target[written..at].iter().rev());
        let after = common(base[found..].iter(), target[at..].iter());
        write_literal(&mut delta, &target[written..at - before]);
        write_copy(&mut delta, found - before, before + after);
        at += after;
        written = at;
    }
    write_literal(&mut delta, &target[written..]);
    delta
}

fn common<'a>(one: impl Iterator<Item = &'a u8>, other: impl Iterator<Item = &'a u8>) -> usize {
    one.zip(other).take_while(|(a, b)| a == b).count()
}

pub(super) fn write_size(out: &mut Vec<u8>, mut size: usize) {
    while size >= 0x80 {
        out.push(size as u8 | 0x80);
        size >>= 7;
    }
    out.push(size as u8);
}

fn write_literal(delta: &mut Vec<u8>, bytes: &[u8]) {
    for part in bytes.chunks(LITERAL_BYTES) {
        delta.push(part.len() as u8);
        delta.extend_from_slice(part);
    }
}

fn write_copy(delta: &mut Vec<u8>, start: usize, length: usize) {
    for offset in (start..start + length).step_by(COPY_BYTES) {
        let size = COPY_BYTES.min(start + length - offset) as u16;
        let fields = (offset as u32).to_le_bytes().into_iter();
        let fields = fields.chain(size.to_le_bytes()).enumerate();
        let command = delta.len();
        delta.push(0x80);
        for (bit, byte) in fields.filter(|(_, byte)| *byte != 0) {
            delta[command] |= 1 << bit;
            delta.push(byte);
        }
    }
}

/// Reads a size of at most four bytes, seven bits each.
pub(super) fn read_size(bytes: &mut &[u8]) -> Option<usize> {
    let mut size = 0;
    for shift in [0, 7, 14, 21] {
        let byte = *bytes.split_off_first()?;
        size |= usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(size);
        }
    }
    None
}

/// Applies a delta. The result has at most `limit` bytes.
///
/// # Errors
/// [`Invalid`] if the delta is malformed, is for another base, or makes more than the limit.
pub fn apply<'a>(base: &'a [u8], mut delta: &'a [u8], limit: usize) -> Result<Vec<u8>, Invalid> {
    let malformed = || Invalid::from("a delta is malformed");
    if read_size(&mut delta) != Some(base.len()) {
        return Err(malformed());
    }
    let Some(size) = read_size(&mut delta).filter(|size| *size <= limit) else {
        return Err(Invalid(format!("a delta expands to over {limit} bytes")));
    };
    let mut target = Vec::with_capacity(size);
    while !delta.is_empty() {
        let part = instruction(base, &mut delta).filter(|it| target.len() + it.len() <= size);
        target.extend_from_slice(part.ok_or_else(malformed)?);
    }
    (target.len() == size)
        .then_some(target)
        .ok_or_else(malformed)
}

/// The bytes that the next instruction produces.
fn instruction<'a>(base: &'a [u8], delta: &mut &'a [u8]) -> Option<&'a [u8]> {
    let command = *delta.split_off_first()?;
    if command < 0x80 {
        let literal = delta.split_off(..usize::from(command));
        return literal.filter(|literal| !literal.is_empty());
    }
    let mut fields = [0; 8];
    for bit in (0..7).filter(|bit| command & (1 << bit) != 0) {
        fields[bit] = *delta.split_off_first()?;
    }
    let fields = u64::from_le_bytes(fields);
    let size = match (fields >> 32) as usize {
        0 => DEFAULT_COPY,
        size => size,
    };
    base.get(fields as u32 as usize..)?.get(..size)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_delta_gives_the_target_and_is_small_for_a_small_edit(
            seed: u64,
            length in 0..200_000_usize,
            cut: (prop::sample::Index, u8),
            new in prop::collection::vec(any::<u8>(), 0..300),
        ) {
            let mut rng = crate::machine::rng::Rng::new(seed);
            let base: Vec<u8> = (0..length).map(|_| rng.below(256) as u8).collect();
            let at = cut.0.index(length + 1);
            let rest = base.get(at + usize::from(cut.1)..).unwrap_or_default();
            let target = [&base[..at], &new, rest].concat();
            let delta = encode(&base, &target);
            prop_assert!(delta.len() < new.len() + 120);
            prop_assert_eq!(apply(&base, &delta, target.len()), Ok(target));
        }
    }
}
