//! Routes for always-on mirrors and phone alerts. All need the admin scope.

use std::collections::BTreeMap;

use ourspace_node::hosting::{self, HostError, OperatorCommand};
use ourspace_platform::task::block_on;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/hosts",
        "Get this device's mirrors and whether it is safe to go offline; on a mirror, its users.",
        Some("host"),
        status,
    ),
    taking(
        route("POST", "/hosts", "Pair with a mirror.", Some("host"), add),
        "new_host",
    ),
    taking(
        route(
            "PATCH",
            "/hosts",
            "Choose whether strangers reach this device directly, or only its mirrors.",
            Some("host"),
            set_direct,
        ),
        "host_direct",
    ),
    taking(
        route(
            "PATCH",
            "/hosts/{mirror}",
            "Choose whether a mirror is told the user's friends and contacts.",
            Some("host"),
            change,
        ),
        "host_change",
    ),
    route(
        "DELETE",
        "/hosts/{mirror}",
        "Stop using a mirror.",
        None,
        remove,
    ),
    taking(
        route(
            "POST",
            "/hosting/pairings",
            "On a mirror, or as its operator: create a pairing code.",
            Some("host-pair"),
            pair,
        ),
        "host_quota",
    ),
    taking(
        route(
            "PUT",
            "/hosting/turn",
            "On a mirror: write the configuration for coturn, and give its users credentials for calls.",
            Some("host-turn"),
            set_up_turn,
        ),
        "turn_options",
    ),
    route(
        "DELETE",
        "/hosting/turn",
        "On a mirror: delete that configuration.",
        None,
        remove_turn,
    ),
    taking(
        route(
            "PATCH",
            "/hosting/users/{account}",
            "On a mirror, or as its operator: change a user's quota.",
            Some("host"),
            set_quota,
        ),
        "host_quota",
    ),
    route(
        "DELETE",
        "/hosting/users/{account}",
        "On a mirror, or as its operator: remove a user.",
        None,
        remove_user,
    ),
    taking(
        route(
            "PUT",
            "/hosts/{mirror}/handle",
            "Change the handle of the user's website on a mirror.",
            Some("host"),
            set_handle,
        ),
        "host_handle",
    ),
    route(
        "POST",
        "/hosts/{mirror}/guests",
        "Create a code that admits one guest to a mirror.",
        Some("host-pair"),
        invite,
    ),
    taking(
        route(
            "PUT",
            "/hosting/allowance",
            "On a mirror, or as its operator: set how many guests each user may invite.",
            Some("host"),
            set_allowance,
        ),
        "host_allowance",
    ),
    taking(
        route(
            "POST",
            "/hosting/removals",
            "On a mirror, or as its operator: delete and block a user's file.",
            None,
            remove_file,
        ),
        "host_file",
    ),
    route(
        "DELETE",
        "/hosting/reports/{report}",
        "On a mirror, or as its operator: dismiss a visitor's report.",
        None,
        dismiss,
    ),
    route(
        "GET",
        "/phone/alerts",
        "Get the state of phone alerts.",
        Some("phone-alerts"),
        alerts,
    ),
    taking(
        route(
            "PUT",
            "/phone/alerts",
            "Set the ntfy topic, or turn alerts off.",
            Some("phone-alerts"),
            set_alerts,
        ),
        "alert_topic",
    ),
    route(
        "POST",
        "/phone/alerts/test",
        "Send an alert now.",
        None,
        test_alert,
    ),
    taking(
        route(
            "POST",
            "/phone/alerts/browsers",
            "Also send alerts to a browser, by Web Push.",
            Some("phone-alerts"),
            subscribe,
        ),
        "push_subscription",
    ),
    route(
        "DELETE",
        "/phone/alerts/browsers/{browser}",
        "Stop the alerts to a browser.",
        None,
        unsubscribe,
    ),
    route(
        "PUT",
        "/hosts/{mirror}/backup",
        "Send a mirror a backup now, and keep it current.",
        Some("host"),
        |call| set_backup(call, true),
    ),
    route(
        "DELETE",
        "/hosts/{mirror}/backup",
        "Stop sending a mirror backups, and delete those of all devices there.",
        Some("host"),
        |call| set_backup(call, false),
    ),
];

