//! Finding and following people on other networks.

use ourspace_protocol::{
    account::Account,
    feed::model::Target,
    seams::social::{Change, SocialError},
    time::Millis,
};
use ourspace_store::{ForeignFollow, ForeignPerson};

use super::{FollowOptions, FollowTarget, Node, Snapshot, Who};
use crate::{
    foreign::{
        ForeignError, Network, PersonView, connection::Client, handle::Handle, ingest::Purpose,
        people, poll,
    },
    payments::names::{LookupError, cache},
    people::preview::Depth,
    reading::read::{self, ReadError},
    sync::{
        services::Offline,
        webfeeds::{self, handles},
    },
};

/// The setting with imported Mastodon handles that are still followed through RSS.
pub(crate) const IMPORTED_HANDLES: &str = "foreign.imported";
/// The time between two polls of a quiet follow.
const QUIET_INTERVAL: Millis = 15 * 60_000;
const REFRESHED_AT_ONCE: usize = 10;
/// The time between two checks of the OurSpace account in a bio.
const CLAIM_INTERVAL: Millis = 6 * 3_600_000;

impl Node {
    /// Looks up a Bluesky or Mastodon handle, an `npub` or a NIP-05 name, and returns the placeholder
    /// account to [`follow`](Self::follow). `None` if the text is to be parsed as a [`FollowTarget`]:
    /// it is something else, or a handle of which only the RSS feed can be followed.
    pub fn find_foreign(
        &self,
        text: &str,
        options: &FollowOptions,
    ) -> Result<Option<Account>, ForeignError> {
        let Some(handle) = Handle::parse(text).filter(|_| !ourspace_platform::IN_BROWSER) else {
            return Ok(None);
        };
        if let Some(account) = self.snapshot()?.followed_foreign(text)? {
            return Ok(Some(account));
        }
        let feed = handles::feed_of(&handle.name)
            .or_else(|| handle.domain.as_ref().map(handles::bluesky_feed));
        let client = match options.quiet {
            Some(true) => self.connections().anonymous_client(handle.network)?,
            _ => self.connections().best_client(handle.network)?,
        };
        // Only a feed can be in the public follow list.
        let is_listed =
            options.title.is_some() || options.quiet == Some(false) && !client.is_signed_in();
        let follows_feed =
            |url: &String| matches!(webfeeds::options_of(self.home(), url), Ok(Some(_)));
        if feed
            .as_ref()
            .is_some_and(|url| is_listed || follows_feed(url))
        {
            return Ok(None);
        }
        if let Some(domain) = &handle.domain {
            let is_bound = cache::followed(&self.home().store().read()?, domain)?.is_some();
            if is_bound
                || matches!(
                    self.names().account_of(&Who::Name(domain.clone())),
                    Ok(_) | Err(LookupError::Conflict(..))
                )
            {
                return Ok(None);
            }
        }
        let has_fallback = feed.is_some() && (!client.is_signed_in() || handle.domain.is_some());
        match self.look_up(client, &handle, options.private) {
            Err(error @ ForeignError::Remote(Network::Bluesky, SocialError::Refused(_)))
                if handle.domain.is_none() =>
            {
                Err(error)
            }
            Err(ForeignError::Remote(..)) if has_fallback => Ok(None),
            Err(ForeignError::Remote(..))
                if matches!(
                    text.parse::<FollowTarget>(),
                    Err(super::TargetError::Contact)
                ) && !text.contains("nostr:") =>
            {
                Ok(None)
            }
            found => found.map(Some),
        }
    }

    fn look_up(
        &self,
        mut client: Client<'_>,
        handle: &Handle,
        private: bool,
    ) -> Result<Account, ForeignError> {
        if private {
            client.trusted = handle.servers();
        }
        let account = poll::lookup(&mut client, &handle.name)?;
        // Some servers show a profile without a login, but its posts only as RSS.
        if handle.network == Network::Mastodon && !client.is_signed_in() {
            poll::author(&mut client, &self.client_for(account)?.1, Purpose::View)?;
        }
        self.home().write(|writer| {
            people::update(writer, account, |person| {
                person.alias = Some(handle.name.clone());
                if private {
                    person.trusted = [handle.servers(), person.reference.sources.clone()].concat();
                }
            })
        })?;
        Ok(account)
    }

