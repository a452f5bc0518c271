//! The devices page. Authorizing a device, renewing it for a year and revoking it all need the
//! account key, from the password-protected keystore or a browser wallet.

use askama::Template;
use axum::{Form, extract::Query};
use ourspace_media::Qr;
use ourspace_node::{
    account::devices::{self, Consent, DeviceApproval, DeviceState, DeviceView, DevicesError},
    api::{Intent, Sent},
};
use ourspace_protocol::{account::Account, eip712::TypedData};
use ourspace_wallet::{
    fingerprint::fingerprint,
    join::{ANSWER_PREFIX, REQUEST_PREFIX, Request},
};
use serde::Deserialize;
use serde_json::Value;
use zeroize::Zeroizing;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};

/// An action on a device.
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
    can_link: bool,
    /// A link code or a confirmation code, if already scanned.
    code: String,
}

/// A scanned link code.
#[derive(Debug, Deserialize)]
pub(super) struct Read {
    #[serde(default)]
    code: String,
}

/// The URL that handles `code`, or `None` if it is neither a link code nor a confirmation code.
pub(super) fn address(code: &str) -> Option<String> {
    if code.starts_with(ANSWER_PREFIX) {
        return Some(format!(
            "/devices?code={}",
            String::from_iter(url::form_urlencoded::byte_serialize(code.as_bytes()))
        ));
    }
    is_code(code).then(|| format!("/devices?code={}", code.to_ascii_lowercase()))
}

/// Whether `text` is a link code. Ignores case, because QR codes use uppercase.
fn is_code(text: &str) -> bool {
    let begin = text.get(..REQUEST_PREFIX.len());
    begin.is_some_and(|begin| begin.eq_ignore_ascii_case(REQUEST_PREFIX))
}

impl Page {
    fn state(&self, device: &DeviceView) -> String {
        let words = self.shell.words;
        match device.state {
            _ if device.revoking => words.t("device-revoking"),
            DeviceState::Valid if device.this => words.t("device-this"),
            DeviceState::Valid => words.t("device-valid"),
            DeviceState::Expired => words.t("device-ended"),
            DeviceState::Revoked if device.this => words.t("problem-revoked"),
            DeviceState::Revoked => words.t("device-revoked"),
        }
    }

    fn is_gone(device: &DeviceView) -> bool {
        device.state == DeviceState::Revoked || device.revoking
    }
}

pub(super) fn devices(request: &PageRequest, Query(read): Query<Read>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&Page {
        shell: request.shell(&view, "settings", request.words.t("devices"))?,
        devices: devices::list(request.home(), view.now)?,
        code: read.code,
        can_link: request.node().phone_link().is_available(),
    })
}

/// The user's decision about a new device.
#[derive(Debug, Deserialize)]
pub(super) struct Approval {
    device: Account,
    approved: bool,
}

pub(super) fn approve(request: &PageRequest, Form(sent): Form<Approval>) -> PageResult {
    request
        .node()
        .devices()
        .approve(sent.device, sent.approved)?;
    Ok(go("/devices"))
}

/// An action and its device, given as an address or link code.
#[derive(Debug, Deserialize)]
pub(super) struct Fields {
    what: What,
    device: String,
}

