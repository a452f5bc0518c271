//! Whom a push message is about.
use ourspace_protocol::tox::Peer;

use super::{Node, Snapshot};
use crate::{
    hosting::alert_subject::{Subject, tag},
    messages::{ChatStatus, MessageError},
    reading::read::ReadError,
};

impl Snapshot<'_> {
    /// The tag by which push messages name a person or a group. A plain Tox contact has none.
    pub fn alert_tag(&self, peer: Peer) -> Result<Option<String>, ReadError> {
        let private = self.reader.private()?;
        Ok(match private.resolve(peer)? {
            Peer::Account(account) => Some(tag(&account.0)),
            Peer::Group(id) => Some(tag(&id)),
            Peer::Tox(_) => None,
        })
    }
}

impl Node {
    /// The subject of an alert that this device sends itself.
    pub(crate) fn newest_unread(&self) -> Result<Subject, MessageError> {
        let snapshot = self.snapshot()?;
        let mut all = Vec::new();
        for contact in snapshot.conversations(&ChatStatus::default())? {
            if let Some(last) = contact.last.filter(|_| contact.unread > 0)
                && !snapshot.is_silent(contact.id)?
            {
                let group = snapshot
                    .alert_tag(contact.id)?
                    .filter(|_| contact.account.is_none());
                let sender = last.from.account();
                all.push((last.date, Subject::Message { sender, group }));
            }
        }
        let notifications = snapshot
            .notifications(None, 1)?
            .into_iter()
            .map(|one| one.view);
        all.extend(
            notifications
                .filter(|one| one.unread)
                .map(|one| (one.date, Subject::Notification(one.account))),
        );
        let newest = all
            .into_iter()
            .max_by(|(one, _), (other, _)| one.cmp(other));
        Ok(newest.map(|(_, subject)| subject).unwrap_or_default())
    }
}
