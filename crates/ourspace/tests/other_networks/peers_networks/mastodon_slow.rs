//! Two federating snac servers.

use super::{scenarios, server::with};

#[test]
fn a_conversation_crosses_both_ways() {
    with("mastodon", scenarios::conversation);
}

#[test]
fn a_crash_or_a_restore_leaves_one_copy() {
    with("mastodon", scenarios::crashes);
}

#[test]
fn a_handle_is_followed_anonymously_and_a_browser_signs_in() {
    with("mastodon", |server| {
        scenarios::anonymous_follow(server, server.bob());
        // Another host than the server's, so that the browser returns without its cookie.
        server.browse(&server.node().app.replace("localhost", "127.0.0.1"));
    });
}
