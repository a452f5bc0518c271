//! EIP-712 typed data: signing hashes and wallet requests for grants, records and successions.
//!
//! The domain is only `{name: "OurSpace", version: "1"}`. A chain ID would make wallets on other
//! chains reject the request, and there is no verifying contract.

use std::{borrow::Cow, fmt::Write as _, sync::LazyLock};

use serde_json::{Value as Json, json};

use crate::{
    account::Account,
    hash::{Keccak, keccak256},
    signature::{Scheme, Signature, SignatureError},
};

/// A field value, limited to the types that the protocol signs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value<'a> {
    /// `address`
    Address(Account),
    /// `bytes32`
    Bytes32([u8; 32]),
    /// `uint64`
    Uint64(u64),
    /// `string`
    Text(Cow<'a, str>),
    /// A frequently used `string` with its cached Keccak-256.
    KnownText(&'static str, &'static [u8; 32]),
    /// `bytes32[]`
    Bytes32List(&'a [[u8; 32]]),
    /// `string[]`
    TextList(&'a [String]),
}

/// A signable value: a primary type and its ordered fields.
pub trait TypedData {
    /// The name of the primary type.
    const PRIMARY_TYPE: &'static str;
    /// `encodeType` of EIP-712: the name and, in order, type and name of each field.
    const TYPE: &'static str;
    /// The first line of the text for `personal_sign`.
    const TITLE: &'static str;

    /// Names and values of the fields in the order of the type.
    fn fields(&self) -> Vec<(&'static str, Value<'_>)>;

    /// Keccak-256 of [`TypedData::TYPE`], cached because every signature needs it.
    fn type_hash() -> &'static [u8; 32];

    /// The EIP-712 hash. It is signed under [`Scheme::TypedData`] and identifies the value under
    /// either scheme.
    fn digest(&self) -> [u8; 32] {
        let mut data = Keccak::new();
        data.update(Self::type_hash());
        for (_, value) in &self.fields() {
            data.update(&value.encode());
        }
        let mut whole = [0; 66];
        whole[..2].copy_from_slice(&[0x19, 0x01]);
        whole[2..34].copy_from_slice(&*DOMAIN);
        whole[34..].copy_from_slice(&data.finish());
        keccak256(&whole)
    }

    /// The message for wallets that only support `personal_sign`: a title, a blank line, then one
    /// line per field with its name, a colon, and a space before each value.
    ///
    /// To keep the text unambiguous, [`verify`](crate::verify) rejects values that contain spaces
    /// or line breaks, except for a scope made of known words.
    fn personal_text(&self) -> String {
        let mut text = format!("OurSpace, version 1: {}\n", Self::TITLE);
        for (name, value) in self.fields() {
            text.push('\n');
            text.push_str(name);
            text.push(':');
            value.write_words(&mut text);
        }
        text
    }

    /// The 32 bytes that are signed under `scheme`.
    fn signing_hash(&self, scheme: Scheme) -> [u8; 32] {
        match scheme {
            Scheme::TypedData => self.digest(),
            Scheme::PersonalText => personal_hash(&self.personal_text()),
        }
    }

    /// Recovers the signer.
    ///
    /// # Errors
    /// [`SignatureError`] if no signer can be recovered.
    fn signer(&self, scheme: Scheme, signature: &Signature) -> Result<Account, SignatureError> {
        signature.signer(&self.signing_hash(scheme))
    }

    /// The request for `eth_signTypedData_v4`: `domain`, `types`, `primaryType`,
    /// `message`.
    fn typed_data(&self) -> Json {
        let fields = self.fields();
        let types: Vec<Json> = fields
            .iter()
            .map(|(name, value)| json!({"name": name, "type": value.type_name()}))
            .collect();
        let message: serde_json::Map<String, Json> = fields
            .iter()
            .map(|(name, value)| ((*name).to_owned(), value.json()))
            .collect();
        json!({
            "domain": {"name": "OurSpace", "version": "1"},
            "types": {
                "EIP712Domain": [
                    {"name": "name", "type": "string"},
                    {"name": "version", "type": "string"},
                ],
                Self::PRIMARY_TYPE: types,
            },
            "primaryType": Self::PRIMARY_TYPE,
            "message": message,
        })
    }
}

/// The EIP-191 hash of a text (`personal_sign`).
#[must_use]
pub fn personal_hash(text: &str) -> [u8; 32] {
    let mut whole = format!("\u{19}Ethereum Signed Message:\n{}", text.len()).into_bytes();
    whole.extend_from_slice(text.as_bytes());
    keccak256(&whole)
}

static DOMAIN: LazyLock<[u8; 32]> = LazyLock::new(|| {
    let mut data = keccak256(b"EIP712Domain(string name,string version)").to_vec();
    data.extend_from_slice(&keccak256(b"OurSpace"));
    data.extend_from_slice(&keccak256(b"1"));
    keccak256(&data)
});

/// Keccak-256 of empty input, which encodes an empty list.
static NOTHING: LazyLock<[u8; 32]> = LazyLock::new(|| keccak256(&[]));

impl Value<'_> {
    /// The Solidity type.
    #[must_use]
    pub fn type_name(&self) -> &'static str {
        match self {
            Self::Address(_) => "address",
            Self::Bytes32(_) => "bytes32",
            Self::Uint64(_) => "uint64",
            Self::Text(_) | Self::KnownText(..) => "string",
            Self::Bytes32List(_) => "bytes32[]",
            Self::TextList(_) => "string[]",
        }
    }

    /// The value's 32-byte word in `encodeData`.
    fn encode(&self) -> [u8; 32] {
        let mut word = [0; 32];
        match self {
            Self::Address(account) => word[12..].copy_from_slice(&account.0),
            Self::Bytes32(bytes) => word = *bytes,
            Self::Uint64(number) => word[24..].copy_from_slice(&number.to_be_bytes()),
            Self::Text(text) => word = keccak256(text.as_bytes()),
            Self::KnownText(_, hash) => word = **hash,
            Self::Bytes32List([]) | Self::TextList([]) => word = *NOTHING,
            Self::Bytes32List(list) => word = keccak256(list.as_flattened()),
            Self::TextList(list) => {
                let mut hash = Keccak::new();
                for text in *list {
                    hash.update(&keccak256(text.as_bytes()));
                }
                word = hash.finish();
            }
        }
        word
    }

    fn json(&self) -> Json {
        match self {
            Self::Address(account) => json!(account),
            Self::Bytes32(bytes) => json!(hex(bytes)),
            // A string, because some wallets read JSON numbers as 64-bit floats.
            Self::Uint64(number) => json!(number.to_string()),
            Self::Text(text) => json!(text),
            Self::KnownText(text, _) => json!(text),
            Self::Bytes32List(list) => json!(list.iter().map(hex).collect::<Vec<_>>()),
            Self::TextList(list) => json!(list),
        }
    }

    /// Appends a space and the value. Appends nothing for an empty list, because a trailing space
    /// would not survive copy and paste.
    fn write_words(&self, text: &mut String) {
        let mut put = |word: &dyn std::fmt::Display| {
            // Writing to a `String` cannot fail.
            write!(text, " {word}").unwrap_or(());
        };
        match self {
            Self::Address(account) => put(account),
            Self::Bytes32(bytes) => put(&hex(bytes)),
            Self::Uint64(number) => put(number),
            Self::Text(words) => put(words),
            Self::KnownText(words, _) => put(words),
            Self::Bytes32List(list) => list.iter().for_each(|bytes| put(&hex(bytes))),
            Self::TextList(list) => list.iter().for_each(|words| put(words)),
        }
    }
}

fn hex(bytes: &[u8; 32]) -> String {
    format!("0x{}", data_encoding::HEXLOWER.encode(bytes))
}
