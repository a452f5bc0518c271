//! Parses feed pages from untrusted bytes.

use serde::Deserialize;
use serde_json::{Map, Value};

use super::{
    JsonError, RENDERER, VERSION,
    item::source_item,
    wire::{Feed, WireItem},
};
use crate::{
    account::Account,
    feed::{
        check,
        model::{Item, ItemKey},
    },
    limits,
};

/// A parsed feed page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page {
    /// The account that the page claims. Only the record authenticates it.
    pub account: Account,
    /// The page's renderer version.
    pub renderer: u32,
    /// Whether the page was fully understood. If not, items or fields may be missing: display them,
    /// but never merge or write them.
    pub exact: bool,
    /// The previous page.
    pub previous: Option<ItemKey>,
    /// The validated items, newest first.
    pub items: Vec<Item>,
}

/// Parses `feed.json` or `archive/KEY.json` from a known renderer.
///
/// # Errors
/// [`JsonError`] for the first value that this renderer would never write.
pub fn parse_page(bytes: &[u8]) -> Result<Page, JsonError> {
    let renderer = renderer(bytes)?;
    if renderer != RENDERER {
        return Err(JsonError::Renderer(renderer));
    }
    let feed: Feed<'_> = serde_json::from_slice(bytes).map_err(form)?;
    if feed.version != VERSION {
        return Err(JsonError::Derived("version"));
    }
    let account = feed.own.account;
    let place = PageLocation::of(&feed.feed_url)?;
    let own = account.to_string();
    let mut items = Vec::with_capacity(feed.items.len());
    for wire in feed.items {
        let item = source_item(wire, &own, place.prefix)?;
        check::item(&item).map_err(|error| refused(&item, error))?;
        items.push(item);
    }
    let previous = feed
        .next_url
        .as_deref()
        .map(|url| place.previous(url))
        .transpose()?;
    ordered(&items)?;
    Ok(Page {
        account,
        renderer,
        exact: true,
        previous,
        items,
    })
}

/// Like [`parse_page`], but extracts what it can from a page of an unknown renderer.
///
/// # Errors
/// [`JsonError`] if the page is invalid. An unknown renderer is not an error.
pub fn read_page(bytes: &[u8]) -> Result<Page, JsonError> {
    let renderer = renderer(bytes)?;
    if renderer == RENDERER {
        return parse_page(bytes);
    }
    let mut feed: Value = serde_json::from_slice(bytes).map_err(form)?;
    let account = field::<Account>(&feed["_ourspace"]["account"])?;
    let place = PageLocation::of(feed["feed_url"].as_str().unwrap_or_default())?;
    let previous = feed["next_url"]
        .as_str()
        .and_then(|url| place.previous(url).ok());
    let Value::Array(list) = feed["items"].take() else {
        return Err(JsonError::Form("`items` is not an array".to_owned()));
    };
    let own = account.to_string();
    let mut items: Vec<Item> = list
        .into_iter()
        .filter_map(|value| understood(value, &own, place.prefix))
        .collect();
    items.sort_by_key(|item| std::cmp::Reverse(item.key()));
    items.dedup_by_key(|item| item.id);
    Ok(Page {
        account,
        renderer,
        exact: false,
        previous,
        items,
    })
}

/// Reads a file's renderer version, ignoring all other fields.
///
/// # Errors
/// [`JsonError::TooLong`], or [`JsonError::Form`] if the version is missing.
pub(super) fn renderer(bytes: &[u8]) -> Result<u32, JsonError> {
    #[derive(Deserialize)]
    struct Peek {
        #[serde(rename = "_ourspace")]
        own: PeekOwn,
    }
    #[derive(Deserialize)]
    struct PeekOwn {
        renderer: u32,
    }
    if bytes.len() > limits::JSON_BYTES {
        return Err(JsonError::TooLong(bytes.len()));
    }
    let peek: Peek = serde_json::from_slice(bytes).map_err(form)?;
    Ok(peek.own.renderer)
}

/// Path prefixes for a page's location in the tree.
struct PageLocation {
    prefix: &'static str,
    archive: &'static str,
}

impl PageLocation {
    fn of(feed_url: &str) -> Result<Self, JsonError> {
        match feed_url {
            "feed.json" => Ok(Self {
                prefix: "",
                archive: "archive/",
            }),
            "../feed.json" => Ok(Self {
                prefix: "../",
                archive: "",
            }),
            _ => Err(JsonError::Derived("feed_url")),
        }
    }

    fn previous(&self, url: &str) -> Result<ItemKey, JsonError> {
        url.strip_prefix(self.archive)
            .and_then(|name| name.strip_suffix(".json"))
            .and_then(|key| key.parse().ok())
            .ok_or(JsonError::Derived("next_url"))
    }
}

/// Parses the known fields of an item from a newer renderer. Returns `None` if they do not form a
/// valid item.
fn understood(mut value: Value, account: &str, prefix: &str) -> Option<Item> {
    const ITEM: [&str; 13] = [
        "_ourspace",
        "attachments",
        "content_html",
        "content_text",
        "date_modified",
        "date_published",
        "external_url",
        "id",
        "image",
        "language",
        "tags",
        "title",
        "url",
    ];
    const OWN: [&str; 7] = [
        "about", "edits", "kind", "mentions", "more", "renderer", "warning",
    ];
    const ATTACHMENT: [&str; 6] = [
        "_ourspace",
        "duration_in_seconds",
        "mime_type",
        "size_in_bytes",
        "title",
        "url",
    ];
    const ATTACHMENT_OWN: [&str; 8] = [
        "alt",
        "duration",
        "height",
        "original",
        "poster",
        "thumbhash",
        "variants",
        "width",
    ];
    only(&mut value, &ITEM);
    only(&mut value["_ourspace"], &OWN);
    for attachment in value["attachments"].as_array_mut().into_iter().flatten() {
        only(attachment, &ATTACHMENT);
        if let Some(own) = attachment.get_mut("_ourspace") {
            only(own, &ATTACHMENT_OWN);
        }
    }
    let wire = WireItem::deserialize(value).ok()?;
    let mut item = source_item(wire, account, prefix).ok()?;
    let renderer = std::mem::replace(&mut item.renderer, RENDERER);
    check::item(&item).ok()?;
    item.renderer = renderer;
    Some(item)
}

fn only(value: &mut Value, keys: &[&str]) {
    if let Value::Object(map) = value {
        let all: Map<String, Value> = std::mem::take(map);
        *map = all
            .into_iter()
            .filter(|(key, _)| keys.contains(&key.as_str()))
            .collect();
    }
}

fn field<T: serde::de::DeserializeOwned>(value: &Value) -> Result<T, JsonError> {
    T::deserialize(value).map_err(form)
}

pub(super) fn ordered(items: &[Item]) -> Result<(), JsonError> {
    let right = items.windows(2).all(|pair| pair[0].key() > pair[1].key());
    if right {
        Ok(())
    } else {
        Err(JsonError::Order("items"))
    }
}

pub(super) fn refused(item: &Item, error: check::ItemError) -> JsonError {
    JsonError::Check {
        what: format!("item {}", item.id),
        error,
    }
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "the shape that map_err asks for"
)]
pub(super) fn form(error: serde_json::Error) -> JsonError {
    JsonError::Form(error.to_string())
}