    /// A person, and the client that reads their posts.
    pub(super) fn client_for(
        &self,
        account: Account,
    ) -> Result<(Client<'_>, ForeignPerson), ForeignError> {
        if ourspace_platform::IN_BROWSER {
            return Err(Offline.into());
        }
        let person = self
            .home()
            .store()
            .read()?
            .private()?
            .foreign_person(account)?;
        let (network, person) = Network::of(account).zip(person).ok_or_else(|| {
            ForeignError::refused("this person is no longer cached; enter their handle")
        })?;
        // The user's server learns nothing of a quiet follow. Relays are not told who is reading.
        let mut client = match person.follow {
            Some(ForeignFollow::Quiet) if network != Network::Nostr => {
                self.connections().anonymous_client(network)?
            }
            _ => self.connections().best_client(network)?,
        };
        client.trusted.clone_from(&person.trusted);
        client.is_quiet = person.follow == Some(ForeignFollow::Quiet);
        Ok((client, person))
    }

    /// Follows with the connected account if there is one. Returns whether the follow is quiet.
    pub(super) fn follow_foreign(
        &self,
        account: Account,
        quiet: Option<bool>,
    ) -> Result<bool, ForeignError> {
        let (mut client, person) = self.client_for(account)?;
        if account == client.account() {
            return Err(ForeignError::refused("that is your own account"));
        }
        let was_connected = person.follow == Some(ForeignFollow::Connected);
        let mut is_quiet =
            quiet.unwrap_or(!was_connected && (person.follow.is_some() || !client.is_signed_in()));
        if is_quiet && was_connected {
            return Err(ForeignError::refused(
                "your connected account follows them; to follow quietly instead, unfollow them first",
            ));
        }
        if !is_quiet && !was_connected {
            match self
                .connections()
                .signed_in_client(client.network)?
                .change(Change::Follow(&person.reference, true))
            {
                // The key's follow list is on none of its relays, and a new one would replace it.
                Err(ForeignError::Remote(Network::Nostr, SocialError::NotFound)) => is_quiet = true,
                result => result?,
            }
        }
        let follow = if is_quiet {
            ForeignFollow::Quiet
        } else {
            ForeignFollow::Connected
        };
        self.home().write(|writer| {
            people::update(writer, account, |person| person.followed_at = self.now())?;
            people::set_follow(writer, account, Some(follow))
        })?;
        if !is_quiet && let Err(error) = poll::author(&mut client, &person, Purpose::Follow) {
            tracing::debug!(%error, "could not read a new follow's posts");
        }
        self.connections().foreign_changed();
        Ok(is_quiet)
    }

    /// Returns the person's profile URL, unless they were not followed.
    pub(super) fn unfollow_foreign(
        &self,
        network: Network,
        account: Account,
    ) -> Result<Option<String>, ForeignError> {
        let person = self
            .home()
            .store()
            .read()?
            .private()?
            .foreign_person(account)?;
        let Some(person) = person.filter(|person| person.follow.is_some()) else {
            return Ok(None);
        };
        if person.follow == Some(ForeignFollow::Connected) {
            self.connections()
                .signed_in_client(network)?
                .change(Change::Follow(&person.reference, false))?;
        }
        self.home()
            .write(|writer| people::set_follow(writer, account, None))?;
        self.connections().foreign_changed();
        Ok(Some(person.reference.url))
    }

    /// Makes every quiet follow due, and polls the first ones. A running node does the rest.
    pub(crate) fn refresh_quiet_follows(&self) -> Result<(), ForeignError> {
        let mut all = self.snapshot()?.foreign_follows()?;
        all.retain(|person| person.quiet);
        self.home().write(|writer| {
            all.iter()
                .try_for_each(|person| people::update(writer, person.account, people::reschedule))
        })?;
        all.iter()
            .take(REFRESHED_AT_ONCE)
            .try_for_each(|person| self.check_next_person(person.network))
    }

    /// Polls the quiet follow that is due first, and checks the OurSpace account in a bio.
    pub(crate) fn check_next_person(&self, network: Network) -> Result<(), ForeignError> {
        let Some((account, _)) = self
            .home()
            .store()
            .read()?
            .private()?
            .next_foreign_person(network)?
        else {
            return Ok(());
        };
        let (mut client, person) = self.client_for(account)?;
        let mut result = Ok(false);
        let mut interval = CLAIM_INTERVAL;
        if person.follow == Some(ForeignFollow::Quiet) {
            (result, interval) = (
                poll::author(&mut client, &person, Purpose::Follow),
                QUIET_INTERVAL,
            );
        }
        match result {
            Err(error @ ForeignError::Offline(_)) => return Err(error),
            Ok(true) => self.refresh_clients(),
            _ => {}
        }
        let preview = person
            .claim
            .and_then(|claim| self.daemon().preview(claim, Depth::Profile).ok());
        if preview.is_none() && person.due == Some(0) {
            interval = QUIET_INTERVAL;
        }
        let due = self.now()
            + interval.max(
                result
                    .as_ref()
                    .map_or_else(ForeignError::retry_after, |_| 0),
            );
        self.home().write(|writer| {
            people::update(writer, account, |stored| {
                if let Some(preview) = preview.filter(|_| stored.claim == person.claim) {
                    stored.verified = people::links_to(&preview.profile, &stored.reference);
                }
                (stored.due, stored.error) = (
                    stored.due.map(|_| due),
                    result.err().map(|error| error.cause()),
                );
            })
        })
    }

