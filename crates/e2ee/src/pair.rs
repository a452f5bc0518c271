//! Pair keys: a random key for each sending and receiving device, sent once with HPKE (RFC 9180).
//!
//! Entries do not name their recipient, so a reader tries each of them.

use hpke::{
    Deserializable, Kem, OpModeR, OpModeS, Serializable, aead::ChaCha20Poly1305, kdf::HkdfSha256,
    kem::XWing,
};
use ourspace_protocol::account::Account;

use crate::{Invalid, Key, Rng, Type, device, key::TAG_BYTES};

const LABEL: &[u8] = b"ourspace/pair-key/1";
pub(crate) const ENC_BYTES: usize = 1120;
pub(crate) const ENTRY_BYTES: usize = ENC_BYTES + 32 + TAG_BYTES;
const MIN_ENTRIES: usize = 4;
/// The most entries of one block.
pub const MAX_ENTRIES: usize = 32;

/// Makes a pair key for each recipient, given by account and public key, and the block that sends
/// them. Decoys pad the block to a power of two.
pub fn seal(
    author: Account,
    recipients: &[(Account, Vec<u8>)],
    rng: &mut Rng,
) -> Result<(Vec<Key>, Vec<u8>), Invalid> {
    if recipients.len() > MAX_ENTRIES {
        return Err(Invalid::Format);
    }
    let mut keys = Vec::new();
    let mut entries = Vec::new();
    for (account, public) in recipients {
        let key = rng.key();
        entries.push(hpke_seal(
            public,
            &info(author, *account),
            &[],
            &key.0,
            rng,
        )?);
        keys.push(key);
    }
    Ok((keys, block(Type::PairKeys as u8, entries, &[0; 32], rng)?))
}

/// The payload with these entries, and decoys with the plaintext `blank`.
pub(crate) fn block(
    kind: u8,
    mut entries: Vec<Vec<u8>>,
    blank: &[u8],
    rng: &mut Rng,
) -> Result<Vec<u8>, Invalid> {
    // Random bytes could be told from an encapsulation, so a decoy is one to a discarded key.
    let decoy = device::public_key(&rng.key())?;
    while entries.len() < MIN_ENTRIES || !entries.len().is_power_of_two() {
        entries.push(hpke_seal(&decoy, &[], &[], blank, rng)?);
    }
    entries.sort_unstable();
    entries.insert(0, vec![kind]);
    Ok(entries.concat())
}

/// The pair keys in a block that one of the reader's secret keys opens.
pub fn open(
    payload: &[u8],
    author: Account,
    reader: Account,
    secrets: &[Key],
) -> Result<Vec<Key>, Invalid> {
    open_entries(
        Type::PairKeys.strip(payload)?,
        &info(author, reader),
        secrets,
    )
}

pub(crate) fn open_entries(
    entries: &[u8],
    info: &[u8],
    secrets: &[Key],
) -> Result<Vec<Key>, Invalid> {
    let (entries, rest) = entries.as_chunks::<ENTRY_BYTES>();
    if !rest.is_empty() || !(1..=MAX_ENTRIES).contains(&entries.len()) {
        return Err(Invalid::Format);
    }
    let mut keys = Vec::new();
    for secret in secrets {
        let opened = hpke_open(secret, info, &[], entries)?;
        keys.extend(
            opened
                .into_iter()
                .filter_map(|key| key.try_into().ok().map(Key)),
        );
    }
    Ok(keys)
}

fn info(author: Account, recipient: Account) -> Vec<u8> {
    [LABEL, &author.0, &recipient.0].concat()
}

pub(crate) fn hpke_seal(
    public: &[u8],
    info: &[u8],
    aad: &[u8],
    plaintext: &[u8],
    rng: &mut Rng,
) -> Result<Vec<u8>, Invalid> {
    let public = <XWing as Kem>::PublicKey::from_bytes(public).map_err(|_| Invalid::Format)?;
    let sealed = hpke::single_shot_seal_with_rng::<ChaCha20Poly1305, HkdfSha256, XWing>(
        &OpModeS::Base,
        &public,
        info,
        plaintext,
        aad,
        &mut rng.0,
    );
    let (enc, ciphertext) = sealed.map_err(|_| Invalid::Format)?;
    Ok([&enc.to_bytes()[..], &ciphertext].concat())
}

/// The plaintexts of those messages (`enc`, then the ciphertext) that the key opens. The suite is
/// X-Wing, HKDF-SHA256 and ChaCha20-Poly1305, in base mode.
pub fn hpke_open(
    secret: &Key,
    info: &[u8],
    aad: &[u8],
    messages: &[impl AsRef<[u8]>],
) -> Result<Vec<Vec<u8>>, Invalid> {
    let secret = <XWing as Kem>::PrivateKey::from_bytes(&secret.0).map_err(|_| Invalid::Format)?;
    let open = |message: &[u8]| {
        let (enc, ciphertext) = message.split_at_checked(ENC_BYTES)?;
        let enc = <XWing as Kem>::EncappedKey::from_bytes(enc).ok()?;
        hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, XWing>(
            &OpModeR::Base,
            &secret,
            &enc,
            info,
            ciphertext,
            aad,
        )
        .ok()
    };
    Ok(messages
        .iter()
        .filter_map(|one| open(one.as_ref()))
        .collect())
}
