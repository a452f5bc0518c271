//! `ourspace run --mirror-only`: its options from the environment, and its report on what is missing.

use std::{
    env,
    io::{self, IsTerminal as _},
    thread,
    time::{Duration, Instant},
};

use clap::Arg;
use ourspace_daemon::Handle;
use ourspace_node::hosting::{HostError, HttpsCheck};
use ourspace_web::Explain;

use crate::{
    cli::{commands::operator, context::Context},
    failure::Failure,
};

/// How long the report waits for the first certificates.
const CERTIFICATE_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The options that a server's environment can set.
const VARIABLES: [(&str, &str); 15] = [
    ("mirror-only", "OURSPACE_MIRROR_ONLY"),
    ("domain", "OURSPACE_DOMAIN"),
    ("https-port", "OURSPACE_HTTPS_PORT"),
    ("tls-cert", "OURSPACE_TLS_CERT"),
    ("tls-key", "OURSPACE_TLS_KEY"),
    ("acme-url", "OURSPACE_ACME_URL"),
    ("proxy-port", "OURSPACE_PROXY_PORT"),
    ("proxy-address", "OURSPACE_PROXY_ADDRESS"),
    ("downloads", "OURSPACE_DOWNLOADS"),
    ("app-domain", "OURSPACE_APP_DOMAIN"),
    ("app-dir", "OURSPACE_APP_DIR"),
    ("app-url", "OURSPACE_APP_URL"),
    ("no-app", "OURSPACE_NO_APP"),
    ("node-port", "OURSPACE_NODE_PORT"),
    ("external-address", "OURSPACE_EXTERNAL_ADDRESS"),
];

/// Lets an option of `run` come from its variable. An empty variable counts as unset.
pub(crate) fn with_environment(option: Arg) -> Arg {
    match VARIABLES
        .iter()
        .find(|(name, _)| option.get_long() == Some(name))
    {
        Some((_, variable)) if env::var_os(variable).is_none_or(|value| !value.is_empty()) => {
            option.env(variable).hide_env_values(true)
        }
        _ => option,
    }
}

/// Checks the names and ports, and while they lead here waits for their first certificates.
fn check(node: &Handle) -> Result<HttpsCheck, HostError> {
    let start = Instant::now();
    loop {
        let check = node.node().operator()?.check_https()?;
        let https = node
            .node()
            .hosts()
            .status()?
            .mirror
            .and_then(|mirror| mirror.https);
        let is_issuing = https.is_some_and(|https| https.is_issuing())
            && check.port.as_ref().is_some_and(Result::is_ok);
        if !is_issuing || start.elapsed() > CERTIFICATE_TIMEOUT || node.stop_token().is_cancelled()
        {
            return Ok(check);
        }
        thread::sleep(POLL_INTERVAL);
    }
}

/// Says what the mirror still needs, and ends with the link for becoming its operator.
pub(super) fn report(node: &Handle, is_background: bool, context: &Context) -> Result<(), Failure> {
    let say = |text: &str| match context.json {
        true => {
            context.output.say(text);
            Ok(())
        }
        false => context.output.raw(&format!("{text}\n")),
    };
    say("The mirror is running.")?;
    let check = match check(node) {
        Err(_) if node.stop_token().is_cancelled() => return Ok(()),
        check => check?,
    };
    let mirror = node.node().hosts().status()?.mirror;
    let https = mirror.as_ref().and_then(|mirror| mirror.https.as_ref());
    // A mirror works without the browser app, so `doctor` accepts that. A club does not.
    let has_app = https.is_some_and(|https| https.app.is_some());
    let app = check
        .app
        .map(|app| app.and_then(|text| if has_app { Ok(text) } else { Err(text) }));
    let findings = [check.name, check.port, check.certificate, app];
    let mut is_complete = findings.iter().any(Option::is_some);
    if !is_complete {
        say(
            "missing  A domain name. Without --domain, it serves no websites, and phones cannot join.",
        )?;
    }
    for finding in findings.into_iter().flatten() {
        is_complete &= finding.is_ok();
        say(&finding.map_or_else(
            |text| format!("missing  {text}"),
            |text| format!("ok       {text}"),
        ))?;
    }
    let connectivity = node.runtime().block_on(node.node().daemon().connectivity());
    if let Some(reach) = Explain::english()
        .findings(&connectivity, node.node().now())
        .first()
    {
        say(&format!("peers    {}", reach.text))?;
    }
    if !is_complete {
        say("`ourspace doctor` checks these again.")?;
    }
    if mirror.is_some_and(|mirror| mirror.users.iter().any(|user| user.operator)) {
        return Ok(());
    }
    // Anyone who has the link can take over the mirror, so it stays out of logs.
    if is_background || context.json || !io::stdout().is_terminal() {
        return say(
            "It has no operator yet. `ourspace host operator` prints a link for becoming its operator.",
        );
    }
    say(&operator::describe_link(
        &node.node().operator()?.create_link(false)?,
    )?)
}
