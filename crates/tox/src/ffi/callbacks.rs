//! Collects the library's callbacks, so that they are handled after it has returned.

use std::{cell::RefCell, ffi::c_int, ptr::null_mut, slice};

use ourspace_protocol::{
    call::{Format, Frame, Tracks},
    seams::CallEvent,
    tox::ToxKey,
};

use super::api::{Api, Bytes, Pointer};

pub(super) const FILE_KIND_DATA: u32 = 0;
pub(super) const FILE_CANCEL: c_int = 2;
const CALL_ERROR: u32 = 1;
const CALL_FINISHED: u32 = 2;
const CALL_SENDS_AUDIO: u32 = 4;
const CALL_SENDS_VIDEO: u32 = 8;

thread_local!(static QUEUE: RefCell<Vec<Callback>> = const { RefCell::new(Vec::new()) });

/// A callback of the library. The first number is a friend's.
pub(crate) enum Callback {
    Request(ToxKey, Vec<u8>),
    Friend(u32, FriendEvent),
    /// With the number of the transfer.
    File(u32, u32, FileCallback),
    Av(u32, AvCallback),
}

pub(crate) enum FriendEvent {
    Connection(bool),
    Typing(bool),
    Receipt(u32),
    Name(Vec<u8>),
    Text(Vec<u8>),
    Packet(Vec<u8>),
}

pub(crate) enum FileCallback {
    /// A name and a size. An avatar has no name here.
    Offer(Option<Vec<u8>>, u64),
    /// The next bytes, which are empty at the end.
    Chunk(Vec<u8>),
    /// An offset and a length, which is zero at the end.
    ChunkRequest(u64, usize),
    Cancel,
}

pub(crate) enum AvCallback {
    Event(CallEvent),
    /// The friend has lost over a tenth of the packets.
    Loss,
    Frame(Frame),
}

/// The callbacks since the last call.
pub(super) fn take() -> Vec<Callback> {
    QUEUE.take()
}

fn push(callback: Callback) {
    QUEUE.with_borrow_mut(|queue| queue.push(callback));
}

/// # Safety
/// Both pointers must be live instances of this library.
pub(super) unsafe fn register(api: &Api, tox: Pointer, av: Pointer) {
    unsafe {
        (api.tox_callback_friend_request)(tox, on_request);
        (api.tox_callback_friend_connection_status)(tox, on_connection);
        (api.tox_callback_friend_typing)(tox, on_typing);
        (api.tox_callback_friend_read_receipt)(tox, on_receipt);
        (api.tox_callback_friend_message)(tox, on_text);
        (api.tox_callback_friend_name)(tox, on_name);
        (api.tox_callback_friend_lossless_packet)(tox, on_packet);
        (api.tox_callback_file_recv)(tox, on_offer);
        (api.tox_callback_file_recv_chunk)(tox, on_chunk);
        (api.tox_callback_file_recv_control)(tox, on_file_control);
        (api.tox_callback_file_chunk_request)(tox, on_chunk_request);
        (api.toxav_callback_call)(av, on_invite, null_mut());
        (api.toxav_callback_call_state)(av, on_call_state, null_mut());
        (api.toxav_callback_video_bit_rate)(av, on_loss, null_mut());
        (api.toxav_callback_audio_receive_frame)(av, on_audio, null_mut());
        (api.toxav_callback_video_receive_frame)(av, on_video, null_mut());
    }
}

// SAFETY (all callbacks): the library passes buffers of the stated length.

unsafe fn copy(bytes: Bytes, length: usize) -> Vec<u8> {
    match bytes.is_null() {
        true => Vec::new(),
        false => unsafe { slice::from_raw_parts(bytes, length) }.to_vec(),
    }
}

/// Defines callbacks. Each gets the instance before its arguments, and user data after them.
macro_rules! callbacks {
    ($($name:ident($($argument:tt: $type:ty),*) $body:block)*) => {$(
        unsafe extern "C" fn $name(_: Pointer, $($argument: $type,)* _: Pointer) $body
    )*};
}

