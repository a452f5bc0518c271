//! The small profile image that comes with the user's replies to friends and their entries in communities, for
//! readers who do not follow them. Looking the profile up would tell strangers who reads whom.

use std::io::Read as _;

use ourspace_e2ee::post::{Avatar, MAX_AVATAR};
use ourspace_protocol::{
    account::Account,
    feed::{check::forms::media_cid, state::FeedState as _},
};
use ourspace_store::{Private, StoreError};

use crate::{home::Home, reading::read::ReadError};

/// The widths to try, until the image is small enough.
const WIDTHS: [u32; 3] = [96, 64, 32];

/// The user's small image; `None` if they have never had one.
pub(crate) fn own(private: Private<'_>, own: Account) -> Result<Option<Avatar>, StoreError> {
    Ok(private.avatar(own)?.map(|(webp, _)| Avatar(webp)))
}

/// Makes the user's small image again, if their profile image has changed and is stored.
pub(crate) fn refresh(home: &Home, own: Account) -> Result<(), ReadError> {
    let reader = home.store().read()?;
    let avatar = reader.feed(own)?.profile()?.avatar;
    let made = reader.private()?.avatar(own)?;
    if avatar.written <= made.map_or(0, |(_, written)| written) {
        return Ok(());
    }
    let mut image = Vec::new();
    if let Some(attachment) = &avatar.value {
        let cid = media_cid(&attachment.file.path).and_then(|cid| cid.parse().ok());
        let file = cid.map_or(Ok(None), |cid| reader.file(cid))?;
        if file.is_none_or(|mut file| file.read_to_end(&mut image).is_err()) {
            return Ok(());
        }
    }
    drop(reader);
    let mut sizes = WIDTHS
        .into_iter()
        .flat_map(|width| ourspace_media::icon(&image, width));
    let webp = sizes
        .find(|webp| webp.len() <= MAX_AVATAR)
        .unwrap_or_default();
    let store = home.store();
    Ok(store.write(|writer| writer.private().put_avatar(own, &webp, avatar.written))?)
}
