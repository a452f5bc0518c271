//! Account setup in the browser: the state kept between pages, and the final step.

use std::{
    fs::{self, File},
    io::{Read as _, Seek as _},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use askama::Template;
use axum::{
    extract::Multipart,
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use ourspace_media::PICTURE_BYTES;
use ourspace_node::{
    Home, HomeError,
    account::{self, InitError, Unfinished, phrases, returning},
    api::{NodeRunner, settings::RESTORED},
    identity::recover,
    publishing::{
        attach::{AttachError, Attacher, decodable},
        compose::{ProfileEdit, edit_profile},
    },
    sync::tor,
};
use ourspace_platform::task::offload;
use ourspace_protocol::{
    account::Account, grant::Grant, succession::SignedSuccession, time::Millis,
};
use ourspace_wallet::{Mnemonic, SecretKey, successor::Successor};
use tokio::sync::{mpsc, watch};
use zeroize::Zeroizing;

use super::{
    error::PageError,
    request::{go, html},
    upload::Form,
};
use crate::i18n::Locale;

/// How long a browser waits for the node to start after account creation.
const START_TIMEOUT: Duration = Duration::from_secs(30);

/// An account setup in progress.
pub(crate) struct Beginning {
    home: PathBuf,
    clock: fn() -> Millis,
    draft: Mutex<Option<Draft>>,
    asked: Mutex<Option<PendingSetup>>,
    /// The account that is being or has been created.
    ending: Mutex<Option<Account>>,
    made: mpsc::Sender<()>,
    open: watch::Receiver<bool>,
    pub(crate) runner: Option<Arc<NodeRunner>>,
}

/// State kept between setup pages, in memory only.
pub(super) struct Draft {
    pub(super) person: Newcomer,
    pub(super) password: Zeroizing<String>,
    /// The account derived from the recovery phrase.
    pub(super) account: Account,
    pub(super) own: Mnemonic,
    pub(super) successor: Mnemonic,
}

/// A setup that awaits the wallet's signature, in memory only.
pub(super) struct PendingSetup {
    pub(super) home: Home,
    pub(super) person: Newcomer,
    pub(super) grant: Grant,
    pub(super) successor: Successor,
}

/// Details that a new user enters before the account exists.
#[derive(Debug, Default)]
pub(super) struct Newcomer {
    pub(super) name: String,
    picture: Option<File>,
    pub(super) tor_only: bool,
    /// The statement of a successor, and the time after which the old posts are left out.
    pub(super) continues: Option<(SignedSuccession, Option<Millis>)>,
    /// Set if the key may have had other devices.
    pub(super) returns: Option<returning::Return>,
}

impl Newcomer {
    /// # Errors
    /// If the uploaded file is not an image.
    pub(super) fn of(form: &mut Form) -> Result<Self, PageError> {
        let mut picture = form.files.pop().map(|(file, _)| file);
        if let Some(file) = &mut picture {
            let mut bytes = Vec::new();
            file.take(PICTURE_BYTES).read_to_end(&mut bytes)?;
            ourspace_media::avatar(&decodable(bytes).map_err(AttachError::from)?)
                .map_err(AttachError::from)?;
            file.rewind()?;
        }
        Ok(Self {
            name: form.text("name").trim().to_owned(),
            picture,
            tor_only: wants_tor_only(form),
            continues: None,
            returns: None,
        })
    }

    /// Publishes the initial profile. Failure is not fatal: the account already exists, and the
    /// user can enter the details again.
    pub(super) fn introduce(&self, home: &Home, now: Millis) {
        let picture = || -> Result<_, AttachError> {
            let Some(file) = &self.picture else {
                return Ok(None);
            };
            let mut attacher = Attacher::new(home, now)?;
            Ok(Some((attacher.add_avatar(file)?, attacher.finish())))
        };
        let picture = picture().unwrap_or_else(|error| {
            tracing::warn!(%error, "could not set the avatar");
            None
        });
        let (avatar, stage) = picture.unzip();
        let edit = ProfileEdit {
            display_name: Some(self.name.clone()).filter(|name| !name.is_empty()),
            avatar: avatar.map(Some),
            ..ProfileEdit::default()
        };
        if let Err(error) = edit_profile(home, now, edit, stage) {
            tracing::warn!(%error, "could not save the profile");
        }
    }
}

/// Whether a form's Tor-only box is ticked. A form that is shown again must keep it.
pub(super) fn wants_tor_only(form: &Form) -> bool {
    form.text("tor_only") == "1"
}

/// Marks the account as restored, since its earlier posts may still arrive.
pub(super) fn note_return(home: &Home) -> Result<(), HomeError> {
    RESTORED.set(home, &true)
}

impl Beginning {
    pub(crate) fn new(
        home: PathBuf,
        clock: fn() -> Millis,
        made: mpsc::Sender<()>,
        open: watch::Receiver<bool>,
    ) -> Self {
        Self {
            home,
            clock,
            draft: Mutex::default(),
            asked: Mutex::default(),
            ending: Mutex::default(),
            made,
            open,
            runner: None,
        }
    }

    pub(super) fn draft(&self) -> MutexGuard<'_, Option<Draft>> {
        self.draft.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether an earlier attempt chose Tor-only. Starting over must not untick it.
    pub(super) fn chose_tor_only(&self) -> bool {
        self.draft()
            .as_ref()
            .is_some_and(|draft| draft.person.tor_only)
    }

    /// The pending request to a browser wallet.
    pub(super) fn asked(&self) -> MutexGuard<'_, Option<PendingSetup>> {
        self.asked.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn home(&self) -> &Path {
        &self.home
    }

    pub(super) fn now(&self) -> Millis {
        (self.clock)()
    }

    /// The state of an earlier, unfinished setup.
    pub(super) fn unfinished(&self) -> Option<Unfinished> {
        account::unfinished(&self.home).ok().flatten()
    }

    /// Reads a form. The data directory does not exist yet, so files are stored in its parent.
    pub(super) async fn read(&self, body: Multipart) -> Result<Form, PageError> {
        let above = self.home.parent().unwrap_or(&self.home);
        fs::create_dir_all(above)?;
        Form::read(body, above).await
    }

    /// Opens the data directory without an account, discarding any pending wallet request.
    pub(super) fn begin(&self) -> Result<Home, InitError> {
        drop(self.asked().take());
        account::begin(&self.home)
    }

    /// Cancels any pending wallet signature or device link, which would keep a backup out.
    pub(super) fn cancel_pending(&self) -> Result<(), PageError> {
        let home = self.begin().map_err(PageError::refused)?;
        account::devices::ask_no_more(&home)?;
        account::wait_no_more(&home).map_err(PageError::refused)
    }

    /// Creates the account for a key, with its initial feed. It keeps `unwritten` phrases for later.
    pub(super) fn make(
        &self,
        key: &SecretKey,
        successor: Option<Successor>,
        person: &Newcomer,
        password: &str,
        unwritten: Option<[&Mnemonic; 2]>,
    ) -> Result<(), InitError> {
        let home = self.begin()?;
        tor::restrict(&home, person.tor_only)?;
        account::set_aside(&home)?;
        let prepared = account::prepare(&home, key, successor, self.now())?;
        let returns = successor.is_none();
        if returns {
            account::note_existing(&home, false)?;
        }
        if let Some((statement, until)) = &person.continues {
            until.map_or(Ok(()), |until| recover::set_cutoff(&home, until))?;
            account::retire::continue_in(&home, statement)?;
        }
        if let Some(unwritten) = unwritten {
            phrases::keep(&home, key, unwritten).map_err(HomeError::from)?;
        }
        account::finish(&home, &prepared, key, password, self.now())?;
        if let Some(state) = person.returns {
            returning::begin(&home, state)?;
        }
        if returns || person.continues.is_some() {
            note_return(&home)?;
        }
        person.introduce(&home, self.now());
        Ok(())
    }

    /// Takes the draft in order to create `account`. `None` if the draft's phrase is not the one
    /// that was shown.
    pub(super) fn take(&self, account: Account) -> Option<Draft> {
        let draft = self.draft().take_if(|draft| draft.account == account)?;
        *self.ending() = Some(account);
        Some(draft)
    }

    /// The account that is being or has been created.
    pub(super) fn ending(&self) -> MutexGuard<'_, Option<Account>> {
        self.ending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Signals the node to start and waits until the app is ready.
    pub(super) async fn started(&self) {
        if self.made.try_send(()).is_err() {
            tracing::debug!("account creation was already signaled");
        }
        self.opened().await;
    }

    /// Waits until the app is ready.
    pub(super) async fn opened(&self) {
        let mut open = self.open.clone();
        let opened = open.wait_for(|open| *open);
        drop(tokio::time::timeout(START_TIMEOUT, opened).await);
    }

    /// Runs the final step on a blocking thread and redirects to the app. On failure, shows the
    /// page that `again` builds from the error.
    pub(super) async fn end<P: Template>(
        self: Arc<Self>,
        step: impl FnOnce() -> Result<(), String> + Send + 'static,
        again: impl FnOnce(String) -> P,
    ) -> Response {
        self.end_async(async { step() }, again).await
    }

    /// The same for a step that also waits for the network.
    pub(super) async fn end_async<P: Template>(
        self: Arc<Self>,
        step: impl Future<Output = Result<(), String>> + Send + 'static,
        again: impl FnOnce(String) -> P,
    ) -> Response {
        match self.done(step).await {
            Ok(()) => go("/"),
            Err(why) => refused(&again(why)),
        }
    }

    /// Runs the final step and waits until the app is ready. Continues if the browser disconnects.
    /// A double submission also succeeds, because the account exists.
    pub(super) async fn done(
        self: Arc<Self>,
        step: impl Future<Output = Result<(), String>> + Send + 'static,
    ) -> Result<(), String> {
        let ending = tokio::spawn(async move {
            let done = offload(step).await;
            let done = done.unwrap_or_else(|error| Err(error.to_string()));
            let there = || matches!(account::place(&self.home), Err(InitError::Exists { .. }));
            if let Err(why) = done
                && !there()
            {
                *self.ending() = None;
                return Err(why);
            }
            self.started().await;
            Ok(())
        });
        ending.await.unwrap_or_else(|error| Err(error.to_string()))
    }
}

/// A page with a single message.
#[derive(Template)]
#[template(path = "notice.html")]
pub(super) struct Notice {
    pub(super) words: Locale,
    pub(super) assets: String,
    pub(super) title: String,
    pub(super) text: String,
    /// An optional retry link.
    pub(super) again: Option<String>,
}

impl Notice {
    /// A notice with the texts of these keys.
    pub(super) fn new(words: Locale, title: &str, text: &str) -> Self {
        Self {
            words,
            assets: crate::assets::folder(),
            title: words.t(title),
            text: words.t(text),
            again: None,
        }
    }
}

/// The user-facing message for an error.
pub(super) fn error_text(error: PageError, words: Locale) -> String {
    error.said(words).1
}

/// Renders an error page with status 422.
pub(super) fn refused(shown: &impl Template) -> Response {
    let mut response = page(shown);
    *response.status_mut() = StatusCode::UNPROCESSABLE_ENTITY;
    response
}

pub(super) fn page(page: &impl Template) -> Response {
    html(page).unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}
