//! What a push message says about its event (spec 15.6). It has tags in place of names, which only the browser has.

use data_encoding::BASE64URL_NOPAD;
use ourspace_protocol::{account::Account, hash::sha256};
use serde::{Deserialize, Serialize};

use super::ALERT_TEXT;

/// Two tags and one letter are as long as [`ALERT_TEXT`], so all push messages have one size.
const TAG_BYTES: usize = 9;
const NO_TAG: &str = "............";

/// The tag of an account's address, or of a group's hint key.
pub(crate) fn tag(bytes: &[u8]) -> String {
    BASE64URL_NOPAD.encode(&sha256(&[b"ourspace/alert/1", bytes].concat())[..TAG_BYTES])
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum Subject {
    #[default]
    Unknown,
    Notification(Account),
    Call(Account),
    /// A message, with the tag of its group.
    Message {
        sender: Option<Account>,
        group: Option<String>,
    },
}

impl Subject {
    /// The plaintext of the push message.
    pub(crate) fn payload(&self) -> String {
        match self {
            Self::Unknown => ALERT_TEXT.to_owned(),
            Self::Notification(sender) => format!("n{}{NO_TAG}", tag(&sender.0)),
            Self::Call(caller) => format!("c{}{NO_TAG}", tag(&caller.0)),
            Self::Message { sender, group } => format!(
                "m{}{}",
                sender.map_or(NO_TAG.to_owned(), |sender| tag(&sender.0)),
                group.as_deref().unwrap_or(NO_TAG)
            ),
        }
    }
}
