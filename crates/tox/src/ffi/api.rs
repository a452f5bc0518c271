//! Loads the library, and declares the functions that are used.

use std::{
    env,
    ffi::{OsString, c_char, c_int, c_void},
};

use libloading::Library;
use ourspace_platform::{SYSTEM, System};

/// The environment variable that names another build of the library.
pub(crate) const LIBRARY_VARIABLE: &str = "OURSPACE_TOX_LIBRARY";
/// Windows has no standard build, and would search folders that other users can write to.
const NAMES: &[&str] = match SYSTEM {
    System::Linux => &["libtoxcore.so.2"],
    System::MacOs => &["libtoxcore.2.dylib", "/opt/homebrew/lib/libtoxcore.dylib"],
    System::Windows => &[],
};

/// A `Tox *`, a `ToxAV *`, a `Tox_Options *` or user data.
pub(super) type Pointer = *mut c_void;
type Error = *mut c_int;
pub(super) type Bytes = *const u8;
type OnBytes = unsafe extern "C" fn(Pointer, u32, Bytes, usize, Pointer);
type OnNumber = unsafe extern "C" fn(Pointer, u32, u32, Pointer);
type OnVideo =
    unsafe extern "C" fn(Pointer, u32, u16, u16, Bytes, Bytes, Bytes, i32, i32, i32, Pointer);

macro_rules! api {
    ($($name:ident($($argument:ty),*) $(-> $result:ty)?;)*) => {
        /// The loaded library.
        pub(crate) struct Api {
            $(pub(super) $name: unsafe extern "C" fn($($argument),*) $(-> $result)?,)*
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

    tox_file_send(Pointer, u32, u32, u64, Bytes, Bytes, usize, Error) -> u32;
    tox_file_send_chunk(Pointer, u32, u32, u64, Bytes, usize, Error) -> bool;
    tox_file_control(Pointer, u32, u32, c_int, Error) -> bool;
    tox_file_seek(Pointer, u32, u32, u64, Error) -> bool;
    tox_file_get_file_id(Pointer, u32, u32, *mut u8, Error) -> bool;
    tox_callback_file_recv(Pointer, unsafe extern "C" fn(Pointer, u32, u32, u32, u64, Bytes, usize, Pointer));
    tox_callback_file_recv_chunk(Pointer, unsafe extern "C" fn(Pointer, u32, u32, u64, Bytes, usize, Pointer));
    tox_callback_file_recv_control(Pointer, unsafe extern "C" fn(Pointer, u32, u32, c_int, Pointer));
    tox_callback_file_chunk_request(Pointer, unsafe extern "C" fn(Pointer, u32, u32, u64, usize, Pointer));

    toxav_new(Pointer, Error) -> Pointer;
    toxav_kill(Pointer);
    toxav_iterate(Pointer);
    toxav_call(Pointer, u32, u32, u32, Error) -> bool;
    toxav_answer(Pointer, u32, u32, u32, Error) -> bool;
    toxav_call_control(Pointer, u32, c_int, Error) -> bool;
    toxav_audio_set_bit_rate(Pointer, u32, u32, Error) -> bool;
    toxav_video_set_bit_rate(Pointer, u32, u32, Error) -> bool;
    toxav_audio_send_frame(Pointer, u32, *const i16, usize, u8, u32, Error) -> bool;
    toxav_video_send_frame(Pointer, u32, u16, u16, Bytes, Bytes, Bytes, Error) -> bool;
    toxav_callback_call(Pointer, unsafe extern "C" fn(Pointer, u32, bool, bool, Pointer), Pointer);
    toxav_callback_call_state(Pointer, OnNumber, Pointer);
    toxav_callback_video_bit_rate(Pointer, OnNumber, Pointer);
    toxav_callback_audio_receive_frame(Pointer, unsafe extern "C" fn(Pointer, u32, *const i16, usize, u8, u32, Pointer), Pointer);
    toxav_callback_video_receive_frame(Pointer, OnVideo, Pointer);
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
