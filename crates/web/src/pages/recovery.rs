//! The settings for backups, the vault, guardians and repairs.

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use askama::Template;
use axum::{
    Form, Router,
    routing::{get, post},
};
use ourspace_node::{
    account::{access::Channel, retire},
    api::VaultState,
    hosting::HostState,
    people::friends::FriendState,
    recovery::{
        backup::{BackupSchedule, ScheduleError, ScheduleOptions},
        guardians::{GuardianError, Guardians, Release},
        repair::Repaired,
    },
};
use ourspace_protocol::account::Account;
use ourspace_wallet::Mnemonic;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    blocking::Blocking,
    encryption::Restarting,
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
    settings,
    timeline::Tab,
};
use crate::explain::Explain;
use crate::{state::AppState, view::Person};

const PATH: &str = "/settings/recovery";
/// The prefix of a friend's checkbox in the form of guardians.
const GUARDIAN: &str = "guardian-";

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(PATH, get(Blocking(page)))
        .route("/settings/backups", post(Blocking(backups)))
        .route("/settings/vault", post(Blocking(vault)))
        .route("/settings/guardians", post(Blocking(guardians)))
        .route("/settings/release", post(Blocking(release)))
        .route("/settings/repair", post(Blocking(repair)))
        .route("/settings/recover", post(Blocking(recover)))
}

impl From<GuardianError> for PageError {
    fn from(error: GuardianError) -> Self {
        Self::known(match error {
            GuardianError::Threshold => "guardians-numbers",
            GuardianError::NotAFriend(account) => {
                return Self::known("friend-not-a-friend").because(&account);
            }
            GuardianError::WrongPhrase | GuardianError::Phrase(_) => "guardians-wrong-phrase",
            GuardianError::Code(number) => {
                return Self::known("recover-code-typo").because(&number);
            }
            GuardianError::TooFew { found, needed } => {
                return Self::known("recover-codes-few").because(&format!("{found}/{needed}"));
            }
            GuardianError::WrongCode | GuardianError::Mixed => "recover-codes-wrong",
            GuardianError::Friend(error) => return error.into(),
            error => return Self::refused(error),
        })
    }
}

