//! API tokens. Only their hashes are stored.

use ourspace_protocol::{
    hash::sha256,
    time::{Millis, rfc3339},
};
use ourspace_store::{StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    account::apps::{self, AppGrant},
    handle::Tokens,
    home::HomeError,
    recovery::backup::TOKENS,
};

/// What a token allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Scope {
    /// Read everything that the app shows.
    Read,
    /// Also publish and change.
    Write,
}

/// The private data that a token covers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scopes {
    /// Friends, audiences and friends-only posts.
    pub friends: bool,
    /// Direct messages and contacts.
    pub messages: bool,
    /// The address book and contact discovery.
    pub address_book: bool,
    /// Browser logins, the password and the node's service. Pairing a browser gives full access.
    pub admin: bool,
}

/// A stored API token.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Token {
    /// The name that the user gave it.
    pub name: String,
    /// What it allows.
    pub scope: Scope,
    /// Whether it also covers friends, audiences and friends-only posts.
    #[serde(default)]
    pub friends: bool,
    /// Whether it also covers direct messages and contacts.
    #[serde(default)]
    pub messages: bool,
    /// Whether it also covers the address book and contact discovery.
    #[serde(default)]
    pub address_book: bool,
    /// Whether it also covers browser logins, the password and the node's service.
    #[serde(default)]
    pub admin: bool,
    /// Whether it came from a backup and may have been revoked since. It works once the user enables it.
    #[serde(default)]
    pub suspended: bool,
    /// When it was created; this also identifies it.
    pub made: Millis,
    hash: [u8; 32],
    #[serde(default)]
    pub(super) app: Option<AppGrant>,
}

ourspace_store::redacted_debug!(Token);

/// An API token or an authorized app, without its hash.
#[derive(Serialize, JsonSchema)]
pub struct TokenView {
    /// Its ID.
    pub id: String,
    /// Its name.
    pub name: String,
    /// When it was created (RFC 3339).
    pub created: String,
    /// `read`, and any of `write`, `friends`, `messages`, `address_book` and `admin`.
    pub scopes: Vec<&'static str>,
    /// Whether an app got it through OAuth.
    pub app: bool,
    /// Whether a restore has suspended it.
    pub suspended: bool,
    /// The secret, only when it is created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
}

ourspace_store::redacted_debug!(TokenView);

impl Token {
    pub(super) fn new(
        name: &str,
        scope: Scope,
        scopes: Scopes,
        secret: &str,
        made: Millis,
    ) -> Self {
        let Scopes {
            friends,
            messages,
            address_book,
            admin,
        } = scopes;
        Self {
            name: name.to_owned(),
            scope,
            friends,
            messages,
            address_book,
            admin,
            suspended: false,
            made,
            hash: sha256(secret.as_bytes()),
            app: None,
        }
    }

    /// Stores it, with a creation time that no other token has.
    pub(super) fn insert(mut self, writer: &Writer<'_>) -> Result<Self, StoreError> {
        let mut tokens: Vec<Self> = writer.setting(TOKENS)?.unwrap_or_default();
        while tokens.iter().any(|other| other.made == self.made) {
            self.made += 1;
        }
        tokens.push(self.clone());
        writer.put_setting(TOKENS, &tokens).map(|()| self)
    }

    /// The scopes that an app was granted; `None` unless the token is from OAuth.
    #[must_use]
    pub fn app_scopes(&self) -> Option<&str> {
        self.app.as_ref().map(|app| app.scope.as_str())
    }

    /// Whether it covers an OAuth scope, such as `write` or `read:lists`.
    #[must_use]
    pub fn allows(&self, scope: &str) -> bool {
        (self.scope == Scope::Write || scope.starts_with("read"))
            && self
                .app_scopes()
                .is_none_or(|granted| apps::covers(granted, scope))
    }

    /// A MAC for a URL that is fetched without the token, and has to stop working with it.
    #[must_use]
    pub fn sign(&self, path: &str) -> String {
        apps::digest(&[self.hash, sha256(path.as_bytes())].concat())
    }

    /// Its JSON form.
    #[must_use]
    pub fn view(&self) -> TokenView {
        let scopes = [
            ("read", true),
            ("write", self.scope == Scope::Write),
            ("friends", self.friends),
            ("messages", self.messages),
            ("address_book", self.address_book),
            ("admin", self.admin),
        ];
        TokenView {
            id: self.made.to_string(),
            name: self.name.clone(),
            created: rfc3339(self.made),
            scopes: scopes
                .into_iter()
                .filter_map(|(name, on)| on.then_some(name))
                .collect(),
            app: self.app.is_some(),
            suspended: self.suspended,
            token: None,
        }
    }
}

impl Tokens<'_> {
    /// All tokens.
    pub fn all(self) -> Result<Vec<Token>, HomeError> {
        let tokens = self.0.home().store().read()?.setting(TOKENS)?;
        Ok(tokens.unwrap_or_default())
    }

    /// The token that has this secret, unless it is suspended.
    pub fn find(self, secret: &str) -> Result<Option<Token>, HomeError> {
        let hash = sha256(secret.as_bytes());
        Ok(self
            .all()?
            .into_iter()
            .find(|token| token.hash == hash && !token.suspended))
    }

    /// Stores a token.
    pub fn add(
        self,
        name: &str,
        (scope, scopes): (Scope, Scopes),
        secret: &str,
    ) -> Result<(), HomeError> {
        let token = Token::new(name, scope, scopes, secret, self.0.now());
        Ok(self
            .0
            .home()
            .store()
            .write(|writer| token.insert(writer).map(drop))?)
    }

    /// Creates a token with a random secret, which cannot be shown again.
    ///
    /// # Errors
    /// [`AppError`](apps::AppError) for an empty or long name.
    pub fn create(
        self,
        name: &str,
        (scope, scopes): (Scope, Scopes),
    ) -> Result<TokenView, apps::AppError> {
        let secret = apps::secret()?;
        let token = Token::new(&apps::name(name)?, scope, scopes, &secret, self.0.now());
        Ok(TokenView {
            token: Some(secret),
            ..self
                .0
                .home()
                .store()
                .write(|writer| token.insert(writer))?
                .view()
        })
    }

    /// Revokes the token that was created at this time.
    pub fn revoke(self, made: Millis) -> Result<(), HomeError> {
        self.change(|tokens| tokens.retain(|token| token.made != made))
    }

    /// Enables the suspended token that was created at this time.
    pub fn enable(self, made: Millis) -> Result<(), HomeError> {
        self.change(|tokens| {
            for token in tokens.iter_mut().filter(|token| token.made == made) {
                token.suspended = false;
            }
        })
    }

    fn change(self, change: impl FnOnce(&mut Vec<Token>)) -> Result<(), HomeError> {
        Ok(self.0.home().store().write(|writer| {
            let mut tokens = writer.setting(TOKENS)?.unwrap_or_default();
            change(&mut tokens);
            writer.put_setting(TOKENS, &tokens)
        })?)
    }
}
