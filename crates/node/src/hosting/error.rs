//! Errors of always-on mirrors and phone alerts.

use ourspace_protocol::{
    account::Account,
    host::{InvalidCode, Refusal},
};
use ourspace_store::StoreError;

use super::view::KeptBackup;
use crate::{
    HomeError,
    account::{InitError, devices::DevicesError},
    identity::IdentityError,
    reading::read::ReadError,
    recovery::backup::BackupError,
};

/// An operation on a mirror or on phone alerts failed.
#[derive(Debug, thiserror::Error)]
pub enum HostError {
    /// Another of the user's devices has announced changes that no node within reach has.
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Home(#[from] HomeError),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Init(#[from] InitError),
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Code(#[from] InvalidCode),
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// A TURN server has no valid name.
    #[error(
        "give the TURN server's domain name or public IPv4 address with --name, without a port"
    )]
    TurnName,
    /// The operation needs a running node.
    #[error("the node is not running: start it with `ourspace run`, then try again")]
    NotRunning,
    /// The mirror did not respond.
    #[error(
        "could not reach the mirror: check that it is running, and that `ourspace doctor` there finds it reachable; you can try the same code again"
    )]
    Unreachable,
    /// The operation is for a mirror-only node.
    #[error(
        "this node is not a mirror: run this on one that was set up with `ourspace init --mirror-only`, or as its operator"
    )]
    NotAMirror,
    /// The operation needs an account.
    #[error(
        "this node is a mirror and has no account: run this on your own computer, or see `ourspace host --help`"
    )]
    MirrorOnly,
    /// The device has paired with this code.
    #[error("this pairing code was already used here: this device is paired with that mirror")]
    AlreadyPaired,
    /// The device has its maximum number of mirrors.
    #[error("this device already uses four mirrors: remove one first")]
    TooMany,
    /// There is no such mirror or user.
    #[error("no such mirror or user: `ourspace host` lists them")]
    Unknown,
    /// The text is not an ntfy topic.
    #[error("expected the URL of an ntfy topic, such as https://ntfy.sh/a-long-random-name")]
    Topic,
    /// The alert was not accepted.
    #[error("could not send the alert: {0}")]
    Alert(String),
    /// Any other failure.
    #[error("{0}")]
    Other(String),
    /// The text is not a handle.
    #[error("a handle has 2 to 30 letters from a to z, digits, - or _, and starts with a letter")]
    Handle,
    /// The mirror's version is too old.
    #[error("the mirror runs an older version of OurSpace: ask its operator to upgrade it")]
    Outdated,
    /// No mirror of the user offers the browser app.
    #[error(
        "this needs a mirror that offers the browser app: ask its operator to run it with --app-domain"
    )]
    NoApp,
    /// The device has no mirror, or several and none was named.
    #[error(
        "this needs one mirror: add one with `ourspace host add`, or choose among several with --mirror ID"
    )]
    WhichMirror,
    /// The URL names no file of a user.
    #[error(
        "no such file: give the URL of an image, another file or a post with files on a user's website; text goes only with its author, by `ourspace host remove`"
    )]
    NoFile,
    /// A file could not be read or written.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error(transparent)]
    Backup(#[from] BackupError),
    /// The user does not want the recovery phrase to open private data.
    #[error(
        "the recovery phrase would open this backup, so it needs the vault: run `ourspace vault on` first"
    )]
    VaultOff,
    /// Leaving the mirror would delete a backup that this device cannot replace.
    #[error(
        "your mirror has a backup with data that this device lacks, which leaving would delete: restore it with `ourspace --home NEW restore --mnemonic -`, or give it up with `ourspace host backup off` and then `on`"
    )]
    OrphanedBackup,
    /// The data directory is older than this device's backup.
    #[error("the mirror has a newer backup of this device than the data here")]
    NewerBackup,
    /// No mirror with a backup was found.
    #[error(
        "found no backup of {0}: check that this is your account, and name your mirror with --mirror; `ourspace init --mnemonic -` works without a backup"
    )]
    NoBackup(Account),
    /// The newest backup may lack data, or the chosen device has none.
    #[error("choose one of your devices' backups with --device. The newest comes first, but a device that was set up later lacks earlier messages: {}", Vec::from_iter(.0.iter().map(ToString::to_string)).join(", "))]
    WhichBackup(Vec<KeptBackup>),
    /// The text is not a Web Push subscription.
    #[error(
        "expected the JSON of a browser's push subscription, with an https endpoint and the keys p256dh and auth"
    )]
    Subscription,
    #[error(transparent)]
    Devices(#[from] DevicesError),
    /// There is no valid code for linking a phone.
    #[error(
        "the code for linking a phone is incomplete, used or expired: get a new one with `ourspace device link`"
    )]
    LinkCode,
    /// The other device has not authorized this one in time.
    #[error("the other device has not confirmed the link yet")]
    LinkUnconfirmed,
    /// A phone would reveal the IP address of a Tor-only account.
    #[error(
        "the browser app cannot use Tor, so a Tor-only account cannot link a phone: see `ourspace phone on --tor`"
    )]
    LinkNeedsTor,
    /// The mirror has an operator, so no link for becoming one is made.
    #[error(
        "{0} is this mirror's operator; `ourspace host operator --replace` makes a link for another"
    )]
    HasOperator(Account),
    /// A text of the front page is too long.
    #[error(
        "the front page's name can have at most 160 characters, its contact 300 and its rules 8,000"
    )]
    FrontPage,
    /// No visitor's request has that ID.
    #[error("no such request: `ourspace host users` lists those that are open")]
    NoRequest,
    /// The mirror has refused its operator's command, with this text.
    #[error("{0}")]
    Operation(String),
    /// None of the user's mirrors has a user with the handle.
    #[error(
        "nobody has the handle @{0} on your mirror: use the URL of their website, or their link"
    )]
    NoHandle(String),
    /// Several of them have one.
    #[error("@{0} is a different person on each of your mirrors: use the URL of their website")]
    AmbiguousHandle(String),
    /// The URL does not lead to a user's website.
    #[error("found no OurSpace account at {0}: check the URL and your connection")]
    NoWebsite(String),
}

impl HostError {
    /// What a mirror tells the peer whose request has failed.
    pub(crate) fn into_refusal(self) -> Refusal {
        match self {
            Self::Refused(refusal) => refusal,
            error => {
                tracing::warn!(%error, "could not handle a user's request");
                Refusal::Other
            }
        }
    }
}
