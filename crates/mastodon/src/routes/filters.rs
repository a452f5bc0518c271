//! Muted words. Version 2 groups them in filters, and a word that no app has grouped is a filter of its own.

use std::collections::BTreeMap;

use ourspace_node::api::{
    Entity, Muted,
    settings::{APP_FILTERS, AppFilter},
};
use ourspace_protocol::time::{Millis, rfc3339};

use super::{
    Route,
    relationships::{expiry, set_mute},
};
use crate::{
    call::{Call, done},
    entities::{Filter, FilterKeyword},
    error::{Error, Result},
    view::View,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/filters", "read:filters", |call| {
        call.show_all(|view| {
            muted_words(call)?
                .iter()
                .map(|(word, until)| keyword(view, word, *until))
                .collect()
        })
    }),
    ("GET v1/filters/#", "read:filters", |call| {
        show_word(call, &word(call, &call.id)?)
    }),
    ("POST v1/filters", "write:filters", |call| {
        let word = cleaned(call.params.get("phrase"))?;
        set_mute(call, &Muted::Word(word.clone()))?;
        show_word(call, &word)
    }),
    ("DELETE v1/filters/#", "write:filters", delete_word),
    ("GET v2/filters", "read:filters", |call| {
        call.show_all(|view| {
            all(call)?
                .iter()
                .map(|(title, one)| filter(view, title, one))
                .collect()
        })
    }),
    ("GET v2/filters/#", "read:filters", |call| {
        let (title, one) = named(call)?;
        call.show(|view| filter(view, &title, &one))
    }),
    ("POST v2/filters", "write:filters", |call| {
        update(call, Default::default())
    }),
    ("PUT v2/filters/#", "write:filters", |call| {
        update(call, named(call)?)
    }),
    ("DELETE v2/filters/#", "write:filters", |call| {
        replace(call, &named(call)?.0, None).and_then(|()| done())
    }),
    ("POST v2/filters/#/keywords", "write:filters", |call| {
        add_word(call, named(call)?)
    }),
    ("PUT v2/filters/keywords/#", "write:filters", change_word),
    ("DELETE v2/filters/keywords/#", "write:filters", delete_word),
];

const CONTEXTS: [&str; 4] = ["home", "notifications", "public", "thread"];
const MAX_ENTRIES: usize = 100;
const MAX_BYTES: usize = 200;
const LIMITS: &str = "You can have 100 filters of 100 keywords, with different titles; a title or a keyword has 1 to 200 bytes";

type Titled = (String, AppFilter);

fn cleaned(text: Option<&str>) -> Result<String> {
    text.map(|text| text.trim().to_lowercase())
        .filter(|text| (1..=MAX_BYTES).contains(&text.len()))
        .ok_or_else(|| Error::refused(LIMITS))
}

fn muted_words(call: &Call) -> Result<BTreeMap<String, Option<Millis>>> {
    Ok(call
        .snapshot()?
        .mutes()?
        .into_iter()
        .filter_map(|(muted, until)| match muted {
            Muted::Word(word) => Some((word, until)),
            _ => None,
        })
        .collect())
}

fn all(call: &Call) -> Result<BTreeMap<String, AppFilter>> {
    let mut all = APP_FILTERS.get(call.node.home())?;
    let muted = muted_words(call)?;
    for (_, words) in all.values_mut() {
        words.retain(|word| muted.contains_key(word));
    }
    for (word, until) in muted {
        if all.values().all(|(_, words)| !words.contains(&word)) {
            all.entry(word.clone())
                .or_insert((until, [].into()))
                .1
                .insert(word);
        }
    }
    Ok(all)
}

fn keyword(view: &View<'_>, word: &str, until: Option<Millis>) -> Result<FilterKeyword> {
    Ok(FilterKeyword {
        id: view.id(Entity::Word(word.to_owned()))?,
        keyword: word.to_owned(),
        whole_word: true,
        phrase: word.to_owned(),
        context: &CONTEXTS,
        expires_at: until.map(rfc3339),
        irreversible: true,
    })
}

