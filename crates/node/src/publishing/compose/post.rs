//! New items.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{About, Item, ItemId, Kind, Labels, Target},
        set::Changes,
        state::{FeedState, StateError},
    },
    foreign::restriction,
    time::Millis,
};
use ourspace_store::{Feed, Stage};
use ourspace_text::short_text::Syntax;

use super::{
    draft::{Draft, Key, Posted, Relation},
    fit,
    ids::fresh_id,
    inline,
};
use crate::{
    home::Home,
    identity::{Identity, IdentityError},
    publishing::{
        mailbox::find_item,
        publish::{PublishError, When, publish_as},
    },
    reading::read::ReadError,
};

/// The setting that stores recent idempotency keys, newest last.
const KEYS_SETTING: &str = "compose.keys";
/// Number of idempotency keys retained.
const MAX_KEYS: usize = 256;

/// Idempotency keys and their items.
type Published = Vec<(Key, ItemId)>;

/// Publishes a new item and stores the files of `stage` that it references. Returns the existing ID
/// instead for a duplicate repost, a like with the same emoji and `more`, or a recently used
/// idempotency key.
///
/// # Errors
/// [`PublishError`]; nothing is changed.
pub fn post(
    home: &Home,
    now: Millis,
    mut draft: Draft,
    stage: Option<Stage<'_>>,
) -> Result<Posted, PublishError> {
    draft.text = Syntax::Typed.prepare(&draft.text);
    post_then(home, now, draft, None, stage, |_, _| Ok(()))
}

/// Like [`post`] for a draft whose text is Markdown already, and passes a new item to `then` in the same transaction.
/// `reserved` is the ID that it got while it waited.
pub(crate) fn post_then(
    home: &Home,
    now: Millis,
    mut draft: Draft,
    reserved: Option<ItemId>,
    stage: Option<Stage<'_>>,
    then: impl FnOnce(&ourspace_store::Writer<'_>, &Item) -> Result<(), PublishError>,
) -> Result<Posted, PublishError> {
    hide_placeholders(home, &mut draft)?;
    let identity = Identity::load(home)?;
    let account = identity.account;
    let key = draft.key;
    let thread = thread(home, account, &draft.relation)?;
    let mut item = new_item(now, draft, thread)?;
    fit::notice(account, &item)?;
    home.store().write(|writer| {
        let known = published_in(writer, key)?;
        let mut id = item.id;
        let change = |feed: &Feed<'_>| {
            if let Some(there) = known.map_or_else(|| already(feed, &item), |id| Ok(Some(id)))? {
                id = there;
                return Ok(Changes::default());
            }
            item.id = reserved.map_or_else(|| fresh_id(feed), Ok)?;
            id = item.id;
            if matches!(item.kind, Kind::Post | Kind::Reply | Kind::Quote)
                && item.labels.language.is_none()
            {
                item.labels.language = feed.profile()?.language.value;
            }
            then(writer, &item)?;
            Ok(Changes {
                items: vec![item],
                ..Changes::default()
            })
        };
        let stage = stage.filter(|_| known.is_none());
        let published = publish_as(writer, &identity, When::at(now), stage, change)?;
        remember(writer, key.filter(|_| known.is_none()), id)?;
        Ok(Posted {
            account,
            id,
            published,
        })
    })
}

/// Makes a draft about a post of a web feed or another network refer to that post's page. Its
/// placeholder account means nothing to others, and would reveal what the user follows.
pub(crate) fn hide_placeholders(home: &Home, draft: &mut Draft) -> Result<(), PublishError> {
    let reader = home.store().read()?;
    let mut mentions = Vec::new();
    for account in draft.labels.mentions.drain(..) {
        mentions.extend((!reader.is_placeholder(account)?).then_some(account));
    }
    draft.labels.mentions = mentions;
    let Some(target) = draft.relation.target_mut() else {
        return Ok(());
    };
    if let Target::Item(account, id) = *target
        && reader.is_placeholder(account)?
    {
        let item = reader.item(account, id)?;
        if item
            .as_ref()
            .is_some_and(|item| restriction(account, item).is_some())
        {
            return Err(PublishError::refused(
                "this post is not public, so it cannot be quoted",
            ));
        }
        let page = item.and_then(|item| item.origin);
        *target = Target::Url(page.ok_or_else(|| PublishError::refused("this post has no web page to link to, and naming its feed would reveal that you follow it"))?);
    }
    Ok(())
}

/// The item recently published under an idempotency key, if any.
///
/// # Errors
/// [`PublishError`] if the store fails or the key was used for different content.
pub fn published(home: &Home, key: Option<Key>) -> Result<Option<ItemId>, PublishError> {
    let all: Option<Published> = home.store().read()?.setting(KEYS_SETTING)?;
    under(&all.unwrap_or_default(), key)
}

/// The same within a transaction.
pub(crate) fn published_in(
    writer: &ourspace_store::Writer<'_>,
    key: Option<Key>,
) -> Result<Option<ItemId>, PublishError> {
    under(&writer.setting(KEYS_SETTING)?.unwrap_or_default(), key)
}

