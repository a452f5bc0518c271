//! A holder's part in the upload of a message's large file (spec 16.7).

use ourspace_e2ee::community::{Body, MessageHeader};
use ourspace_protocol::{feed::model::ItemId, host::community::Rejection};
use ourspace_store::{CommunityRow, StoreError};

use super::{items, serve::Call, transfers::Transfer};

impl Call<'_> {
    /// Appends a part if it is the next one, and returns how many bytes have arrived.
    pub(super) fn write_large_file(
        &self,
        row: &CommunityRow,
        item: ItemId,
        offset: u64,
        part: &[u8],
    ) -> Result<Result<u64, Rejection>, StoreError> {
        let reader = self.home.store().read()?;
        let private = reader.private()?;
        let message = self.caller.grant.as_ref().map_or(Ok(None), |grant| {
            items::newest(private, row, (grant.account, item))
        })?;
        let Some((
            sender,
            Body::SealedMessage(MessageHeader {
                file: Some((cid, size)),
                ..
            }),
        )) = message.map(|one| (one.entry.author, one.entry.content.body))
        else {
            return Ok(Err(Rejection::Refused));
        };
        let transfer = Transfer::new(self.home, &self.caller.peer, row.id, cid);
        if private.has_large_file(row, cid)? || transfer.is_finishing() {
            return Ok(Ok(size));
        } else if reader.denies(&cid)? {
            return Ok(Err(Rejection::Refused));
        }
        drop(reader);
        let mut received = match transfer.received() {
            Some(received) => received,
            None if (self.fits_quota)(sender, size)? && transfer.start(size)? => 0,
            None => return Ok(Err(Rejection::Full)),
        };
        if offset == received {
            transfer.append(part)?;
            received += part.len() as u64;
        }
        if received < size {
            return Ok(Ok(received));
        }
        let Some(stage) = transfer.finish()?.filter(|_| received == size) else {
            return Ok(Err(Rejection::Refused));
        };
        self.edit(row, |ledger| {
            // The message may have been deleted meanwhile.
            if ledger.newest((sender, item))?.is_some() {
                ledger.writer.keep(stage)?;
                ledger
                    .writer
                    .private()
                    .put_large_file(row, cid, size, sender)?;
            }
            Ok(())
        })?;
        Ok(Ok(size))
    }
}
