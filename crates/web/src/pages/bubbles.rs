//! Messages as a conversation shows them: albums, links, mentions and authors.

use ourspace_node::{
    api::ConversationEvent,
    messages::{ChatView, Download, MessageView},
};
use ourspace_protocol::{account::Account, feed::model::Target, time::rfc3339, web_links};

use super::error::PageError;
use crate::{
    files::media_path,
    site,
    view::{Person, View},
};

/// The number of colors that `chat.css` has for names.
const COLORS: u8 = 6;

/// One message, or an album.
pub(super) struct Bubble {
    /// The last message, which replies and reactions refer to.
    pub(super) message: MessageView,
    /// The album's earlier files.
    pub(super) earlier: Vec<MessageView>,
    /// In a group, on the first of an author's consecutive bubbles: the author and their color.
    pub(super) author: Option<(Person, u8)>,
    pub(super) quoted: String,
    /// Each reaction's emoji, its count, its authors' names, and whether it is the user's.
    pub(super) reactions: Vec<(&'static str, usize, String, bool)>,
}

impl Bubble {
    pub(super) fn files(&self) -> Vec<&MessageView> {
        self.earlier
            .iter()
            .chain([&self.message])
            .filter(|one| one.file.is_some())
            .collect()
    }

    pub(super) fn is_downloaded(&self) -> bool {
        self.files()
            .iter()
            .filter_map(|one| one.file)
            .all(|file| file.state == Download::Complete)
    }

    pub(super) fn has_waiting_reaction(&self) -> bool {
        let messages = self.earlier.iter().chain([&self.message]);
        messages
            .flat_map(|one| &one.extras.reactions)
            .any(|one| one.waiting)
    }

    pub(super) fn first(&self) -> &MessageView {
        self.earlier.first().unwrap_or(&self.message)
    }
}

pub(super) enum Piece {
    Text,
    Link(String),
    /// An `ourspace:` link to a post, with the path of its page.
    Post(String),
    /// A mention. It is not a link, because several members may have the same name.
    Mention,
}

/// Splits a text at its links and mentions.
pub(super) fn pieces(text: &str, group: Option<&ChatView>) -> Vec<(String, Piece)> {
    let mut marked = Vec::from_iter(
        web_links::find(text)
            .iter()
            .map(|link| (link.range.clone(), Piece::Link(link.url()))),
    );
    marked.extend(
        group
            .iter()
            .flat_map(|group| group.mentions(text))
            .map(|(range, _)| (range, Piece::Mention)),
    );
    for (start, _) in text.match_indices("ourspace:0x") {
        let word = text[start..].split_whitespace().next().unwrap_or_default();
        if let Ok(Target::Item(account, id)) = word.parse() {
            marked.push((
                start..start + word.len(),
                Piece::Post(format!("/at/{account}/{id}")),
            ));
        }
    }
    marked.sort_by_key(|(range, _)| range.start);
    let mut all = Vec::new();
    let mut done = 0;
    for (range, piece) in marked {
        if let Some(before) = text.get(done..range.start) {
            done = range.end;
            all.extend([
                (before.to_owned(), Piece::Text),
                (text[range].to_owned(), piece),
            ]);
        }
    }
    all.push((text[done..].to_owned(), Piece::Text));
    all
}

/// Whether a message has a downloaded `image`, `audio` or `video` that browsers show.
pub(super) fn is_media(message: &MessageView, kind: &str) -> bool {
    message
        .file
        .is_some_and(|file| file.state == Download::Complete)
        && !message.extras.voice
        && site::kind(&media_path(&message.text))
            .mime
            .starts_with(kind)
}

pub(super) fn names(
    view: &View<'_>,
    accounts: impl IntoIterator<Item = Account>,
) -> Result<String, PageError> {
    let all = accounts
        .into_iter()
        .map(|account| view.person(account).map(|one| one.name));
    Ok(all.collect::<Result<Vec<_>, _>>()?.join(", "))
}

fn continues(file: &MessageView, next: &MessageView) -> bool {
    let album = file.extras.display.album;
    file.file.is_some()
        && file.from == next.from
        && album.is_some()
        && album == next.extras.display.album
}

pub(super) fn bubbles(
    view: &View<'_>,
    messages: &[MessageView],
    is_group: bool,
    events: &[ConversationEvent],
) -> Result<Vec<Bubble>, PageError> {
    let breaks = Vec::from_iter(events.iter().map(|event| rfc3339(event.date)));
    let mut all: Vec<Bubble> = Vec::new();
    for (message, earlier) in messages.chunk_by(continues).filter_map(<[_]>::split_last) {
        let starts_run = is_group
            && !message.extras.outgoing
            && all.last().is_none_or(|last| {
                let is_between = |date: &String| last.message.date < *date && *date <= message.date;
                last.message.from != message.from || breaks.iter().any(is_between)
            });
        let author = match message.from.account().filter(|_| starts_run) {
            Some(account) => Some((view.person(account)?, account.0[19] % COLORS)),
            None => None,
        };
        let mut reactions = Vec::new();
        for one in earlier
            .iter()
            .chain([message])
            .flat_map(|one| &one.extras.reactions)
        {
            reactions.push((
                one.emoji,
                one.from.len(),
                names(view, one.from.clone())?,
                one.from.contains(&view.own),
            ));
        }
        let quoted = names(
            view,
            message
                .extras
                .reply_to
                .as_ref()
                .and_then(|quote| quote.from?.account()),
        )?;
        all.push(Bubble {
            message: message.clone(),
            earlier: earlier.to_vec(),
            author,
            quoted,
            reactions,
        });
    }
    Ok(all)
}
