//! A parsed request, and what its token may see.

use std::{collections::BTreeMap, fs::File, ops::Deref, str::FromStr, sync::Arc};

use axum::{Json, http::HeaderMap, response::IntoResponse as _};
use ourspace_node::{
    api::{Entity, Snapshot, Token},
    messages::MessageView,
};
use ourspace_protocol::{account::Account, feed::model::Item};
use serde::Serialize;

use crate::{
    error::{Error, Result},
    params::Params,
    state::State,
};

pub(crate) struct Call {
    pub(crate) state: Arc<State>,
    /// The origin that the client uses.
    pub(crate) base: String,
    pub(crate) path: String,
    pub(crate) query: String,
    /// The variable segment of the path.
    pub(crate) id: String,
    pub(crate) headers: HeaderMap,
    pub(crate) params: Params,
    pub(crate) files: BTreeMap<String, File>,
    pub(crate) token: Option<Token>,
}

/// What Mastodon calls a status.
pub(crate) enum Status {
    Post(Account, Box<Item>),
    /// A message, in the conversation with an account.
    Message(Account, Box<MessageView>),
}

impl Deref for Call {
    type Target = State;

    fn deref(&self) -> &State {
        &self.state
    }
}

pub(crate) fn ok(body: impl Serialize) -> Result {
    Ok(Json(body).into_response())
}

pub(crate) fn done() -> Result {
    ok(serde_json::Map::new())
}

impl Call {
    pub(crate) fn token(&self) -> Result<&Token> {
        self.token.as_ref().ok_or_else(Error::unauthorized)
    }

    pub(crate) fn needs(&self, scope: &str) -> Result<()> {
        self.token()?
            .allows(scope)
            .then_some(())
            .ok_or_else(|| Error::forbidden("This action is outside the authorized scopes"))
    }

    pub(crate) fn needs_friends(&self) -> Result<()> {
        self.token()?.friends.then_some(()).ok_or_else(|| Error::forbidden("This app has no access to friends and friends-only posts; sign in again to allow it"))
    }

    pub(crate) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>> {
        self.params
            .get(name)
            .map(str::parse)
            .transpose()
            .map_err(|_| Error::malformed(format!("{name} must be a number")))
    }

    /// The only way in which handlers read posts.
    pub(crate) fn snapshot(&self) -> Result<Snapshot<'_>> {
        let snapshot = self.node.snapshot()?.without_block_list_entries();
        Ok(if self.token()?.friends {
            snapshot
        } else {
            snapshot.public_only()
        })
    }

    pub(crate) fn entity(&self, id: &str) -> Result<Entity> {
        self.snapshot()?
            .entity(id.parse().map_err(|_| Error::not_found())?)?
            .ok_or_else(Error::not_found)
    }

    pub(crate) fn account(&self, id: &str) -> Result<Account> {
        match self.entity(id)? {
            Entity::Account(account) => Ok(account),
            _ => Err(Error::not_found()),
        }
    }

    pub(crate) fn status(&self, id: &str) -> Result<Status> {
        match self.entity(id)? {
            Entity::Post(account, id) => self
                .snapshot()?
                .item(account, id)?
                .map(|item| Status::Post(account, item.into())),
            Entity::Message(with, id) if self.token()?.messages => self
                .snapshot()?
                .direct_message(with, &id)?
                .map(|one| Status::Message(with, one.into())),
            _ => None,
        }
        .ok_or_else(Error::not_found)
    }

    /// A post, or the original of a repost.
    pub(crate) fn post(&self, id: &str) -> Result<(Account, Item)> {
        match self.status(id)? {
            Status::Post(account, item) => Ok(self
                .snapshot()?
                .reposted(&item)?
                .unwrap_or((account, *item))),
            Status::Message(..) => Err(Error::refused(
                "This is a direct message, so it can only be favourited or get a direct reply",
            )),
        }
    }

    /// The URL of a file, which works for as long as the token does.
    pub(crate) fn file_url(&self, path: &str) -> Result<String> {
        let token = self.token()?;
        Ok(format!("{}/files/{}/{path}", self.base, token.sign(path)))
    }
}
