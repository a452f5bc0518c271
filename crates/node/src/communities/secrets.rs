//! A device's prekeys and message keys in a group (spec 19.10). No backup has them.

use ourspace_e2ee::{
    community::{Keyring, Secret},
    group::GroupId,
};
use ourspace_protocol::time::Millis;
use ourspace_store::{Document, Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::people::friends::prekeys::Prekeys;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Secrets {
    id: GroupId,
    pub(crate) prekeys: Prekeys,
    pub(crate) keyring: Keyring,
    /// When the device made its first prekey.
    pub(crate) since: Option<Millis>,
}

impl Document for Secrets {
    const TABLE: &'static str = "chat_secret";

    fn id(&self) -> [u8; 32] {
        self.id.0
    }
}

impl Secrets {
    pub(crate) fn load(private: Private<'_>, id: GroupId) -> Result<Self, StoreError> {
        Ok(private.document(&id.0)?.unwrap_or(Self {
            id,
            ..Self::default()
        }))
    }

    /// The prekeys as recipients of slots.
    pub(crate) fn openers(&self) -> impl Iterator<Item = Secret> {
        self.prekeys.secrets().iter().map(|one| Secret {
            key: one.key.clone(),
            serial: Some(one.serial),
        })
    }

    /// Replaces the prekeys, and erases the keys that only the erased ones have opened.
    pub(crate) fn set_prekeys(
        &mut self,
        writer: &Writer<'_>,
        prekeys: Prekeys,
        now: Millis,
    ) -> Result<(), StoreError> {
        let oldest = |all: &Prekeys| all.secrets().first().map(|one| one.serial);
        if self.since.is_some() && oldest(&prekeys) != oldest(&self.prekeys) {
            self.keyring.erase_before(oldest(&prekeys).unwrap_or(0));
            writer.put_setting(Private::ERASED, &true)?;
        }
        self.prekeys = prekeys;
        self.since.get_or_insert(now);
        writer.private().put_document(self)
    }

    pub(crate) fn erase(writer: &Writer<'_>, id: GroupId) -> Result<(), StoreError> {
        if writer.private().document::<Self>(&id.0)?.is_some() {
            writer.private().remove_document::<Self>(&id.0)?;
            writer.put_setting(Private::ERASED, &true)?;
        }
        Ok(())
    }
}
