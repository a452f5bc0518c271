//! A device's X-Wing public key and its Tox ID, each signed by the device and sent with its grant.

use hpke::{Deserializable, Kem, Serializable, kem::XWing};
use ourspace_protocol::{
    account::Account,
    cbor::{Reader, Writer},
    grant::SignedGrant,
    seams::Signer,
    time::{MAX_MILLIS, Millis},
    tox::ToxId,
    verify::{KnownGrants, verify_grant},
};

use crate::{Invalid, Key, Type, encoding};

const LABEL: &[u8] = b"ourspace/device-key/1";
const TOX_LABEL: &[u8] = b"ourspace/tox-id/1";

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
        sign(
            Type::DeviceKey as u8,
            LABEL,
            &public_key(secret)?,
            grant,
            device,
            created,
        )
    }

    /// Verifies a payload in an account's feed.
    pub fn verify_for(account: Account, payload: &[u8]) -> Result<Self, Invalid> {
        let key = Some(Self::verify(payload)?).filter(|key| key.account == account);
        key.ok_or(Invalid::Signature)
    }

    /// Verifies a payload. The caller checks the account, the epoch and the expiry.
    pub fn verify(payload: &[u8]) -> Result<Self, Invalid> {
        let is_key = |public: &[u8]| <XWing as Kem>::PublicKey::from_bytes(public).is_ok();
        verify(Type::DeviceKey as u8, LABEL, payload, is_key)
    }
}

/// A device's verified Tox ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ToxDevice {
    /// The account of the grant.
    pub account: Account,
    /// The device of the grant.
    pub device: Account,
    /// The epoch of the grant.
    pub epoch: u64,
    /// The end of the grant.
    pub expires: Millis,
    /// When it was signed.
    pub created: Millis,
    /// The Tox ID.
    pub id: ToxId,
}

impl ToxDevice {
    /// The payload that publishes a Tox ID.
    pub fn sign(
        id: ToxId,
        grant: &SignedGrant,
        device: &dyn Signer,
        created: Millis,
    ) -> Result<Vec<u8>, Invalid> {
        sign(
            Type::ToxDevice as u8,
            TOX_LABEL,
            id.as_bytes(),
            grant,
            device,
            created,
        )
    }

    /// Verifies a payload. The caller checks the account, the epoch and the expiry.
    pub fn verify(payload: &[u8]) -> Result<Self, Invalid> {
        let is_id = |id: &[u8]| ToxId::from_bytes(id).is_ok();
        let signed = verify(Type::ToxDevice as u8, TOX_LABEL, payload, is_id)?;
        Ok(Self {
            account: signed.account,
            device: signed.device,
            epoch: signed.epoch,
            expires: signed.expires,
            created: signed.created,
            id: ToxId::from_bytes(&signed.public).map_err(|_| Invalid::Format)?,
        })
    }
}

/// A statement of a device about `public`, with its grant, behind the byte `kind`.
pub(crate) fn sign(
    kind: u8,
    label: &[u8],
    public: &[u8],
    grant: &SignedGrant,
    device: &dyn Signer,
    created: Millis,
) -> Result<Vec<u8>, Invalid> {
    let grant = grant.to_bytes();
    let signed: [&[u8]; 4] = [label, &created.to_be_bytes(), public, &grant];
    let mut writer = Writer::new();
    writer.raw(&[kind]);
    writer.array(4);
    writer.bytes(&grant);
    writer.bytes(public);
    writer.uint(created);
    writer.bytes(&encoding::sign(device, &signed)?);
    Ok(writer.finish())
}

/// The parts of what [`sign`] returns.
struct Statement<'p> {
    grant: &'p [u8],
    public: &'p [u8],
    created: Millis,
    signature: [u8; 64],
}

fn parse(kind: u8, payload: &[u8]) -> Result<Statement<'_>, Invalid> {
    let mut reader = Reader::new(payload.strip_prefix(&[kind]).ok_or(Invalid::Format)?);
    reader.array_of(4)?;
    let statement = Statement {
        grant: reader.bytes()?,
        public: reader.bytes()?,
        created: reader.uint()?,
        signature: reader.array_bytes()?,
    };
    reader.end()?;
    Ok(statement)
}

/// The secp256k1 public key that has signed a statement.
pub(crate) fn signing_key(kind: u8, label: &[u8], payload: &[u8]) -> Result<[u8; 64], Invalid> {
    let one = parse(kind, payload)?;
    let signed = [label, &one.created.to_be_bytes(), one.public, one.grant];
    encoding::public_key(one.signature, &signed)
}

pub(crate) fn verify(
    kind: u8,
    label: &[u8],
    payload: &[u8],
    is_valid: impl Fn(&[u8]) -> bool,
) -> Result<DeviceKey, Invalid> {
    let Statement {
        grant,
        public,
        created,
        signature,
    } = parse(kind, payload)?;
    if created > MAX_MILLIS || !is_valid(public) {
        return Err(Invalid::Format);
    }
    let signer = encoding::signer(signature, &[label, &created.to_be_bytes(), public, grant])?;
    let verified = verify_grant(grant, &mut KnownGrants::new());
    let verified = verified.map_err(|_| Invalid::Signature)?;
    let grant = &verified.get().grant;
    if grant.device != signer {
        return Err(Invalid::Signature);
    }
    Ok(DeviceKey {
        account: grant.account,
        device: signer,
        epoch: grant.epoch,
        expires: grant.expires_at,
        created,
        public: public.to_vec(),
    })
}

/// The grant in a payload that was verified before it was stored.
pub(crate) fn grant(kind: u8, payload: &[u8]) -> Result<SignedGrant, Invalid> {
    Ok(SignedGrant::from_bytes(parse(kind, payload)?.grant)?)
}

/// Reads a statement that was verified before.
pub(crate) fn read(kind: u8, payload: &[u8]) -> Result<DeviceKey, Invalid> {
    let statement = parse(kind, payload)?;
    let grant = SignedGrant::from_bytes(statement.grant)?.grant;
    Ok(DeviceKey {
        account: grant.account,
        device: grant.device,
        epoch: grant.epoch,
        expires: grant.expires_at,
        created: statement.created,
        public: statement.public.to_vec(),
    })
}
