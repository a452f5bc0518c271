//! Replies, voice notes, timers, and the events that change earlier messages (spec 16.2).

use std::{fmt, str::FromStr};

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::chat::{MAX_TEXT, MessageId};

/// The longest timer of a disappearing message, in seconds.
pub const MAX_TIMER: u32 = 28 * 24 * 3_600;
const MAX_EMOJI: usize = 64;

/// The optional parts of a message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<MessageId>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub voice: bool,
    /// The seconds after which it disappears, once it is read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timer: Option<u32>,
    /// A message with an event has no text and no file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<Event>,
    /// The same number on an author's consecutive files, and on the caption after them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub album: Option<u32>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub forwarded: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waveform: Option<Waveform>,
    /// The message stands for a call that was not answered.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub missed_call: bool,
}

/// The length and loudness of a voice note. Its sender measures them, so readers decode nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waveform {
    seconds: u16,
    #[serde(with = "crate::encoding::base64")]
    levels: [u8; 32],
}

impl FromStr for Waveform {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (seconds, levels) = text.split_once('-')?;
            Some(Self {
                seconds: seconds.parse().ok()?,
                levels: HEXLOWER.decode(levels.as_bytes()).ok()?.try_into().ok()?,
            })
        };
        parse().ok_or("a waveform is the seconds, a hyphen and 32 bytes in hexadecimal")
    }
}

impl fmt::Display for Waveform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.seconds, HEXLOWER.encode(&self.levels))
    }
}

/// A change to a message or to a conversation.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Event {
    /// An empty `emoji` removes the author's reaction.
    React {
        target: MessageId,
        emoji: String,
    },
    Edit {
        target: MessageId,
        text: String,
    },
    Delete {
        target: MessageId,
    },
    /// Sets the timer of a direct conversation; zero turns it off.
    Timer {
        seconds: u32,
    },
    /// One of a later version.
    #[serde(other)]
    Unknown,
}

impl fmt::Debug for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Event(..)")
    }
}

impl Details {
    /// The message that its event changes.
    pub fn target(&self) -> Option<MessageId> {
        match self.event.as_ref()? {
            Event::React { target, .. } | Event::Edit { target, .. } | Event::Delete { target } => {
                Some(*target)
            }
            Event::Timer { .. } | Event::Unknown => None,
        }
    }

    pub(crate) fn is_valid(&self) -> bool {
        self.timer
            .is_none_or(|timer| (1..=MAX_TIMER).contains(&timer))
            && match &self.event {
                Some(Event::React { emoji, .. }) => emoji.len() <= MAX_EMOJI,
                Some(Event::Edit { text, .. }) => (1..=MAX_TEXT).contains(&text.len()),
                Some(Event::Timer { seconds }) => *seconds <= MAX_TIMER,
                _ => true,
            }
    }
}