impl Fields {
    fn intent(&self) -> Option<Intent> {
        let lost = self.device().ok().filter(|_| self.what == What::Revoke);
        lost.map(Intent::Revoke)
    }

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

/// The consent page.
#[derive(Template)]
#[template(path = "consent.html")]
struct ConsentPage {
    shell: Shell,
    what: What,
    device: Account,
    fingerprint: String,
    /// EIP-712 typed data for a browser wallet to sign, as a JSON array. `None` if the key is
    /// local.
    requests: Option<(String, String)>,
    has_key: bool,
}

/// A new grant for this device, after another has renewed it or revoked a third.
#[derive(Deserialize)]
pub(super) struct Confirmation {
    answer: String,
}

pub(super) fn confirm(request: &PageRequest, Form(sent): Form<Confirmation>) -> PageResult {
    match request
        .node()
        .publish_with(|home, now| devices::join(home, sent.answer.trim(), None, now))
    {
        Ok(_) => Ok(go("/devices")),
        Err(DevicesError::Join(_)) => Err(PageError::known("join-answer-wrong")),
        Err(error) => Err(error.into()),
    }
}

/// Shows what is going to be signed.
pub(super) fn ask(request: &PageRequest, Form(form): Form<Fields>) -> PageResult {
    let home = request.home();
    let now = request.node().now();
    let device = form.device()?;
    let requests = match form.what {
        What::Revoke => {
            devices::may_revoke(home, device, now)?;
            let draft = || devices::draft_revocation(home, device, now);
            let typed = |draft: devices::Revocation| {
                let grants = draft.grants.iter().map(both_forms);
                std::iter::once(both_forms(&draft.record))
                    .chain(grants)
                    .collect()
            };
            elsewhere(request, draft, typed)?
        }
        What::Add | What::Renew => {
            let known = form.what == What::Renew;
            devices::propose(home, device, known, now)?;
            let draft = || devices::draft(home, device, known, now);
            elsewhere(request, draft, |draft| vec![both_forms(&draft)])?
        }
    };
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&ConsentPage {
        shell: request.shell(&view, "settings", request.words.t("devices"))?,
        what: form.what,
        device,
        fingerprint: fingerprint(&device),
        requests,
        has_key: request.node().access().has_password(),
    })
}

/// Builds the signing requests for a browser wallet, unless the account key is local.
fn elsewhere<D>(
    request: &PageRequest,
    draft: impl FnOnce() -> Result<D, DevicesError>,
    typed: impl FnOnce(D) -> Vec<(Value, String)>,
) -> Result<Option<(String, String)>, PageError> {
    match request.home().keystore_path().exists() || !crate::ON_DESKTOP {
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

/// The consent form: the keystore password, or space-separated wallet signatures.
#[derive(Deserialize)]
pub(super) struct Given {
    #[serde(flatten)]
    form: Fields,
    #[serde(default)]
    password: Zeroizing<String>,
    #[serde(default)]
    signature: String,
}

/// The page of confirmation codes to enter on other devices.
#[derive(Template)]
#[template(path = "answers.html")]
struct Answers {
    shell: Shell,
    answers: Vec<Answer>,
}

struct Answer {
    fingerprint: String,
    text: String,
    /// The text as a QR code.
    qr: String,
}

/// Handles the consent form.
pub(super) async fn consent(
    request: PageRequest,
    Form(given): Form<Given>,
) -> axum::response::Response {
    let request = request.ask(given.form.intent()).await;
    request.answer(move |request| sign(request, &given)).await
}

fn sign(request: &PageRequest, given: &Given) -> PageResult {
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
    let node = request.node();
    let home = request.home();
    let device = given.form.device()?;
    let what = given.form.what;
    let codes = if what == What::Revoke {
        if let (_, Sent::Waiting(_)) = node.devices().revoke(device, consent)? {
            return Ok(go("/held"));
        }
        let all = devices::list(home, node.now())?.into_iter();
        Vec::from_iter(all.filter_map(|one| Some((one.device, one.answer?))))
    } else {
        let granted = node.publish_with(|home, now| {
            let draft = devices::draft(home, device, what == What::Renew, now)?;
            devices::grant(home, draft, consent)
        })?;
        if what == What::Add && node.phone_link().is_for(device)? {
            return Ok(go(super::phone_link::PATH));
        }
        let all = devices::list(home, node.now())?;
        let is_other = all.iter().any(|one| one.device == device && !one.this);
        let code = devices::confirmation_code(home, granted.get())?;
        Vec::from_iter(is_other.then_some((device, code)))
    };
    let answers: Vec<Answer> = codes
        .into_iter()
        .map(|(device, code)| answer(device, code))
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
}

fn answer(device: Account, text: String) -> Result<Answer, PageError> {
    Ok(Answer {
        fingerprint: fingerprint(&device),
        qr: Qr::of(&text).map_err(PageError::failed)?.svg(),
        text,
    })
}
