//! The steps of an app's sign-in, and the switch of the Mastodon API.

use std::time::Duration;

use ourspace_protocol::time::Millis;
use ourspace_store::Writer;

use super::{Scope, Scopes, Token, Wake};
use crate::{
    HomeError,
    account::apps::{
        self, App, AppError, AppGrant, Authorization, Consent, LISTENER, Listener, MAX_FIELD,
        OAuthParams, Outcome, SERVER, STATE, ServerSettings, ServerView, State, digest, invalid,
    },
    handle::Apps,
    publishing::attach::random_seed,
};

/// The most registrations, and the most sign-ins, in a minute.
const PER_MINUTE: usize = 20;
/// The most registrations that were never approved. At the rate limit, each outlasts a sign-in.
const MAX_UNAPPROVED: usize = 200;
/// How long a sign-in and its code last.
const LIFETIME: Millis = 10 * 60_000;
/// The letters of a user code (RFC 8628, 6.1).
const LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";
const BAD_CLIENT: AppError = AppError::Refused(
    "invalid_client",
    "the app is unknown, or its secret is wrong; register it again",
);
const BAD_GRANT: AppError = AppError::Refused(
    "invalid_grant",
    "the code is unknown, used or expired, or the redirect URI or the PKCE verifier does not match",
);

fn check_rate(times: impl Iterator<Item = Millis>, now: Millis) -> Result<(), AppError> {
    (times.filter(|time| time.abs_diff(now) < 60_000).count() < PER_MINUTE)
        .then_some(())
        .ok_or(AppError::RateLimit)
}

impl State {
    fn current(state: Option<Self>, now: Millis) -> Self {
        let mut state = state.unwrap_or_default();
        state
            .requests
            .retain(|one| one.created.abs_diff(now) < LIFETIME);
        state
    }

    fn app(&mut self, id: &str) -> Result<&mut App, AppError> {
        self.apps
            .iter_mut()
            .find(|app| app.id == id)
            .ok_or(BAD_CLIENT)
    }

    fn unanswered(&mut self, key: &str) -> Result<&mut Authorization, AppError> {
        let hash = digest(key.as_bytes());
        let typed = key
            .replace(|c: char| !c.is_alphanumeric(), "")
            .to_uppercase();
        self.requests
            .iter_mut()
            .find(|one| {
                one.consent.is_none()
                    && (one.ticket_hash == hash || one.user_code.replace('-', "") == typed)
            })
            .ok_or(AppError::Expired)
    }
}

