//! Events and their signatures (NIP-01).

use data_encoding::HEXLOWER;
use ourspace_protocol::{hash::sha256, seams::social::SocialError};
use secp256k1::{Keypair, XOnlyPublicKey, schnorr::Signature};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::names;
use crate::client::Result;

pub(super) const PROFILE: u32 = 0;
pub(super) const NOTE: u32 = 1;
pub(super) const FOLLOWS: u32 = 3;
pub(super) const DELETION: u32 = 5;
pub(super) const REPOST: u32 = 6;
pub(super) const REACTION: u32 = 7;
pub(super) const GENERIC_REPOST: u32 = 16;
pub(super) const COMMENT: u32 = 1111;
pub(super) const MUTE_LIST: u32 = 10_000;
pub(super) const RELAY_LIST: u32 = 10_002;
pub(super) const RELAY_AUTH: u32 = 22_242;
pub(super) const UPLOAD_AUTH: u32 = 24_242;
pub(super) const ARTICLE: u32 = 30_023;

pub(super) type Tag = Vec<String>;

pub(super) fn tag(fields: &[&str]) -> Tag {
    fields.iter().map(|field| (*field).to_owned()).collect()
}

/// A field of a tag; empty if it is missing.
pub(super) fn field(tag: &[String], at: usize) -> &str {
    tag.get(at).map_or("", String::as_str)
}

pub(super) fn keypair(nsec: &str) -> Option<Keypair> {
    Keypair::from_secret_bytes(names::secret_key(nsec)?).ok()
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Event {
    pub(super) id: String,
    pub(super) pubkey: String,
    pub(super) created_at: u64,
    pub(super) kind: u32,
    pub(super) tags: Vec<Tag>,
    pub(super) content: String,
    pub(super) sig: String,
    /// A relay that has it.
    #[serde(skip)]
    pub(super) relay: Option<String>,
}

impl Event {
    pub(super) fn new(kind: u32, tags: Vec<Tag>, content: String) -> Self {
        Self {
            kind,
            tags,
            content,
            ..Self::default()
        }
    }

    fn hash(&self) -> [u8; 32] {
        let fields = json!([
            0,
            self.pubkey,
            self.created_at,
            self.kind,
            self.tags,
            self.content
        ]);
        sha256(fields.to_string().as_bytes())
    }

    pub(super) fn signed(mut self, nsec: &str, seconds: u64) -> Result<Self> {
        let key = keypair(nsec).ok_or(SocialError::SignedOut)?;
        (self.pubkey, self.created_at) = (key.x_only_public_key().0.to_string(), seconds);
        self.id = HEXLOWER.encode(&self.hash());
        self.sig = key.sign_schnorr_no_aux_rand(&self.hash()).to_string();
        Ok(self)
    }

    pub(super) fn is_valid(&self) -> bool {
        let hash = self.hash();
        let parsed = self
            .pubkey
            .parse::<XOnlyPublicKey>()
            .ok()
            .zip(self.sig.parse::<Signature>().ok());
        self.id == HEXLOWER.encode(&hash)
            && names::is_hex(&self.pubkey)
            && parsed.is_some_and(|(key, signature)| key.verify(&hash, &signature).is_ok())
    }

    pub(super) fn tagged<'e>(&'e self, name: &'e str) -> impl DoubleEndedIterator<Item = &'e Tag> {
        self.tags.iter().filter(move |tag| field(tag, 0) == name)
    }

    pub(super) fn values<'e>(&'e self, name: &'e str) -> impl DoubleEndedIterator<Item = &'e str> {
        self.tagged(name).map(|tag| field(tag, 1))
    }

    /// Whether a filter asks for it. Relays can send anything.
    pub(super) fn matches(&self, filter: &Value) -> bool {
        filter
            .as_object()
            .into_iter()
            .flatten()
            .all(|(name, wanted)| {
                wanted.as_array().is_none_or(|wanted| {
                    wanted.iter().any(|one| match name.as_str() {
                        "ids" => *one == self.id,
                        "authors" => *one == self.pubkey,
                        "kinds" => *one == self.kind,
                        name => self
                            .values(name.trim_start_matches('#'))
                            .any(|value| *one == value),
                    })
                })
            })
    }
}