fn filter(view: &View<'_>, title: &str, (until, words): &AppFilter) -> Result<Filter> {
    let keywords = words
        .iter()
        .map(|word| keyword(view, word, *until))
        .collect::<Result<_>>()?;
    Ok(Filter {
        id: view.id(Entity::Filter(title.to_owned()))?,
        title: title.to_owned(),
        context: &CONTEXTS,
        expires_at: until.map(rfc3339),
        filter_action: "hide",
        keywords,
        statuses: [],
    })
}

fn word(call: &Call, id: &str) -> Result<String> {
    match call.entity(id)? {
        Entity::Word(word) => Ok(word),
        _ => Err(Error::not_found()),
    }
}

fn named(call: &Call) -> Result<Titled> {
    let Entity::Filter(title) = call.entity(&call.id)? else {
        return Err(Error::not_found());
    };
    all(call)?.remove_entry(&title).ok_or_else(Error::not_found)
}

fn show_word(call: &Call, word: &str) -> Result {
    let until = muted_words(call)?
        .remove(word)
        .ok_or_else(Error::not_found)?;
    call.show(|view| keyword(view, word, until))
}

/// Replaces or deletes a filter. A word is muted for as long as any filter has it.
fn replace(call: &Call, old: &str, new: Option<Titled>) -> Result<()> {
    let mut stored = APP_FILTERS.get(call.node.home())?;
    let mut filters = all(call)?;
    let (_, mut changed) = filters.remove(old).unwrap_or_default();
    stored.remove(old);
    if let Some((title, (_, words))) = &new {
        if filters.contains_key(title) || stored.len() >= MAX_ENTRIES || words.len() > MAX_ENTRIES {
            return Err(Error::refused(LIMITS));
        }
        changed.extend(words.clone());
    }
    filters.extend(new.clone());
    stored.extend(new);
    for word in changed {
        let ends = filters.values().filter(|(_, words)| words.contains(&word));
        match ends.max_by_key(|(until, _)| until.unwrap_or(Millis::MAX)) {
            Some((until, _)) => call.node.moderation().mute(&Muted::Word(word), *until)?,
            None => call.node.moderation().unmute(&Muted::Word(word))?,
        }
    }
    Ok(APP_FILTERS.set(call.node.home(), &stored)?)
}

fn update(call: &Call, (old, (mut until, mut words)): Titled) -> Result {
    let title = call.params.text("title").unwrap_or(&old).trim();
    cleaned(Some(title))?;
    if call.params.text("expires_in").is_some() {
        until = expiry(call)?;
    }
    for one in call.params.objects("keywords_attributes") {
        let known = one
            .get("id")
            .filter(|id| !id.is_empty())
            .map(|id| word(call, id))
            .transpose()?;
        words.retain(|word| known.as_ref() != Some(word));
        if !matches!(one.get("_destroy"), Some(&("true" | "True" | "1"))) {
            words.insert(cleaned(one.get("keyword").copied().or(known.as_deref()))?);
        }
    }
    let new = (until, words);
    replace(call, &old, Some((title.to_owned(), new.clone())))?;
    if let Ok(id) = call.id.parse() {
        call.node
            .numeric_ids()
            .reassign_id(id, &Entity::Filter(title.to_owned()))?;
    }
    call.show(|view| filter(view, title, &new))
}

fn add_word(call: &Call, (title, (until, mut words)): Titled) -> Result {
    let word = cleaned(call.params.get("keyword"))?;
    words.insert(word.clone());
    replace(call, &title, Some((title.clone(), (until, words))))?;
    show_word(call, &word)
}

fn change_word(call: &Call) -> Result {
    let old = word(call, &call.id)?;
    let owner = all(call)?
        .into_iter()
        .find_map(|(title, (until, mut words))| {
            words.remove(&old).then_some((title, (until, words)))
        });
    add_word(call, owner.ok_or_else(Error::not_found)?)
}

fn delete_word(call: &Call) -> Result {
    call.node
        .moderation()
        .unmute(&Muted::Word(word(call, &call.id)?))?;
    done()
}
