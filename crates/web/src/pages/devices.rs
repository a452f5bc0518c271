//! The devices of the account: which there are, and what only the account's own key can do: allow a further
//! one, allow one for another year, take one back. The key lies here, behind a password, or in a wallet of the
//! browser.

use askama::Template;
use axum::{Form, extract::Query, response::Response};
use ourspace_media::Qr;
use ourspace_node::{
    Home,
    devices::{self, Consent, DeviceApproval, DeviceState, DeviceView, Keep},
};
use ourspace_protocol::{
    account::Account, eip712::TypedData, grant::SignedGrant, time::Millis, verify::Verified,
};
use ourspace_wallet::{
    fingerprint::fingerprint,
    join::{REQUEST_PREFIX, Request},
};
use serde::Deserialize;
use serde_json::Value;
use zeroize::Zeroizing;

use super::{
    error::PageError,
    request::{PageRequest, Shell, go, html},
};

/// What shall be done with a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum What {
    Add,
    Renew,
    Revoke,
}

impl What {
    fn name(self) -> &'static str {
        match self {
            Self::Add => "add",
            Self::Renew => "renew",
            Self::Revoke => "revoke",
        }
    }
}

#[derive(Template)]
#[template(path = "devices.html")]
struct Page {
    shell: Shell,
    devices: Vec<DeviceView>,
    /// The code of a new device, where it was read already.
    code: String,
}

/// A code that was read by a camera.
#[derive(Debug, Deserialize)]
pub(super) struct Read {
    #[serde(default)]
    code: String,
}

/// Where a code is taken; none where it is not of a device.
pub(super) fn address(code: &str) -> Option<String> {
    is_code(code).then(|| format!("/devices?code={}", code.to_ascii_lowercase()))
}

/// Whether it is the code of a device that wants to join. As a QR code it stands in capitals.
fn is_code(text: &str) -> bool {
    let begin = text.get(..REQUEST_PREFIX.len());
    begin.is_some_and(|begin| begin.eq_ignore_ascii_case(REQUEST_PREFIX))
}

impl Page {
    fn state(&self, device: &DeviceView) -> String {
        let words = self.shell.words;
        match device.state {
            DeviceState::Valid if device.this => words.t("device-this"),
            DeviceState::Valid => words.t("device-valid"),
            DeviceState::Expired => words.t("device-ended"),
            DeviceState::Revoked if device.this => words.t("problem-revoked"),
            DeviceState::Revoked => words.t("device-revoked"),
        }
    }

    fn is_gone(device: &DeviceView) -> bool {
        device.state == DeviceState::Revoked
    }
}

pub(super) async fn devices(request: PageRequest, Query(read): Query<Read>) -> Response {
    request
        .answer(|request| {
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            html(&Page {
                shell: request.shell(&view, "settings", request.words.t("devices"))?,
                devices: devices::list(request.home(), view.now)?,
                code: read.code,
            })
        })
        .await
}

/// The user's decision about a new device.
#[derive(Debug, Deserialize)]
pub(super) struct Approval {
    device: Account,
    approved: bool,
}

pub(super) async fn approve(request: PageRequest, Form(sent): Form<Approval>) -> Response {
    request
        .answer(move |request| {
            request.node().approve_device(sent.device, sent.approved)?;
            Ok(go("/devices"))
        })
        .await
}

/// A device, by its address or by the code that it shows.
#[derive(Debug, Deserialize)]
pub(super) struct Fields {
    what: What,
    device: String,
}

impl Fields {
    fn device(&self) -> Result<Account, PageError> {
        let named = self.device.trim();
        match is_code(named) {
            true => Ok(Request::decode(named)?.device()),
            false => named
                .parse()
                .map_err(|_| PageError::known("device-code-wrong")),
        }
    }
}

/// What the person agrees to.
#[derive(Template)]
#[template(path = "consent.html")]
struct Asked {
    shell: Shell,
    what: What,
    device: Account,
    fingerprint: String,
    /// What a wallet in the browser signs: typed data (EIP-712), as a list in JSON. None where the key is here.
    requests: Option<(String, String)>,
}

