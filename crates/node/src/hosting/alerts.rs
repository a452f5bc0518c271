//! Phone alerts: where they go, and when one is due.

use std::time::{Duration, Instant};

use data_encoding::{BASE64, BASE64URL_NOPAD};
use ourspace_protocol::host::alerts::Subscription;
use percent_encoding::percent_decode_str;
use url::Url;

use super::{HostError, PushResponse};

/// The content of every ntfy alert, and of a push message that names nobody.
pub const ALERT_TEXT: &str = "Something new in OurSpace";
/// The settings with the topic's URL, and with the cause of the last failure.
pub(crate) const TOPIC: &str = "alerts.topic";
pub(crate) const PROBLEM: &str = "alerts.problem";

pub(super) const MIN_INTERVAL: Duration = Duration::from_mins(1);
pub(super) const MAX_ATTEMPTS: u8 = 5;
const URL_BYTES: usize = 512;
/// The most that is kept of a push service's explanation.
const MAX_CAUSE_CHARS: usize = 200;
const MAX_RETRY_AFTER: Duration = Duration::from_hours(24);

/// An alert was not accepted.
pub(crate) struct Failure {
    pub(crate) cause: String,
    /// The endpoint of a subscription that has ended.
    pub(crate) ended: Option<String>,
    /// How long the server wants no further attempt.
    pub(crate) retry_after: Duration,
}

impl<E: std::fmt::Display> From<E> for Failure {
    fn from(cause: E) -> Self {
        Self {
            cause: cause.to_string(),
            ended: None,
            retry_after: Duration::ZERO,
        }
    }
}

impl Failure {
    /// `None` if the push service has accepted the message.
    pub(crate) fn of_push(response: &PushResponse, to: &Subscription) -> Option<Self> {
        let mut cause = match response.status {
            200..300 => return None,
            404 | 410 => {
                return Some(Self {
                    ended: Some(to.endpoint.clone()),
                    .."a browser's subscription has ended: turn alerts on again there".into()
                });
            }
            status => format!("the push service responded with status {status}"),
        };
        // The endpoint is a secret, which an error page may repeat.
        let token = to.endpoint.rsplit('/').next().unwrap_or_default();
        let words = response.text.split_whitespace();
        let words = words.filter(|word| token.len() < 8 || !word.contains(token));
        let text = Vec::from_iter(words).join(" ");
        if !text.is_empty() {
            cause += ": ";
            cause.extend(
                text.chars()
                    .filter(|c| !c.is_control())
                    .take(MAX_CAUSE_CHARS),
            );
        }
        Some(Self {
            retry_after: response
                .retry_after
                .unwrap_or_default()
                .min(MAX_RETRY_AFTER),
            ..cause.into()
        })
    }
}

pub(crate) enum Destination {
    Ntfy(String),
    Browser(Subscription),
}

impl Destination {
    pub(crate) fn all(topic: Option<String>, browsers: Vec<Subscription>) -> Vec<Self> {
        topic
            .map(Self::Ntfy)
            .into_iter()
            .chain(browsers.into_iter().map(Self::Browser))
            .collect()
    }

    pub(crate) fn url(&self) -> &str {
        match self {
            Self::Ntfy(url) => url,
            Self::Browser(one) => &one.endpoint,
        }
    }
}

/// Parses a topic's URL. The scheme may be left out, as the ntfy app does.
pub(crate) fn parse_topic(text: &str) -> Result<Url, HostError> {
    let text = text
        .trim_start_matches('\u{feff}')
        .trim()
        .trim_end_matches('/');
    let scheme = if text.contains("://") { "" } else { "https://" };
    let url = Url::parse(&format!("{scheme}{text}"))
        .ok()
        .and_then(with_auth_parameter)
        .ok_or(HostError::Topic)?;
    let topic = url.path().rsplit('/').next().unwrap_or_default();
    let is_valid = url.as_str().len() <= URL_BYTES
        && matches!(url.scheme(), "http" | "https")
        && (1..=64).contains(&topic.len())
        && topic
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    is_valid.then_some(url).ok_or(HostError::Topic)
}

