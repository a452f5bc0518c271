//! The library's file transfers. Each has a number that is unique for its friend while it lasts.

use std::{ffi::c_int, ptr::null_mut};

use ourspace_protocol::seams::{FileOffer, TransferId};

use super::{
    Instance,
    callbacks::{FILE_CANCEL, FILE_KIND_DATA},
};

const FILE_RESUME: c_int = 0;

// SAFETY (all methods): as for the other methods of `Instance`.
impl Instance<'_> {
    pub(crate) fn offer_file(&self, friend: u32, id: &TransferId, file: &FileOffer) -> Option<u32> {
        let name = file.name.as_bytes();
        let mut error = 0;
        let number = unsafe {
            (self.api.tox_file_send)(
                self.tox(),
                friend,
                FILE_KIND_DATA,
                file.size,
                id.as_ptr(),
                name.as_ptr(),
                name.len(),
                &raw mut error,
            )
        };
        (error == 0).then_some(number)
    }

    pub(crate) fn file_id(&self, friend: u32, file: u32) -> Option<TransferId> {
        let mut id = [0; 32];
        unsafe {
            (self.api.tox_file_get_file_id)(self.tox(), friend, file, id.as_mut_ptr(), null_mut())
        }
        .then_some(id)
    }

    pub(crate) fn accept_file(&self, friend: u32, file: u32, from: u64) -> bool {
        unsafe {
            (from == 0 || (self.api.tox_file_seek)(self.tox(), friend, file, from, null_mut()))
                && (self.api.tox_file_control)(self.tox(), friend, file, FILE_RESUME, null_mut())
        }
    }

    pub(crate) fn cancel_file(&self, friend: u32, file: u32) {
        unsafe { (self.api.tox_file_control)(self.tox(), friend, file, FILE_CANCEL, null_mut()) };
    }

    /// False if the chunk cannot be sent now.
    pub(crate) fn send_chunk(&self, friend: u32, file: u32, position: u64, chunk: &[u8]) -> bool {
        unsafe {
            (self.api.tox_file_send_chunk)(
                self.tox(),
                friend,
                file,
                position,
                chunk.as_ptr(),
                chunk.len(),
                null_mut(),
            )
        }
    }
}
