//! Prekeys, which rotate, and the chat pair keys that are sealed to them (spec 16.1).

use hpke::{Deserializable, Kem, kem::XWing};
use ourspace_protocol::{account::Account, grant::SignedGrant, seams::Signer};

use crate::{
    Invalid, Key, Rng,
    device::{self, DeviceKey},
    pair, placement,
};

/// The first byte of a prekey's payload.
pub const TYPE: u8 = 7;
/// The first byte of a block of chat pair keys.
pub const PAIRS_TYPE: u8 = 8;
const LABEL: &[u8] = b"ourspace/prekey/1";
const PAIRS_LABEL: &[u8] = b"ourspace/chat-pair-key/1";

/// The payload that publishes the public key of `secret`.
pub fn sign(
    secret: &Key,
    serial: u64,
    signer: (&SignedGrant, &dyn Signer),
) -> Result<Vec<u8>, Invalid> {
    let (grant, signer) = signer;
    device::sign(
        TYPE,
        LABEL,
        &device::public_key(secret)?,
        grant,
        signer,
        serial,
    )
}

/// Verifies a payload, whose serial number is returned as `created`. The caller checks the account.
pub fn verify(payload: &[u8]) -> Result<DeviceKey, Invalid> {
    device::verify(TYPE, LABEL, payload, |public| {
        <XWing as Kem>::PublicKey::from_bytes(public).is_ok()
    })
}

/// The secp256k1 public key of the device that has signed a payload.
pub fn signing_key(payload: &[u8]) -> Result<[u8; 64], Invalid> {
    device::signing_key(TYPE, LABEL, payload)
}

/// The block that sends each account's prekey a pair key.
pub fn seal_pairs(
    author: Account,
    to: &[(Account, Vec<u8>, Key)],
    rng: &mut Rng,
) -> Result<Vec<u8>, Invalid> {
    let mut entries = Vec::new();
    for (account, public, key) in to {
        entries.push(pair::hpke_seal(
            public,
            &[PAIRS_LABEL, &author.0, &account.0].concat(),
            &[],
            &key.0,
            rng,
        )?);
    }
    let mut block = pair::block(PAIRS_TYPE, entries.clone(), &[0; 32], rng)?;
    let recipients = Vec::from_iter(to.iter().map(|(_, public, _)| &public[..]).zip(entries));
    placement::arrange(block[1..].as_chunks_mut().0, &recipients, rng);
    Ok(block)
}

/// The pair keys in a block that a prekey's secret opens.
pub fn open_pairs(
    payload: &[u8],
    author: Account,
    reader: Account,
    secret: &Key,
) -> Result<Vec<Key>, Invalid> {
    let entries = payload.strip_prefix(&[PAIRS_TYPE]).ok_or(Invalid::Format)?;
    let candidates = match entries.as_chunks() {
        (all, []) if all.len() <= pair::MAX_ENTRIES && !all.is_sorted() => {
            let positions = std::collections::BTreeSet::from(placement::positions(
                all,
                &device::public_key(secret)?,
            ));
            positions.into_iter().flat_map(|at| all[at]).collect()
        }
        _ => entries.to_vec(),
    };
    pair::open_entries(
        &candidates,
        &[PAIRS_LABEL, &author.0, &reader.0].concat(),
        std::slice::from_ref(secret),
    )
}
