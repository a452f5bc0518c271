//! The field of a profile that names its website on a mirror (spec 15.8).

use ourspace_protocol::{
    feed::{model::Profile, state::FeedState as _},
    time::Millis,
};
use ourspace_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

use super::{
    in_feed,
    settings::{WebsiteError, publish},
};
use crate::{
    account::phrases,
    home::Home,
    hosting::{client, handles},
    publishing::site::{KeptExport, podcast::Show},
    reading::read::ReadError,
};

const FIELD: &str = "mirror";
/// The setting with what this device has published. It publishes only its own changes, or two devices with
/// different mirrors would overwrite each other forever.
const ANNOUNCED: &str = "website.announced";

#[derive(Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Hosted {
    pub(crate) url: Option<String>,
    /// False until the user has written down the phrase, without which tips could be lost.
    pub(super) tips: bool,
    /// What `podcast.xml` tells directories, if the user has chosen that for an export.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) podcast: Option<Show>,
}

impl Hosted {
    pub(crate) fn of(profile: &Profile) -> Self {
        let mut hosted: Self = in_feed::field(profile, FIELD).unwrap_or_default();
        hosted.url.take_if(|url| !handles::is_website(url));
        hosted
    }
}

/// Whether this device has published the URL of a website on its mirror.
pub(crate) fn is_announced(reader: &Reader<'_>) -> Result<bool, StoreError> {
    Ok(reader
        .setting::<Hosted>(ANNOUNCED)?
        .is_some_and(|hosted| hosted.url.is_some()))
}

/// Publishes the field if this device's mirror has changed, and returns whether it has.
pub(crate) fn announce(home: &Home, now: impl FnOnce() -> Millis) -> Result<bool, WebsiteError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let url = client::website(&reader, own)?;
    let new = Hosted {
        tips: url.is_some() && !phrases::are_pending(&reader, own)?,
        podcast: KeptExport::get(&reader)?
            .map(|kept| kept.show)
            .filter(|show| url.is_some() && *show != Show::default()),
        url,
    };
    let old: Hosted = reader.setting(ANNOUNCED)?.unwrap_or_default();
    let current = Hosted::of(&reader.feed(own)?.profile().map_err(ReadError::from)?);
    let was_cleared = new.url.is_some() && current.url.is_none();
    // A mirror's name could identify a Tor-only user.
    if new == old && !was_cleared || home.is_tor_only()? {
        return Ok(false);
    }

    drop(reader);
    let now = now();
    home.write(|writer| {
        if new.url.is_some() || current.url == old.url {
            publish(home, writer, now, |feed| {
                in_feed::set_field(feed, FIELD, &new, now)
            })?;
        }
        writer.put_setting(ANNOUNCED, &new)?;
        Ok(true)
    })
}
