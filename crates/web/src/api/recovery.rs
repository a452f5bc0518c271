//! Routes for moves, device approvals, the vault, guardians, automatic backups and repairs.

use std::path::PathBuf;

use ourspace_node::{
    account::devices,
    publishing::when,
    recovery::{backup::ScheduleOptions, moves::Review, repair::Repaired},
};
use ourspace_protocol::account::Account;
use ourspace_wallet::Mnemonic;
use schemars::JsonSchema;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    route, taking,
};
use crate::responses::{PhraseStatus, Vault};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/phrases",
        "Get whether the user has yet to write down their recovery phrase.",
        Some("phrases"),
        phrases,
    ),
    route(
        "GET",
        "/moves",
        "List the accounts that have moved to a successor.",
        Some("moves"),
        moves,
    ),
    taking(
        route(
            "PUT",
            "/moves/{account}",
            "Confirm or undo a move. This needs access to friends and messages.",
            Some("moves"),
            decide,
        ),
        "move_decision",
    ),
    route(
        "GET",
        "/unreadable-posts",
        "List your friends-only posts that this device cannot read. They can be deleted.",
        Some("friend-unreadable"),
        unreadable,
    ),
    taking(
        route(
            "POST",
            "/moves-import",
            "Import your old account's posts and follows. This and the following routes need the admin scope.",
            Some("moves-import"),
            import,
        ),
        "move_import",
    ),
    route(
        "GET",
        "/moves-import",
        "List what a thief could have added to your old account, which waits for your review.",
        Some("moves-review"),
        |call| {
            Answer::of(
                &node(call)?
                    .recovery()
                    .unreviewed(None)
                    .map_err(Problem::refused)?,
            )
        },
    ),
    taking(
        route(
            "PATCH",
            "/devices/{account}",
            "Approve a new device, so that it gets your messages, or deny it.",
            Some("device-list"),
            approve,
        ),
        "device_approval",
    ),
    route(
        "GET",
        "/vault",
        "Get whether your recovery phrase brings back your friends.",
        Some("vault"),
        vault,
    ),
    taking(
        route(
            "PUT",
            "/vault",
            "Turn the vault on or off.",
            Some("vault"),
            set_vault,
        ),
        "vault_switch",
    ),
    route(
        "GET",
        "/guardians",
        "List your guardians, and the friends whom you guard.",
        Some("guardians"),
        guardians,
    ),
    taking(
        route(
            "PUT",
            "/guardians",
            "Split your successor phrase among friends.",
            Some("guardians"),
            set_guardians,
        ),
        "guardian_choice",
    ),
    taking(
        route(
            "PUT",
            "/guardians/releases/{account}",
            "Start to release a friend's share. Repeat it after 48 hours for the codes.",
            Some("guardians-release"),
            release,
        ),
        "guardian_release",
    ),
    route(
        "DELETE",
        "/guardians/releases/{account}",
        "Cancel the release of a share.",
        None,
        cancel_release,
    ),
    route(
        "GET",
        "/backups",
        "Get the state of automatic backups.",
        Some("backups"),
        backups,
    ),
    taking(
        route(
            "PUT",
            "/backups",
            "Back up to a folder now, and once a day.",
            Some("backups"),
            schedule,
        ),
        "backup_schedule",
    ),
    route(
        "DELETE",
        "/backups",
        "Stop automatic backups.",
        None,
        stop_backups,
    ),
    taking(
        route(
            "POST",
            "/repair",
            "Check the stored files, and fetch the damaged ones again.",
            Some("repair"),
            repair,
        ),
        "repair_options",
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Decision {
    /// `trust` is `undo`, and also encrypts to the old account again.
    action: Action,
    /// The successor to accept, if the move is undecided.
    to: Option<Account>,
}

#[derive(Clone, Copy, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum Action {
    Accept,
    Undo,
    Trust,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Import {
    /// Import what was written up to this time.
    #[schemars(extend("format" = "date-time"))]
    until: Option<String>,
    /// Your decisions about the entries that wait for review.
    review: Review,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Approval {
    /// False to deny the device.
    approved: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct VaultSwitch {
    /// Whether the vault is on.
    enabled: bool,
    /// The account password, if the vault is not set up.
    #[schemars(with = "Option<String>")]
    password: Option<Zeroizing<String>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Choice {
    /// Two to ten friends.
    guardians: Vec<Account>,
    /// How many of them are needed.
    #[schemars(range(min = 2, max = 10))]
    threshold: u8,
    /// The successor phrase.
    #[schemars(with = "String")]
    phrase: Zeroizing<String>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Release {
    /// Show the codes now, because your friend is with you.
    in_person: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Schedule {
    /// The absolute path of an existing folder.
    folder: PathBuf,
    /// How many backups to keep; 7 by default.
    #[schemars(range(min = 1, max = 365))]
    keep: Option<usize>,
    /// Whether they include media; true by default.
    media: Option<bool>,
    /// The account password, or a new one if the account key is elsewhere.
    #[schemars(with = "String")]
    password: Zeroizing<String>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct RepairOptions {
    /// Also correct what was signed while the clock was ahead.
    clock: bool,
    /// The account password, to correct a device's authorization or a revocation.
    #[schemars(with = "Option<String>")]
    password: Option<Zeroizing<String>>,
}

fn moves(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.snapshot()?.moves()?)
}

fn decide(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    if !call.access.messages {
        return Err(Problem::forbidden(
            "this API token has no access to messages",
        ));
    }
    let node = &call.app.node;
    let old = call.account()?;
    let Decision { action, to } = call.object()?;
    let decided = match action {
        Action::Accept => node.recovery().accept_move(old, to).map(drop),
        _ => node.recovery().undo_move(old, action == Action::Trust),
    };
    decided.map_err(Problem::refused)?;
    moves(call)
}

fn unreadable(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    Answer::of(&call.snapshot()?.unreadable_posts()?)
}

fn import(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Import { until, review } = call.sent()?;
    let until = until.map(|date| {
        when::Reader::new(jiff::tz::TimeZone::UTC, node.now())
            .instant(&date)
            .map_err(Problem::refused)
    });
    Answer::of(
        &node
            .recovery()
            .import_old_account(until.transpose()?, review)
            .map_err(Problem::refused)?,
    )
}

fn approve(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Approval { approved } = call.object()?;
    node.devices()
        .approve(call.account()?, approved)
        .map_err(Problem::refused)?;
    Answer::of(&devices::list(node.home(), node.now()).map_err(Problem::failed)?)
}

fn vault(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&Vault {
        state: node(call)?.snapshot()?.vault()?,
    })
}

fn set_vault(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let VaultSwitch { enabled, password } = call.object()?;
    let key = password.map(|password| {
        node.access()
            .unlock(&password, call.session.browser.channel)
    });
    node.recovery()
        .set_vault(enabled, key.transpose()?.as_ref())?;
    vault(call)
}

fn guardians(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.snapshot()?.guardians()?)
}

fn set_guardians(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let choice: Choice = call.object()?;
    let phrase = Mnemonic::parse(&choice.phrase)
        .map_err(|_| Problem::refused("invalid successor phrase"))?;
    node.recovery()
        .set_guardians(&choice.guardians, choice.threshold, &phrase)
        .map_err(Problem::refused)?;
    guardians(call)
}

fn release(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Release { in_person } = call.sent()?;
    Answer::of(
        &node
            .recovery()
            .release_share(call.account()?, in_person)
            .map_err(Problem::refused)?,
    )
}

fn cancel_release(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .recovery()
        .cancel_release(call.account()?)
        .map_err(Problem::refused)?;
    Ok(Answer::done())
}

fn backups(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.snapshot()?.backups()?)
}

fn schedule(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Schedule {
        folder,
        keep,
        media,
        password,
    } = call.object()?;
    let mut options = ScheduleOptions::new(folder);
    (options.keep, options.media) = (keep.unwrap_or(options.keep), media.unwrap_or(options.media));
    if call.session.browser.channel != ourspace_node::account::access::Channel::Loopback {
        return Err(Problem::forbidden(
            "choose the backup folder on the computer that runs OurSpace",
        ));
    }
    if node.access().has_password() {
        node.access()
            .unlock(&password, call.session.browser.channel)?;
    }
    node.recovery()
        .schedule_backups(options, &password)
        .map_err(Problem::refused)?;
    backups(call)
}

fn stop_backups(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .recovery()
        .stop_backups()
        .map_err(Problem::failed)?;
    Ok(Answer::done())
}

fn repair(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let RepairOptions { clock, password } = call.sent()?;
    let key = password
        .map(|password| {
            node.access()
                .unlock(&password, call.session.browser.channel)
        })
        .transpose()?;
    let mut report = node
        .recovery()
        .repair_files(Repaired::default())
        .map_err(Problem::failed)?;
    report.redated = clock && node.devices().repair_clock(key.as_ref())?;
    Answer::of(&report)
}

fn phrases(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&PhraseStatus {
        pending: call.app.node.phrases().are_pending()?,
    })
}
