//! What the timeline says about links and groups: requests that need the user, and their own that are undecided.

use ourspace_node::messages::ChatView;

use super::{error::PageError, invitation, request::PageRequest};
use crate::view::View;

/// A line that links to the page where it is dealt with.
pub(super) struct Notice {
    pub(super) subject: String,
    pub(super) text: String,
    pub(super) path: String,
}

pub(super) fn all(request: &PageRequest) -> Result<Vec<Notice>, PageError> {
    let node = request.node();
    let words = request.words;
    let mut all = Vec::new();
    for (link, view) in node.invitations().undecided()? {
        all.push(Notice {
            subject: view.group_name.unwrap_or(view.display_name),
            text: words.t(match view.refusal {
                Some(denial) => invitation::denial_key(denial),
                None => "invitation-approval",
            }),
            path: invitation::path(&link)?.unwrap_or_default(),
        });
    }
    for link in node.invitations().list(None)? {
        all.extend((!link.requests.is_empty()).then(|| {
            Notice {
                subject: link.group_name.unwrap_or_else(|| words.t("invite")),
                text: words.n("invite-requests", link.requests.len()),
                path: link
                    .group
                    .map_or("/invite".to_owned(), |id| format!("/invite?group={id}")),
            }
        }));
    }
    for one in node
        .snapshot()?
        .communities()?
        .into_iter()
        .filter(|one| one.held > 0)
    {
        all.push(Notice {
            text: words.n("community-held-count", one.held),
            path: format!("/communities/{}/held", one.id),
            subject: one.name,
        });
    }
    if let Ok(open @ 1..) = node.operator().and_then(|operator| operator.open_cases()) {
        all.push(Notice {
            subject: words.t("mirror"),
            text: words.n("operator-open", open),
            path: "/operator".to_owned(),
        });
    }
    Ok(all)
}

/// The groups with members whom the user could follow, each with their number.
pub(super) fn unfollowed(view: &View<'_>) -> Result<Vec<(ChatView, usize)>, PageError> {
    let mut all = Vec::new();
    for chat in view.snapshot.chats()? {
        let count = view.snapshot.unfollowed_members(&chat)?.len();
        all.extend((count > 0).then_some((chat, count)));
    }
    Ok(all)
}