/// The JSON of a `PushSubscription`.
#[derive(Deserialize, Serialize, JsonSchema)]
pub(super) struct Subscription {
    /// The URL at the push service.
    endpoint: String,
    /// `p256dh` and `auth`, as Base64url.
    keys: BTreeMap<String, String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewHost {
    /// Its pairing code.
    code: String,
    /// Whether the mirror is told the user's friends and contacts, and so keeps their messages.
    contacts: bool,
    /// The handle of the user's website there.
    handle: Option<String>,
    /// Whether to stop using the other mirrors once this one has everything.
    #[serde(default)]
    replace: bool,
    /// With `replace`: whether the account's other devices leave them too, which deletes their backups there.
    #[serde(default)]
    all_devices: bool,
    /// Whether it keeps this device's backup, which the recovery phrase opens. By default it does, unless the other mirrors do not.
    backup: Option<bool>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewHandle {
    /// 2 to 30 letters, digits, `-` or `_`, starting with a letter.
    handle: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Allowance {
    /// The guests of each user, including those whom the guests invite.
    guests: u8,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Removal {
    /// The URL of the file, or of a post for all its files.
    url: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Change {
    /// Whether the mirror is told the user's friends and contacts, and so keeps their messages.
    contacts: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Direct {
    /// Whether strangers reach this device, and so learn its IP address.
    direct: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Quota {
    /// Bytes of text, media and backups.
    quota: u64,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Topic {
    /// The ntfy topic's URL; absent or null to turn alerts off.
    url: Option<String>,
}

impl From<HostError> for Problem {
    fn from(error: HostError) -> Self {
        match error {
            HostError::Unknown | HostError::NoRequest => Self::absent(),
            HostError::Store(_) | HostError::Home(_) | HostError::Read(_) => Self::failed(error),
            _ => Self::refused(error),
        }
    }
}

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.hosts().status()?)
}

fn add(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let NewHost {
        code,
        contacts,
        handle,
        replace,
        all_devices,
        backup,
    } = call.object()?;
    block_on(node.hosts().add(
        &code,
        hosting::NewHost {
            contacts,
            backup: backup.unwrap_or(node.hosts().suggests_backup()?),
            handle,
            replace,
        },
        all_devices,
    ))?;
    status(call).map(Answer::made)
}

fn set_direct(call: &ApiCall) -> Result<Answer, Problem> {
    let Direct { direct } = call.object()?;
    node(call)?.hosts().set_direct(direct)?;
    status(call)
}

fn change(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Change { contacts } = call.object()?;
    node.hosts().set_contacts(
        call.path.get("mirror").ok_or_else(Problem::absent)?,
        contacts,
    )?;
    status(call)
}

fn remove(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .hosts()
        .remove(call.path.get("mirror").ok_or_else(Problem::absent)?)?;
    Ok(Answer::done())
}

fn pair(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Quota { quota } = call.object()?;
    Answer::of(&block_on(node.operator()?.pair(Some(quota)))?).map(Answer::made)
}

fn set_up_turn(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.operator()?.set_up_turn(&call.object()?)?)
}

fn remove_turn(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.operator()?.remove_turn()?;
    Ok(Answer::done())
}

fn set_quota(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Quota { quota } = call.object()?;
    let user = call.account()?.to_string();
    block_on(node.operator()?.run(OperatorCommand::Quota(user, quota)))?;
    status(call)
}

fn remove_user(call: &ApiCall) -> Result<Answer, Problem> {
    let operator = node(call)?.operator()?;
    block_on(operator.run(OperatorCommand::Remove(call.account()?.to_string())))?;
    Ok(Answer::done())
}

fn set_handle(call: &ApiCall) -> Result<Answer, Problem> {
    let hosts = node(call)?.hosts();
    let NewHandle { handle } = call.object()?;
    block_on(hosts.set_handle(call.path.get("mirror").map(String::as_str), &handle))?;
    status(call)
}

fn invite(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&block_on(
        node(call)?
            .hosts()
            .invite(call.path.get("mirror").map(String::as_str)),
    )?)
    .map(Answer::made)
}

fn set_allowance(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Allowance { guests } = call.object()?;
    block_on(node.operator()?.run(OperatorCommand::Allowance(guests)))?;
    status(call)
}

fn remove_file(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Removal { url } = call.object()?;
    block_on(node.operator()?.run(OperatorCommand::RemoveFile(url)))?;
    Ok(Answer::done())
}

fn dismiss(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let report = call
        .path
        .get("report")
        .and_then(|id| id.parse().ok())
        .ok_or_else(Problem::absent)?;
    block_on(node.operator()?.run(OperatorCommand::Dismiss(Some(report))))?;
    Ok(Answer::done())
}

fn alerts(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.alerts().status()?)
}

fn set_alerts(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Topic { url } = call.object()?;
    node.alerts().set(url.as_deref())?;
    alerts(call)
}

fn test_alert(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.alerts().send_test()?;
    Ok(Answer::done())
}

fn subscribe(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .alerts()
        .add_push_subscription(&serde_json::json!(call.object::<Subscription>()?).to_string())?;
    alerts(call).map(Answer::made)
}

fn unsubscribe(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .alerts()
        .remove_push_subscription(call.path.get("browser").ok_or_else(Problem::absent)?)?;
    Ok(Answer::done())
}

fn set_backup(call: &ApiCall, enabled: bool) -> Result<Answer, Problem> {
    node(call)?
        .hosts()
        .set_backup(call.path.get("mirror").map(String::as_str), enabled)?;
    status(call)
}
