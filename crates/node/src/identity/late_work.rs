//! Offers for review what a revoked device signed, if that turns up after the revocation. It may be a thief's.

use ourspace_e2ee::{envelope, pair};
use ourspace_protocol::{
    carrier::Carrier, feed::model::Item, record::SignedRecord, verify::Verified,
};
use ourspace_store::{StoreError, Writer};

use super::orphaned_posts::{AsideError, put_aside};
use crate::home::Home;

/// Sets the public posts aside, and unconfirms the friends whom the device has removed.
pub(crate) fn offer(
    home: &Home,
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
    mut items: Vec<Item>,
) -> Result<(), AsideError> {
    unconfirm_removed(writer, record, &items)?;
    items.retain(|item| item.kind.is_post());
    put_aside(
        home,
        record.record().account,
        record.record().timestamp,
        items,
    )
}

fn unconfirm_removed(
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
    items: &[Item],
) -> Result<(), StoreError> {
    let (private, own) = (writer.private(), record.record().account);
    let carriers = Vec::from_iter(
        items
            .iter()
            .filter_map(|item| Some((item.id, Carrier::read(item)?.payload))),
    );
    let (secrets, mut pairs) = (private.secret_keys()?, private.pair_keys(own)?);
    pairs.extend(
        carriers
            .iter()
            .flat_map(|(_, payload)| pair::open(payload, own, own, &secrets).unwrap_or_default()),
    );
    let messages = carriers
        .iter()
        .filter_map(|(id, payload)| envelope::open(payload, &pairs, (own, *id)).ok()?);
    for removal in messages
        .flat_map(|(message, _)| message.memberships)
        .filter(|one| !one.active)
    {
        let current = private.membership(removal.account, removal.audience)?;
        if let Some(mut current) = current.filter(|one| one.active && removal.supersedes(one)) {
            // A membership that depends on a revoked device is unconfirmed.
            current.devices = vec![record.signer()];
            current.changed += 1;
            private.put_membership(&current)?;
        }
    }
    Ok(())
}
