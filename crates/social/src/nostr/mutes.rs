//! The user's mute list (NIP-51). Its private entries are encrypted to the user's own key.

use aws_lc_rs::{
    cipher::{AES_256, DecryptionContext, PaddedBlockDecryptingKey, UnboundCipherKey},
    hkdf, hmac,
};
use chacha20::{ChaCha20, KeyIvInit as _, cipher::StreamCipher as _};
use data_encoding::BASE64;
use ourspace_protocol::seams::social::{MutedWord, Mutes};
use serde_json::json;

use super::{
    event::{self, MUTE_LIST, Tag},
    relays::{self, Wait},
};
use crate::client::{Client, MAX_MUTED_IDS, MAX_MUTED_WORDS, Result};

pub(super) async fn read(client: &mut Client<'_>) -> Result<()> {
    let request =
        relays::request(&[json!({"authors": [client.session.user.id], "kinds": [MUTE_LIST]})]);
    let found =
        relays::events(relays::send(client, relays::all(client), &request, Wait::Briefly).await)?;
    let Some(mut list) = found
        .into_iter()
        .find(|list| list.created_at >= client.session.mutes.date / 1000)
    else {
        return Ok(());
    };
    let private = private_tags(&client.session.token, &list.content);
    let is_unread = private.is_none() && !list.content.is_empty();
    client.warn(
        "private mutes",
        is_unread.then(|| "the private entries of your mute list could not be read".to_owned()),
    );
    list.tags.extend(private.unwrap_or_default());
    let tags = list
        .values("t")
        .map(|tag| format!("#{}", tag.trim_start_matches('#')));
    let words = list.values("word").map(str::to_owned).chain(tags);
    client.session.mutes = Mutes {
        words: words
            .take(MAX_MUTED_WORDS)
            .map(|text| MutedWord {
                text,
                ..MutedWord::default()
            })
            .collect(),
        ids: list
            .values("p")
            .chain(list.values("e"))
            .take(MAX_MUTED_IDS)
            .map(str::to_owned)
            .collect(),
        date: list.created_at.saturating_mul(1000),
    };
    Ok(())
}

fn private_tags(nsec: &str, content: &str) -> Option<Vec<Tag>> {
    let key = event::keypair(nsec)?;
    let point = secp256k1::ecdh::shared_secret_point(&key.public_key(), &key.secret_key());
    let decode = |text: &str| BASE64.decode(text.as_bytes()).ok();
    let plaintext = match content.split_once("?iv=") {
        Some((ciphertext, iv)) => nip04(&point[..32], decode(ciphertext)?, &decode(iv)?),
        None => nip44(&point[..32], &decode(content)?),
    };
    serde_json::from_slice(&plaintext?).ok()
}

fn nip04(secret: &[u8], mut ciphertext: Vec<u8>, iv: &[u8]) -> Option<Vec<u8>> {
    let key =
        PaddedBlockDecryptingKey::cbc_pkcs7(UnboundCipherKey::new(&AES_256, secret).ok()?).ok()?;
    Some(
        key.decrypt(
            &mut ciphertext,
            DecryptionContext::Iv128(iv.try_into().ok()?),
        )
        .ok()?
        .to_vec(),
    )
}

/// Version 2 of NIP-44.
fn nip44(secret: &[u8], payload: &[u8]) -> Option<Vec<u8>> {
    /// The cipher's key and nonce, and the key of the MAC.
    const KEY_BYTES: usize = 32 + 12 + 32;
    struct MessageKeys;
    impl hkdf::KeyType for MessageKeys {
        fn len(&self) -> usize {
            KEY_BYTES
        }
    }
    let (authenticated, mac) = payload.strip_prefix(&[2])?.split_last_chunk::<32>()?;
    let (nonce, ciphertext) = authenticated.split_first_chunk::<32>()?;
    let mut keys = [0; KEY_BYTES];
    hkdf::Salt::new(hkdf::HKDF_SHA256, b"nip44-v2")
        .extract(secret)
        .expand(&[nonce], MessageKeys)
        .ok()?
        .fill(&mut keys)
        .ok()?;
    hmac::verify(
        &hmac::Key::new(hmac::HMAC_SHA256, &keys[44..]),
        authenticated,
        mac,
    )
    .ok()?;
    let mut padded = ciphertext.to_vec();
    ChaCha20::new_from_slices(&keys[..32], &keys[32..44])
        .ok()?
        .apply_keystream(&mut padded);
    let (length, text) = padded.split_first_chunk()?;
    text.get(..u16::from_be_bytes(*length).into())
        .map(<[u8]>::to_vec)
}