impl From<ScheduleError> for PageError {
    fn from(error: ScheduleError) -> Self {
        match error {
            ScheduleError::Folder | ScheduleError::NoFolder(_) => Self::known("backups-no-folder"),
            ScheduleError::Backup(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

#[derive(Template)]
#[template(path = "recovery.html")]
struct Page {
    shell: Shell,
    labels: crate::view::Labels,
    tabs: Vec<Tab>,
    has_key: bool,
    /// Whether the recovery phrase has yet to be written down.
    has_pending_phrases: bool,
    /// Whether only the successor phrase has.
    is_successor_next: bool,
    clock_needs_password: bool,
    backups: BackupSchedule,
    has_mirror_backup: bool,
    /// The mirrors' names, which a restore asks for.
    mirrors: Vec<String>,
    /// Why the backup on the mirror is not up to date.
    mirror_notice: Option<String>,
    vault: VaultState,
    guardians: Guardians,
    friends: Vec<Person>,
    /// Where a recovery would move the data directory.
    folder: PathBuf,
    outcome: Option<Outcome>,
}

/// The result of the form that was just sent.
enum Outcome {
    Released(Release),
    Repaired(Repaired),
}

impl Page {
    fn new(request: &PageRequest) -> Result<Self, PageError> {
        let snapshot = request.snapshot()?;
        let view = request.view(&snapshot)?;
        let friends = snapshot
            .friends()?
            .into_iter()
            .filter(|one| one.state == FriendState::Friends && !one.unconfirmed && !one.moved);
        let hosts = request.node().hosts().status()?.hosts;
        let has_mirror_backup = hosts.iter().any(|host| host.backup.current);
        let all = snapshot.friends()?;
        Ok(Self {
            labels: view.labels(all.iter().map(|one| (one.account, &*one.display_name)))?,
            shell: request.shell(&view, "settings", request.words.t("settings"))?,
            tabs: settings::tabs(request.words, "recovery"),
            has_pending_phrases: request.node().phrases().are_pending()?,
            is_successor_next: !request.node().phrases().are_pending()?
                && request.node().phrase_steps().has_next()?,
            has_key: request.node().access().has_password(),
            clock_needs_password: request.node().devices().clock_repair_needs_password()?,
            backups: snapshot.backups()?,
            has_mirror_backup,
            mirrors: request.node().hosts().names()?,
            mirror_notice: (hosts.first().filter(|_| !has_mirror_backup))
                .filter(|host| host.state == HostState::Removed || host.backup.enabled)
                .map(|host| Explain(request.words).safety(host).text),
            vault: snapshot.vault()?,
            guardians: snapshot.guardians()?,
            friends: view.people(friends.map(|one| one.account))?,
            folder: retire::destination(request.home()).unwrap_or_default(),
            outcome: None,
        })
    }

    /// Whether a backup is up to date. The date of the last one may be that of a mirror's.
    fn has_backup(&self) -> bool {
        let backups = &self.backups;
        let has_file =
            backups.last.is_some() && (backups.automatic.is_some() || self.mirror_notice.is_none());
        backups.problem.is_none() && (self.has_mirror_backup || crate::ON_DESKTOP && has_file)
    }

    /// An RFC 3339 time to the minute.
    fn minute(date: &str) -> String {
        format!("{} UTC", date.get(..16).unwrap_or(date).replace('T', " "))
    }
}

/// The fields of all forms here. A form without `on` turns its feature off.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    on: Option<String>,
    folder: String,
    password: Zeroizing<String>,
    again: Zeroizing<String>,
    phrase: Zeroizing<String>,
    /// The number of backups to keep, or the threshold.
    number: String,
    account: Option<Account>,
    #[serde(flatten)]
    checked: BTreeMap<String, String>,
}

fn page(request: &PageRequest) -> PageResult {
    html(&Page::new(request)?)
}

fn backups(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    let node = request.node();
    if sent.on.is_none() {
        node.recovery().stop_backups()?;
        return Ok(go(PATH));
    }
    if request.channel != Channel::Loopback {
        return Err(PageError::known("backups-local"));
    }
    if node.access().has_password() {
        request.unlock(&sent.password)?;
    } else if sent.password != sent.again {
        return Err(PageError::known("password-differs"));
    }
    let mut options = ScheduleOptions::new(sent.folder.trim().into());
    (options.keep, options.media) = (
        sent.number.parse().unwrap_or(0),
        sent.checked.contains_key("media"),
    );
    node.recovery().schedule_backups(options, &sent.password)?;
    Ok(go(PATH))
}

fn recover(request: &PageRequest) -> PageResult {
    if !crate::ON_DESKTOP || request.channel != Channel::Loopback {
        return Err(PageError::known("recover-local"));
    }
    let next = format!(
        "/return?account={}&tor_only={}",
        request.own(),
        request.snapshot()?.is_tor_only()?
    );
    request
        .node()
        .devices()
        .retire()
        .map_err(PageError::refused)?;
    html(&Restarting::before(next, request.words))
}

fn vault(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    let node = request.node();
    let on = sent.on.is_some();
    // Declining a vault that was never set up takes nothing away.
    let needs_password = on || request.snapshot()?.vault()? == VaultState::On;
    let key =
        (needs_password && node.access().has_password()).then(|| request.unlock(&sent.password));
    node.recovery().set_vault(on, key.transpose()?.as_ref())?;
    Ok(go(PATH))
}

fn guardians(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    let chosen: Vec<Account> = sent
        .checked
        .keys()
        .filter_map(|name| name.strip_prefix(GUARDIAN)?.parse().ok())
        .collect();
    let phrase = Mnemonic::parse(&sent.phrase).map_err(GuardianError::from)?;
    request
        .node()
        .recovery()
        .set_guardians(&chosen, sent.number.parse().unwrap_or(0), &phrase)?;
    Ok(go(PATH))
}

fn release(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    let node = request.node();
    let friend = sent.account.ok_or_else(PageError::absent)?;
    if sent.on.is_none() {
        node.recovery().cancel_release(friend)?;
        return Ok(go(PATH));
    }
    if node.access().has_password() {
        request.unlock(&sent.password)?;
    }
    let release = node
        .recovery()
        .release_share(friend, sent.checked.contains_key("in_person"))?;
    html(&Page {
        outcome: Some(Outcome::Released(release)),
        ..Page::new(request)?
    })
}

fn repair(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    let mut report = request
        .node()
        .recovery()
        .repair_files(Repaired::default())
        .map_err(PageError::failed)?;
    if sent.checked.contains_key("clock") {
        let needs_key = request.node().devices().clock_repair_needs_password()?;
        let key = needs_key
            .then(|| request.unlock(&sent.password))
            .transpose()?;
        report.redated = request.node().devices().repair_clock(key.as_ref())?;
    }
    html(&Page {
        outcome: Some(Outcome::Repaired(report)),
        ..Page::new(request)?
    })
}
