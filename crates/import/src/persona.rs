//! Imports a profile from another platform, on request.

use ourspace_protocol::{
    feed::model::{Attachment, Link, Profile, Stamped},
    limits,
    time::Millis,
};

/// Profile fields from a source. Absent fields leave the profile unchanged.
#[derive(Debug, Default)]
pub struct Persona {
    pub name: Option<String>,
    /// In Markdown.
    pub bio: Option<String>,
    pub links: Vec<Link>,
    /// Paths within the source.
    pub avatar: Option<String>,
    pub banner: Option<String>,
}

impl Persona {
    /// Applies the fields to `old`. Returns `None` if nothing changes.
    pub fn onto(
        self,
        old: &Profile,
        avatar: Option<Attachment>,
        banner: Option<Attachment>,
        now: Millis,
    ) -> Option<Profile> {
        let mut links = old.links.value.clone();
        for link in self.links {
            if !links.contains(&link) && links.len() < limits::PROFILE_LIST {
                links.push(link);
            }
        }
        let mut profile = old.clone();
        put(&mut profile.display_name, self.name, now);
        put(&mut profile.bio, self.bio, now);
        put(&mut profile.links, Some(links), now);
        put_picture(&mut profile.avatar, avatar, now);
        put_picture(&mut profile.banner, banner, now);
        (profile != *old).then_some(profile)
    }
}

/// Compares by file name, since the same image may be stored under another month.
fn put_picture(field: &mut Stamped<Option<Attachment>>, new: Option<Attachment>, now: Millis) {
    fn name(picture: Option<&Attachment>) -> Option<&str> {
        picture.and_then(|picture| picture.file.path.rsplit('/').next())
    }
    if new.is_some() && name(new.as_ref()) != name(field.value.as_ref()) {
        put(field, Some(new), now);
    }
}

fn put<T: PartialEq>(field: &mut Stamped<T>, value: Option<T>, now: Millis) {
    if let Some(value) = value.filter(|value| *value != field.value) {
        *field = Stamped {
            value,
            written: now.max(field.written + 1),
        };
    }
}
