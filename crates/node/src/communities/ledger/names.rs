//! Learns the names of members whose profiles this device lacks.

use ourspace_e2ee::community::Entry;
use ourspace_protocol::feed::state::FeedState as _;

use super::{Ledger, Result};

impl Ledger<'_, '_> {
    /// Stores the name and the image of a member who has joined, and may never post.
    pub(super) fn note_author(&self, entry: &Entry) -> Result<()> {
        let Some(reader) = &self.reader else {
            return Ok(());
        };
        match reader.keyring().open(entry.clone()) {
            Ok(Some(opened)) => reader.note_author(self.writer, &opened.entry, self.now),
            _ => Ok(()),
        }
    }

    /// Gives each successor the name of its old account. Any name that it tells is newer.
    pub(super) fn name_successors(&self) -> Result<()> {
        let Some(state) = self.state.as_ref().filter(|_| self.reader.is_some()) else {
            return Ok(());
        };
        for &old in &state.retired {
            let profile = self.writer.feed(old)?.profile().ok();
            let name = profile
                .map(|profile| profile.display_name.value)
                .filter(|name| !name.is_empty());
            if let Some((new, name)) = state
                .successor(old)
                .zip(name.or(self.writer.told_name(old)?))
            {
                self.writer.tell_name(new, &name, 0)?;
            }
        }
        Ok(())
    }
}