    /// Replaces the RSS feed of an imported handle with its full posts, if its server offers them.
    pub(crate) fn upgrade_imported_handle(&self) -> Result<(), ForeignError> {
        let next = self.home().write(|writer| {
            let mut all: Vec<String> = writer.setting(IMPORTED_HANDLES)?.unwrap_or_default();
            let next = all.pop().unwrap_or_default();
            writer
                .put_setting(IMPORTED_HANDLES, &all)
                .map(|()| next)
                .map_err(ForeignError::from)
        })?;
        let Some((handle, feed)) = Handle::parse(&next).zip(handles::feed_of(&next)) else {
            return Ok(());
        };
        if webfeeds::options_of(self.home(), &feed)
            .ok()
            .flatten()
            .is_none_or(|options| !options.quiet)
        {
            return Ok(());
        }
        let account = self
            .look_up(
                self.connections().anonymous_client(handle.network)?,
                &handle,
                false,
            )
            .map_err(|error| ForeignError::refused(error.cause()))?;
        if self.client_for(account)?.1.follow.is_none() {
            self.follow_foreign(account, Some(true))?;
        }
        self.unfollow(&FollowTarget::WebFeed(feed))
            .map(drop)
            .map_err(|error| ForeignError::refused(error.to_string()))
    }
}

impl Snapshot<'_> {
    /// The person behind a placeholder account of another network.
    pub fn foreign_person(&self, account: Account) -> Result<Option<PersonView>, ReadError> {
        let Some(network) = Network::of(account) else {
            return Ok(None);
        };
        let person = self
            .reader
            .private()?
            .foreign_person(account)?
            .unwrap_or_default();
        Ok(Some(PersonView {
            network,
            account,
            display_name: read::name(&self.reader, account)?,
            ourspace: people::linked_account(&self.reader, &person)?,
            handle: person.reference.handle,
            url: person.reference.url,
            followed: person.follow.is_some(),
            quiet: person.follow == Some(ForeignFollow::Quiet),
            error: person.error,
        }))
    }

    /// The people whom the user follows on other networks, by name, those on OurSpace first.
    pub fn foreign_follows(&self) -> Result<Vec<PersonView>, ReadError> {
        let mut all = Vec::new();
        for (account, _) in self.reader.private()?.foreign_follows()? {
            all.extend(self.foreign_person(account)?);
        }
        all.sort_by_cached_key(|one| {
            (
                one.ourspace.is_none(),
                format!("{}{}", one.display_name, one.handle).to_lowercase(),
            )
        });
        Ok(all)
    }

    /// Those of them who are on OurSpace too, and whom the user does not follow here.
    pub fn also_here(&self) -> Result<Vec<PersonView>, ReadError> {
        let mut found = Vec::new();
        for person in self.foreign_follows()? {
            if person
                .ourspace
                .map_or(Ok(false), |account| self.may_suggest(account))?
            {
                found.push(person);
            }
        }
        Ok(found)
    }

    /// Whether the user has connected an account or follows anyone on another network.
    pub fn uses_other_networks(&self) -> Result<bool, ReadError> {
        Ok(
            !self.connections()?.is_empty()
                || !self.reader.private()?.foreign_follows()?.is_empty(),
        )
    }

    /// Whether a person on another network is shown openly in a thread. Nostr has no moderators, so
    /// strangers there are folded under the user's own posts.
    pub fn is_near_foreign(&self, account: Account, root: &Target) -> Result<bool, ReadError> {
        Ok(match (Network::of(account), root) {
            (Some(Network::Nostr), Target::Item(author, _)) if self.is_own(*author)? => {
                self.is_own(account)?
                    || self
                        .foreign_person(account)?
                        .is_some_and(|one| one.followed)
            }
            (network, _) => network.is_some(),
        })
    }

    /// The followed person with this handle.
    pub fn followed_foreign(&self, text: &str) -> Result<Option<Account>, ReadError> {
        let Some(handle) = Handle::parse(text) else {
            return Ok(None);
        };
        let is_named = |person: &ForeignPerson| {
            let mut names = person
                .alias
                .iter()
                .chain([&person.reference.handle, &person.reference.id]);
            names.any(|name| {
                name.trim_start_matches('@')
                    .eq_ignore_ascii_case(handle.name.trim_start_matches('@'))
            })
        };
        let mut all = self.reader.private()?.foreign_follows()?.into_iter();
        Ok(all
            .find(|(account, person)| {
                Network::of(*account) == Some(handle.network) && is_named(person)
            })
            .map(|(account, _)| account))
    }
}
