//! Phone alerts: the setting, and sending one.

use ourspace_protocol::host::alerts::{MAX_BROWSERS, Subscription};

use super::Wake;
use crate::{
    handle::Alerts,
    hosting::{
        AlertsView, HostCall, HostError, PushResponse,
        alert_subject::Subject,
        alerts::{Destination, Failure, PROBLEM, TOPIC, parse_topic},
        client::{self, web_push},
    },
    recovery::backup::BROWSERS,
};

/// More unread notifications than this cause no further alerts.
const MAX_UNREAD: usize = 2_000;

/// The setting with the last count of unread items, so that a restart neither repeats nor skips an alert.
pub(crate) const UNREAD: &str = "alerts.unread";

impl Alerts<'_> {
    /// The state of phone alerts.
    ///
    /// # Errors
    /// [`HostError`] if the store cannot be read.
    pub fn status(self) -> Result<AlertsView, HostError> {
        let reader = self.0.home().store().read()?;
        let topic: Option<String> = reader.setting(TOPIC)?;
        let browsers = Vec::from_iter(web_push::all(reader.private()?)?.iter().map(web_push::view));
        let enabled = topic.is_some() || !browsers.is_empty();
        Ok(AlertsView {
            enabled,
            browsers,
            push_key: web_push::public_key(self.0.home()),
            mirror_problem: client::hosts(&reader)?
                .into_iter()
                .find_map(|host| host.response.alert_problem)
                .filter(|_| enabled),
            server: topic.and_then(|url| Some(parse_topic(&url).ok()?.host_str()?.to_owned())),
            problem: reader.setting(PROBLEM)?.flatten(),
        })
    }

    /// Sets the URL of the ntfy topic, or turns all alerts off.
    ///
    /// # Errors
    /// [`HostError::Topic`].
    pub fn set(self, topic: Option<&str>) -> Result<(), HostError> {
        self.0.require_mirror(false)?;
        let topic = topic.map(parse_topic).transpose()?;
        let unread = self.count_unread()?;
        self.0.home().write(|writer| {
            match topic {
                Some(url) => writer.put_setting(TOPIC, &url.as_str())?,
                None => [TOPIC, BROWSERS]
                    .into_iter()
                    .try_for_each(|name| writer.remove_setting(name))?,
            }
            writer.put_setting(UNREAD, &unread)?;
            Ok::<_, HostError>(writer.remove_setting(PROBLEM)?)
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// Also sends alerts to a browser, given the JSON of its `PushSubscription`. A fifth replaces the oldest.
    pub fn add_push_subscription(self, json: &str) -> Result<(), HostError> {
        self.0.require_mirror(false)?;
        let new = web_push::parse(self.0.home(), json)?;
        self.change_subscriptions(|all| {
            all.retain(|one| one.endpoint != new.endpoint);
            all.insert(0, new);
            all.truncate(MAX_BROWSERS);
        })
    }

    /// Stops the alerts to the browser with an ID.
    pub fn remove_push_subscription(self, id: &str) -> Result<(), HostError> {
        if self.status()?.browsers.iter().all(|one| one.id != id) {
            return Err(HostError::Other(
                "no such browser: `ourspace phone alerts` lists them".to_owned(),
            ));
        }
        self.change_subscriptions(|all| all.retain(|one| web_push::view(one).id != id))
    }

    fn change_subscriptions(
        self,
        change: impl FnOnce(&mut Vec<Subscription>),
    ) -> Result<(), HostError> {
        let unread = self.count_unread()?;
        self.0.home().write(|writer| {
            let mut all = web_push::all(writer.private())?;
            change(&mut all);
            writer.put_setting(BROWSERS, &all)?;
            writer.put_setting(UNREAD, &unread)?;
            Ok::<_, HostError>(writer.remove_setting(PROBLEM)?)
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// Sends an alert now, and records the outcome.
    ///
    /// # Errors
    /// [`HostError::Alert`], [`HostError::NotRunning`].
    pub fn send_test(self) -> Result<(), HostError> {
        let all = self.alert_destinations()?;
        all.first()
            .ok_or_else(|| HostError::Alert("no topic is set".to_owned()))?;
        // A node that is not running is no fault of the destination's.
        self.0.daemon().host_call(HostCall::Addresses)?;
        let problem = self.record_alerts(
            all.iter()
                .map(|one| self.send_alert(one, &Subject::Unknown, true))
                .collect(),
        )?;
        problem.map_or(Ok(()), |cause| Err(HostError::Alert(cause)))
    }

    pub(crate) fn alert_destinations(self) -> Result<Vec<Destination>, HostError> {
        let reader = self.0.home().store().read()?;
        Ok(Destination::all(
            reader.setting(TOPIC)?,
            web_push::all(reader.private()?)?,
        ))
    }

    /// With `private`, the server may be on a private network.
    pub(crate) fn send_alert(
        self,
        to: &Destination,
        subject: &Subject,
        private: bool,
    ) -> Result<(), Failure> {
        let Destination::Browser(browser) = to else {
            let problem: Option<String> = self.0.host_call(HostCall::Alert {
                url: parse_topic(to.url())?.into(),
                private,
            })?;
            return problem.map_or(Ok(()), |cause| Err(cause.into()));
        };
        let request = web_push::request(browser, subject, private, self.0.now())?;
        let response = self
            .0
            .host_call::<Result<PushResponse, String>>(request)??;
        Failure::of_push(&response, browser).map_or(Ok(()), Err)
    }

    /// Removes the subscriptions that have ended, and stores and returns the cause of the last failure.
    pub(crate) fn record_alerts(
        self,
        outcomes: Vec<Result<(), Failure>>,
    ) -> Result<Option<String>, HostError> {
        let mut problem = None;
        for Failure { cause, ended, .. } in outcomes.into_iter().filter_map(Result::err) {
            if let Some(url) = ended {
                self.change_subscriptions(|all| all.retain(|one| one.endpoint != url))?;
            }
            problem = Some(cause);
        }
        if problem != self.status()?.problem {
            self.0
                .home()
                .write(|writer| Ok::<_, HostError>(writer.put_setting(PROBLEM, &problem)?))?;
        }
        Ok(problem)
    }

    pub(crate) fn count_unread(self) -> Result<u64, HostError> {
        let snapshot = self.0.snapshot()?;
        let private = snapshot.reader.private()?;
        let mut count = snapshot.unread_count(MAX_UNREAD)? as u64;
        for peer in private.unread_conversations()? {
            if let Some(contact) = private.contact(peer)?
                && !snapshot.is_silent(peer)?
            {
                count += private.unread_count(peer, contact.read)?.max(1);
            }
        }
        Ok(count)
    }
}
