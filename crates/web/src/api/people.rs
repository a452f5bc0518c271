//! Other people: whom one might follow, and whom one keeps away.

use serde::Deserialize;
use serde_json::json;

use super::{
    Asked,
    answer::{Answer, Problem},
};
use crate::{advice, moderation, words::Words};

/// Accounts of one list in an answer.
const MOST: usize = 10_000;

pub(super) fn suggestions(asked: &Asked) -> Result<Answer, Problem> {
    let reader = asked.place.home().store().read()?;
    let all = reader.suggestions(asked.place.own(), asked.limit()?)?;
    let all = all
        .iter()
        .map(|one| json!({ "account": one.account, "friends": one.friends, "friend": one.friend }));
    Answer::of(&json!({ "suggestions": all.collect::<Vec<_>>() }))
}

pub(super) fn followers(asked: &Asked) -> Result<Answer, Problem> {
    let reader = asked.place.home().store().read()?;
    Answer::of(&json!({ "followers": reader.followers(asked.account()?, MOST)? }))
}

pub(super) fn moderated(asked: &Asked) -> Result<Answer, Problem> {
    let reader = asked.place.home().store().read()?;
    let hidden = asked.place.lists.of(&reader)?.all().into_iter();
    let hidden = hidden.map(
        |(subject, why)| json!({ "what": subject.written().1, "by": why.by, "reason": why.reason }),
    );
    Answer::of(&json!({
        "blocked": reader.denied_accounts(MOST)?,
        "subscribed": advice::subscribed(&reader)?,
        "exempt": advice::exempted(&reader)?,
        "hidden": hidden.collect::<Vec<_>>(),
    }))
}

/// How somebody is treated from now on; what is left out stays.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Treatment {
    blocked: Option<bool>,
    subscribed: Option<bool>,
    exempt: Option<bool>,
    /// Why others are advised to hide them; empty where they are no longer.
    #[serde(deserialize_with = "super::write::removing")]
    advice: Option<String>,
}

pub(super) fn treat(asked: &Asked) -> Result<Answer, Problem> {
    let (place, account) = (&asked.place, asked.account()?);
    let wanted: Treatment = asked.sent()?;
    let store = place.home().store();
    if account == place.own() {
        return Err(Problem::refused("you cannot moderate your own account"));
    }
    if wanted.subscribed == Some(true) && store.read()?.follow(account)?.is_none() {
        return Err(Problem::refused(
            "follow this account first: its block list is part of its feed",
        ));
    }
    // What may be refused comes first, so that nothing else is done then.
    match wanted.advice {
        Some(reason) if reason.trim().is_empty() => moderation::retract(place, account)?,
        Some(reason) => {
            let title = Words::wanted(&asked.headers).x("advised-title", &account.to_string());
            moderation::advise(place, account, (title, reason))?;
        }
        None => {}
    }
    match wanted.blocked {
        Some(true) => moderation::block(place, account)?,
        Some(false) => moderation::unblock(place, account)?,
        None => {}
    }
    if let Some(begins) = wanted.subscribed {
        store.write(|writer| advice::subscribe(writer, account, begins))?;
    }
    if let Some(begins) = wanted.exempt {
        store.write(|writer| advice::exempt(writer, account, begins))?;
    }
    place.looks_different();
    Ok(Answer::done())
}
