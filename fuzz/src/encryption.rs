//! The decoders of encrypted data. Random bytes never pass authentication, so the `sealed` targets
//! encrypt their input first, as a hostile friend would.

use std::io::{Cursor, Read as _};

use ourspace_e2ee::{
    Key, Rng, Type, chat,
    device::{DeviceKey, ToxDevice},
    envelope,
    file::{Cipher, Decryptor, Encryptor, encrypted_size},
    message::{AudienceId, AudienceKey, Message},
    pair,
    post::{self, Post},
};
use ourspace_protocol::{
    account::Account,
    carrier::{Carrier, MAX_FILES, MAX_PAYLOAD},
    feed::{
        check,
        model::{Item, ItemId},
    },
    tox::{Peer, ToxId},
};
use ourspace_wallet::SecretKey;

const ACCOUNT: Account = Account([1; 20]);
const ID: ItemId = ItemId([7; 10]);

fn audience_key() -> AudienceKey {
    AudienceKey {
        owner: ACCOUNT,
        audience: AudienceId::FRIENDS,
        created: 0,
        key: Key([4; 32]),
    }
}

/// The JSON of a carrier: what is read from it fits into one again.
pub fn carrier(bytes: &[u8]) {
    let item = serde_json::from_slice::<Item>(bytes).ok();
    if let Some(carrier) = item.as_ref().and_then(Carrier::read) {
        assert!(carrier.payload.len() <= MAX_PAYLOAD && carrier.files.len() <= MAX_FILES);
        let again = carrier.to_item(ID, 0, 0);
        assert_eq!(again.as_ref().and_then(Carrier::read), Some(carrier));
    }
}

/// A payload of any type. One that was made for another account never opens.
pub fn payload(bytes: &[u8]) {
    match Type::of(bytes) {
        Some(Type::DeviceKey) => assert!(DeviceKey::verify_for(ACCOUNT, bytes).is_err()),
        Some(Type::PairKeys) => {
            let keys = pair::open(bytes, ACCOUNT, ACCOUNT, &[Key([3; 32])]);
            assert!(keys.unwrap_or_default().is_empty());
        }
        Some(Type::Envelope) => {
            let opened = envelope::open(bytes, &[Key([2; 32])], (ACCOUNT, ID));
            assert!(!matches!(opened, Ok(Some(_))));
        }
        Some(Type::ToxDevice) => {
            assert!(!ToxDevice::verify(bytes).is_ok_and(|one| one.account == ACCOUNT))
        }
        Some(Type::Outbox) => {
            let envelopes = chat::unpack(bytes).unwrap_or_default();
            assert!(envelopes.iter().map(|one| one.len() + 2).sum::<usize>() < bytes.len());
        }
        Some(Type::Post) | None => {
            let item = Carrier::new(bytes.to_vec()).to_item(ID, 0, 0);
            let keys = [audience_key()];
            let opened = item.map(|item| post::open(ACCOUNT, &item, &keys));
            assert!(!matches!(opened, Some(Ok(Some(_)))));
        }
    }
}

/// The plaintext of an envelope or a post: what is accepted is what was sent, and is valid.
pub fn sealed(bytes: &[u8]) {
    let mut rng = Rng::new([1; 32]);
    let keys = [audience_key()];
    if let Ok(sent) = serde_json::from_slice::<Post>(bytes) {
        let key = &keys[0].key;
        let times = (sent.item.date, sent.item.written());
        if let Ok(item) = sent.seal((ACCOUNT, sent.item.id), times, [key; 2], &mut rng)
            && let Ok(Some(opened)) = post::open(ACCOUNT, &item, &keys)
        {
            assert!(opened.post == sent && check::item(&sent.item).is_ok());
        }
    } else if let Ok(sent) = serde_json::from_slice::<Message>(bytes)
        && let Ok(device) = SecretKey::from_bytes(&[5; 32])
    {
        let pairs = [Key([2; 32])];
        let place = (ACCOUNT, ID);
        if let Ok(payload) = envelope::seal(&sent, &pairs, place, &device, &mut rng)
            && let Ok(opened) = envelope::open(&payload, &pairs, place)
        {
            assert_eq!(opened, Some((sent, device.address())));
        }
    }
}

/// A file whose first 16 bytes are also a claimed size and an offset. A reader gets nothing but the
/// plaintext and its padding, whatever those are.
pub fn file(bytes: &[u8]) {
    let Some(&[size, at]) = bytes.as_chunks::<8>().0.first_chunk() else {
        return;
    };
    let size = u64::from_le_bytes(size);
    let at = u64::from_le_bytes(at);
    let key = Key([6; 32]);
    let mut ciphertext = Vec::new();
    let written = Encryptor::new(bytes, key.clone()).read_to_end(&mut ciphertext);
    assert_eq!(
        written.ok(),
        Some(encrypted_size(bytes.len() as u64) as usize)
    );
    let mut read = Vec::new();
    let mut plaintext = Decryptor::new(Cursor::new(&ciphertext), Cipher { key, size }, at);
    let is_whole = plaintext.read_to_end(&mut read).is_ok();
    let padded = bytes.iter().chain(std::iter::repeat(&0));
    assert!(read.is_empty() || read.iter().eq(padded.skip(at as usize).take(read.len())));
    assert!(!is_whole || read.len() as u64 == size.saturating_sub(at));
}

/// A Tox ID or key as text, a packet from another device and a frame of a call: all survive a round trip.
pub fn tox(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    if let Ok(id) = text.parse::<ToxId>() {
        assert_eq!(id.to_string().parse(), Ok(id));
    }
    if let Ok(peer) = text.parse::<Peer>() {
        assert_eq!(Peer::from_bytes(peer.as_bytes()), Some(peer));
    }
    if let Some(frame) = ourspace_protocol::call::Frame::parse(bytes) {
        assert_eq!(frame.to_bytes(), bytes);
    }
    if let Ok(packet) = serde_json::from_slice::<ourspace_e2ee::message::Packet>(bytes) {
        let again = serde_json::to_vec(&packet).unwrap_or_default();
        assert_eq!(serde_json::from_slice(&again).ok(), Some(packet));
    }
}
