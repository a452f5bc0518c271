//! Profile editing.

use ourspace_protocol::{
    feed::{
        check::forms::media_cid,
        model::{Attachment, Link, Payment, Profile, Stamped},
        set::Changes,
        state::FeedState,
    },
    payment::handle::Service,
    time::Millis,
};
use ourspace_store::Stage;
use ourspace_text::short_text::Syntax;

use super::fit;
use crate::{
    home::Home,
    publishing::publish::{PublishError, Published, publish_with},
};

/// Changes to the profile. `None` leaves a field unchanged, and an empty value clears it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProfileEdit {
    /// The display name.
    pub display_name: Option<String>,
    /// The biography, as it was typed.
    pub bio: Option<String>,
    /// How the biography is written.
    pub syntax: Syntax,
    /// A small square image, prepared by [`attach`](crate::publishing::attach).
    pub avatar: Option<Option<Attachment>>,
    /// A wide header image.
    pub banner: Option<Option<Attachment>>,
    /// All links.
    pub links: Option<Vec<Link>>,
    /// Tox ID.
    pub tox: Option<String>,
    /// E-mail address.
    pub email: Option<String>,
    /// All payment addresses.
    pub payments: Option<Vec<Payment>>,
    /// All claimed names.
    pub names: Option<Vec<String>>,
    /// The default language of posts.
    pub language: Option<String>,
}

/// Publishes a new profile and stores the files of `stage` that it references. Only changed fields
/// get a new timestamp.
///
/// # Errors
/// [`PublishError`]; nothing is changed.
pub fn edit_profile(
    home: &Home,
    now: Millis,
    edit: ProfileEdit,
    stage: Option<Stage<'_>>,
) -> Result<Published, PublishError> {
    let syntax = edit.syntax;
    publish_with(home, now, stage, |feed| {
        let old = feed.profile()?;
        let new = apply(old.clone(), edit, syntax, now)?;
        Ok(Changes {
            profile: (new != old).then_some(new),
            ..Changes::default()
        })
    })
}

fn apply(
    mut profile: Profile,
    edit: ProfileEdit,
    syntax: Syntax,
    now: Millis,
) -> Result<Profile, PublishError> {
    if let Some(name) = edit.display_name {
        let name = fit::line("name", &name)?.unwrap_or_default();
        stamp(&mut profile.display_name, name, now);
    }
    if let Some(bio) = edit.bio {
        let bio = syntax.prepare_edit(&profile.bio.value, bio.trim());
        stamp(&mut profile.bio, bio, now);
    }
    if let Some(avatar) = edit.avatar {
        stamp_picture(&mut profile.avatar, avatar, now);
    }
    if let Some(banner) = edit.banner {
        stamp_picture(&mut profile.banner, banner, now);
    }
    if let Some(links) = edit.links {
        stamp(&mut profile.links, links, now);
    }
    if let Some(tox) = edit.tox {
        stamp(
            &mut profile.tox,
            given(&tox).map(|tox| tox.to_ascii_uppercase()),
            now,
        );
    }
    if let Some(email) = edit.email {
        stamp(&mut profile.email, given(&email), now);
    }
    if let Some(payments) = edit.payments {
        let mut added = payments
            .iter()
            .filter(|one| !profile.payments.value.contains(one));
        added.try_for_each(check_handle)?;
        stamp(&mut profile.payments, payments, now);
    }
    if let Some(names) = edit.names {
        let names = names.iter().map(|name| name.trim().to_lowercase());
        stamp(&mut profile.names, names.collect(), now);
    }
    if let Some(language) = edit.language {
        stamp(&mut profile.language, given(&language), now);
    }
    Ok(profile)
}

/// Refuses a handle of a known service that would send money nowhere, or to another person.
fn check_handle(payment: &Payment) -> Result<(), PublishError> {
    match Service::of(&payment.kind).filter(|one| one.handle(&payment.address).is_none()) {
        Some(service) if service.kind == "bitcoin" => Err(PublishError::refused(
            "that is not a Bitcoin address, or its checksum does not match; copy it again",
        )),
        Some(service) => Err(PublishError::refused(format!(
            "that is not a {} user name; enter the name itself, not the link from a QR code",
            service.label
        ))),
        None => Ok(()),
    }
}

fn given(value: &str) -> Option<String> {
    let value = value.trim();
    (!value.is_empty()).then(|| value.to_owned())
}

fn stamp<T: PartialEq>(field: &mut Stamped<T>, value: T, now: Millis) {
    if field.value != value {
        field.written = fit::after(field.written, now);
        field.value = value;
    }
}

/// Compares by CID, so the same image under another month's path is not a change.
fn stamp_picture(field: &mut Stamped<Option<Attachment>>, new: Option<Attachment>, now: Millis) {
    let cid = |picture: &Option<Attachment>| {
        let path = picture.as_ref().map(|picture| picture.file.path.clone());
        path.and_then(|path| media_cid(&path).map(str::to_owned))
    };
    if cid(&field.value) != cid(&new) {
        stamp(field, new, now);
    }
}
