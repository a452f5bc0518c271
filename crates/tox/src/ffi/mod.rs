//! A safe wrapper around `libtoxcore`.
//!
//! The library is not thread-safe. An [`Instance`] holds a raw pointer, so it is neither `Send` nor
//! `Sync`. Every function accepts null for its error output.
#![expect(unsafe_code, reason = "calls into a C library")]

mod api;
mod av;
mod callbacks;
mod files;

use std::{
    ffi::{CString, c_int, c_void},
    net::SocketAddr,
    ptr::{NonNull, null_mut},
};

use ourspace_protocol::tox::{ToxId, ToxKey};

use api::Pointer;
pub(crate) use api::{Api, LIBRARY_VARIABLE};
pub(crate) use av::BitRates;
pub(crate) use callbacks::{AvCallback, Callback, FileCallback, FriendEvent};

const SAVEDATA_PROFILE: c_int = 1;
const SAVEDATA_SECRET_KEY: c_int = 2;

/// A Tox client.
pub(crate) struct Instance<'a> {
    api: &'a Api,
    tox: NonNull<c_void>,
    av: NonNull<c_void>,
}

// SAFETY (all methods): `tox` and `av` are valid until the drop. Each buffer has the size that the library
// documents or is told, and outlives the call.
impl<'a> Instance<'a> {
    /// Starts a client from a saved profile, or else from its secret key.
    pub(crate) fn new(
        api: &'a Api,
        secret: &[u8; 32],
        profile: Option<&[u8]>,
        ipv6: bool,
    ) -> Option<Self> {
        let (kind, data) = profile.map_or((SAVEDATA_SECRET_KEY, &secret[..]), |data| {
            (SAVEDATA_PROFILE, data)
        });
        unsafe {
            let options = NonNull::new((api.tox_options_new)(null_mut()))?.as_ptr();
            (api.tox_options_set_ipv6_enabled)(options, ipv6);
            (api.tox_options_set_local_discovery_enabled)(options, false);
            (api.tox_options_set_savedata_type)(options, kind);
            (api.tox_options_set_savedata_data)(options, data.as_ptr(), data.len());
            let tox = (api.tox_new)(options, null_mut());
            (api.tox_options_free)(options);
            let tox = NonNull::new(tox)?;
            let Some(av) = NonNull::new((api.toxav_new)(tox.as_ptr(), null_mut())) else {
                (api.tox_kill)(tox.as_ptr());
                return None;
            };
            callbacks::register(api, tox.as_ptr(), av.as_ptr());
            Some(Self { api, tox, av })
        }
    }

    fn tox(&self) -> Pointer {
        self.tox.as_ptr()
    }

    /// Sends and receives, and returns what happened.
    pub(crate) fn iterate(&self) -> Vec<Callback> {
        unsafe {
            (self.api.tox_iterate)(self.tox(), null_mut());
            (self.api.toxav_iterate)(self.av.as_ptr());
        }
        callbacks::take()
    }

    pub(crate) fn profile(&self) -> Vec<u8> {
        let mut data = vec![0; unsafe { (self.api.tox_get_savedata_size)(self.tox()) }];
        unsafe { (self.api.tox_get_savedata)(self.tox(), data.as_mut_ptr()) };
        data
    }

    pub(crate) fn bootstrap(&self, address: SocketAddr, key: ToxKey) {
        let host = CString::new(address.ip().to_string()).unwrap_or_default();
        for add in [self.api.tox_bootstrap, self.api.tox_add_tcp_relay] {
            unsafe {
                add(
                    self.tox(),
                    host.as_ptr(),
                    address.port(),
                    key.0.as_ptr(),
                    null_mut(),
                )
            };
        }
    }

    pub(crate) fn is_online(&self) -> bool {
        unsafe { (self.api.tox_self_get_connection_status)(self.tox()) != 0 }
    }

    /// Sets the nospam value, and returns the resulting ID.
    pub(crate) fn id(&self, nospam: u32) -> Option<ToxId> {
        let mut id = [0; 38];
        unsafe {
            (self.api.tox_self_set_nospam)(self.tox(), nospam);
            (self.api.tox_self_get_address)(self.tox(), id.as_mut_ptr());
        }
        ToxId::from_bytes(&id).ok()
    }

    pub(crate) fn set_name(&self, name: &str) {
        unsafe { (self.api.tox_self_set_name)(self.tox(), name.as_ptr(), name.len(), null_mut()) };
    }

    pub(crate) fn set_typing(&self, friend: u32, typing: bool) {
        unsafe { (self.api.tox_self_set_typing)(self.tox(), friend, typing, null_mut()) };
    }

    /// The friend list, with each friend's number.
    pub(crate) fn friends(&self) -> Vec<(ToxKey, u32)> {
        let mut numbers = vec![0; unsafe { (self.api.tox_self_get_friend_list_size)(self.tox()) }];
        unsafe { (self.api.tox_self_get_friend_list)(self.tox(), numbers.as_mut_ptr()) };
        let with_key = |number| {
            let mut key = [0; 32];
            let found = unsafe {
                (self.api.tox_friend_get_public_key)(
                    self.tox(),
                    number,
                    key.as_mut_ptr(),
                    null_mut(),
                )
            };
            found.then_some((ToxKey(key), number))
        };
        numbers.into_iter().filter_map(with_key).collect()
    }

    /// Adds a friend, with or without a request, and returns their number.
    pub(crate) fn add(&self, key: ToxKey, request: Option<&(ToxId, String)>) -> Option<u32> {
        let number = match request {
            Some((id, text)) => unsafe {
                (self.api.tox_friend_add)(
                    self.tox(),
                    id.as_bytes().as_ptr(),
                    text.as_ptr(),
                    text.len(),
                    null_mut(),
                )
            },
            None => unsafe {
                (self.api.tox_friend_add_norequest)(self.tox(), key.0.as_ptr(), null_mut())
            },
        };
        (number != u32::MAX).then_some(number)
    }

    pub(crate) fn remove(&self, friend: u32) {
        self.hang_up(friend);
        unsafe { (self.api.tox_friend_delete)(self.tox(), friend, null_mut()) };
    }

    /// Returns the ID of the message's receipt; `None` if it cannot be sent now.
    pub(crate) fn send_text(&self, friend: u32, text: &[u8]) -> Option<u32> {
        let mut error = 0;
        let id = unsafe {
            (self.api.tox_friend_send_message)(
                self.tox(),
                friend,
                0,
                text.as_ptr(),
                text.len(),
                &raw mut error,
            )
        };
        (error == 0).then_some(id)
    }

    /// False if the packet cannot be sent now.
    pub(crate) fn send_packet(&self, friend: u32, packet: &[u8]) -> bool {
        unsafe {
            (self.api.tox_friend_send_lossless_packet)(
                self.tox(),
                friend,
                packet.as_ptr(),
                packet.len(),
                null_mut(),
            )
        }
    }
}

impl Drop for Instance<'_> {
    fn drop(&mut self) {
        // SAFETY: the pointers are not used again, and `av` ends first.
        unsafe {
            (self.api.toxav_kill)(self.av.as_ptr());
            (self.api.tox_kill)(self.tox());
        }
    }
}
