//! The routes for posts, people and the node.

use super::{Route, asking, heeding, people, personal, read, route, taking, write};

pub(super) const PAGE: &[(&str, &str)] = &[
    (
        "before",
        "Pagination cursor: `next` from the previous page, or an item's link.",
    ),
    (
        "limit",
        "Maximum number of results, from 1 to 100. Defaults to 20.",
    ),
];
pub(super) const LIMIT: &[(&str, &str)] = &[(
    "limit",
    "Maximum number of results, from 1 to 100. Defaults to 20.",
)];
const OLDER: &[(&str, &str)] = &[
    ("before", "Pagination cursor: `cursor` of the last result."),
    (
        "limit",
        "Maximum number of results, from 1 to 100. Defaults to 20.",
    ),
];
const SEARCH: &[(&str, &str)] = &[
    ("q", "Search terms, \"phrases\" and #tags. All must match."),
    ("from", "Pagination cursor: `next` from the previous page."),
    (
        "limit",
        "Maximum number of results, from 1 to 100. Defaults to 20.",
    ),
];

const ONCE: &[(&str, &str)] = &[(
    "Idempotency-Key",
    "A unique string of your choice. Repeating a request with the same key does not publish \
     twice.",
)];
const UNCHANGED: &[(&str, &str)] = &[(
    "If-Match",
    "The `ETag` you read the item with. The request fails if the item has changed since.",
)];

pub(super) const ROUTES: &[Route] = &[
    asking(
        route(
            "GET",
            "/timeline",
            "Get the home timeline: your posts and those of accounts you follow, newest first.",
            Some("page"),
            read::timeline,
        ),
        PAGE,
    ),
    route(
        "GET",
        "/items/{account}/{id}",
        "Get an item.",
        Some("item"),
        read::item,
    ),
    route(
        "GET",
        "/items/{account}/{id}/thread",
        "Get an item's thread, as far as this node knows it.",
        Some("thread"),
        read::thread,
    ),
    route(
        "GET",
        "/accounts/{account}",
        "Get an account's profile and follows. The profile is empty if this node has no data for \
         the account.",
        Some("profile"),
        read::profile,
    ),
    asking(
        route(
            "GET",
            "/accounts/{account}/items",
            "List an account's posts, newest first.",
            Some("page"),
            read::items,
        ),
        PAGE,
    ),
    asking(
        route(
            "GET",
            "/search",
            "Search posts, newest first. If the query is an address or an `@name`, `account` is that \
             account.",
            Some("page"),
            read::search,
        ),
        SEARCH,
    ),
    asking(
        route(
            "GET",
            "/notifications",
            "List your notifications, newest first.",
            Some("notifications"),
            read::notifications,
        ),
        OLDER,
    ),
    route(
        "POST",
        "/notifications/read",
        "Mark all notifications as read.",
        None,
        write::read_notifications,
    ),
    route(
        "GET",
        "/follows",
        "List the accounts you follow.",
        Some("follows"),
        read::follows,
    ),
    taking(
        route(
            "POST",
            "/follows",
            "Follow by address, name, invite link, or the URL of a website or web feed.",
            Some("followed"),
            write::follow_named,
        ),
        "named",
    ),
    taking(
        route(
            "PUT",
            "/follows/{account}",
            "Follow an account by address, or change its follow options.",
            None,
            write::follow,
        ),
        "wish",
    ),
    route(
        "DELETE",
        "/follows/{account}",
        "Unfollow an account and delete its mirrored data.",
        None,
        write::unfollow,
    ),
    route(
        "POST",
        "/follows/{account}/retry",
        "Retry the search for a followed account now. `GET /follows` shows the attempts.",
        None,
        write::retry_follow,
    ),
    heeding(
        taking(
            super::gated(route(
                "POST",
                "/items",
                "Publish an item.",
                Some("item"),
                write::publish,
            )),
            "draft",
        ),
        ONCE,
    ),
    heeding(
        taking(
            super::gated(route(
                "PATCH",
                "/items/{account}/{id}",
                "Edit one of your items. Omitted fields are unchanged.",
                Some("item"),
                write::edit,
            )),
            "change",
        ),
        UNCHANGED,
    ),
    heeding(
        route(
            "DELETE",
            "/items/{account}/{id}",
            "Delete one of your items.",
            None,
            write::delete,
        ),
        UNCHANGED,
    ),
    heeding(
        taking(
            route(
                "PATCH",
                "/profile",
                "Update your profile (`GET /me`). Omitted fields are unchanged; null clears a \
                 field.",
                Some("profile"),
                personal::edit,
            ),
            "profile_change",
        ),
        UNCHANGED,
    ),
    route(
        "GET",
        "/me",
        "Get your profile.",
        Some("profile"),
        personal::profile,
    ),
    asking(
        route(
            "GET",
            "/bookmarks",
            "List your bookmarks, most recently added first.",
            Some("page"),
            personal::bookmarks,
        ),
        PAGE,
    ),
    route(
        "PUT",
        "/bookmarks/{account}/{id}",
        "Bookmark a post.",
        None,
        personal::bookmark,
    ),
    route(
        "DELETE",
        "/bookmarks/{account}/{id}",
        "Remove a bookmark.",
        None,
        personal::unmark,
    ),
    route(
        "GET",
        "/muted",
        "List muted accounts, words and threads, and hidden posts.",
        Some("muted"),
        personal::mutes,
    ),
    taking(
        route(
            "POST",
            "/muted",
            "Mute an account, word or thread, or hide a post, indefinitely or until a given time.",
            None,
            personal::mute,
        ),
        "silence",
    ),
    taking(
        route(
            "POST",
            "/muted/end",
            "Unmute an account, word or thread, or unhide a post.",
            None,
            personal::unmute,
        ),
        "silence",
    ),
    route(
        "GET",
        "/moderation",
        "List blocked accounts, the block lists you subscribe to, and the accounts they hide and \
         why. Timelines, threads, searches and notifications leave out hidden and muted posts.",
        Some("moderation"),
        people::moderated,
    ),
    taking(
        route(
            "PATCH",
            "/moderation/{account}",
            "Block an account, subscribe to its block list, exempt it from block lists, or add \
             it to your public block list; or undo any of these. Omitted fields are unchanged.",
            None,
            people::treat,
        ),
        "treatment",
    ),
    asking(
        route(
            "GET",
            "/suggestions",
            "List suggested accounts: those followed by accounts you follow, most followed first.",
            Some("suggestions"),
            people::suggestions,
        ),
        LIMIT,
    ),
    route(
        "GET",
        "/accounts/{account}/followers",
        "List an account's public followers, as far as this node knows them.",
        Some("followers"),
        people::followers,
    ),
    route(
        "GET",
        "/lists",
        "Get your lists of followed accounts.",
        Some("lists"),
        personal::all_lists,
    ),
    taking(
        route(
            "PUT",
            "/lists",
            "Set a list's members, and rename it. A list with no members is deleted.",
            None,
            personal::put_list,
        ),
        "list",
    ),
    route(
        "GET",
        "/devices",
        "List the account's current and former devices.",
        Some("device-list"),
        personal::all_devices,
    ),
    route(
        "GET",
        "/network",
        "Get the node's network status: its addresses, connected peers and download sources.",
        Some("network"),
        personal::network,
    ),
    route(
        "GET",
        "/health",
        "List the node's background services, with their state and failures.",
        Some("health"),
        personal::health,
    ),
    route(
        "GET",
        "/invite",
        "Get this account's invite link, and whether it works outside the local network.",
        Some("invite"),
        personal::invite,
    ),
];