/// Moves `user:password@` or `:token@` to ntfy's `auth` parameter, so that the mirror needs only the URL.
fn with_auth_parameter(mut url: Url) -> Option<Url> {
    let [user, password] = [url.username(), url.password().unwrap_or_default()]
        .map(|text| percent_decode_str(text).decode_utf8_lossy().into_owned());
    let header = match (user.as_str(), password.as_str()) {
        ("", "") => return Some(url),
        ("", token) | (token, "") => format!("Bearer {token}"),
        _ => format!(
            "Basic {}",
            BASE64.encode(format!("{user}:{password}").as_bytes())
        ),
    };
    url.set_username("").and(url.set_password(None)).ok()?;
    url.query_pairs_mut()
        .append_pair("auth", &BASE64URL_NOPAD.encode(header.as_bytes()));
    Some(url)
}

/// Turns a rising counter into rate-limited alerts.
#[derive(Debug, Default)]
pub(crate) struct Trigger {
    level: u64,
    attempts_left: u8,
    next_attempt: Option<Instant>,
}

impl Trigger {
    /// A trigger that also fires for what has arrived since the counter had this level.
    pub(crate) fn since(level: u64) -> Self {
        Self {
            level,
            ..Self::default()
        }
    }

    /// Records the counter. A rise makes an alert pending, which is dropped unless it `is_wanted`.
    pub(crate) fn update(&mut self, level: u64, is_wanted: bool) {
        if level > std::mem::replace(&mut self.level, level) {
            self.attempts_left = MAX_ATTEMPTS;
        }
        if !is_wanted {
            self.attempts_left = 0;
        }
    }

    /// Calls `send` if an alert is due, and returns the time until the next one is.
    pub(crate) fn poll(&mut self, now: Instant, send: impl FnOnce() -> bool) -> Duration {
        if self.delay(now).is_zero() {
            self.next_attempt = Some(now + MIN_INTERVAL);
            self.attempts_left = if send() { 0 } else { self.attempts_left - 1 };
        }
        self.delay(now)
    }

    /// Makes no attempt before `until`.
    pub(crate) fn pause(&mut self, until: Instant) {
        self.next_attempt = self.next_attempt.max(Some(until));
    }

    fn delay(&self, now: Instant) -> Duration {
        match self.attempts_left {
            0 => Duration::MAX,
            _ => self.next_attempt.map_or(Duration::ZERO, |at| at - now),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alerts_are_rate_limited_and_retried() {
        let mut trigger = Trigger::since(3);
        let start = Instant::now();
        let mut sent = Vec::new();
        for (seconds, level) in [
            (0, 3),
            (1, 4),
            (2, 5),
            (61, 5),
            (121, 5),
            (181, 5),
            (241, 2),
        ] {
            trigger.update(level, true);
            trigger.poll(start + Duration::from_secs(seconds), || {
                sent.push(seconds);
                seconds != 61
            });
        }
        assert_eq!(sent, [1, 61, 121]);
    }

    #[test]
    fn a_topic_needs_a_server_and_a_name() {
        assert_eq!(
            parse_topic(" ntfy.example/a_B-1/\r\n").unwrap().as_str(),
            "https://ntfy.example/a_B-1"
        );
        for (login, auth) in [
            ("u:p%40", "QmFzaWMgZFRwd1FBPT0"),
            (":tk_1", "QmVhcmVyIHRrXzE"),
        ] {
            assert_eq!(
                parse_topic(&format!("{login}@a/b")).unwrap().as_str(),
                format!("https://a/b?auth={auth}")
            );
        }
        for wrong in ["", "name", "https://ntfy.example/", "ftp://a/b", "a/b c"] {
            assert!(parse_topic(wrong).is_err(), "{wrong}");
        }
    }
}
