//! The repairs that need no signature.

use std::path::Path;

use ourspace_platform::fs::arrival_time;
use ourspace_protocol::{account::Account, carrier::Carrier};
use ourspace_store::{CarrierState, StoreError, Writer};
use ourspace_wallet::device;
use serde_json::{Map, Value};

use crate::{
    blog::articles::drafts,
    communities::groups::conversion,
    home::{DEVICE_KEY, Home, HomeError, catch_up::transitions, copies},
    hosting::server::{
        feeds,
        user::{USERS, User},
    },
    identity::device_trust,
    messages::outbox::slots,
    recovery::backup::TOKENS,
};

type Result<T = ()> = std::result::Result<T, StoreError>;

const LOCAL: &str = "local";

/// [`Home`] calls these when it is opened. They are here because they use the layers above it.
impl Home {
    /// Whether the data is from an earlier release, and has not been repaired yet.
    pub(crate) fn needs_upgrade(&self) -> Result<bool> {
        let reader = self.store().read()?;
        Ok(reader.private()?.needs_repair(LOCAL)? || reader.private()?.has_old_groups()?)
    }

    /// Does the repairs that need no signature. The store must be writable.
    pub(crate) fn upgrade(&self) -> std::result::Result<(), HomeError> {
        if !self.needs_upgrade()? {
            return Ok(());
        }
        let own = match self.account() {
            Err(HomeError::NoAccount(_)) => None,
            own => Some(own?),
        };
        // A mirror has no device key.
        let this = device::load(&self.device_path())
            .ok()
            .map(|key| key.address());
        Ok(self.store().write(|writer| {
            if let Some(own) = own {
                // No clock is read here. The time only dates the new rows.
                let now = writer
                    .heads(own)?
                    .newest()
                    .map_or(0, |head| head.record().timestamp);
                conversion::convert(writer, own, now)?;
            }
            if !writer.private().needs_repair(LOCAL)? {
                return Ok(());
            }
            index_hosted_feeds(writer)?;
            guard_shared_feeds(writer)?;
            confirm_draft_times(writer)?;
            if let Some((own, this)) = own.zip(this) {
                suspect_copy(writer, self.path(), own)?;
                approve_devices(writer, own, this)?;
                reread_carriers(writer)?;
                tag_outbox_slots(writer, own, this)?;
            }
            writer.private().end_repair(LOCAL)
        })?)
    }

    /// Ends the access that a backup from 0.2.0 or earlier still grants, because it may have been revoked since.
    pub(crate) fn suspend_restored_access(&self) -> Result {
        self.store().write(|writer| {
            writer.remove_setting("web.key")?;
            let Some(mut tokens) = writer.setting::<Vec<Map<_, Value>>>(TOKENS)? else {
                return Ok(());
            };
            for token in &mut tokens {
                token.insert("suspended".to_owned(), true.into());
            }
            writer.put_setting(TOKENS, &tokens)
        })
    }
}

/// A mirror of 0.3.0 had no index of the feeds that it keeps for each user.
fn index_hosted_feeds(writer: &Writer<'_>) -> Result {
    for user in writer.settings_under::<User>(USERS)? {
        for feed in feeds::wanted(&user) {
            writer.private().set_hosted_feed(user.account, feed, true)?;
        }
    }
    Ok(())
}

/// Up to 0.5.0, every peer was served the feeds of friends. A mirror opens the public ones again when its users ask.
fn guard_shared_feeds(writer: &Writer<'_>) -> Result {
    // This makes the node send its friends a feed token.
    writer.private().recipients_changed()?;
    writer
        .open_feeds()?
        .into_iter()
        .try_for_each(|account| writer.open_feed(account, false))
}

/// 0.3.0 kept no confirmed time for a scheduled draft. The time when it was saved has certainly come.
fn confirm_draft_times(writer: &Writer<'_>) -> Result {
    let private = writer.private();
    let mut confirmed = drafts::confirmed_times(private)?;
    for id in drafts::schedule(private)?.into_keys() {
        if let Some(drafts::ArticleDraft { revision, .. }) = private.draft(id)? {
            confirmed.entry(id).or_insert(revision);
        }
    }
    writer.put_setting(drafts::CONFIRMED, &confirmed)
}

/// Up to 0.3.0, a data directory had no fingerprint. One with friends is taken for a copy if its device key was put
/// in place after the last record was signed.
fn suspect_copy(writer: &Writer<'_>, home: &Path, own: Account) -> Result {
    let private = writer.private();
    if private.setting::<String>(copies::FINGERPRINT)?.is_some()
        || private.remembers_own_records()?
        || private.added_friends()?.is_empty()
    {
        return Ok(());
    }
    let signed = writer
        .heads(own)?
        .newest()
        .map(|head| head.record().timestamp);
    let placed = arrival_time(&home.join(DEVICE_KEY)).ok();
    match placed.zip(signed) {
        Some((placed, signed)) if placed > signed => transitions::copy_suspected(writer),
        _ => Ok(()),
    }
}

/// Up to 0.2.0, every device got everything, so those that exist count as approved.
fn approve_devices(writer: &Writer<'_>, own: Account, this: Account) -> Result {
    match device_trust::has_begun(writer.private())? {
        true => Ok(()),
        false => device_trust::begin(writer, own, this),
    }
}

/// 0.2.0 could not read prekeys, vault keys and guardians' shares, and marked their carriers as locked.
fn reread_carriers(writer: &Writer<'_>) -> Result {
    let private = writer.private();
    let mut accounts = private.added_friends()?;
    accounts.extend(private.recipients()?.iter().map(|one| one.account));
    for account in accounts {
        private.requeue(account, CarrierState::Locked)?;
    }
    writer.remove_setting("chat.upgraded")
}

/// 0.3.0 did not record which payload each outbox carrier has.
fn tag_outbox_slots(writer: &Writer<'_>, own: Account, this: Account) -> Result {
    for mut slot in slots::slots_of(writer.private(), this)? {
        let item = writer
            .private()
            .carrier((own, slots::carrier_id(this, slot.number)))?;
        if slot.payload == 0
            && let Some(carrier) = item.as_ref().and_then(Carrier::read)
        {
            slot.record(&carrier);
            slot.save(writer, this)?;
        }
    }
    Ok(())
}
