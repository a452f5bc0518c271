//! A safe wrapper around `libtoxcore`. This is the only unsafe code of OurSpace.
//!
//! The library is not thread-safe. An [`Instance`] holds a raw pointer, so it is neither `Send` nor
//! `Sync`. Every function accepts null for its error output.
#![expect(unsafe_code, reason = "calls into a C library")]

use std::{
    env,
    ffi::{CString, OsString, c_char, c_int, c_void},
    net::SocketAddr,
    ptr::{NonNull, null_mut},
};

use libloading::Library;
use ourspace_protocol::tox::{ToxId, ToxKey};

/// The environment variable that names another build of the library.
pub(crate) const LIBRARY_VARIABLE: &str = "OURSPACE_TOX_LIBRARY";
const NAMES: [&str; 3] = [
    "libtoxcore.so.2",
    "libtoxcore.2.dylib",
    "/opt/homebrew/lib/libtoxcore.dylib",
];
const SAVEDATA_PROFILE: c_int = 1;
const SAVEDATA_SECRET_KEY: c_int = 2;

/// A `Tox *`, a `Tox_Options *` or user data.
type Pointer = *mut c_void;
type Error = *mut c_int;
type Bytes = *const u8;
type OnBytes = unsafe extern "C" fn(Pointer, u32, Bytes, usize, Pointer);

macro_rules! api {
    ($($name:ident($($argument:ty),*) $(-> $result:ty)?;)*) => {
        /// The loaded library.
        pub(crate) struct Api {
            $($name: unsafe extern "C" fn($($argument),*) $(-> $result)?,)*
            _library: Library,
        }

        impl Api {
            fn open(name: OsString) -> Result<Self, libloading::Error> {
                // SAFETY: the signatures are those of ABI version 2, and the library outlives them.
                unsafe {
                    let library = Library::new(name)?;
                    Ok(Self {
                        $($name: *library.get(stringify!($name).as_bytes())?,)*
                        _library: library,
                    })
                }
            }
        }
    };
}

api! {
    tox_version_major() -> u32;
    tox_version_minor() -> u32;
    tox_version_patch() -> u32;
    tox_options_new(Error) -> Pointer;
    tox_options_free(Pointer);
    tox_options_set_ipv6_enabled(Pointer, bool);
    tox_options_set_local_discovery_enabled(Pointer, bool);
    tox_options_set_savedata_type(Pointer, c_int);
    tox_options_set_savedata_data(Pointer, Bytes, usize);
    tox_new(Pointer, Error) -> Pointer;
    tox_kill(Pointer);
    tox_iterate(Pointer, Pointer);
    tox_get_savedata_size(Pointer) -> usize;
    tox_get_savedata(Pointer, *mut u8);
    tox_bootstrap(Pointer, *const c_char, u16, Bytes, Error) -> bool;
    tox_add_tcp_relay(Pointer, *const c_char, u16, Bytes, Error) -> bool;
    tox_self_get_connection_status(Pointer) -> c_int;
    tox_self_get_address(Pointer, *mut u8);
    tox_self_set_nospam(Pointer, u32);
    tox_self_set_name(Pointer, Bytes, usize, Error) -> bool;
    tox_self_set_typing(Pointer, u32, bool, Error) -> bool;
    tox_self_get_friend_list_size(Pointer) -> usize;
    tox_self_get_friend_list(Pointer, *mut u32);
    tox_friend_get_public_key(Pointer, u32, *mut u8, Error) -> bool;
    tox_friend_add(Pointer, Bytes, Bytes, usize, Error) -> u32;
    tox_friend_add_norequest(Pointer, Bytes, Error) -> u32;
    tox_friend_delete(Pointer, u32, Error) -> bool;
    tox_friend_send_message(Pointer, u32, c_int, Bytes, usize, Error) -> u32;
    tox_friend_send_lossless_packet(Pointer, u32, Bytes, usize, Error) -> bool;
    tox_callback_friend_request(Pointer, unsafe extern "C" fn(Pointer, Bytes, Bytes, usize, Pointer));
    tox_callback_friend_connection_status(Pointer, unsafe extern "C" fn(Pointer, u32, c_int, Pointer));
    tox_callback_friend_typing(Pointer, unsafe extern "C" fn(Pointer, u32, bool, Pointer));
    tox_callback_friend_read_receipt(Pointer, unsafe extern "C" fn(Pointer, u32, u32, Pointer));
    tox_callback_friend_message(Pointer, unsafe extern "C" fn(Pointer, u32, c_int, Bytes, usize, Pointer));
    tox_callback_friend_name(Pointer, OnBytes);
    tox_callback_friend_lossless_packet(Pointer, OnBytes);
}

impl Api {
    /// Loads the library, if it is installed.
    pub(crate) fn load() -> Option<Self> {
        match env::var_os(LIBRARY_VARIABLE) {
            Some(name) => Self::open(name).ok(),
            None => NAMES.iter().find_map(|name| Self::open(name.into()).ok()),
        }
    }

