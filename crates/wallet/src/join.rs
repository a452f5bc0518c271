//! Device linking: a second device gets its grant without seeing the recovery phrase.
//!
//! 1. The new device generates a key and shows a [`Request`] as a QR code or text: its address, a
//!    nonce, and a signature that proves possession of the key.
//! 2. The first device reads it, shows the [fingerprint](crate::fingerprint) of the new device's
//!    address for comparison, asks for the password, signs a grant and shows it as an
//!    [answer](encode_answer).
//! 3. The new device verifies the untrusted answer with [`decode_answer`].
//!
//! Neither code is secret: a request authorizes nothing, and a grant is useless without the device
//! key. Security depends on the first device authorizing the address that the new one shows, hence
//! the fingerprint.

use data_encoding::{BASE32_NOPAD, BASE64URL_NOPAD};
use ourspace_protocol::{
    account::Account,
    grant::SignedGrant,
    hash::keccak256,
    signature::Signature,
    verify::{KnownGrants, Refusal, Verified, verify_grant},
};

use crate::{
    key::SecretKey,
    random::{self, RandomError},
};

/// Name of the request in error messages.
const REQUEST: &str = "link code";
/// Name of the response in error messages.
const ANSWER: &str = "confirmation code";
/// Prefix of a link code.
pub const REQUEST_PREFIX: &str = "ourspace-join:1:";
/// Prefix of a confirmation code.
pub const ANSWER_PREFIX: &str = "ourspace-grant:1:";

/// Maximum length of either code in bytes.
const TEXT_BYTES: usize = 2048;
/// Size of a request: address, nonce, signature.
const REQUEST_BYTES: usize = 20 + 16 + 64;
/// Domain separator for the signature. EIP-712 and EIP-191 messages start with 0x19, so a request
/// cannot be confused with a record.
const CONTEXT: &[u8; 24] = b"OurSpace join request v1";

/// A device's request to publish for an account, with proof of possession of its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Request {
    device: Account,
    nonce: [u8; 16],
    proof: Signature,
}