/// Records the item that was published under a key.
pub(crate) fn remember(
    writer: &ourspace_store::Writer<'_>,
    key: Option<Key>,
    id: ItemId,
) -> Result<(), PublishError> {
    let Some(key) = key else { return Ok(()) };
    let mut all: Published = writer.setting(KEYS_SETTING)?.unwrap_or_default();
    all.push((key, id));
    all.drain(..all.len().saturating_sub(MAX_KEYS));
    Ok(writer.put_setting(KEYS_SETTING, &all)?)
}

fn under(all: &Published, key: Option<Key>) -> Result<Option<ItemId>, PublishError> {
    let found = key.and_then(|key| all.iter().find(|(known, _)| known.has_name_of(&key)));
    match found {
        Some((known, _)) if Some(*known) != key => Err(PublishError::refused(
            "this key was already used to publish something else; use a new key for each item",
        )),
        found => Ok(found.map(|(_, id)| *id)),
    }
}

/// Finds an existing repost or like of the same item or web page.
fn already(feed: &Feed<'_>, item: &Item) -> Result<Option<ItemId>, StateError> {
    let (Kind::Repost | Kind::Like, Some(about)) = (item.kind, &item.about) else {
        return Ok(None);
    };
    let is_same = |old: &Item| {
        old.kind == item.kind
            && old.more == item.more
            && old
                .about
                .as_ref()
                .is_some_and(|old| old.value == about.value)
    };
    Ok(feed
        .responses_to(&about.target)?
        .into_iter()
        .filter(is_same)
        .max_by_key(Item::key)
        .map(|old| old.id))
}

/// The item that a text would be published as, without an ID.
///
/// # Errors
/// [`PublishError`] if the text would be refused.
pub fn preview(mut text: String, now: Millis) -> Result<Item, PublishError> {
    text = Syntax::Typed.prepare(&text);
    new_item(
        now,
        Draft {
            text,
            ..Draft::default()
        },
        None,
    )
}

/// Builds the item, except for its ID, from a draft whose text is Markdown already.
pub(crate) fn new_item(
    now: Millis,
    draft: Draft,
    thread: Option<Target>,
) -> Result<Item, PublishError> {
    let date = draft.date.map_or(Ok(now), |date| fit::date(date, now))?;
    let text = fit::text(&draft.text)?;
    let mut item = Item::new(ItemId([0; 10]), date, "");
    item.written = (date != now).then_some(now);
    item.title = match &draft.title {
        Some(title) => fit::line("title", title)?,
        None => None,
    };
    item.labels = labels(draft.labels, &text)?;
    item.text = text;
    item.attachments = draft.attachments;
    item.more = draft.more;
    let (kind, value) = match &draft.relation {
        Relation::Post => (Kind::Post, None),
        Relation::Reply(_) => (Kind::Reply, None),
        Relation::Quote(_) => (Kind::Quote, None),
        Relation::Repost(_) => (Kind::Repost, None),
        Relation::Like(_, value) => (Kind::Like, value.clone()),
    };
    item.kind = kind;
    item.about = draft.relation.target().map(|target| About {
        target: target.clone(),
        thread: thread.filter(|thread| thread != target),
        value,
    });
    fit::content(&item)?;
    Ok(item)
}

fn labels(mut labels: Labels, text: &str) -> Result<Labels, PublishError> {
    let given = std::mem::take(&mut labels.tags);
    labels.tags = fit::tags(given.into_iter().chain(inline::tags(text)))?;
    for account in inline::mentions(text)? {
        if !labels.mentions.contains(&account) {
            labels.mentions.push(account);
        }
    }
    if let Some(warning) = labels.warning.take() {
        labels.warning = fit::line("content warning", &warning)?;
    }
    Ok(labels)
}

/// The root of a reply's thread, as far as this node knows.
fn thread(home: &Home, own: Account, relation: &Relation) -> Result<Option<Target>, PublishError> {
    let Some(Target::Item(account, id)) = relation.target() else {
        return Ok(None);
    };
    let reader = home.store().read()?;
    if reader.private()?.is_private((*account, *id))? {
        return Err(PublishError::refused(
            "a public item cannot refer to a friends-only post",
        ));
    }
    let here = find_item(&reader, *account, *id).map_err(|error| match error {
        ReadError::Home(error) => IdentityError::from(error).into(),
        ReadError::State(error) => PublishError::from(error),
    });
    let Some(parent) = here? else {
        if *account != own {
            return Ok(None);
        }
        return Err(PublishError::refused(
            match reader.feed(own)?.tombstone(*id)? {
                Some(_) => format!("{id} was deleted"),
                None => format!("{id} was not found in your feed"),
            },
        ));
    };
    if !matches!(relation, Relation::Reply(_)) || parent.kind != Kind::Reply {
        return Ok(None);
    }
    Ok(parent
        .about
        .map(|about| about.thread.unwrap_or(about.target)))
}
