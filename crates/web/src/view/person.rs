//! The view model for an account: its name, avatar and address.

use std::collections::BTreeMap;

use ourspace_node::{
    api::NameQuery,
    foreign::{Network, PersonView},
    reading::read::ReadError,
};
use ourspace_protocol::{account::Account, feed::model::Profile};

use super::{View, cached, media::Media};

/// Minimum avatar width in pixels, to look sharp on high-density screens.
const AVATAR_WIDTH: u32 = 96;
/// The same for a banner.
const BANNER_WIDTH: u32 = 900;

/// An account as shown on a page.
#[derive(Clone, Debug)]
pub(crate) struct Person {
    pub(crate) account: Account,
    /// The display name, or else the short address.
    pub(crate) name: String,
    /// The verified name or the short address; for a web feed, its host.
    pub(crate) short: String,
    /// Whether `short` is a verified name.
    pub(crate) verified: bool,
    /// Whether the name alone identifies the account.
    pub(crate) is_familiar: bool,
    /// The avatar URL.
    pub(crate) face: String,
    /// The URL of a web feed, or of a profile on another network.
    pub(crate) web: Option<String>,
    pub(crate) foreign: Option<PersonView>,
}

/// The short addresses of those on a page whose name does not identify them.
#[derive(Debug, Default)]
pub(crate) struct Labels(BTreeMap<Account, String>);

impl Labels {
    pub(crate) fn of(&self, account: &Account) -> &str {
        self.0.get(account).map_or("", String::as_str)
    }
}

impl Person {
    /// What stands beside the name. An address does only to tell equal names apart.
    pub(crate) fn label(&self) -> &str {
        if self.is_familiar || self.name == self.short {
            ""
        } else {
            &self.short
        }
    }

    pub(crate) fn network(&self) -> Option<Network> {
        Network::of(self.account)
    }

    pub(crate) fn is_followed_elsewhere(&self) -> bool {
        self.foreign.as_ref().is_some_and(|person| person.followed)
    }

    /// The profile page's URL.
    pub(crate) fn href(&self) -> String {
        format!("/at/{}", self.account)
    }
}

