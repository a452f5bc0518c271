//! Device keys: a device's X-Wing public key, signed by the device and sent with its grant.

use hpke::{Deserializable, Kem, Serializable, kem::XWing};
use ourspace_protocol::{
    account::Account,
    cbor::{Reader, Writer},
    grant::SignedGrant,
    seams::Signer,
    time::{MAX_MILLIS, Millis},
    verify::{KnownGrants, verify_grant},
};

use crate::{Invalid, Key, Type, encoding};

const LABEL: &[u8] = b"ourspace/device-key/1";

/// A verified device key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceKey {
    /// The account of the grant.
    pub account: Account,
    /// The device of the grant.
    pub device: Account,
    /// The epoch of the grant.
    pub epoch: u64,
    /// The end of the grant.
    pub expires: Millis,
    /// When it was signed. The latest key of a device and epoch replaces the others.
    pub created: Millis,
    /// The X-Wing public key.
    pub public: Vec<u8>,
}

/// The X-Wing public key of a secret key.
pub fn public_key(secret: &Key) -> Result<Vec<u8>, Invalid> {
    let secret = <XWing as Kem>::PrivateKey::from_bytes(&secret.0);
    let secret = secret.map_err(|_| Invalid::Format)?;
    Ok(XWing::sk_to_pk(&secret).to_bytes().to_vec())
}

impl DeviceKey {
    /// The payload that publishes the public key of `secret`.
    pub fn sign(
        secret: &Key,
        grant: &SignedGrant,
        device: &dyn Signer,
        created: Millis,
    ) -> Result<Vec<u8>, Invalid> {
        let (grant, public) = (grant.to_bytes(), public_key(secret)?);
        let signed: [&[u8]; 4] = [LABEL, &created.to_be_bytes(), &public, &grant];
        let mut writer = Writer::new();
        writer.raw(&[Type::DeviceKey as u8]);
        writer.array(4);
        writer.bytes(&grant);
        writer.bytes(&public);
        writer.uint(created);
        writer.bytes(&encoding::sign(device, &signed)?);
        Ok(writer.finish())
    }

    /// Verifies a payload in an account's feed.
    pub fn verify_for(account: Account, payload: &[u8]) -> Result<Self, Invalid> {
        let key = Some(Self::verify(payload)?).filter(|key| key.account == account);
        key.ok_or(Invalid::Signature)
    }

    /// Verifies a payload. The caller checks the account, the epoch and the expiry.
    pub fn verify(payload: &[u8]) -> Result<Self, Invalid> {
        let mut reader = Reader::new(Type::DeviceKey.strip(payload)?);
        reader.array_of(4)?;
        let (grant, public, created) = (reader.bytes()?, reader.bytes()?, reader.uint()?);
        let signature = reader.array_bytes()?;
        reader.end()?;
        if created > MAX_MILLIS || <XWing as Kem>::PublicKey::from_bytes(public).is_err() {
            return Err(Invalid::Format);
        }
        let signer = encoding::signer(signature, &[LABEL, &created.to_be_bytes(), public, grant])?;
        let verified = verify_grant(grant, &mut KnownGrants::new());
        let verified = verified.map_err(|_| Invalid::Signature)?;
        let grant = &verified.get().grant;
        if grant.device != signer {
            return Err(Invalid::Signature);
        }
        Ok(Self {
            account: grant.account,
            device: signer,
            epoch: grant.epoch,
            expires: grant.expires_at,
            created,
            public: public.to_vec(),
        })
    }
}
