//! The server's description, and the lists that are always empty because OurSpace has no such thing.

use axum::{
    http::header::{CACHE_CONTROL, CONTENT_TYPE},
    response::{IntoResponse as _, Redirect},
};
use ourspace_protocol::{account::Account, hash::sha256, limits};
use serde_json::json;

use super::{OPEN, Route};
use crate::{
    call::{Call, ok},
    entities::{
        AccountLimits, ActiveUsers, Configuration, Contact, EmptyList, Instance, InstanceBase,
        InstanceV1, MediaLimits, PollLimits, Preferences, Registrations, Stats, StatusLimits,
        Thumbnail, Translation, Urls, UrlsV1, Usage,
    },
    error::{Error, Result},
    uploads::MAX_BYTES,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/instance", OPEN, first_version),
    ("GET v2/instance", OPEN, second_version),
    ("GET .well-known/nodeinfo", OPEN, nodeinfo_link),
    ("GET nodeinfo/2.0", OPEN, nodeinfo),
    ("GET avatars/*", OPEN, avatar),
    (
        "GET v1/streaming/health",
        OPEN,
        |_| Ok("OK".into_response()),
    ),
    ("GET v1/preferences", "read:accounts", preferences),
    ("GET v1/custom_emojis|trends|directory", OPEN, none),
    ("GET v1/trends/tags|statuses|links", OPEN, none),
    (
        "GET v1/instance/peers|rules|activity|domain_blocks",
        OPEN,
        none,
    ),
    (
        "GET v1/announcements|scheduled_statuses|endorsements",
        OPEN,
        none,
    ),
    ("GET v1/domain_blocks|featured_tags", OPEN, none),
    ("GET v1/accounts/#/featured_tags|endorsements", OPEN, none),
    ("GET *", OPEN, open_in_app),
    ("GET */*", OPEN, open_in_app),
];

const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");
const ABOUT: &str = "A personal OurSpace node. Enter this address as the server in a Mastodon app.";

fn none(_: &Call) -> Result {
    ok(EmptyList::default())
}

fn streaming_url(call: &Call) -> String {
    call.base.replacen("http", "ws", 1)
}

/// From version 4.3, apps would ask for grouped notifications.
fn base(call: &Call) -> InstanceBase {
    let types = &[
        "image/jpeg",
        "image/png",
        "image/gif",
        "image/webp",
        "image/heic",
        "video/mp4",
        "video/webm",
        "video/quicktime",
        "audio/mpeg",
        "audio/mp4",
        "audio/ogg",
        "audio/wav",
        "audio/flac",
    ];
    let configuration = Configuration {
        urls: Urls {
            streaming: streaming_url(call),
        },
        translation: Translation { enabled: false },
        accounts: AccountLimits {
            max_featured_tags: 0,
            max_pinned_statuses: 5,
        },
        statuses: StatusLimits {
            max_characters: 10_000,
            max_media_attachments: limits::ATTACHMENTS,
            characters_reserved_per_url: 23,
        },
        polls: PollLimits {
            max_options: 8,
            max_characters_per_option: 100,
            min_expiration: 300,
            max_expiration: 30 * 86_400,
        },
        media_attachments: MediaLimits {
            supported_mime_types: types,
            image_size_limit: ourspace_media::PICTURE_BYTES,
            image_matrix_limit: ourspace_media::PICTURE_PIXELS,
            video_size_limit: MAX_BYTES,
            video_frame_rate_limit: 120,
            video_matrix_limit: 3840 * 2160,
        },
    };
    InstanceBase {
        title: "OurSpace",
        description: ABOUT,
        languages: ["en"],
        rules: [],
        version: format!("4.2.0 (compatible; OurSpace {OWN_VERSION})"),
        configuration,
    }
}

fn first_version(call: &Call) -> Result {
    ok(InstanceV1 {
        base: base(call),
        uri: call.base.rsplit('/').next().unwrap_or_default(),
        short_description: ABOUT,
        email: "",
        contact_account: (),
        urls: UrlsV1 {
            streaming_api: streaming_url(call),
        },
        thumbnail: format!("{}/avatars/node.png", call.base),
        stats: Stats {
            user_count: 1,
            status_count: 0,
            domain_count: 0,
        },
        registrations: false,
        approval_required: false,
        invites_enabled: false,
    })
}

fn second_version(call: &Call) -> Result {
    ok(Instance {
        base: base(call),
        domain: call.base.rsplit('/').next().unwrap_or_default(),
        source_url: "",
        usage: Usage {
            users: ActiveUsers { active_month: 1 },
        },
        thumbnail: Thumbnail {
            url: format!("{}/avatars/node.png", call.base),
        },
        contact: Contact::default(),
        registrations: Registrations::default(),
    })
}

fn nodeinfo_link(call: &Call) -> Result {
    ok(json!({
        "links": [{
            "rel": "http://nodeinfo.diaspora.software/ns/schema/2.0",
            "href": format!("{}/nodeinfo/2.0", call.base),
        }],
    }))
}

fn nodeinfo(_: &Call) -> Result {
    ok(json!({
        "version": "2.0",
        "software": { "name": "ourspace", "version": OWN_VERSION },
        "protocols": [],
        "openRegistrations": false,
        "services": { "inbound": [], "outbound": [] },
        "usage": { "users": { "total": 1 } },
        "metadata": { "upstream": { "name": "Mastodon", "version": "4.2.0" } },
    }))
}

fn preferences(call: &Call) -> Result {
    let profile = call.snapshot()?.profile(call.node.account())?;
    ok(Preferences {
        visibility: super::accounts::default_visibility(call)?,
        sensitive: false,
        language: profile.language.value,
        expand_media: "default",
        expand_spoilers: false,
    })
}

/// Colours made from the name. Phone apps cannot show the web app's SVG identicons.
fn avatar(call: &Call) -> Result {
    let mut hash = sha256(call.id.as_bytes());
    // The header of a square, opaque ThumbHash of medium brightness.
    (hash[0], hash[2], hash[3]) = (hash[0] & 0xc0 | 36, hash[2] & 0x0f, hash[3] | 7);
    let image = ourspace_media::preview(&hash).map_err(Error::internal)?;
    Ok((
        [
            (CONTENT_TYPE, "image/png"),
            (CACHE_CONTROL, "max-age=31536000"),
        ],
        image,
    )
        .into_response())
}

/// There are no pages here, so the URL of an account or a status opens that account in OurSpace.
fn open_in_app(call: &Call) -> Result {
    match call
        .path
        .strip_prefix("/@")
        .and_then(|rest| rest.split('/').next()?.parse::<Account>().ok())
    {
        Some(account) => Ok(Redirect::to(&format!("ourspace:{account}")).into_response()),
        None if call.path == "/" => Ok(ABOUT.into_response()),
        None => Err(Error::not_found()),
    }
}
