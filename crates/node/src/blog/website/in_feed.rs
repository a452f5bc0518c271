//! How a website's settings travel in the feed (spec 15.8): small values in the profile, which is sent whole
//! with every change, and large ones in carriers.

use ourspace_protocol::{
    carrier::{Carrier, MAX_PAYLOAD, WEBSITE_TYPE},
    feed::{
        model::{ItemId, Profile, canonical},
        set::Changes,
        state::{FeedState as _, StateError},
    },
    time::Millis,
};
use ourspace_store::Feed;
use serde::{Serialize, de::DeserializeOwned};

use crate::publishing::compose::after;

/// The most carriers of a document: enough for the longest CSS, with every character escaped, and the most replies.
const MAX_PARTS: usize = 6;

/// An extension field of a profile, unless it is missing or malformed.
pub(super) fn field<T: DeserializeOwned>(profile: &Profile, name: &str) -> Option<T> {
    serde_json::from_str(&profile.more.get(name)?.value).ok()
}

pub(super) fn set_field(
    feed: &Feed<'_>,
    name: &str,
    value: &impl Serialize,
    now: Millis,
) -> Result<Changes, StateError> {
    let mut profile = feed.profile()?;
    let field = profile.more.entry(name.to_owned()).or_default();
    let old = std::mem::replace(&mut field.value, canonical(value));
    field.written = after(field.written, now);
    let has_changed = old != field.value;
    Ok(Changes {
        profile: has_changed.then_some(profile),
        ..Changes::default()
    })
}

fn part_id(number: usize) -> ItemId {
    ItemId::of_import(&format!("website/{number}"))
}

/// The document in the carriers, unless it is missing or malformed.
pub(super) fn document<T: DeserializeOwned>(feed: &Feed<'_>) -> Result<Option<T>, StateError> {
    let mut bytes = Vec::new();
    for number in 0..MAX_PARTS {
        let part = feed
            .versions(part_id(number))?
            .first()
            .and_then(Carrier::read)
            .unwrap_or_default()
            .payload;
        bytes.extend(part.strip_prefix(&[WEBSITE_TYPE]).unwrap_or_default());
        if part.len() < MAX_PAYLOAD {
            break;
        }
    }
    Ok(serde_json::from_slice(&bytes).ok())
}

/// Writes a document to the carriers. All parts get the same time, so that of two concurrent versions one
/// wins whole. The last part is not full, and any later carriers are emptied.
pub(super) fn set_document(
    feed: &Feed<'_>,
    value: &impl Serialize,
    now: Millis,
    changes: &mut Changes,
) -> Result<(), StateError> {
    let text = canonical(value);
    let mut count = text.len() / (MAX_PAYLOAD - 1) + 1;
    let mut written = now;
    for number in 0..MAX_PARTS {
        if let Some(old) = feed.versions(part_id(number))?.first() {
            count = count.max(number + 1);
            written = after(old.written(), written);
        }
    }
    let mut chunks = text.as_bytes().chunks(MAX_PAYLOAD - 1);
    for number in 0..count {
        let carrier = Carrier::new([&[WEBSITE_TYPE], chunks.next().unwrap_or_default()].concat());
        changes
            .items
            .extend(carrier.to_item(part_id(number), 1, written));
    }
    Ok(())
}
