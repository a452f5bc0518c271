//! The custom emoji in Mastodon's posts.

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    feed::model::Item,
    foreign::{EMOJI, Network},
};

/// The most images in one post.
const MAX_SHOWN: usize = 200;

/// Replaces shortcodes with their images. Only this node writes the field of another network's post,
/// so its codes and paths need no escaping.
pub(super) fn with_emoji(account: Account, item: &Item, html: String) -> String {
    let field = Network::of(account).and(item.more.get(EMOJI));
    let Some(paths) =
        field.and_then(|json| serde_json::from_str::<BTreeMap<&str, &str>>(json).ok())
    else {
        return html;
    };
    let mut out = String::new();
    let mut done = 0;
    let mut in_tag = false;
    let mut shown = 0..MAX_SHOWN;
    for (at, mark) in html.match_indices([':', '<', '>']) {
        in_tag = mark == "<" || in_tag && mark != ">";
        if !in_tag
            && at >= done
            && let Some((code, path)) = paths
                .iter()
                .find(|(code, _)| html[at..].starts_with(**code))
            && shown.next().is_some()
        {
            out.push_str(&html[done..at]);
            out.push_str(&format!(
                "<img class=\"custom-emoji\" src=\"/media/{account}/{}\" alt=\"{code}\">",
                path.trim_start_matches("media/")
            ));
            done = at + code.len();
        }
    }
    out + &html[done..]
}