    pub(crate) fn version(&self) -> [u32; 3] {
        // SAFETY: these return constants.
        [
            self.tox_version_major,
            self.tox_version_minor,
            self.tox_version_patch,
        ]
        .map(|part| unsafe { part() })
    }
}

/// A callback of the library.
pub(crate) enum Callback {
    Request(ToxKey, Vec<u8>),
    /// About the contact with this friend number.
    Friend(u32, FriendEvent),
}

pub(crate) enum FriendEvent {
    Connection(bool),
    Typing(bool),
    Receipt(u32),
    Name(Vec<u8>),
    Text(Vec<u8>),
    Packet(Vec<u8>),
}

/// A Tox client.
pub(crate) struct Instance<'a> {
    api: &'a Api,
    tox: NonNull<c_void>,
}

// SAFETY (all methods): `tox` is valid until the drop. Each buffer has the size that the library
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
            let instance = Self {
                api,
                tox: NonNull::new(tox)?,
            };
            (api.tox_callback_friend_request)(tox, on_request);
            (api.tox_callback_friend_connection_status)(tox, on_connection);
            (api.tox_callback_friend_typing)(tox, on_typing);
            (api.tox_callback_friend_read_receipt)(tox, on_receipt);
            (api.tox_callback_friend_message)(tox, on_text);
            (api.tox_callback_friend_name)(tox, on_name);
            (api.tox_callback_friend_lossless_packet)(tox, on_packet);
            Some(instance)
        }
    }

    fn tox(&self) -> Pointer {
        self.tox.as_ptr()
    }

    /// Sends and receives, and returns what happened.
    pub(crate) fn iterate(&self) -> Vec<Callback> {
        let mut callbacks: Vec<Callback> = Vec::new();
        unsafe { (self.api.tox_iterate)(self.tox(), (&raw mut callbacks).cast()) };
        callbacks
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
        // SAFETY: the pointer is not used again.
        unsafe { (self.api.tox_kill)(self.tox()) };
    }
}

/// Binds the process's UDP sockets to the loopback interface. The library always listens on all
/// addresses, and does not expose its socket.
#[cfg(target_os = "linux")]
pub(crate) fn confine_to_loopback() -> std::io::Result<()> {
    for entry in std::fs::read_dir("/proc/self/fd")? {
        let name = entry?.file_name();
        let Some(number) = name.to_str().and_then(|name| name.parse().ok()) else {
            continue;
        };
        // SAFETY: the descriptor is open, and no other thread runs yet that could close it.
        let descriptor = unsafe { std::os::fd::BorrowedFd::borrow_raw(number) };
        let socket = socket2::SockRef::from(&descriptor);
        if socket
            .protocol()
            .is_ok_and(|protocol| protocol == Some(socket2::Protocol::UDP))
        {
            socket.bind_device(Some(b"lo"))?;
        }
    }
    Ok(())
}

// SAFETY (all callbacks): the library passes buffers of the stated length, and as `user` either the
// vector of `iterate` or null.

unsafe fn copy(bytes: Bytes, length: usize) -> Vec<u8> {
    match bytes.is_null() {
        true => Vec::new(),
        false => unsafe { std::slice::from_raw_parts(bytes, length) }.to_vec(),
    }
}

unsafe fn push(user: Pointer, callback: Callback) {
    if let Some(callbacks) = unsafe { user.cast::<Vec<Callback>>().as_mut() } {
        callbacks.push(callback);
    }
}

unsafe extern "C" fn on_request(_: Pointer, key: Bytes, text: Bytes, length: usize, user: Pointer) {
    unsafe {
        push(
            user,
            Callback::Request(ToxKey(key.cast::<[u8; 32]>().read()), copy(text, length)),
        )
    };
}

unsafe extern "C" fn on_connection(_: Pointer, friend: u32, status: c_int, user: Pointer) {
    unsafe {
        push(
            user,
            Callback::Friend(friend, FriendEvent::Connection(status != 0)),
        )
    };
}

unsafe extern "C" fn on_typing(_: Pointer, friend: u32, typing: bool, user: Pointer) {
    unsafe { push(user, Callback::Friend(friend, FriendEvent::Typing(typing))) };
}

unsafe extern "C" fn on_receipt(_: Pointer, friend: u32, id: u32, user: Pointer) {
    unsafe { push(user, Callback::Friend(friend, FriendEvent::Receipt(id))) };
}

unsafe extern "C" fn on_text(
    _: Pointer,
    friend: u32,
    _: c_int,
    text: Bytes,
    length: usize,
    user: Pointer,
) {
    unsafe {
        push(
            user,
            Callback::Friend(friend, FriendEvent::Text(copy(text, length))),
        )
    };
}

unsafe extern "C" fn on_name(_: Pointer, friend: u32, name: Bytes, length: usize, user: Pointer) {
    unsafe {
        push(
            user,
            Callback::Friend(friend, FriendEvent::Name(copy(name, length))),
        )
    };
}

unsafe extern "C" fn on_packet(_: Pointer, friend: u32, data: Bytes, length: usize, user: Pointer) {
    unsafe {
        push(
            user,
            Callback::Friend(friend, FriendEvent::Packet(copy(data, length))),
        )
    };
}
