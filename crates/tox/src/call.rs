//! The current call. Audio is sent at once; of the video, only the newest picture is, after it.

use std::time::Instant;

use ourspace_protocol::{
    call::{Frame, Quality, Tracks},
    seams::{CallCommand, CallEvent, ToxEvent},
    tox::ToxKey,
};

use crate::{
    ffi::{AvCallback, BitRates, Instance},
    quality::Governor,
};

const AUDIO_KBITS: u32 = 48;

#[derive(Default)]
pub(crate) struct Calls {
    current: Option<Call>,
}

struct Call {
    key: ToxKey,
    friend: u32,
    tracks: Tracks,
    governor: Governor,
    picture: Option<Frame>,
}

fn bit_rates(tracks: Tracks, quality: Quality) -> BitRates {
    BitRates {
        audio: u32::from(tracks.audio) * AUDIO_KBITS,
        // 1,000 kbit/s at the best quality.
        video: u32::from(tracks.video) * u32::from(quality.size).pow(2) / 410,
    }
}

impl Calls {
    pub(crate) fn is_active(&self) -> bool {
        self.current.is_some()
    }

    /// False if the call could not start.
    pub(crate) fn obey(
        &mut self,
        tox: &Instance<'_>,
        key: ToxKey,
        friend: u32,
        command: CallCommand,
    ) -> bool {
        match command {
            CallCommand::Invite(tracks) => {
                return tox.invite(friend, bit_rates(tracks, Quality::BEST));
            }
            CallCommand::Answer(tracks)
                if !tox.answer(friend, bit_rates(tracks, Quality::BEST)) =>
            {
                return false;
            }
            CallCommand::Answer(tracks) | CallCommand::Update(tracks) => {
                self.current.take_if(|call| call.key != key);
                let call = self.current.get_or_insert_with(|| Call {
                    key,
                    friend,
                    tracks,
                    governor: Governor::new(Instant::now()),
                    picture: None,
                });
                call.tracks = tracks;
                tox.set_bit_rates(friend, bit_rates(tracks, call.governor.quality()));
            }
            CallCommand::HangUp => {
                tox.hang_up(friend);
                self.forget(key);
            }
        }
        true
    }

    pub(crate) fn forget(&mut self, key: ToxKey) {
        self.current.take_if(|call| call.key == key);
    }

    pub(crate) fn handle(&mut self, key: ToxKey, callback: AvCallback) -> Option<ToxEvent> {
        let call = self.current.as_mut().filter(|call| call.key == key);
        match callback {
            AvCallback::Frame(frame) => call.map(|_| ToxEvent::Media(frame)),
            AvCallback::Loss => {
                call?.governor.lost_packets();
                None
            }
            AvCallback::Event(event) => {
                if matches!(event, CallEvent::Ended | CallEvent::Failed) {
                    self.forget(key);
                }
                Some(ToxEvent::Call(key, event))
            }
        }
    }

    pub(crate) fn send(&mut self, tox: &Instance<'_>, frame: Frame) {
        let Some(call) = &mut self.current else {
            return;
        };
        if !frame.is_video() {
            tox.send_frame(call.friend, &frame);
        } else if call.picture.replace(frame).is_some() {
            call.governor.dropped();
        }
    }

    /// Encodes the waiting picture, and reports a change of quality.
    pub(crate) fn flush(&mut self, tox: &Instance<'_>) -> Option<ToxEvent> {
        let call = self.current.as_mut()?;
        let picture = call.picture.take()?;
        let start = Instant::now();
        tox.send_frame(call.friend, &picture);
        let quality = call.governor.encoded(start, Instant::now())?;
        tox.set_bit_rates(call.friend, bit_rates(call.tracks, quality));
        Some(ToxEvent::Call(call.key, CallEvent::Quality(quality)))
    }
}
