//! The keys with which a recipient's mirror recognizes a new message, without reading it (spec 15.6).

use ourspace_e2ee::{Key, group::GroupId};
use ourspace_protocol::{
    account::Account, eip712::TypedData as _, hash::sha256, record::SignedRecord, tox::Peer,
};
use ourspace_store::{Private, StoreError};
use ourspace_wallet::SecretKey;

const LABEL: &[u8] = b"ourspace/hint/1";

/// This device's keys in a conversation: one for a group, or else one for each device of the other account.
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
        Peer::Group(id) => Ok(Vec::from_iter(group_key(private, GroupId(id))?)),
        Peer::Tox(_) => Ok(Vec::new()),
    }
}

/// A group's key. Its ID would not do, because invitation links show it.
pub(crate) fn group_key(private: Private<'_>, group: GroupId) -> Result<Option<Key>, StoreError> {
    let first = private.first_operation(group)?;
    Ok(first.map(|id| Key(sha256(&[LABEL, &id.0].concat()))))
}
