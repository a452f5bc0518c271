//! Muted words, each as a filter that hides posts everywhere.

use ourspace_node::api::{Entity, Muted};
use ourspace_protocol::time::rfc3339;
use serde_json::{Value, json};

use super::{Route, relationships::set_mute};
use crate::{
    call::{Call, done},
    error::{Error, Result},
    view::View,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1|v2/filters", "read:filters", |call| {
        call.show(|view| Ok(all(view)?.into()))
    }),
    ("GET v1|v2/filters/#", "read:filters", |call| {
        show(call, &word(call)?)
    }),
    ("POST v1|v2/filters", "write:filters", create),
    ("DELETE v1|v2/filters/#", "write:filters", delete),
];

/// The filters, with the fields of both versions.
fn all(view: &View<'_>) -> Result<Vec<Value>> {
    let mut all = Vec::new();
    for (muted, until) in view.snapshot.mutes()? {
        if let Muted::Word(word) = muted {
            let id = view.id(Entity::Word(word.clone()))?;
            all.push(json!({
                "id": id, "context": ["home", "notifications", "public", "thread"], "expires_at": until.map(rfc3339),
                "phrase": word, "whole_word": true, "irreversible": true,
                "title": word, "filter_action": "hide", "keywords": [{ "id": id, "keyword": word, "whole_word": true }], "statuses": [],
            }));
        }
    }
    Ok(all)
}

fn word(call: &Call) -> Result<String> {
    match call.entity(&call.id)? {
        Entity::Word(word) => Ok(word),
        _ => Err(Error::not_found()),
    }
}

fn show(call: &Call, word: &str) -> Result {
    call.show(|view| {
        Ok(all(view)?
            .into_iter()
            .find(|one| one["phrase"] == word.to_lowercase())
            .unwrap_or_default())
    })
}

fn create(call: &Call) -> Result {
    let words = Vec::from_iter(
        call.params
            .all("keywords_attributes.keyword")
            .into_iter()
            .chain(call.params.get("phrase"))
            .map(str::trim),
    );
    if !(1..=32).contains(&words.len()) || words.iter().any(|word| !(1..=200).contains(&word.len()))
    {
        return Err(Error::refused(
            "A new filter needs 1 to 32 keywords of up to 200 bytes; you can also mute words in OurSpace",
        ));
    }
    words
        .iter()
        .try_for_each(|word| set_mute(call, &Muted::Word((*word).to_owned())))?;
    show(call, words[0])
}

fn delete(call: &Call) -> Result {
    call.node.unmute(&Muted::Word(word(call)?))?;
    done()
}
