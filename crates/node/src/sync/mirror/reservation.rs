//! Reserves space in the global quota before a download starts. Feeds are fetched concurrently, so
//! none may count on space that another is about to fill.

use ourspace_store::StoreError;

use super::{quotas::Quotas, space::for_all};
use crate::home::Home;

/// Quota reserved for downloads in progress. Released on drop, when the files have been stored or
/// abandoned.
#[derive(Debug)]
pub(crate) struct Reservation<'h> {
    home: &'h Home,
    bytes: u64,
    disk_short: bool,
}

impl<'h> Reservation<'h> {
    /// Creates an empty reservation.
    pub(crate) fn new(home: &'h Home) -> Self {
        Self {
            home,
            bytes: 0,
            disk_short: false,
        }
    }

    /// Records that a file within the quotas did not fit on the disk.
    pub(crate) fn note_disk_short(&mut self) {
        self.disk_short = true;
        self.home.reservations().note_disk_short();
    }

    pub(crate) fn is_disk_short(&self) -> bool {
        self.disk_short
    }

    /// Reserves space for a file within `total` bytes or the user's quota, whichever is lower.
    /// Returns whether it fits.
    pub(crate) fn add(&mut self, size: u64, total: u64) -> Result<bool, StoreError> {
        let total = total.min(Quotas::of(self.home)?.total);
        let mut promised = self.home.reservations().promised();
        // Files committed after this read are still reserved, so the estimate is conservative.
        let kept = self.home.store().read()?.kept()?.bytes;
        let all = kept.saturating_add(*promised).saturating_add(size);
        if all > for_all(total) {
            return Ok(false);
        }
        *promised += size;
        self.bytes += size;
        Ok(true)
    }

    /// Reserves space unconditionally, for a file that evicts older ones on arrival.
    pub(crate) fn add_at_cost(&mut self, size: u64) {
        *self.home.reservations().promised() += size;
        self.bytes += size;
    }

    /// Like `add_at_cost`, but limits all reservations together to `capacity`. Returns whether it fits.
    pub(crate) fn add_within(&mut self, size: u64, capacity: u64) -> bool {
        let mut promised = self.home.reservations().promised();
        let fits = promised.saturating_add(size) <= capacity;
        if fits {
            *promised += size;
            self.bytes += size;
        }
        fits
    }

    /// Bytes held by this reservation.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Releases the space of a file that was committed or did not arrive.
    pub(crate) fn take_back(&mut self, size: u64) {
        let size = size.min(self.bytes);
        self.bytes -= size;
        let mut promised = self.home.reservations().promised();
        *promised = promised.saturating_sub(size);
    }
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.take_back(self.bytes);
    }
}
