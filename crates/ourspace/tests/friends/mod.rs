//! Friends, and finding them in an address book.

mod contacts_local_slow;
mod default_audience;
mod peers_contacts;
mod peers_friends;
pub(crate) mod sources;
mod strangers;
