//! The user's Web Push subscriptions, and the request that alerts one.
//!
//! The VAPID key is the device's and not a mirror's, so that a subscription outlasts a move.

use data_encoding::HEXLOWER;
use ourspace_e2ee::web_push;
use ourspace_protocol::{
    hash::sha256,
    host::{Blob, alerts::Subscription},
    time::Millis,
};
use ourspace_store::{Private, StoreError};
use serde::Deserialize;
use serde_json::json;
use url::Url;

use crate::{
    home::Home,
    hosting::{Browser, HostCall, HostError, alert_subject::Subject},
    identity::device_key_of,
    publishing::attach,
    recovery::backup::BROWSERS,
};

const ENDPOINT_BYTES: usize = 2_048;
/// Half of the longest lifetime of a token, so that a clock may be wrong either way.
const TOKEN_SECONDS: u64 = 12 * 3_600;
/// Apple's service requires a contact, and a real one would identify the user.
const CONTACT: &str = "mailto:ourspace@example.org";

#[derive(Deserialize)]
struct FromBrowser {
    endpoint: String,
    keys: Keys,
}

#[derive(Deserialize)]
struct Keys {
    p256dh: Blob,
    auth: Blob,
}

pub(crate) fn all(private: Private<'_>) -> Result<Vec<Subscription>, StoreError> {
    Ok(private.setting(BROWSERS)?.unwrap_or_default())
}

fn secret_key(home: &Home) -> Result<Blob, HostError> {
    Ok(Blob(
        device_key_of(home)?.derive("ourspace/vapid/1").to_vec(),
    ))
}

pub(crate) fn public_key(home: &Home) -> Option<String> {
    Some(Blob(web_push::public_key(&secret_key(home).ok()?.0)?).into())
}

fn endpoint(one: &Subscription) -> Option<Url> {
    Url::parse(&one.endpoint).ok().filter(|url| {
        let is_local =
            url.scheme() == "http" && matches!(url.host_str(), Some("localhost" | "127.0.0.1"));
        one.endpoint.len() <= ENDPOINT_BYTES
            && url.username().is_empty()
            && (url.scheme() == "https" || is_local)
    })
}

/// Reads the JSON of a `PushSubscription`.
pub(crate) fn parse(home: &Home, text: &str) -> Result<Subscription, HostError> {
    let FromBrowser {
        endpoint,
        keys: Keys { p256dh, auth },
    } = serde_json::from_str(text.trim_start_matches('\u{feff}'))
        .map_err(|_| HostError::Subscription)?;
    let one = Subscription {
        endpoint,
        p256dh,
        auth,
        vapid: secret_key(home)?,
    };
    request(&one, &Subject::Unknown, false, 0).map(|_| one)
}

fn id(url: &str) -> String {
    HEXLOWER.encode(&sha256(url.as_bytes())[..8])
}

pub(crate) fn view(one: &Subscription) -> Browser {
    Browser {
        id: id(&one.endpoint),
        server: endpoint(one)
            .and_then(|url| url.host_str().map(str::to_owned))
            .unwrap_or_default(),
    }
}

pub(crate) fn request(
    to: &Subscription,
    subject: &Subject,
    private: bool,
    now: Millis,
) -> Result<HostCall, HostError> {
    let url = endpoint(to).ok_or(HostError::Subscription)?;
    let claims = json!({ "aud": url.origin().ascii_serialization(), "exp": now / 1_000 + TOKEN_SECONDS, "sub": CONTACT });
    Ok(HostCall::Push {
        url: url.into(),
        private,
        authorization: web_push::authorization(&to.vapid.0, &claims.to_string())
            .ok_or(HostError::Subscription)?,
        body: web_push::encrypt(to, &subject.payload(), &mut attach::rng()?)
            .ok_or(HostError::Subscription)?,
    })
}
