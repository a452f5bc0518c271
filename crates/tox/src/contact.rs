//! The connection to one contact: its send queue, and the fragmentation of packets (spec 12.4).

use std::collections::{BTreeMap, VecDeque};

use ourspace_protocol::{seams::ToxEvent, tox::ToxKey};
use unicode_segmentation::UnicodeSegmentation as _;

use crate::{
    ffi::{FriendEvent, Instance},
    transfers::Transfers,
};

/// The custom lossless packet ID of OurSpace.
const PACKET_ID: u8 = 171;
/// The payload of a fragment, after the ID and the flag that marks the last one.
const FRAGMENT_BYTES: usize = 1_371;
const MAX_PACKET: usize = 64 * 1024;
const MAX_TEXT: usize = 1_372;
/// The most queued parts. Only acknowledgements for a contact that does not read can reach it.
const MAX_QUEUE: usize = 4_096;

enum Part {
    /// With the message's number, if this is its last part.
    Text(String, Option<i64>),
    Fragment(Vec<u8>),
}

pub(crate) struct Contact {
    pub(crate) number: u32,
    /// Whether a friend request was sent in this run.
    pub(crate) requested: bool,
    connection: Option<Connection>,
}

#[derive(Default)]
struct Connection {
    queue: VecDeque<Part>,
    receipts: BTreeMap<u32, i64>,
    /// The fragments so far, cut off after the limit.
    incoming: Vec<u8>,
    transfers: Transfers,
}

impl Contact {
    pub(crate) fn new(number: u32, requested: bool) -> Self {
        let connection = None;
        Self {
            number,
            requested,
            connection,
        }
    }

    pub(crate) fn is_online(&self) -> bool {
        self.connection.is_some()
    }

    pub(crate) fn transfers(&mut self) -> Option<&mut Transfers> {
        Some(&mut self.connection.as_mut()?.transfers)
    }

    fn queue(&mut self) -> Option<&mut VecDeque<Part>> {
        Some(&mut self.connection.as_mut()?.queue).filter(|queue| queue.len() < MAX_QUEUE)
    }

    pub(crate) fn send_text(&mut self, number: i64, mut text: &str) {
        let Some(queue) = self.queue() else { return };
        while !text.is_empty() {
            let (part, rest) = text.split_at(part_length(text));
            queue.push_back(Part::Text(
                part.to_owned(),
                rest.is_empty().then_some(number),
            ));
            text = rest;
        }
    }

    pub(crate) fn send_packet(&mut self, packet: &str) {
        let Some(queue) = self.queue() else { return };
        let mut parts = packet.as_bytes().chunks(FRAGMENT_BYTES).peekable();
        while let Some(part) = parts.next() {
            let header = [PACKET_ID, u8::from(parts.peek().is_none())];
            queue.push_back(Part::Fragment([&header, part].concat()));
        }
    }

    /// Hands the library as much of the queue as it takes.
    pub(crate) fn flush(&mut self, tox: &Instance<'_>) {
        let Some(connection) = &mut self.connection else {
            return;
        };
        while let Some(part) = connection.queue.front() {
            match part {
                Part::Fragment(bytes) if tox.send_packet(self.number, bytes) => {}
                Part::Fragment(_) => return,
                Part::Text(text, number) => match tox.send_text(self.number, text.as_bytes()) {
                    Some(id) => connection
                        .receipts
                        .extend(number.map(|number| (id, number))),
                    None => return,
                },
            }
            connection.queue.pop_front();
        }
    }

    /// The report for a callback, if it needs one.
    pub(crate) fn handle(&mut self, key: ToxKey, event: FriendEvent) -> Option<ToxEvent> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        Some(match event {
            // A change between UDP and TCP.
            FriendEvent::Connection(online) if online == self.is_online() => return None,
            FriendEvent::Connection(online) => {
                self.connection = online.then(Connection::default);
                ToxEvent::Presence(key, online)
            }
            FriendEvent::Typing(typing) => ToxEvent::Typing(key, typing),
            FriendEvent::Name(name) => ToxEvent::Name(key, text(&name)),
            FriendEvent::Text(message) => ToxEvent::Text(key, text(&message)),
            FriendEvent::Receipt(id) => {
                ToxEvent::Receipt(key, self.connection.as_mut()?.receipts.remove(&id)?)
            }
            FriendEvent::Packet(fragment) => {
                ToxEvent::Packet(key, self.connection.as_mut()?.assemble(&fragment)?)
            }
        })
    }
}

impl Connection {
    /// The packet that a fragment completes, unless it is too long or not UTF-8.
    fn assemble(&mut self, fragment: &[u8]) -> Option<String> {
        let [PACKET_ID, is_last, bytes @ ..] = fragment else {
            return None;
        };
        if self.incoming.len() <= MAX_PACKET {
            self.incoming.extend(bytes);
        }
        let packet = (*is_last == 1).then(|| std::mem::take(&mut self.incoming))?;
        String::from_utf8(packet)
            .ok()
            .filter(|packet| packet.len() <= MAX_PACKET)
    }
}

/// The length of a text's first Tox message. It ends after a late line break, else after a space,
/// else between two graphemes.
fn part_length(text: &str) -> usize {
    if text.len() <= MAX_TEXT {
        return text.len();
    }
    let start = &text[..text.floor_char_boundary(MAX_TEXT)];
    let line = start.rfind('\n').filter(|at| *at > MAX_TEXT / 2);
    let space = line
        .or_else(|| start.rfind([' ', '\n', '\t']))
        .map(|at| at + 1);
    let grapheme = || {
        start
            .grapheme_indices(true)
            .skip(1)
            .last()
            .map(|(at, _)| at)
    };
    space.or_else(grapheme).unwrap_or(start.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queued(send: impl FnOnce(&mut Contact)) -> VecDeque<Part> {
        let mut contact = Contact::new(0, false);
        contact.connection = Some(Connection::default());
        send(&mut contact);
        contact.connection.unwrap().queue
    }

    #[test]
    fn an_oversized_packet_is_dropped_and_the_next_one_arrives() {
        let packets = ["x".repeat(3 * MAX_PACKET), "ü".repeat(MAX_PACKET / 2)];
        let mut receiver = Connection::default();
        let mut received = Vec::new();
        for part in queued(|contact| {
            packets
                .iter()
                .for_each(|packet| contact.send_packet(packet))
        }) {
            if let Part::Fragment(bytes) = part {
                received.extend(receiver.assemble(&bytes));
                assert!(receiver.incoming.len() <= MAX_PACKET + FRAGMENT_BYTES);
            }
        }
        assert!(received == packets[1..]);
        assert_eq!(receiver.assemble(&[PACKET_ID, 1, 0xff]), None);
    }

    #[test]
    fn a_long_text_is_not_cut_inside_a_link_or_an_emoji() {
        let words = "word ".repeat(273);
        assert_eq!(
            part_length(&format!("{words}https://example.org/page")),
            words.len()
        );
        assert_eq!(part_length(&format!("{}\n{words}", &words[..1_000])), 1_001);
        let family = "👩\u{200d}👩\u{200d}👧";
        assert_eq!(part_length(&family.repeat(100)), 76 * family.len());
    }
}
