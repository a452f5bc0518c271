//! Envelopes: a signed [`Message`], with a slot that wraps its key for each pair key.
//!
//! A slot starts with a tag that only its pair key computes, so a reader finds it without trial
//! decryption. Random slots hide the number of recipients.

use ourspace_protocol::{
    account::Account, carrier::MAX_PAYLOAD, feed::model::ItemId, seams::Signer,
};

use crate::{Invalid, Key, Rng, Type, encoding, key::TAG_BYTES, message::Message};

const SLOT: &[u8] = b"ourspace/slot/1";
const SIGNATURE: &[u8] = b"ourspace/message/1";
const REQUEST: &[u8] = b"ourspace/request/1";
/// The type, the salt and the number of slots.
const HEADER_BYTES: usize = 1 + 16 + 2;
const SLOT_BYTES: usize = 8 + 32 + TAG_BYTES;
/// The most recipients of one envelope.
pub const MAX_SLOTS: usize = 512;
const SLOT_COUNTS: [usize; 4] = [16, 64, 256, MAX_SLOTS];

/// The place that an envelope is bound to: the feed's account and the carrier's ID.
pub type Place = (Account, ItemId);

/// Encrypts a message for the holders of some pair keys.
pub fn seal(
    message: &Message,
    pairs: &[Key],
    place: Place,
    device: &dyn Signer,
    rng: &mut Rng,
) -> Result<Vec<u8>, Invalid> {
    seal_with_hints(message, pairs, &[], place, device, rng)
}

/// Like [`seal`], but some random slots get the tags of `hints`. Those keys recognize the envelope, and cannot open it.
pub fn seal_with_hints(
    message: &Message,
    pairs: &[Key],
    hints: &[Key],
    (account, id): Place,
    device: &dyn Signer,
    rng: &mut Rng,
) -> Result<Vec<u8>, Invalid> {
    // The largest size leaves too little room for a message.
    let hints = hints
        .iter()
        .take((MAX_SLOTS / 2).saturating_sub(pairs.len()));
    let count = SLOT_COUNTS
        .into_iter()
        .find(|count| *count >= pairs.len() + hints.len());
    let count = count.ok_or(Invalid::Format)?;
    let salt: [u8; 16] = rng.bytes();
    let key = rng.key();
    let mut slots = Vec::with_capacity(count);
    for pair in pairs {
        let (tag, wrapping) = slot_key(pair, &salt);
        let mut wrapped = key.0.to_vec();
        wrapping.seal(0, &[], &mut wrapped)?;
        slots.push([&tag[..], &wrapped].concat());
    }
    slots.extend(hints.map(|hint| {
        [
            &slot_key(hint, &salt).0[..],
            &rng.bytes::<{ SLOT_BYTES - 8 }>(),
        ]
        .concat()
    }));
    slots.resize_with(count, || rng.bytes::<SLOT_BYTES>().to_vec());
    slots.sort_unstable();

    let mut body = vec![0; 64];
    serde_json::to_writer(&mut body, message).map_err(|_| Invalid::Content)?;
    encoding::pad(&mut body);
    let (signature, json) = body.split_at_mut(64);
    signature.copy_from_slice(&encoding::sign(
        device,
        &[SIGNATURE, &account.0, &id.0, json],
    )?);
    key.seal(0, &[&account.0[..], &id.0].concat(), &mut body)?;

    let count = u16::try_from(count).map_err(|_| Invalid::Format)?;
    let kind = [Type::Envelope as u8];
    let payload = [
        &kind[..],
        &salt,
        &count.to_be_bytes(),
        &slots.concat(),
        &body,
    ]
    .concat();
    match payload.len() <= MAX_PAYLOAD {
        true => Ok(payload),
        false => Err(Invalid::Format),
    }
}

/// The message and the device that signed it. `None` if no slot is for one of the pair keys.
pub fn open(
    payload: &[u8],
    pairs: &[Key],
    (account, id): Place,
) -> Result<Option<(Message, Account)>, Invalid> {
    let rest = Type::Envelope.strip(payload)?;
    let (salt, rest) = rest.split_first_chunk::<16>().ok_or(Invalid::Format)?;
    let (count, rest) = rest.split_first_chunk().ok_or(Invalid::Format)?;
    let count = usize::from(u16::from_be_bytes(*count));
    let parts = rest.split_at_checked(count * SLOT_BYTES);
    let (slots, body) = parts.ok_or(Invalid::Format)?;
    if !SLOT_COUNTS.contains(&count) || body.len() < 64 + TAG_BYTES {
        return Err(Invalid::Format);
    }
    let found = pairs.iter().find_map(|pair| {
        let (tag, wrapping) = slot_key(pair, salt);
        let mut slots = slots.chunks_exact(SLOT_BYTES);
        Some((wrapping, slots.find_map(|slot| slot.strip_prefix(&tag))?))
    });
    let Some((wrapping, wrapped)) = found else {
        return Ok(None);
    };
    let mut key = wrapped.to_vec();
    let mut body = body.to_vec();
    wrapping.open(0, &[], &mut key)?;
    let key = Key(key.try_into().map_err(|_| Invalid::Format)?);
    key.open(0, &[&account.0[..], &id.0].concat(), &mut body)?;
    let (signature, json) = body.split_first_chunk().ok_or(Invalid::Format)?;
    let signer = encoding::signer(*signature, &[SIGNATURE, &account.0, &id.0, json])?;
    let message: Message = serde_json::from_slice(json).map_err(|_| Invalid::Content)?;
    message.check()?;
    Ok(Some((message, signer)))
}

/// The random value that identifies an envelope.
#[must_use]
pub fn salt(payload: &[u8]) -> Option<&[u8; 16]> {
    payload.get(1..)?.first_chunk()
}

/// The position of a pair key's slot in an envelope.
#[must_use]
pub fn find_slot(payload: &[u8], pair: &Key) -> Option<usize> {
    let (header, slots) = payload.split_first_chunk::<HEADER_BYTES>()?;
    let [_, salt @ .., _, _] = header;
    let (tag, _) = slot_key(pair, salt);
    slots
        .chunks_exact(SLOT_BYTES)
        .position(|slot| slot.starts_with(&tag))
}

/// Overwrites a slot, so that its pair key no longer opens the envelope. The slots stay sorted.
pub fn erase_slot(payload: &mut [u8], position: usize, rng: &mut Rng) {
    let slots = payload.get_mut(HEADER_BYTES..).unwrap_or_default();
    if let Some(slot) = slots.chunks_exact_mut(SLOT_BYTES).nth(position) {
        slot[4..].copy_from_slice(&rng.bytes::<{ SLOT_BYTES - 4 }>());
    }
}

/// The key that takes the place of a pair key in a friend request, from the ECDH secret of the
/// request's one-time account and the recipient's device.
#[must_use]
pub fn request_key(shared: &[u8; 32], sender: Account, device: Account) -> Key {
    Key(Key(*shared).derive(&[REQUEST, &sender.0, &device.0]))
}

fn slot_key(pair: &Key, salt: &[u8]) -> ([u8; 8], Key) {
    let derived = zeroize::Zeroizing::new(pair.derive::<40>(&[SLOT, salt]));
    let mut tag = [0; 8];
    let mut key = Key([0; 32]);
    tag.copy_from_slice(&derived[..8]);
    key.0.copy_from_slice(&derived[8..]);
    (tag, key)
}
