//! Builds Mastodon's entities from one snapshot.

mod account;
mod notification;
mod status;

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
};

use ourspace_node::api::{Entity, Snapshot, Unnumbered};
use ourspace_protocol::{account::Account, time::Millis};
use serde::Serialize;

pub(crate) use status::{STAR, is_private};

use crate::{
    call::{Call, ok},
    entities,
    error::{Error, Result},
};

/// The most times that a response is rendered.
const MAX_PASSES: usize = 10;

pub(crate) struct View<'c> {
    pub(crate) call: &'c Call,
    pub(crate) snapshot: Snapshot<'c>,
    unnumbered: RefCell<Unnumbered>,
    /// Whether a page reaches back to posts that have no IDs yet.
    pub(crate) is_partial: Cell<bool>,
    accounts: RefCell<HashMap<Account, entities::Account>>,
}

impl Call {
    /// Renders a response. If it needs new IDs, they are assigned in one transaction, and it is rendered again.
    pub(crate) fn render<T>(&self, render: impl Fn(&View<'_>) -> Result<T>) -> Result<T> {
        // On a full disk, the posts that have IDs can still be read.
        while !self.stop.is_cancelled() && self.node.numeric_ids().number_posts().unwrap_or(false) {
        }
        for _ in 0..MAX_PASSES {
            let (view, value) = loop {
                let view = View {
                    call: self,
                    snapshot: self.snapshot()?,
                    unnumbered: RefCell::default(),
                    accounts: RefCell::default(),
                    is_partial: Cell::new(false),
                };
                let value = render(&view);
                if !view.is_partial.get()
                    || self.stop.is_cancelled()
                    || self.node.numeric_ids().number_older_posts().is_err()
                {
                    break (view, value);
                }
            };
            let unnumbered = view.unnumbered.take();
            if unnumbered.is_empty() {
                return value;
            }
            drop(view);
            self.node.numeric_ids().assign_ids(&unnumbered)?;
        }
        Err(Error::internal(
            "the store changes faster than IDs are assigned",
        ))
    }

    /// Responds with an entity.
    pub(crate) fn show<T: Serialize>(&self, render: impl Fn(&View<'_>) -> Result<T>) -> Result {
        ok(self.render(render)?)
    }

    /// Responds with an entity, or with 404 if there is none.
    pub(crate) fn show_found<T: Serialize>(
        &self,
        render: impl Fn(&View<'_>) -> Result<Option<T>>,
    ) -> Result {
        ok(self.render(render)?.ok_or_else(Error::not_found)?)
    }

    /// Responds with a list of entities, without paging.
    pub(crate) fn show_all<T: Serialize>(
        &self,
        render: impl Fn(&View<'_>) -> Result<Vec<T>>,
    ) -> Result {
        self.show(render)
    }
}

impl View<'_> {
    /// An ID, or a stand-in until the next pass. A live arrival sorts above all that came before it.
    pub(crate) fn number(&self, entity: Entity, date: Millis, is_live: bool) -> Result<i64> {
        Ok(self.snapshot.numeric_id(&entity)?.unwrap_or_else(|| {
            self.unnumbered
                .borrow_mut()
                .entry(entity)
                .or_insert((date, is_live));
            i64::MAX - 1
        }))
    }

    /// The ID of something that has no date.
    pub(crate) fn id(&self, entity: Entity) -> Result<String> {
        Ok(self
            .number(entity, self.call.node.now(), false)?
            .to_string())
    }
}

/// Plain text as HTML.
fn escaped(text: &str) -> String {
    let mut html = String::new();
    ourspace_protocol::feed::text::push_escaped(&mut html, text);
    html
}

fn link(url: &str) -> String {
    format!(
        "<a href=\"{0}\" rel=\"nofollow noopener\">{0}</a>",
        escaped(url)
    )
}