/// Methods fail with an [`AppError`].
impl Apps<'_> {
    fn all(self) -> Result<State, AppError> {
        Ok(State::current(
            self.0.home().store().read()?.setting(STATE)?,
            self.0.now(),
        ))
    }

    fn change<T>(
        self,
        change: impl FnOnce(&mut State, &Writer<'_>) -> Result<T, AppError>,
    ) -> Result<T, AppError> {
        self.0.home().store().write(|writer| {
            let mut state = State::current(writer.setting(STATE)?, self.0.now());
            let value = change(&mut state, writer)?;
            writer.put_setting(STATE, &state)?;
            Ok(value)
        })
    }

    /// Registers an app, which gives it no access. Returns its client ID and secret.
    pub fn register(
        self,
        name: &str,
        redirects: &[String],
        scope: &str,
    ) -> Result<(String, String), AppError> {
        if !(1..=MAX_FIELD).contains(&redirects.concat().len())
            || !redirects.iter().all(|one| apps::is_redirect(one))
        {
            return Err(invalid(
                "redirect URIs must be absolute, have no fragment, and have at most 2,000 bytes together",
            ));
        }
        let id = apps::secret()?;
        let secret = apps::secret()?;
        let app = App {
            id: id.clone(),
            secret_hash: digest(secret.as_bytes()),
            name: apps::name(name)?,
            redirects: redirects.to_vec(),
            scope: apps::scope(scope)?,
            created: self.0.now(),
            approved: false,
        };
        self.change(|state, _| {
            let unapproved = || {
                state
                    .apps
                    .iter()
                    .enumerate()
                    .filter(|(_, one)| !one.approved)
            };
            check_rate(unapproved().map(|(_, one)| one.created), app.created)?;
            if let Some((oldest, _)) = unapproved().nth_back(MAX_UNAPPROVED - 1) {
                state.apps.remove(oldest);
            }
            state.apps.push(app);
            Ok((id, secret))
        })
    }

    /// Starts a sign-in. Returns its ticket, a secret for the requesting browser.
    pub fn request_authorization(self, mut params: OAuthParams) -> Result<String, AppError> {
        params.scope = apps::scope(&params.scope)?;
        if !matches!(
            (params.code_challenge.len(), &*params.code_challenge_method),
            (0, "") | (43, "S256")
        ) {
            return Err(invalid(
                "PKCE needs a challenge of 43 characters and the method S256",
            ));
        }
        if params.state.len() > MAX_FIELD {
            return Err(invalid("the state is longer than 2,000 bytes"));
        }
        let ticket = apps::secret()?;
        let created = self.0.now();
        let mut user_code: String = random_seed()?[..8]
            .iter()
            .map(|byte| char::from(LETTERS[usize::from(*byte) % LETTERS.len()]))
            .collect();
        user_code.insert(4, '-');
        self.change(|state, _| {
            let app = state.app(&params.client_id)?;
            if !app.redirects.contains(&params.redirect_uri) {
                return Err(invalid(
                    "the redirect URI is not one that the app has registered",
                ));
            }
            if !params
                .scope
                .split(' ')
                .all(|one| apps::covers(&app.scope, one))
            {
                return Err(AppError::Refused(
                    "invalid_scope",
                    "the app has not registered this scope",
                ));
            }
            let name = app.name.clone();
            check_rate(state.requests.iter().map(|one| one.created), created)?;
            state.requests.push(Authorization {
                name,
                user_code,
                ticket_hash: digest(ticket.as_bytes()),
                params,
                created,
                consent: None,
                code_hash: digest(apps::code_of(&ticket).as_bytes()),
            });
            Ok(ticket)
        })
    }

    /// An unanswered sign-in, by its ticket or its user code.
    pub fn authorization(self, key: &str) -> Result<Authorization, AppError> {
        self.all()?.unanswered(key).cloned()
    }

    /// Answers that sign-in.
    pub fn authorize(self, key: &str, consent: Consent) -> Result<(), AppError> {
        self.change(|state, _| {
            let request = state.unanswered(key)?;
            request.consent = Some(consent);
            let client = request.params.client_id.clone();
            state.app(&client)?.approved |= consent.approve;
            Ok(())
        })
    }

    /// The sign-in with this ticket, and its outcome once it is answered.
    pub fn authorization_outcome(
        self,
        ticket: &str,
    ) -> Result<(Option<Outcome>, Authorization), AppError> {
        let hash = digest(ticket.as_bytes());
        let request = self
            .all()?
            .requests
            .into_iter()
            .find(|one| one.ticket_hash == hash)
            .ok_or(AppError::Expired)?;
        Ok((request.outcome(ticket), request))
    }

    /// Checks an app's client ID and secret.
    pub fn check(self, params: &OAuthParams) -> Result<(), AppError> {
        (self.all()?.app(&params.client_id)?.secret_hash == digest(params.client_secret.as_bytes()))
            .then_some(())
            .ok_or(BAD_CLIENT)
    }

    /// Exchanges a code, once, for a token and its secret. With PKCE, the client secret may be left out.
    pub fn redeem_code(self, params: &OAuthParams) -> Result<(Token, String), AppError> {
        if params.code_verifier.is_empty() || !params.client_secret.is_empty() {
            self.check(params)?;
        }
        let hash = digest(params.code.trim().as_bytes());
        let secret = apps::secret()?;
        let challenge = if params.code_verifier.is_empty() {
            String::new()
        } else {
            digest(params.code_verifier.as_bytes())
        };
        self.change(|state, writer| {
            let request = state.requests.remove(
                state
                    .requests
                    .iter()
                    .position(|one| one.code_hash == hash)
                    .ok_or(BAD_GRANT)?,
            );
            let first = &request.params;
            let matches = first.client_id == params.client_id
                && first.redirect_uri == params.redirect_uri
                && first.code_challenge == challenge;
            let Consent {
                friends, messages, ..
            } = request
                .consent
                .filter(|consent| consent.approve && matches)
                .ok_or(BAD_GRANT)?;
            let scope = if request.writes() {
                Scope::Write
            } else {
                Scope::Read
            };
            let scopes = Scopes {
                friends,
                messages,
                ..Scopes::default()
            };
            let mut token = Token::new(&request.name, scope, scopes, &secret, self.0.now());
            token.app = Some(AppGrant {
                client: first.client_id.clone(),
                scope: first.scope.clone(),
            });
            Ok((token.insert(writer)?, secret))
        })
    }

    /// The state of the Mastodon API.
    pub fn mastodon_api(self) -> Result<ServerView, HomeError> {
        let is_running = !self.0.daemon().health().is_empty();
        let reader = self.0.home().store().read()?;
        Ok(ServerView {
            settings: reader.setting(SERVER)?.unwrap_or_default(),
            listener: reader
                .setting(LISTENER)?
                .filter(|_| is_running)
                .unwrap_or_default(),
        })
    }

    /// Switches it, and sets its external URL or clears it with an empty one.
    pub fn set_mastodon_api(
        self,
        enabled: Option<bool>,
        external_url: Option<&str>,
    ) -> Result<(), AppError> {
        let external_url = external_url
            .map(|url| {
                (!url.trim().is_empty())
                    .then(|| apps::external_origin(url))
                    .transpose()
            })
            .transpose()?;
        self.0.writable(|node| {
            node.home().store().write(|writer| {
                let old: ServerSettings = writer.setting(SERVER)?.unwrap_or_default();
                Ok::<_, AppError>(writer.put_setting(
                    SERVER,
                    &ServerSettings {
                        enabled: enabled.unwrap_or(old.enabled),
                        external_url: external_url.unwrap_or(old.external_url),
                    },
                )?)
            })
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// The state once a running node has applied the switch, or after a few seconds.
    pub fn settled_mastodon_api(self) -> Result<ServerView, HomeError> {
        for _ in 0..50 {
            let view = self.mastodon_api()?;
            if view.settings.enabled != (view.listener == Listener::default())
                || self.0.daemon().health().is_empty()
            {
                break;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        self.mastodon_api()
    }

    /// Records the daemon's listener, if it has changed.
    pub fn report_listener(self, listener: &Listener) -> Result<(), HomeError> {
        if self
            .0
            .home()
            .store()
            .read()?
            .setting::<Listener>(LISTENER)?
            .unwrap_or_default()
            == *listener
        {
            return Ok(());
        }
        Ok(self.0.home().store().write(|writer| {
            if listener.url.is_none() {
                writer.private().stop_numbering()?;
            }
            writer.put_setting(LISTENER, listener)
        })?)
    }
}
