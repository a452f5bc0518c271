//! What a payer tells the recipient of a payment that is not a tip (spec 9.2).

use ourspace_protocol::{
    feed::{
        clean,
        model::{Item, ItemId, Kind},
    },
    limits,
    payment::Tip,
};

const FIELD: &str = "tip";

/// A transaction, and the payer's note.
pub(crate) struct Claim {
    pub(crate) tip: Tip,
    pub(crate) note: String,
}

ourspace_store::redacted_debug!(Claim);

impl Claim {
    /// A line in the format of a tip's field, then the note.
    pub(crate) fn text(&self) -> String {
        format!(
            "{}\n{}",
            self.tip.to_more().remove(FIELD).unwrap_or_default(),
            self.note
        )
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (field, note) = text.split_once('\n').unwrap_or((text, ""));
        let like = Item {
            kind: Kind::Like,
            more: [(FIELD.to_owned(), field.to_owned())].into(),
            ..Item::new(ItemId([0; 10]), 0, "")
        };
        Some(Self {
            tip: Tip::of(&like)?,
            note: clean::line(note, limits::LINE_BYTES).unwrap_or_default(),
        })
    }
}