/// Shows what is going to be signed.
pub(super) async fn ask(request: PageRequest, Form(wish): Form<Fields>) -> Response {
    request
        .answer(move |request| {
            let (home, now, device) = (request.home(), request.node().now(), wish.device()?);
            let requests = match wish.what {
                What::Revoke => {
                    devices::may_revoke(home, (device, Keep::Newest), now)?;
                    let draft = || devices::draft_revocation(home, (device, Keep::Newest), now);
                    let typed = |draft: devices::Revocation| {
                        let grants = draft.grants.iter().map(both_forms);
                        std::iter::once(both_forms(&draft.record))
                            .chain(grants)
                            .collect()
                    };
                    elsewhere(request, draft, typed)?
                }
                What::Add | What::Renew => {
                    let known = wish.what == What::Renew;
                    devices::propose(home, device, known, now)?;
                    let draft = || devices::draft(home, device, known, now);
                    elsewhere(request, draft, |draft| vec![both_forms(&draft)])?
                }
            };
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            html(&Asked {
                shell: request.shell(&view, "settings", request.words.t("devices"))?,
                what: wish.what,
                device,
                fingerprint: fingerprint(&device),
                requests,
            })
        })
        .await
}

/// What a wallet in the browser has to sign, where the account's key is not here.
fn elsewhere<D>(
    request: &PageRequest,
    draft: impl FnOnce() -> Result<D, devices::DevicesError>,
    typed: impl FnOnce(D) -> Vec<(Value, String)>,
) -> Result<Option<(String, String)>, PageError> {
    match request.home().keystore_path().exists() {
        true => Ok(None),
        false => {
            let (typed, texts): (Vec<Value>, Vec<String>) = typed(draft()?).into_iter().unzip();
            Ok(Some((
                Value::from(typed).to_string(),
                Value::from(texts).to_string(),
            )))
        }
    }
}

/// Typed data, and the text for wallets that refuse it.
fn both_forms(value: &impl TypedData) -> (Value, String) {
    (value.typed_data(), value.personal_text())
}

/// The consent: the password of the key, or signatures of a wallet with spaces between them.
#[derive(Deserialize)]
pub(super) struct Given {
    #[serde(flatten)]
    wish: Fields,
    #[serde(default)]
    password: Zeroizing<String>,
    #[serde(default)]
    signature: String,
}

/// What other devices take.
#[derive(Template)]
#[template(path = "answers.html")]
struct Answers {
    shell: Shell,
    answers: Vec<Answer>,
}

struct Answer {
    fingerprint: String,
    text: String,
    /// The text as a picture.
    qr: String,
}

/// Does what was agreed to.
pub(super) async fn consent(request: PageRequest, Form(given): Form<Given>) -> Response {
    request
        .answer(move |request| {
            let signatures: Vec<String> = given
                .signature
                .split_whitespace()
                .map(str::to_owned)
                .collect();
            let key = match signatures.is_empty() {
                true => Some(request.unlock(&given.password)?),
                false => None,
            };
            let consent = match &key {
                Some(key) => Consent::Key(key),
                None => Consent::Signatures(&signatures),
            };
            let granted = request
                .node()
                .publish_with(|home, now| done((home, now), &given.wish, consent))?;
            let this = devices::list(request.home(), request.node().now())?;
            let this = this
                .iter()
                .find(|device| device.this)
                .map(|device| device.device);
            let others = granted.iter().map(Verified::get);
            let others = others.filter(|grant| Some(grant.grant.device) != this);
            let answers: Vec<Answer> = others
                .map(|grant| answer(request.home(), grant))
                .collect::<Result<_, _>>()?;
            if answers.is_empty() {
                return Ok(go("/devices"));
            }
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            html(&Answers {
                shell: request.shell(&view, "settings", request.words.t("devices"))?,
                answers,
            })
        })
        .await
}

/// Gives what was granted.
fn done(
    (home, now): (&Home, Millis),
    wish: &Fields,
    consent: Consent<'_>,
) -> Result<Vec<Verified<SignedGrant>>, PageError> {
    let device = wish.device()?;
    if wish.what == What::Revoke {
        let draft = devices::draft_revocation(home, (device, Keep::Newest), now)?;
        return Ok(devices::revoke(home, &draft, consent, now)?);
    }
    let draft = devices::draft(home, device, wish.what == What::Renew, now)?;
    Ok(vec![devices::grant(home, draft, consent)?])
}

fn answer(home: &Home, grant: &SignedGrant) -> Result<Answer, PageError> {
    let text = devices::confirmation_code(home, grant)?;
    Ok(Answer {
        fingerprint: fingerprint(&grant.grant.device),
        qr: Qr::of(&text).map_err(PageError::failed)?.svg(),
        text,
    })
}
