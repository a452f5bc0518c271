//! Phone alerts: the setting, and sending one.

use super::{Node, Wake};
use crate::hosting::{
    AlertsView, HostCall, HostError,
    alerts::{PROBLEM, TOPIC, parse_topic},
};

/// More unread notifications than this cause no further alerts.
const MAX_UNREAD: usize = 2_000;

/// The setting with the last count of unread items, so that a restart neither repeats nor skips an alert.
pub(crate) const UNREAD: &str = "alerts.unread";

impl Node {
    /// The state of phone alerts.
    ///
    /// # Errors
    /// [`HostError`] if the store cannot be read.
    pub fn phone_alerts(&self) -> Result<AlertsView, HostError> {
        let reader = self.home().store().read()?;
        let topic: Option<String> = reader.setting(TOPIC)?;
        Ok(AlertsView {
            enabled: topic.is_some(),
            server: topic.and_then(|url| Some(parse_topic(&url).ok()?.host_str()?.to_owned())),
            problem: reader.setting(PROBLEM)?.flatten(),
        })
    }

    /// Sets the URL of the ntfy topic, or turns alerts off.
    ///
    /// # Errors
    /// [`HostError::Topic`].
    pub fn set_phone_alerts(&self, topic: Option<&str>) -> Result<(), HostError> {
        self.require_mirror(false)?;
        let topic = topic.map(parse_topic).transpose()?;
        let unread = self.count_unread()?;
        self.home().write(|writer| {
            match topic {
                Some(url) => writer.put_setting(TOPIC, &url.as_str())?,
                None => writer.remove_setting(TOPIC)?,
            }
            writer.put_setting(UNREAD, &unread)?;
            Ok::<_, HostError>(writer.remove_setting(PROBLEM)?)
        })?;
        self.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// Sends an alert now, and records the outcome.
    ///
    /// # Errors
    /// [`HostError::Alert`], [`HostError::NotRunning`].
    pub fn send_phone_alert(&self) -> Result<(), HostError> {
        let url = self.home().store().read()?.setting(TOPIC)?;
        let url: String = url.ok_or_else(|| HostError::Alert("no topic is set".to_owned()))?;
        let url = parse_topic(&url)?.into();
        let problem: Option<String> = self.host_call(HostCall::Alert { url, private: true })?;
        if problem != self.phone_alerts()?.problem {
            self.home()
                .write(|writer| Ok::<_, HostError>(writer.put_setting(PROBLEM, &problem)?))?;
        }
        problem.map_or(Ok(()), |cause| Err(HostError::Alert(cause)))
    }

    pub(crate) fn count_unread(&self) -> Result<u64, HostError> {
        let snapshot = self.snapshot()?;
        let private = snapshot.reader.private()?;
        let mut count = snapshot.unread_count(MAX_UNREAD)? as u64;
        for peer in private.unread_conversations()? {
            if let Some(contact) = private.contact(peer)?
                && !snapshot.is_silent(peer)?
            {
                count += private.unread_messages(peer, contact.read)?.0.max(1);
            }
        }
        Ok(count)
    }
}
