//! Notifications and conversations.

use ourspace_node::{
    api::{Entity, IdRange, settings::DISMISSED},
    messages::{ChatStatus, ContactView, MessageView},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
    time::parse_rfc3339,
};

use super::View;
use crate::{
    entities::{Conversation, Notification},
    error::Result,
    paging::{Page, select},
};

enum About {
    Sender,
    Post(Account, ItemId),
    Message(Box<MessageView>),
}

impl View<'_> {
    /// A page of the `window` newest notifications. The last message of a conversation is a mention.
    pub(crate) fn notifications(
        &self,
        window: usize,
        range: IdRange,
        wanted: impl Fn(&str, Account) -> bool,
    ) -> Result<Page<Notification>> {
        let mut all = Vec::new();
        for one in self.snapshot.notifications(None, window)? {
            let (kind, about) = match (one.view.reason, one.item, one.view.about) {
                ("reply" | "mention" | "quote" | "thread", Some(item), _) => {
                    ("mention", About::Post(item.account, item.id))
                }
                ("like", _, Some(Target::Item(account, id))) => {
                    ("favourite", About::Post(account, id))
                }
                ("repost", _, Some(Target::Item(account, id))) => {
                    ("reblog", About::Post(account, id))
                }
                ("follow", ..) => ("follow", About::Sender),
                ("friend_request", ..) => ("follow_request", About::Sender),
                _ => continue,
            };
            let id = self.number(
                Entity::Notification(one.view.cursor),
                parse_rfc3339(&one.view.date).unwrap_or(0),
                one.view.unread,
            )?;
            all.push((id, (kind, one.view.account, one.view.date, about)));
        }
        for (id, (account, contact)) in self.contacts()? {
            let last = contact
                .last
                .filter(|last| !last.extras.outgoing && !contact.details.muted);
            all.extend(last.map(|last| {
                (
                    id,
                    (
                        "mention",
                        account,
                        last.date.clone(),
                        About::Message(last.into()),
                    ),
                )
            }));
        }
        let (cleared, dismissed) = self.snapshot.setting(&DISMISSED)?;
        all.retain(|(id, (kind, account, ..))| {
            *id > cleared && !dismissed.contains(id) && wanted(kind, *account)
        });
        select(all, range, |id, (kind, account, date, about)| {
            let sender = self.account(account)?;
            let status = match about {
                About::Sender => None,
                About::Post(author, id) => match self.stored(author, id)? {
                    None => return Ok(None),
                    post => post,
                },
                About::Message(message) => Some(self.message(account, &message)?),
            };
            Ok(Some(Notification {
                id: id.to_string(),
                kind,
                created_at: date,
                account: sender,
                status,
            }))
        })
    }

    /// The direct conversations that the token may see, by the ID of their last message.
    fn contacts(&self) -> Result<Page<(Account, ContactView)>> {
        let mut all = Vec::new();
        if self.call.token()?.messages {
            for contact in self.snapshot.contacts(&ChatStatus::default())? {
                if let (Some(account), Some(last)) = (contact.account, &contact.last) {
                    all.push((
                        self.message_number(account, last, contact.unread > 0)?,
                        (account, contact),
                    ));
                }
            }
        }
        Ok(all)
    }

    pub(crate) fn conversations(&self, range: IdRange) -> Result<Page<Conversation>> {
        select(self.contacts()?, range, |_, (account, contact)| {
            self.conversation(account, &contact).map(Some)
        })
    }

    pub(crate) fn conversation(
        &self,
        account: Account,
        contact: &ContactView,
    ) -> Result<Conversation> {
        let last = contact.last.as_ref();
        Ok(Conversation {
            id: self.id(Entity::Account(account))?,
            unread: contact.unread > 0,
            accounts: [self.account(account)?],
            last_status: last.map(|last| self.message(account, last)).transpose()?,
        })
    }
}
