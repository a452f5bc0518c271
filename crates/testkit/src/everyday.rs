//! The actions and pages whose cost must not grow with an account.

use anyhow::{Result, bail};
use serde_json::json;

use crate::client::Client;

/// The names that [`act`] takes.
pub const ACTIONS: [&str; 6] = ["post", "like", "repost", "message", "follow", "unfollow"];

/// The pages that need no argument.
pub const PAGES: [&str; 17] = [
    "/",
    "/?feed=Photos",
    "/settings?tab=advanced",
    "/alerts",
    "/people",
    "/friends",
    "/network",
    "/settings",
    "/settings?tab=account",
    "/messages",
    "/bookmarks",
    "/search?q=post",
    "/feeds",
    "/payments",
    "/devices",
    "/website",
    "/invite",
];

/// Does something through the API. Each number has its own target.
pub fn act(client: &Client, action: &str, number: usize) -> Result<()> {
    let account = format!(
        "0x{:016x}{}",
        (number as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15),
        "ab".repeat(12)
    );
    let page = format!("https://news.example/{number}");
    match action {
        "post" => client.json(
            "POST /api/v1/items",
            &json!({"text": format!("Note {number}")}),
        ),
        "like" | "repost" => client.json("POST /api/v1/items", &json!({action: page})),
        "message" => client.json(
            &format!("POST /api/v1/contacts/0x{}/messages", "cd".repeat(20)),
            &json!({"text": page}),
        ),
        "follow" => client.json(&format!("PUT /api/v1/follows/{account}"), &json!({})),
        "unfollow" => client.json(&format!("DELETE /api/v1/follows/{account}"), &json!({})),
        _ => bail!("{action} is not an action"),
    }
    .map(drop)
}
