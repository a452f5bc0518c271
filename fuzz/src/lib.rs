//! Fuzz targets: one function for each parser of untrusted input.
//!
//! A target accepts arbitrary bytes and panics if an invariant is violated (parsed values re-encode
//! to the same bytes; accepted values pass validation). The parser itself must not panic, hang or
//! allocate based on an untrusted length. This crate's tests replay each target's corpus, intact
//! and with thousands of mutations; `cargo xtask fuzz` runs coverage-guided fuzzing.

pub mod chats;
pub mod clients;
pub mod community;
pub mod contacts;
pub mod dag;
pub mod encryption;
pub mod feed;
pub mod gittorrent;
pub mod hosting;
pub mod import;
pub mod media;
pub mod mirror;
pub mod network;
pub mod payments;
pub mod recovery;
pub mod signed;
pub mod social;
pub mod typed;
pub mod web;

/// A named fuzz target.
#[derive(Debug, Clone, Copy)]
pub struct Target {
    /// Its name, and that of its corpus folder.
    pub name: &'static str,
    /// Runs the target on one input.
    pub run: fn(&[u8]),
}

/// Every target.
pub const TARGETS: &[Target] = &[
    Target {
        name: "record",
        run: signed::record,
    },
    Target {
        name: "grant",
        run: signed::grant,
    },
    Target {
        name: "succession",
        run: signed::succession,
    },
    Target {
        name: "delta",
        run: signed::delta,
    },
    Target {
        name: "page",
        run: feed::page,
    },
    Target {
        name: "profile",
        run: feed::profile,
    },
    Target {
        name: "follows",
        run: feed::follows,
    },
    Target {
        name: "lists",
        run: feed::lists,
    },
    Target {
        name: "item",
        run: feed::item,
    },
    Target {
        name: "cid",
        run: dag::cid,
    },
    Target {
        name: "node",
        run: dag::node,
    },
    Target {
        name: "tree",
        run: dag::tree,
    },
    Target {
        name: "branch",
        run: mirror::branch,
    },
    Target {
        name: "picture",
        run: media::picture,
    },
    Target {
        name: "stream",
        run: media::stream,
    },
    Target {
        name: "bitswap",
        run: network::bitswap,
    },
    Target {
        name: "messages",
        run: network::messages,
    },
    Target {
        name: "frames",
        run: network::frames,
    },
    Target {
        name: "message",
        run: network::message,
    },
    Target {
        name: "row",
        run: network::row,
    },
    Target {
        name: "link",
        run: network::link,
    },
    Target {
        name: "dnsaddr",
        run: network::dnsaddr,
    },
    Target {
        name: "onion",
        run: network::onion,
    },
    Target {
        name: "doh",
        run: network::doh,
    },
    Target {
        name: "kademlia",
        run: network::kademlia,
    },
    Target {
        name: "range",
        run: network::range,
    },
    Target {
        name: "social",
        run: social::response,
    },
    Target {
        name: "archive",
        run: import::archive,
    },
    Target {
        name: "article",
        run: import::article,
    },
    Target {
        name: "address-book",
        run: contacts::address_book,
    },
    Target {
        name: "contact-entry",
        run: contacts::entry,
    },
    Target {
        name: "starter-pack",
        run: contacts::starter_pack,
    },
    Target {
        name: "git-manifest",
        run: gittorrent::manifest,
    },
    Target {
        name: "git-entries",
        run: gittorrent::entries,
    },
    Target {
        name: "git-object",
        run: gittorrent::object,
    },
    Target {
        name: "git-request",
        run: gittorrent::request,
    },
    Target {
        name: "import",
        run: import::import,
    },
    Target {
        name: "answer",
        run: web::answer,
    },
    Target {
        name: "chapters",
        run: web::chapters,
    },
    Target {
        name: "webpage",
        run: web::page,
    },
    Target {
        name: "card",
        run: web::card,
    },
    Target {
        name: "short-text",
        run: import::short_text,
    },
    Target {
        name: "amount",
        run: payments::amount,
    },
    Target {
        name: "request",
        run: payments::request,
    },
    Target {
        name: "event",
        run: feed::event,
    },
    Target {
        name: "tip",
        run: payments::tip,
    },
    Target {
        name: "name",
        run: payments::name,
    },
    Target {
        name: "homepage",
        run: payments::homepage,
    },
    Target {
        name: "rpc",
        run: payments::rpc,
    },
    Target {
        name: "carrier",
        run: encryption::carrier,
    },
    Target {
        name: "payload",
        run: encryption::payload,
    },
    Target {
        name: "sealed",
        run: encryption::sealed,
    },
    Target {
        name: "chunks",
        run: encryption::file,
    },
    Target {
        name: "tox",
        run: encryption::tox,
    },
    Target {
        name: "community",
        run: community::decode,
    },
    Target {
        name: "chats",
        run: chats::decode,
    },
    Target {
        name: "clients",
        run: clients::decode,
    },
    Target {
        name: "claims",
        run: recovery::claims,
    },
    Target {
        name: "recovery",
        run: recovery::secrets,
    },
    Target {
        name: "host",
        run: hosting::host,
    },
    Target {
        name: "increments",
        run: hosting::increments,
    },
    Target {
        name: "peers",
        run: hosting::peers,
    },
    Target {
        name: "stun",
        run: hosting::stun,
    },
    Target {
        name: "when",
        run: typed::time,
    },
];

/// The target with this name.
#[must_use]
pub fn target(name: &str) -> Option<Target> {
    TARGETS.iter().find(|target| target.name == name).copied()
}