/// Why a link code or confirmation code was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum JoinError {
    /// The prefix is wrong.
    #[error("not a {what}: it must start with \"{expected}\"")]
    Prefix {
        /// The expected kind of code.
        what: &'static str,
        /// The expected prefix.
        expected: &'static str,
    },
    /// Invalid characters or length.
    #[error("the {0} is incomplete or has a typo; copy it again")]
    Malformed(&'static str),
    /// The signature does not match the address.
    #[error("the link code has a typo, or was not signed by its device's key; copy it again")]
    Proof,
    /// A grant for some other device.
    #[error("this authorization is for device {granted}, not this device ({device})")]
    OtherDevice {
        /// The device in the grant.
        granted: Account,
        /// This device.
        device: Account,
    },
    /// The grant failed verification.
    #[error("invalid device authorization: {0}")]
    Refused(#[from] Refusal),
    #[error(transparent)]
    Random(#[from] RandomError),
}

impl Request {
    /// Creates a request signed with the device key.
    ///
    /// # Errors
    /// [`JoinError::Random`] if the system RNG fails.
    pub fn new(device: &SecretKey) -> Result<Self, JoinError> {
        let nonce = *random::bytes()?;
        let proof = device.sign_digest(&digest(&device.address(), &nonce));
        Ok(Self {
            device: device.address(),
            nonce,
            proof,
        })
    }

    /// The device that wants to join.
    #[must_use]
    pub fn device(&self) -> Account {
        self.device
    }

    /// Encodes the request as [`REQUEST_PREFIX`] and 160 characters of lowercase base32.
    ///
    /// Decoding ignores case, so the code can be uppercased for the alphanumeric mode of QR codes.
    #[must_use]
    pub fn encode(&self) -> String {
        let bytes = [&self.device.0[..], &self.nonce, &self.proof.0].concat();
        format!(
            "{REQUEST_PREFIX}{}",
            BASE32_NOPAD.encode(&bytes).to_ascii_lowercase()
        )
    }

    /// Reads a request and checks its proof.
    ///
    /// # Errors
    /// [`JoinError::Prefix`], [`JoinError::Malformed`], [`JoinError::Proof`].
    pub fn decode(text: &str) -> Result<Self, JoinError> {
        let coded = after_prefix(text, REQUEST, REQUEST_PREFIX)?.to_ascii_uppercase();
        let bytes = BASE32_NOPAD
            .decode(coded.as_bytes())
            .map_err(|_| JoinError::Malformed(REQUEST))?;
        let bytes: [u8; REQUEST_BYTES] = bytes
            .try_into()
            .map_err(|_| JoinError::Malformed(REQUEST))?;
        let mut device = [0; 20];
        let mut nonce = [0; 16];
        let mut proof = [0; 64];
        device.copy_from_slice(&bytes[..20]);
        nonce.copy_from_slice(&bytes[20..36]);
        proof.copy_from_slice(&bytes[36..]);
        let device = Account(device);
        let proof = Signature(proof);
        match proof.signer(&digest(&device, &nonce)) {
            Ok(signer) if signer == device => Ok(Self {
                device,
                nonce,
                proof,
            }),
            _ => Err(JoinError::Proof),
        }
    }
}

/// Encodes a confirmation code: [`ANSWER_PREFIX`] and the grant in base64url.
#[must_use]
pub fn encode_answer(grant: &SignedGrant) -> String {
    format!(
        "{ANSWER_PREFIX}{}",
        BASE64URL_NOPAD.encode(&grant.to_bytes())
    )
}

/// Decodes a confirmation code and checks that its grant is valid and for `device`.
///
/// The caller must check expiry, because this crate does not read the clock.
pub fn decode_answer(text: &str, device: &Account) -> Result<Verified<SignedGrant>, JoinError> {
    let coded = after_prefix(text, ANSWER, ANSWER_PREFIX)?;
    let bytes = BASE64URL_NOPAD
        .decode(coded.as_bytes())
        .map_err(|_| JoinError::Malformed(ANSWER))?;
    let verified = verify_grant(&bytes, &mut KnownGrants::new())?;
    let granted = verified.get().grant.device;
    if granted != *device {
        return Err(JoinError::OtherDevice {
            granted,
            device: *device,
        });
    }
    Ok(verified)
}

fn digest(device: &Account, nonce: &[u8; 16]) -> [u8; 32] {
    keccak256(&[&CONTEXT[..], &device.0, nonce].concat())
}

/// Strips the prefix, and any whitespace that a terminal or email inserted.
fn after_prefix(text: &str, what: &'static str, prefix: &'static str) -> Result<String, JoinError> {
    if text.len() > TEXT_BYTES {
        return Err(JoinError::Malformed(what));
    }
    let text: String = text.split_whitespace().collect();
    match text.split_at_checked(prefix.len()) {
        Some((start, rest)) if start.eq_ignore_ascii_case(prefix) => Ok(rest.to_owned()),
        _ => Err(JoinError::Prefix {
            what,
            expected: prefix,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::encryption_key;
    use ourspace_protocol::{
        eip712::TypedData as _,
        grant::{self, Grant},
        signature::Scheme,
    };

    fn key(byte: u8) -> SecretKey {
        SecretKey::from_bytes(&[byte; 32]).unwrap()
    }

    fn granted(scope: &str) -> SignedGrant {
        let grant = Grant {
            account: key(1).address(),
            device: key(2).address(),
            encryption_key_hash: encryption_key::NONE,
            successor_hash: [3; 32],
            scope: scope.to_owned(),
            issued_at: 1_800_000_000_000,
            expires_at: 1_830_000_000_000,
            epoch: 7,
        };
        let signature = key(1).sign_digest(&grant.digest());
        SignedGrant {
            grant,
            scheme: Scheme::TypedData,
            signature,
        }
    }

    #[test]
    fn request_decoding_ignores_case_and_whitespace() {
        let request = Request::new(&key(2)).unwrap();
        let text = request.encode();
        assert_eq!(text.len(), 176);
        assert_eq!(request.device(), key(2).address());
        let broken: String = text.chars().flat_map(|c| [c, '\n']).collect();
        for spelling in [
            text.clone(),
            text.to_uppercase(),
            format!("  {text}\r\n"),
            broken,
        ] {
            assert_eq!(Request::decode(&spelling), Ok(request));
        }
        assert_ne!(Request::new(&key(2)).unwrap().nonce, request.nonce);
    }

    #[test]
    fn any_modified_request_character_is_detected() {
        let text = Request::new(&key(2)).unwrap().encode();
        for at in 0..text.len() {
            let mut changed = text.clone();
            let other = if &text[at..=at] == "b" { "c" } else { "b" };
            changed.replace_range(at..=at, other);
            let error = Request::decode(&changed).unwrap_err();
            match error {
                JoinError::Prefix { .. } => assert!(at < REQUEST_PREFIX.len()),
                JoinError::Proof => assert!(at >= REQUEST_PREFIX.len()),
                other => panic!("{at}: {other}"),
            }
            assert!(Request::decode(&text[..at]).is_err());
        }
        assert_eq!(
            Request::decode(&format!("{text}aa")),
            Err(JoinError::Malformed(REQUEST))
        );
        let (start, _) = text.split_at(text.len() - 3);
        assert_eq!(
            Request::decode(&format!("{start}a1a")),
            Err(JoinError::Malformed(REQUEST))
        );
        assert_eq!(
            Request::decode(&"a".repeat(3000)),
            Err(JoinError::Malformed(REQUEST))
        );
        assert!(matches!(
            Request::decode("ourspace-jo\u{ef}n:1:"),
            Err(JoinError::Prefix { .. })
        ));
    }

    #[test]
    fn request_for_another_device_is_rejected() {
        let mut request = Request::new(&key(2)).unwrap();
        request.device = key(4).address();
        assert_eq!(Request::decode(&request.encode()), Err(JoinError::Proof));
    }

    #[test]
    fn response_is_accepted_only_by_its_device() {
        let signed = granted(grant::PUBLISH);
        let text = encode_answer(&signed);
        assert!(text.len() < 400, "fits a QR code: {}", text.len());
        let verified = decode_answer(&format!("{text}\n"), &key(2).address()).unwrap();
        assert_eq!(verified.get(), &signed);
        assert_eq!(
            decode_answer(&text, &key(4).address()),
            Err(JoinError::OtherDevice {
                granted: key(2).address(),
                device: key(4).address()
            })
        );
    }

    #[test]
    fn invalid_response_is_rejected() {
        let device = key(2).address();
        let text = encode_answer(&granted(grant::PUBLISH));
        for at in 0..text.len() {
            let mut changed = text.clone();
            let other = if &text[at..=at] == "B" { "C" } else { "B" };
            changed.replace_range(at..=at, other);
            assert!(decode_answer(&changed, &device).is_err(), "{at}");
            assert!(decode_answer(&text[..at], &device).is_err(), "{at}");
        }
        let mut forged = granted(grant::PUBLISH);
        forged.signature = key(4).sign_digest(&forged.grant.digest());
        assert_eq!(
            decode_answer(&encode_answer(&forged), &device),
            Err(JoinError::Refused(Refusal::GrantNotSignedByAccount))
        );
        assert_eq!(
            decode_answer(&encode_answer(&granted("move money")), &device),
            Err(JoinError::Refused(Refusal::UnknownScope))
        );
        let request = Request::new(&key(2)).unwrap().encode();
        assert_eq!(
            decode_answer(&request, &device),
            Err(JoinError::Prefix {
                what: ANSWER,
                expected: ANSWER_PREFIX
            })
        );
    }

    #[test]
    fn arbitrary_text_is_rejected() {
        proptest::proptest!(|(text in "(ourspace-(join|grant):1:)?\\PC{0,300}")| {
            let believed = Request::decode(&text).is_ok()
                || decode_answer(&text, &Account([1; 20])).is_ok();
            proptest::prop_assert!(!believed);
        });
    }
}
