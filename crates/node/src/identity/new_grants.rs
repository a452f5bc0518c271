//! The carriers that bring the remaining devices their grants after a revocation (spec 2.9).

use ourspace_protocol::{
    account::Account,
    carrier::{Carrier, GRANT_TYPE},
    feed::model::{Item, ItemId},
    grant::SignedGrant,
    record::Record,
    time::Millis,
    verify::{KnownGrants, Verified, verify_grant},
};

fn id(device: Account, epoch: u64) -> ItemId {
    ItemId::of_import(&format!("grant/{epoch}/{device}"))
}

pub(crate) fn carrier(signed: &SignedGrant, now: Millis) -> Option<Item> {
    let payload = [&[GRANT_TYPE][..], &signed.to_bytes()].concat();
    Carrier::new(payload).to_item(id(signed.grant.device, signed.grant.epoch), now, now)
}

/// The grant of a device in a record's epoch, among the items of its feed.
pub(crate) fn find(
    items: &[Item],
    record: &Record,
    device: Account,
) -> Option<Verified<SignedGrant>> {
    let id = id(device, record.epoch);
    let mut carriers = items
        .iter()
        .filter(|item| item.id == id)
        .filter_map(Carrier::read);
    carriers.find_map(|Carrier { payload, .. }| {
        let signed = verify_grant(
            payload.strip_prefix(&[GRANT_TYPE])?,
            &mut KnownGrants::new(),
        )
        .ok()?;
        let grant = &signed.get().grant;
        ((grant.account, grant.device, grant.epoch) == (record.account, device, record.epoch))
            .then_some(signed)
    })
}