impl View<'_> {
    /// The senders of the newest friend requests.
    pub(crate) fn friend_requests(&self) -> Result<Vec<Person>, ReadError> {
        const SHOWN: usize = 2;
        self.people(self.snapshot.friend_requests()?.into_iter().take(SHOWN))
    }

    /// Builds an account's view model from local data.
    pub(crate) fn person(&self, account: Account) -> Result<Person, ReadError> {
        cached(&self.people, account, || {
            self.with_profile(account, &self.profile(account)?)
        })
    }

    /// Whether an account's name or verified name matches.
    pub(crate) fn name_contains(
        &self,
        account: Account,
        query: &NameQuery,
    ) -> Result<bool, ReadError> {
        let person = self.without_avatar(account, &self.profile(account)?)?;
        Ok(person.verified && query.is_in(&person.short) || query.is_in(&person.name))
    }

    /// An account's stored profile, or else that of its cached preview.
    pub(crate) fn profile(&self, account: Account) -> Result<Profile, ReadError> {
        let stored = self.snapshot.profile(account)?;
        let preview = (stored.written() == 0)
            .then(|| self.preview(account))
            .flatten();
        Ok(preview.map_or(stored, |preview| preview.profile.clone()))
    }

    /// The URL of a profile's banner, once it is downloaded.
    pub(crate) fn banner(
        &self,
        account: Account,
        profile: &Profile,
    ) -> Result<Option<String>, ReadError> {
        let banner = profile
            .banner
            .value
            .as_ref()
            .map(|banner| Media::new(self.snapshot, account, banner));
        Ok(banner
            .transpose()?
            .filter(Media::here)
            .map(|banner| banner.at_least(BANNER_WIDTH)))
    }

    /// What stands beside each of these names, which may not be in stored profiles.
    pub(crate) fn labels<'n>(
        &self,
        named: impl IntoIterator<Item = (Account, &'n str)>,
    ) -> Result<Labels, ReadError> {
        let named = Vec::from_iter(named);
        let mut labels = Labels::default();
        for &(account, name) in &named {
            let is_shared = named
                .iter()
                .any(|other| other.0 != account && other.1 == name);
            if name.is_empty() || is_shared || !self.snapshot.is_known_by_name(account, name)? {
                labels.0.insert(account, account.short());
            }
        }
        Ok(labels)
    }

    /// Builds view models for several accounts, in the given order.
    pub(crate) fn people(
        &self,
        accounts: impl IntoIterator<Item = Account>,
    ) -> Result<Vec<Person>, ReadError> {
        let people = accounts.into_iter().map(|account| self.person(account));
        people.collect()
    }

    /// Builds an account's view model from an already loaded profile.
    pub(crate) fn with_profile(
        &self,
        account: Account,
        profile: &Profile,
    ) -> Result<Person, ReadError> {
        let picture = profile.avatar.value.as_ref();
        let picture = picture.map(|picture| Media::new(self.snapshot, account, picture));
        let here = picture.transpose()?.filter(|picture| picture.here());
        let previewed = || self.preview_image(account, profile.avatar.value.as_ref()?);
        let face = here
            .map(|here| here.at_least(AVATAR_WIDTH))
            .or_else(previewed);
        let face = match face {
            None if profile.written() == 0 => (self.snapshot.announced_avatar(account)?)
                .map(|(_, written)| format!("/avatars/{account}/{written}")),
            face => face,
        };
        let person = self.without_avatar(account, profile)?;
        let name = if person.name == person.short {
            ""
        } else {
            &person.name
        };
        let face = face.unwrap_or_else(|| crate::identicon::url(account, name));
        let is_familiar = !person.verified
            && person.web.is_none()
            && person.name != person.short
            && self.snapshot.is_known_by_name(account, &person.name)?;
        Ok(Person {
            face,
            is_familiar,
            ..person
        })
    }

    /// A person with a name that is not in their stored profile.
    pub(crate) fn renamed(&self, person: Person, name: &str) -> Result<Person, ReadError> {
        let has_placeholder = person.face.starts_with("/face/");
        Ok(Person {
            name: name.to_owned(),
            is_familiar: !person.verified
                && self.snapshot.is_known_by_name(person.account, name)?,
            face: match has_placeholder {
                true => crate::identicon::url(person.account, name),
                false => person.face,
            },
            ..person
        })
    }

    fn without_avatar(&self, account: Account, profile: &Profile) -> Result<Person, ReadError> {
        let foreign = self.snapshot.foreign_person(account)?;
        let web = self
            .snapshot
            .web_feed(account)?
            .map(|feed| feed.url)
            .or_else(|| Some(foreign.as_ref()?.url.clone()));
        let verified = self.snapshot.verified_name(account, profile)?;
        let short = match (&web, &verified) {
            _ if let Some(person) = &foreign => short_handle(person),
            (Some(url), _) => host(url).to_owned(),
            (None, Some(name)) => format!("@{}", name.display()),
            (None, None) => account.short(),
        };
        let announced = match profile.display_name.value.is_empty() {
            true => self.snapshot.announced_name(account)?,
            false => None,
        };
        let name = announced
            .as_ref()
            .unwrap_or(&profile.display_name.value)
            .trim();
        Ok(Person {
            account,
            name: if name.is_empty() { &short } else { name }.to_owned(),
            short,
            verified: verified.is_some(),
            is_familiar: false,
            face: String::new(),
            web,
            foreign,
        })
    }
}

fn host(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let host = rest.split('/').next().unwrap_or(rest);
    host.strip_prefix("www.").unwrap_or(host)
}

fn short_handle(person: &PersonView) -> String {
    match (person.handle.get(..10), person.handle.get(57..)) {
        (Some(start), Some(end)) if person.network == Network::Nostr => format!("{start}…{end}"),
        _ if person.handle.is_empty() => person.network.to_string(),
        _ => person.handle.clone(),
    }
}
