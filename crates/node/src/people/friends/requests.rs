//! The format of friend requests and payment claims (spec 11.8): an ordinary notice, signed by a
//! one-time account.
//!
//! Mailboxes of every version store it, and learn only its recipient. The recipient may not have
//! published an encryption key yet, so it is encrypted to the keys that sign their records.

use ourspace_e2ee::{
    Invalid, Key, Rng,
    device::DeviceKey,
    envelope,
    invitation::Ticket,
    message::{Message, Status},
    prekey, request,
};
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    carrier::{Carrier, REQUEST},
    dag::{Cid, Codec},
    delta::Delta,
    eip712::TypedData,
    feed::{model::Item, set::Changes},
    hash::sha256,
    heads::Heads,
    notice::Notice,
    record::{Record, SignedRecord},
    signature::Scheme,
    time::{MAX_MILLIS, Millis},
    verify::{Context, KnownGrants, Verified},
};
use ourspace_store::{KeptNotice, StoreError, Writer};
use ourspace_wallet::SecretKey;

use crate::{
    identity::successors,
    payments::{claim::Claim, tips},
};

/// What versions without friends show instead. It is in the clear, so a payment claim has the same.
const FALLBACK: &str = "Someone sent you a friend request. Update OurSpace to see it.";

/// A verified notice.
#[derive(Debug)]
pub(super) enum Opened {
    Request(Request),
    /// The sender's key and name, and their claim of a payment.
    Payment(DeviceKey, String, Claim),
    /// The sender's prekey and name, and their first message or invitation.
    Chat(DeviceKey, String, request::Request),
}

/// A request, or the cancellation of one.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) status: Status,
    pub(super) key: DeviceKey,
    pub(super) prekey: Option<DeviceKey>,
    pub(super) name: String,
    pub(super) ticket: Option<Ticket>,
    /// The public key that has signed the prekey.
    pub(super) signing_key: Option<[u8; 64]>,
}

/// The heads that devices have signed. A request is encrypted to each of those.
pub(crate) fn devices(heads: &Heads) -> impl Iterator<Item = &Verified<SignedRecord>> {
    heads.iter().filter(|head| head.get().grant.is_some())
}

/// The notice that carries a message to an account.
pub(crate) fn seal(
    message: &Message,
    to: Account,
    heads: &Heads,
    device: &SecretKey,
    now: Millis,
    rng: &mut Rng,
) -> Result<Announcement, Invalid> {
    let devices = devices(heads).filter_map(|head| Some((head.signer(), public_key(head)?)));
    seal_for(message, to, &Vec::from_iter(devices), device, now, rng)
}

/// The same for some devices of the account, each with its secp256k1 public key.
pub(super) fn seal_for(
    message: &Message,
    to: Account,
    devices: &[(Account, [u8; 64])],
    device: &SecretKey,
    now: Millis,
    rng: &mut Rng,
) -> Result<Announcement, Invalid> {
    let sender = SecretKey::from_bytes(&rng.key().0).map_err(|_| Invalid::Format)?;
    let keys = devices
        .iter()
        .filter_map(|(device, public)| shared_key(&sender, public, sender.address(), *device));
    let payload = envelope::seal(
        message,
        &keys.collect::<Vec<_>>(),
        (to, REQUEST),
        device,
        rng,
    )?;
    let mut item = Item::new(REQUEST, now, FALLBACK);
    item.labels.mentions.push(to);
    item.more = Carrier::new(payload).to_more().ok_or(Invalid::Format)?;
    let changes = Changes {
        items: vec![item],
        ..Changes::default()
    };
    let delta = Delta {
        base: None,
        changes,
    }
    .to_bytes()
    .map_err(|_| Invalid::Format)?;
    let record = Record {
        account: sender.address(),
        epoch: 0,
        timestamp: now,
        root: Cid::of(Codec::DagPb, &[]),
        parents: Vec::new(),
        delta: sha256(&delta),
        locations: Vec::new(),
        grant: [0; 32],
    };
    let scheme = Scheme::TypedData;
    let signature = sender.sign_digest(&record.signing_hash(scheme));
    let signed = SignedRecord {
        record,
        scheme,
        signature,
        grant: None,
    };
    Ok(check(&signed.to_bytes(), &delta)?.announcement().clone())
}

