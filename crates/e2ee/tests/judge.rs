//! The inputs of `spec/vectors/encryption.json`, and this implementation's verdict on them.

use std::io::{Cursor, Read};

use ourspace_e2ee::{
    Invalid, Key, Type,
    device::DeviceKey,
    envelope,
    file::{Cipher, Decryptor, encrypted_size},
    pair, post,
};
use ourspace_protocol::{
    account::Account,
    carrier::{Carrier, REQUEST},
    feed::model::{Item, Target},
    hash::sha256,
};
use ourspace_testkit::vectors::Hex;
use ourspace_wallet::SecretKey;
use serde::Serialize;
use serde_json::{Value, json};

use crate::samples::audience_key;

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Input {
    Carrier(Reading),
    Request {
        item: Item,
        reader: Account,
        device_secret: Hex,
        sender_key: Hex,
    },
    File {
        key: Hex,
        size: u64,
        ciphertext: Hex,
    },
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Reading {
    pub(crate) account: Account,
    pub(crate) item: Item,
    pub(crate) reader: Account,
    pub(crate) secret_keys: Vec<Hex>,
    pub(crate) pair_keys: Vec<Hex>,
    pub(crate) audience_keys: Vec<Hex>,
}

pub(crate) fn hex(key: &Key) -> Hex {
    Hex(key.0.to_vec())
}

fn keys(all: &[Hex]) -> Vec<Key> {
    all.iter()
        .map(|hex| Key(hex.0.clone().try_into().unwrap()))
        .collect()
}

impl Input {
    /// The verdict, and the decoded value if it is valid.
    pub(crate) fn judge(&self) -> (&'static str, Option<Value>) {
        match self.decode() {
            Ok(Some(decoded)) => ("valid", Some(decoded)),
            Ok(None) => ("locked", None),
            Err(error) => (error.name(), None),
        }
    }

    fn decode(&self) -> Result<Option<Value>, Invalid> {
        match self {
            Self::Carrier(reading) => reading.decode(),
            Self::Request {
                item,
                reader,
                device_secret,
                sender_key,
            } => {
                let device =
                    SecretKey::from_bytes(&device_secret.0.clone().try_into().unwrap()).unwrap();
                let sender = sender_key.0.clone().try_into().unwrap();
                let shared = device.agree(&sender).unwrap();
                let key = envelope::request_key(
                    &shared,
                    Account::of_public_key(&sender),
                    device.address(),
                );
                let opened = envelope::open(
                    &Carrier::read(item).unwrap().payload,
                    &[key],
                    (*reader, REQUEST),
                )?;
                Ok(opened.map(|(message, signer)| json!({ "message": message, "signer": signer })))
            }
            Self::File {
                size, ciphertext, ..
            } if ciphertext.0.len() as u64 != encrypted_size(*size) => Err(Invalid::Format),
            Self::File {
                key,
                size,
                ciphertext,
            } => {
                let cipher = Cipher {
                    key: keys(std::slice::from_ref(key)).remove(0),
                    size: *size,
                };
                let mut plaintext = Vec::new();
                let read = Decryptor::new(Cursor::new(&ciphertext.0), cipher, 0)
                    .read_to_end(&mut plaintext);
                read.map_err(|_| Invalid::Authentication)?;
                Ok(Some(json!({ "sha256": Hex(sha256(&plaintext).to_vec()) })))
            }
        }
    }
}

impl Reading {
    fn decode(&self) -> Result<Option<Value>, Invalid> {
        let account = self.account;
        let payload = Carrier::read(&self.item).ok_or(Invalid::Format)?.payload;
        Ok(match Type::of(&payload).unwrap() {
            Type::DeviceKey => {
                let key = DeviceKey::verify_for(account, &payload)?;
                Some(json!({
                    "device": key.device, "epoch": key.epoch, "expires": key.expires,
                    "created": key.created, "public_key": Hex(key.public),
                }))
            }
            Type::PairKeys => {
                let opened = pair::open(&payload, account, self.reader, &keys(&self.secret_keys))?;
                Some(json!({ "pair_keys": opened.iter().map(hex).collect::<Vec<_>>() }))
            }
            Type::Envelope => {
                envelope::open(&payload, &keys(&self.pair_keys), (account, self.item.id))?
                    .map(|(message, signer)| json!({ "message": message, "signer": signer }))
            }
            Type::ToxDevice | Type::Outbox => None,
            Type::Post => {
                let known = keys(&self.audience_keys).into_iter();
                let known: Vec<_> = known.map(|key| audience_key(account, key.0[0])).collect();
                post::open(account, &self.item, &known)?.map(|opened| {
                    json!({ "post": opened.post, "author": opened.author, "root": Target::Item(opened.root.0, opened.root.1) })
                })
            }
        })
    }
}
