//! API tokens. Only their hashes are stored.

use ourspace_protocol::{hash::sha256, time::Millis};
use serde::{Deserialize, Serialize};

use super::node::Node;
use crate::{backup::TOKENS, home::HomeError};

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
#[derive(Clone, Copy, Debug)]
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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
}

impl Node {
    /// All tokens.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn tokens(&self) -> Result<Vec<Token>, HomeError> {
        let tokens = self.home().store().read()?.setting(TOKENS)?;
        Ok(tokens.unwrap_or_default())
    }

    /// The token that has this secret, unless it is suspended.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn token(&self, secret: &str) -> Result<Option<Token>, HomeError> {
        let hash = sha256(secret.as_bytes());
        Ok(self
            .tokens()?
            .into_iter()
            .find(|token| token.hash == hash && !token.suspended))
    }

    /// Stores a token.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn add_token(
        &self,
        name: &str,
        (scope, scopes): (Scope, Scopes),
        secret: &str,
    ) -> Result<(), HomeError> {
        let token = Token {
            name: name.to_owned(),
            scope,
            friends: scopes.friends,
            messages: scopes.messages,
            address_book: scopes.address_book,
            admin: scopes.admin,
            suspended: false,
            made: self.now(),
            hash: sha256(secret.as_bytes()),
        };
        self.change_tokens(|tokens| tokens.push(token))
    }

    /// Revokes the token that was created at this time.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn revoke_token(&self, made: Millis) -> Result<(), HomeError> {
        self.change_tokens(|tokens| tokens.retain(|token| token.made != made))
    }

    /// Enables the suspended token that was created at this time.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn enable_token(&self, made: Millis) -> Result<(), HomeError> {
        self.change_tokens(|tokens| {
            for token in tokens.iter_mut().filter(|token| token.made == made) {
                token.suspended = false;
            }
        })
    }

    fn change_tokens(&self, change: impl FnOnce(&mut Vec<Token>)) -> Result<(), HomeError> {
        Ok(self.home().store().write(|writer| {
            let mut tokens = writer.setting(TOKENS)?.unwrap_or_default();
            change(&mut tokens);
            writer.put_setting(TOKENS, &tokens)
        })?)
    }
}
