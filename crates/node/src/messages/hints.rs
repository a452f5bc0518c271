//! The keys with which a recipient's mirror recognizes a new message, without reading it (spec 15.6).

use ourspace_e2ee::Key;
use ourspace_protocol::{
    account::Account, eip712::TypedData as _, record::SignedRecord, tox::Peer,
};
use ourspace_store::{Private, StoreError};
use ourspace_wallet::SecretKey;

const LABEL: &[u8] = b"ourspace/hint/1";

/// This device's keys in a conversation: one for each device of the other account.
pub(crate) fn keys(
    private: Private<'_>,
    device: &SecretKey,
    peer: Peer,
    recipient: Account,
) -> Result<Vec<Key>, StoreError> {
    match peer {
        Peer::Account(other) => {
            let heads = private.heads(other)?;
            let keys = heads.iter().filter_map(|head| {
                let SignedRecord {
                    record,
                    scheme,
                    signature,
                    grant,
                } = head.get();
                let public = grant
                    .as_ref()
                    .and(signature.public_key(&record.signing_hash(*scheme)).ok())?;
                Some(Key(
                    Key(*device.agree(&public)?).derive(&[LABEL, &recipient.0])
                ))
            });
            Ok(keys.collect())
        }
        Peer::Group(_) | Peer::Tox(_) => Ok(Vec::new()),
    }
}
