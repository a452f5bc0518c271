//! The parts that both formats share: text decoding, and the bounded list of contacts.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8};
use ourspace_text::charset;

use crate::people::contacts::{error::FileError, identifier::Region};

/// The most contacts in an address book.
pub const MAX_CONTACTS: usize = 20_000;
/// The most identifiers in an address book.
pub(crate) const MAX_IDENTIFIERS: usize = 60_000;

/// A contact as the file has it.
#[derive(Default)]
pub(super) struct Card {
    pub(super) name: String,
    /// Email addresses and phone numbers, each with its line.
    pub(super) values: Vec<(u64, String)>,
}

/// The contacts that have a value.
#[derive(Default)]
pub(super) struct Cards {
    pub(super) all: Vec<Card>,
    values: usize,
}

impl Cards {
    pub(super) fn push(&mut self, card: Card) -> Result<(), FileError> {
        self.values += card.values.len();
        if !card.values.is_empty() {
            self.all.push(card);
        }
        let fits = self.all.len() <= MAX_CONTACTS && self.values <= MAX_IDENTIFIERS;
        fits.then_some(()).ok_or(FileError::TooMany)
    }
}

/// Converts UTF-16 to UTF-8, removes a byte order mark, and rejects binary files.
pub(super) fn ascii_compatible(bytes: &[u8]) -> Result<Cow<'_, [u8]>, FileError> {
    let text = match bytes {
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => return Err(FileError::Archive),
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => {
            return Err(FileError::Encoding("UTF-32".to_owned()));
        }
        _ if let Some(encoding) = charset::marked(bytes).filter(|one| *one != UTF_8) => {
            Cow::Owned(encoding.decode(bytes).0.into_owned().into_bytes())
        }
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => Cow::Borrowed(rest),
    };
    let start = &text[..text.len().min(1_024)];
    let controls = start.iter().filter(|byte| **byte < 9).count();
    match controls * 100 > start.len() {
        true => Err(FileError::NotAnAddressBook),
        false => Ok(text),
    }
}

/// Decodes parts of a file: as UTF-8 where they are valid, or else in a legacy encoding.
pub(super) struct Decoder<'f> {
    file: &'f [u8],
    region: Option<Region>,
    guess: Option<&'static Encoding>,
}

impl<'f> Decoder<'f> {
    pub(super) fn new(file: &'f [u8], region: Option<Region>) -> Self {
        Self {
            file,
            region,
            guess: None,
        }
    }

    /// The legacy encoding, if one had to be guessed.
    pub(super) fn guessed(&self) -> Option<&'static str> {
        self.guess.map(Encoding::name)
    }

    pub(super) fn decode<'b>(
        &mut self,
        bytes: &'b [u8],
        declared: Option<&'static Encoding>,
    ) -> Cow<'b, str> {
        if let Ok(text) = str::from_utf8(bytes) {
            return Cow::Borrowed(text);
        }
        let encoding = match declared.or(self.guess) {
            Some(encoding) => encoding,
            None => {
                let domain = self
                    .region
                    .map(|region| region.to_string().to_ascii_lowercase());
                *self
                    .guess
                    .insert(charset::detect(self.file, None, domain.as_deref()))
            }
        };
        encoding.decode_without_bom_handling(bytes).0
    }
}
