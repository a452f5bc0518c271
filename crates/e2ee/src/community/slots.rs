//! Encrypts a community key to a public key, or with another key (spec 19.10).

use hpke::{
    Deserializable as _, Kem, OpModeR, OpModeS, Serializable as _, aead::ChaCha20Poly1305,
    kdf::HkdfSha256, kem::X25519HkdfSha256 as X25519,
};
use zeroize::Zeroizing;

use super::{
    body::Body,
    key_graph::{KeyGraph, Slot},
    keys::{KeyId, LinkAccess, PublicKey, Recipient, SLOTS_BYTES, Wrapped, XWingKey, slot_bytes},
};
use crate::{Invalid, Key, Rng, chat::MessageId, device, pair};

const CHECK: &[u8] = b"ourspace/community-check/1";
const MASK: &[u8] = b"ourspace/community-mask/1";
const SLOT: &[u8] = b"ourspace/community-slot/1";
const WRAP: &[u8] = b"ourspace/community-wrap/1";

pub fn check_value(key: &Key) -> MessageId {
    MessageId(key.derive(&[CHECK]))
}

/// The public key of a secret.
pub fn public_key(secret: &Key) -> PublicKey {
    PublicKey(X25519::derive_keypair(&secret.0).1.to_bytes().into())
}

impl Recipient {
    pub fn of(secret: &Key, has_xwing: bool) -> Result<Self, Invalid> {
        let xwing = has_xwing.then(|| device::public_key(secret).map(XWingKey));
        Ok(Self {
            key: public_key(secret),
            xwing: xwing.transpose()?,
        })
    }
}

pub(super) fn wrap(key: &Key, with: &Key, context: &[u8]) -> Result<Wrapped, Invalid> {
    let mut bytes = key.0.to_vec();
    Key(with.derive(&[WRAP, context])).seal(0, &[], &mut bytes)?;
    bytes.try_into().map(Wrapped).map_err(|_| Invalid::Format)
}

pub(super) fn unwrap(wrapped: Wrapped, with: &Key, context: &[u8]) -> Option<Key> {
    let mut bytes = Zeroizing::new(wrapped.0.to_vec());
    Key(with.derive(&[WRAP, context]))
        .open(0, &[], &mut bytes)
        .ok()?;
    bytes.as_slice().try_into().ok().map(Key)
}

/// Masks or unmasks the key in a slot. Breaking X25519 is of no use to someone who has never had a link.
fn mask(mut key: Key, psk: &Key, id: KeyId) -> Key {
    let pad = Key(psk.derive(&[MASK, &id.0]));
    key.0
        .iter_mut()
        .zip(&pad.0)
        .for_each(|(byte, pad)| *byte ^= pad);
    key
}

fn open_x25519(slot: &[u8], secret: &Key, info: &[u8]) -> Option<Vec<u8>> {
    let (enc, ciphertext) = slot.split_at_checked(32)?;
    let opened = hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, X25519>(
        &OpModeR::Base,
        &X25519::derive_keypair(&secret.0).0,
        &<X25519 as Kem>::EncappedKey::from_bytes(enc).ok()?,
        info,
        ciphertext,
        &[],
    );
    opened.ok()
}

fn seal_x25519(to: PublicKey, info: &[u8], plaintext: &[u8], rng: &mut Rng) -> Option<Vec<u8>> {
    let sealed = hpke::single_shot_seal_with_rng::<ChaCha20Poly1305, HkdfSha256, X25519>(
        &OpModeS::Base,
        &<X25519 as Kem>::PublicKey::from_bytes(&to.0).ok()?,
        info,
        plaintext,
        &[],
        &mut rng.0,
    );
    let (enc, ciphertext) = sealed.ok()?;
    Some(enc.to_bytes().into_iter().chain(ciphertext).collect())
}

impl Slot {
    /// The caller compares the result with the check value.
    pub(super) fn open(&self, secret: &Key, psk: &Key) -> Option<Key> {
        let info = [SLOT, &self.key.0].concat();
        let masked = Zeroizing::new(match self.is_xwing {
            true => pair::hpke_open(secret, &info, &[], &[&self.bytes])
                .ok()?
                .pop()?,
            false => open_x25519(&self.bytes, secret, &info)?,
        });
        Some(mask(Key(masked.as_slice().try_into().ok()?), psk, self.key))
    }
}

/// The entries that give a key to some recipients. The slot of an invalid public key has zeros after its tag.
pub fn share(
    id: KeyId,
    key: &Key,
    psk: &Key,
    recipients: &[Recipient],
    rng: &mut Rng,
) -> Vec<Body> {
    let masked = mask(key.clone(), psk, id);
    let info = [SLOT, &id.0].concat();
    let mut all = Vec::new();
    for xwing in [false, true] {
        let size = slot_bytes(xwing);
        let mut slots = Vec::new();
        for to in recipients.iter().filter(|to| to.xwing.is_some() == xwing) {
            let sealed = match &to.xwing {
                Some(public) => pair::hpke_seal(&public.0, &info, &[], &masked.0, rng).ok(),
                None => seal_x25519(to.key, &info, &masked.0, rng),
            };
            let end = slots.len() + size;
            slots.extend(to.key.tag().into_iter().chain(sealed.unwrap_or_default()));
            slots.resize(end, 0);
        }
        let body = |some: &[u8]| Body::Slots {
            key: id,
            slots: some.to_vec(),
            xwing,
        };
        all.extend(slots.chunks(SLOTS_BYTES / size * size).map(body));
    }
    all
}

impl KeyGraph {
    /// The pre-shared key that a link's secret opens.
    pub fn psk(&self, link_secret: &Key) -> Option<Key> {
        let public = public_key(link_secret);
        let links = self.links.values().filter(|link| link.key == public);
        let mut all = links.filter_map(|link| unwrap(link.psk, link_secret, &[]));
        all.find(|psk| Some(check_value(psk)) == self.psk_check)
    }

    /// The pre-shared key that a member has encrypted to a successor's secret. `mask` is the log's [`group_psk`](super::group_psk).
    pub fn inherited_psk(&self, secret: &Key, mask: &Key) -> Option<Key> {
        let slots = self.slots.get(&public_key(secret).tag())?.iter();
        let mut all = slots
            .filter(|slot| Some(slot.key) == self.psk_check)
            .filter_map(|slot| slot.open(secret, mask));
        all.find(|psk| Some(check_value(psk)) == self.psk_check)
    }

    /// Makes a new link a recipient. `key` is one that its maker can write with.
    pub fn access(link_secret: &Key, psk: &Key, key: KeyId) -> Result<LinkAccess, Invalid> {
        Ok(LinkAccess {
            key: public_key(link_secret),
            psk: wrap(psk, link_secret, &[])?,
            after: vec![key],
        })
    }
}
