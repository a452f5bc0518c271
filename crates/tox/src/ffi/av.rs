//! The library's calls. Its codecs run on the caller's thread, because sending from a second one
//! deadlocks when the other side hangs up.

use std::{ffi::c_int, ptr::null_mut};

use ourspace_protocol::call::{Format, Frame};

use super::Instance;

const CALL_CANCEL: c_int = 2;
/// Older versions take the video bit rate in Mbit/s, although they document kbit/s.
const KILOBITS_SINCE: [u32; 3] = [0, 2, 20];

/// In kbit/s. Zero turns a track off.
#[derive(Clone, Copy)]
pub(crate) struct BitRates {
    pub(crate) audio: u32,
    pub(crate) video: u32,
}

// SAFETY (all methods): as for the other methods of `Instance`.
impl Instance<'_> {
    fn video_rate(&self, rates: BitRates) -> u32 {
        match self.api.version() < KILOBITS_SINCE {
            true => rates.video.div_ceil(1_000),
            false => rates.video,
        }
    }

    pub(crate) fn invite(&self, friend: u32, rates: BitRates) -> bool {
        unsafe {
            (self.api.toxav_call)(
                self.av.as_ptr(),
                friend,
                rates.audio,
                self.video_rate(rates),
                null_mut(),
            )
        }
    }

    pub(crate) fn answer(&self, friend: u32, rates: BitRates) -> bool {
        unsafe {
            (self.api.toxav_answer)(
                self.av.as_ptr(),
                friend,
                rates.audio,
                self.video_rate(rates),
                null_mut(),
            )
        }
    }

    pub(crate) fn set_bit_rates(&self, friend: u32, rates: BitRates) {
        let av = self.av.as_ptr();
        unsafe {
            (self.api.toxav_audio_set_bit_rate)(av, friend, rates.audio, null_mut());
            (self.api.toxav_video_set_bit_rate)(av, friend, self.video_rate(rates), null_mut());
        }
    }

    pub(crate) fn hang_up(&self, friend: u32) {
        unsafe { (self.api.toxav_call_control)(self.av.as_ptr(), friend, CALL_CANCEL, null_mut()) };
    }

    /// Encodes and sends a frame, if its length matches its format.
    pub(crate) fn send_frame(&self, friend: u32, Frame { format, data }: &Frame) {
        let av = self.av.as_ptr();
        match *format {
            _ if !format.allows(data.len()) => {}
            Format::Audio { channels, rate } => {
                let pcm: Vec<i16> = data
                    .as_chunks()
                    .0
                    .iter()
                    .map(|bytes| i16::from_le_bytes(*bytes))
                    .collect();
                let count = pcm.len() / usize::from(channels);
                unsafe {
                    (self.api.toxav_audio_send_frame)(
                        av,
                        friend,
                        pcm.as_ptr(),
                        count,
                        channels,
                        rate,
                        null_mut(),
                    )
                };
            }
            Format::Video { width, height } => {
                let (y, chroma) = data.split_at(data.len() / 3 * 2);
                let (u, v) = chroma.split_at(chroma.len() / 2);
                unsafe {
                    (self.api.toxav_video_send_frame)(
                        av,
                        friend,
                        width,
                        height,
                        y.as_ptr(),
                        u.as_ptr(),
                        v.as_ptr(),
                        null_mut(),
                    )
                };
            }
        }
    }
}