/// Decrypts a request for this device. `None` if it is for the account's other devices.
pub(super) fn open(
    kept: &KeptNotice,
    own: Account,
    device: &SecretKey,
) -> Result<Option<Opened>, Invalid> {
    let notice = check(&kept.record, &kept.delta)?;
    let carrier = notice
        .item(REQUEST)
        .and_then(Carrier::read)
        .ok_or(Invalid::Format)?;
    let record = notice.announcement().record();
    let key = public_key(record)
        .and_then(|public| shared_key(device, &public, record.signer(), device.address()));
    let Some((message, signer)) = envelope::open(&carrier.payload, key.as_slice(), (own, REQUEST))?
    else {
        return Ok(None);
    };
    let prekey = prekey::verify(&message.more.prekey)
        .ok()
        .filter(|key| key.device == signer && key.account != own);
    let signing_key = prekey
        .as_ref()
        .and_then(|_| prekey::signing_key(&message.more.prekey).ok());
    if let Some(request) = message.more.request {
        return Ok(Some(Opened::Chat(
            prekey.ok_or(Invalid::Signature)?,
            message.name,
            request,
        )));
    }
    let key = DeviceKey::verify(&message.device_key)?;
    let claim = message
        .chat
        .and_then(|chat| Claim::parse(&chat.messages.first()?.text));
    match (&message.statuses[..], claim) {
        _ if signer != key.device || key.account == own => Err(Invalid::Signature),
        (&[status], _) if status.account == key.account => Ok(Some(Opened::Request(Request {
            prekey: prekey.filter(|one| one.account == key.account),
            signing_key,
            status,
            key,
            name: message.name,
            ticket: message.more.ticket.filter(|_| status.active),
        }))),
        ([], Some(claim)) => Ok(Some(Opened::Payment(key, message.name, claim))),
        _ => Err(Invalid::Signature),
    }
}

/// The public key that has signed a record.
fn public_key(signed: &Verified<SignedRecord>) -> Option<[u8; 64]> {
    let SignedRecord {
        record,
        scheme,
        signature,
        ..
    } = signed.get();
    signature.public_key(&record.signing_hash(*scheme)).ok()
}

/// The slot key for ECDH between a secret key and a public one.
fn shared_key(
    secret: &SecretKey,
    public: &[u8; 64],
    sender: Account,
    device: Account,
) -> Option<Key> {
    Some(envelope::request_key(
        &*secret.agree(public)?,
        sender,
        device,
    ))
}

fn check(record: &[u8], delta: &[u8]) -> Result<Notice, Invalid> {
    let context = Context {
        now: MAX_MILLIS,
        highest_epoch: 0,
    };
    Notice::check(record, delta, context, &mut KnownGrants::new()).map_err(|_| Invalid::Format)
}

/// Stores a claim for its check on chain. False if it is dropped.
pub(super) fn store_payment(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    key: &DeviceKey,
    name: &str,
    claim: Claim,
) -> Result<bool, StoreError> {
    let from = key.account;
    if !may_send(writer, key, now)? {
        return Ok(false);
    }
    if !name.is_empty() {
        writer.tell_name(from, name, now)?;
    }
    tips::add_payment(writer, own, from, claim, now).map(|()| true)
}

/// Whether a key is current, and its account is neither blocked nor suspended.
pub(super) fn may_send(
    writer: &Writer<'_>,
    key: &DeviceKey,
    now: Millis,
) -> Result<bool, StoreError> {
    let private = writer.private();
    let from = key.account;
    Ok(!writer.denies_account(from)?
        && successors::suspension(private, from)?.is_none()
        && key.expires >= now
        && key.epoch >= private.heads(from)?.epoch()
        && private
            .recipients_of(from)?
            .iter()
            .all(|one| one.epoch <= key.epoch))
}