callbacks! {
    on_request(key: Bytes, text: Bytes, length: usize) {
        let key = ToxKey(unsafe { key.cast::<[u8; 32]>().read() });
        push(Callback::Request(key, unsafe { copy(text, length) }));
    }
    on_connection(friend: u32, status: c_int) {
        push(Callback::Friend(friend, FriendEvent::Connection(status != 0)));
    }
    on_typing(friend: u32, typing: bool) {
        push(Callback::Friend(friend, FriendEvent::Typing(typing)));
    }
    on_receipt(friend: u32, id: u32) {
        push(Callback::Friend(friend, FriendEvent::Receipt(id)));
    }
    on_text(friend: u32, _: c_int, text: Bytes, length: usize) {
        push(Callback::Friend(friend, FriendEvent::Text(unsafe { copy(text, length) })));
    }
    on_name(friend: u32, name: Bytes, length: usize) {
        push(Callback::Friend(friend, FriendEvent::Name(unsafe { copy(name, length) })));
    }
    on_packet(friend: u32, data: Bytes, length: usize) {
        push(Callback::Friend(friend, FriendEvent::Packet(unsafe { copy(data, length) })));
    }
    on_offer(friend: u32, file: u32, kind: u32, size: u64, name: Bytes, length: usize) {
        let name = (kind == FILE_KIND_DATA).then(|| unsafe { copy(name, length) });
        push(Callback::File(friend, file, FileCallback::Offer(name, size)));
    }
    on_chunk(friend: u32, file: u32, _: u64, data: Bytes, length: usize) {
        let chunk = FileCallback::Chunk(unsafe { copy(data, length) });
        push(Callback::File(friend, file, chunk));
    }
    on_file_control(friend: u32, file: u32, control: c_int) {
        if control == FILE_CANCEL {
            push(Callback::File(friend, file, FileCallback::Cancel));
        }
    }
    on_chunk_request(friend: u32, file: u32, position: u64, length: usize) {
        push(Callback::File(friend, file, FileCallback::ChunkRequest(position, length)));
    }
    on_invite(friend: u32, audio: bool, video: bool) {
        let event = CallEvent::Invited(Tracks { audio, video });
        push(Callback::Av(friend, AvCallback::Event(event)));
    }
    on_call_state(friend: u32, state: u32) {
        let event = match state {
            CALL_ERROR => CallEvent::Failed,
            CALL_FINISHED => CallEvent::Ended,
            _ => CallEvent::Active(Tracks {
                audio: state & CALL_SENDS_AUDIO != 0,
                video: state & CALL_SENDS_VIDEO != 0,
            }),
        };
        push(Callback::Av(friend, AvCallback::Event(event)));
    }
    on_loss(friend: u32, _: u32) {
        push(Callback::Av(friend, AvCallback::Loss));
    }
    on_audio(friend: u32, pcm: *const i16, count: usize, channels: u8, rate: u32) {
        let format = Format::Audio { channels, rate };
        let length = count * usize::from(channels);
        if format.allows(2 * length) {
            let samples = unsafe { slice::from_raw_parts(pcm, length) };
            let data = samples.iter().flat_map(|sample| sample.to_le_bytes()).collect();
            push(Callback::Av(friend, AvCallback::Frame(Frame { format, data })));
        }
    }
    on_video(friend: u32, width: u16, height: u16, y: Bytes, u: Bytes, v: Bytes, ys: i32, us: i32, vs: i32) {
        let frame = unsafe { picture(width & !1, height & !1, [(y, ys), (u, us), (v, vs)]) };
        frame.into_iter().for_each(|frame| push(Callback::Av(friend, AvCallback::Frame(frame))));
    }
}

/// Copies three planes, each with its stride, unless the picture is too large.
unsafe fn picture(width: u16, height: u16, planes: [(Bytes, i32); 3]) -> Option<Frame> {
    let format = Format::Video { width, height };
    let bytes = usize::from(width) * usize::from(height) * 3 / 2;
    let mut data = format.allows(bytes).then(|| Vec::with_capacity(bytes))?;
    for ((plane, stride), divisor) in planes.into_iter().zip([1, 2, 2]) {
        let stride = usize::try_from(stride).ok()?;
        let length = usize::from(width / divisor);
        if plane.is_null() || stride < length {
            return None;
        }
        for row in 0..usize::from(height / divisor) {
            data.extend_from_slice(unsafe {
                slice::from_raw_parts(plane.add(row * stride), length)
            });
        }
    }
    Some(Frame { format, data })
}
