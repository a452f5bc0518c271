//! Contact discovery: the address book, being findable, and matches.

use ourspace_protocol::time::Millis;
use ourspace_store::Writer;

use crate::{
    handle::{AddressBook, daemon::Wake, snapshot::Snapshot},
    identity::Identity,
    people::contacts::{
        AddressBookFile, ContactError, ContactMatch, ContactStatus, ContactView, Identifier,
        ImportReport, Region, book, view,
    },
    reading::read::ReadError,
};

impl AddressBook<'_> {
    /// Parses an email address or phone number. Without a `region`, that of the user's own number
    /// applies.
    ///
    /// # Errors
    /// [`ContactError::Identifier`].
    pub fn identifier(
        self,
        text: &str,
        region: Option<Region>,
    ) -> Result<Identifier, ContactError> {
        Ok(Identifier::parse(text, self.region(region)?)?)
    }

    /// Makes the user findable by an identifier: by mutual contacts, or by `anyone` who knows it.
    pub fn be_findable(self, identifier: &Identifier, anyone: bool) -> Result<(), ContactError> {
        Identity::load(self.0.home())?;
        self.change(|writer, now| book::add_own(writer, now, identifier, anyone))
    }

    /// Stops being findable by an identifier. The daemon overwrites its published entries.
    ///
    /// # Errors
    /// [`ContactError::NotOwn`].
    pub fn withdraw(self, identifier: &Identifier) -> Result<(), ContactError> {
        self.change(|writer, now| book::withdraw(writer, now, identifier))?;
        self.erase()
    }

    /// Adds the contacts of a vCard or CSV file to the address book.
    ///
    /// # Errors
    /// [`ContactError::File`].
    pub fn import(self, file: &[u8], region: Option<Region>) -> Result<ImportReport, ContactError> {
        if ourspace_import::follow_list::is_meant(file) {
            return Err(ContactError::Other("this is Mastodon's list of follows, not an address book; follow them with `ourspace import FILE`, or under Import and export".to_owned()));
        }
        let region = self.region(region)?;
        let file = AddressBookFile::parse(file, region)?;
        self.change(|writer, now| book::import(writer, now, file, region))
    }

    /// Deletes one identifier of the address book, or all of it, with the matches. The daemon
    /// overwrites the entries that were published for these contacts.
    ///
    /// # Errors
    /// [`ContactError::NotInBook`].
    pub fn delete(self, identifier: Option<&Identifier>) -> Result<(), ContactError> {
        self.change(|writer, now| book::remove(writer, now, identifier))?;
        self.erase()
    }

    /// Empties the database's log, which still has what was deleted.
    fn erase(self) -> Result<(), ContactError> {
        self.0.daemon().release_snapshots();
        let emptied = self
            .0
            .writable(|node| Ok::<_, ContactError>(node.home().store().empty_log()?))?;
        emptied.then_some(()).ok_or(ContactError::NotErased)
    }

    /// Starts the background search for all contacts, or starts it over.
    pub fn find_all(self) -> Result<(), ContactError> {
        self.change(book::search)
    }

    /// Searches for one identifier, which takes a few seconds. Nothing is stored or published.
    ///
    /// # Errors
    /// [`ContactError::NotRunning`], [`ContactError::Offline`].
    pub fn find(self, identifier: &Identifier) -> Result<Vec<ContactMatch>, ContactError> {
        let found = self.0.daemon().search_contact(identifier)?.into_iter();
        let found: Vec<_> = found
            .map(|sighting| (identifier.clone(), sighting))
            .collect();
        Ok(view::group(&self.0.home().store().read()?, &found)?)
    }

    /// The user's identifiers, the size of the address book, and the progress of the search.
    pub fn status(self) -> Result<ContactStatus, ReadError> {
        let state = self.0.daemon().contact_search_state();
        view::status(&self.0.home().store().read()?, state)
    }

    fn region(self, given: Option<Region>) -> Result<Option<Region>, ContactError> {
        match given {
            Some(region) => Ok(Some(region)),
            None => Ok(book::own_region(&self.0.home().store().read()?.private()?)?),
        }
    }

    fn change<T>(
        self,
        change: impl FnOnce(&Writer<'_>, Millis) -> Result<T, ContactError>,
    ) -> Result<T, ContactError> {
        let done = self.0.writable(|node| {
            node.home()
                .store()
                .write(|writer| change(writer, node.now()))
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(done)
    }
}

impl Snapshot<'_> {
    /// The address book, in the order of names, with at most `limit` identifiers.
    pub fn address_book(&self, limit: usize) -> Result<Vec<ContactView>, ReadError> {
        view::address_book(&self.reader, limit)
    }

    /// The accounts that claim to be contacts, in the order of the contacts' names.
    pub fn contact_matches(&self) -> Result<Vec<ContactMatch>, ReadError> {
        view::matches(&self.reader, self.now)
    }
}
