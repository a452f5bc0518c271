//! Publishing, editing and deleting statuses.

use ourspace_node::{
    api::{Composer, MessageChange},
    foreign::plain_text::editable,
    people::friends::Audience,
    publishing::{
        compose::{self, Draft, Edit, Relation},
        polls::{self, Poll},
        reply_policy::ReplyPolicy,
    },
};
use ourspace_protocol::feed::model::{Item, Kind, Labels, Target};

use super::{Route, direct, media, statuses};
use crate::{
    call::{Call, Status, ok},
    entities::{self, StatusSource, Visibility},
    error::{Error, Result},
    state::lock,
    view::is_private,
};

pub(super) const ROUTES: &[Route] = &[
    ("POST v1/statuses", "write:statuses", create),
    ("PUT v1/statuses/#", "write:statuses", edit),
    ("DELETE v1/statuses/#", "write:statuses", delete),
    ("GET v1/statuses/#/source", "read:statuses", |call| {
        ok(source(call, &call.status(&call.id)?))
    }),
];

/// Only a content warning hides media, so sensitive media gets one.
fn warning(call: &Call, has_media: bool) -> Option<String> {
    let sensitive = (has_media && call.params.flag("sensitive")).then_some("Sensitive media");
    call.params
        .get("spoiler_text")
        .or(sensitive)
        .or(call.params.text("spoiler_text"))
        .map(str::to_owned)
}

fn composer<'c>(call: &'c Call, visibility: Option<Visibility>) -> Result<Composer<'c>> {
    let mut audience = visibility.map(|visibility| {
        if visibility == Visibility::Public {
            "public"
        } else {
            "friends"
        }
    });
    if audience == Some("friends") {
        call.needs_friends()?;
    }
    let relation = if let Some(id) = call.params.get("in_reply_to_id") {
        let (account, parent) = call.post(id)?;
        if audience == Some("friends") && !is_private(&call.snapshot()?, account, &parent)? {
            return Err(Error::refused(
                "A reply to a public post is public in OurSpace; make it public or direct",
            ));
        }
        // A reply has the audience of its thread.
        audience = None;
        Relation::Reply(Target::Item(account, parent.id))
    } else if let Some(id) = call
        .params
        .get("quoted_status_id")
        .or(call.params.get("quote_id"))
    {
        call.post(id)
            .map(|(account, item)| Relation::Quote(Target::Item(account, item.id)))?
    } else {
        Relation::Post
    };
    let is_default = audience.is_none() && !matches!(relation, Relation::Reply(_));
    let mut composer = call.node.composer(audience, relation, call.node.now())?;
    if is_default && composer.is_private() {
        call.needs_friends()?;
    }
    let options = Vec::from_iter(
        call.params
            .all("poll.options")
            .into_iter()
            .map(str::to_owned),
    );
    if !options.is_empty() {
        if call.params.flag("poll.multiple") || call.params.flag("poll.hide_totals") {
            return Err(Error::refused(
                "A poll in OurSpace has one choice, and its votes are visible",
            ));
        }
        composer.configure(
            Some(Poll::new(
                &options,
                call.number("poll.expires_in")?,
                call.node.now(),
            )?),
            ReplyPolicy::Everyone,
        )?;
    }
    Ok(composer)
}

fn create(call: &Call) -> Result {
    if call.params.get("scheduled_at").is_some() {
        return Err(Error::refused(
            "Posts cannot be scheduled from a Mastodon app; schedule an article in OurSpace",
        ));
    }
    let visibility = call.visibility()?;
    let key = call.key()?;
    if visibility == Some(Visibility::Direct) {
        return direct::send(call);
    }
    // The uploads of a repeated request are gone, so that is checked first.
    let id = match compose::published(call.node.home(), key)? {
        Some(id) => id,
        None => {
            let mut composer = composer(call, visibility)?;
            let uploads = media::attached(call)?;
            let mut attachments = Vec::new();
            for upload in &uploads {
                attachments
                    .push(upload.read(|file| {
                        composer.attacher().add(file, &upload.description, false)
                    })??);
            }
            let labels = Labels {
                language: call.params.get("language").map(str::to_owned),
                warning: warning(call, !uploads.is_empty()),
                ..Labels::default()
            };
            composer.use_plain_text();
            let sent = composer.publish(Draft {
                text: call.status_text().unwrap_or_default().trim().to_owned(),
                labels,
                attachments,
                key,
                ..Draft::default()
            })?;
            lock(&call.uploads).remove(&uploads);
            sent.id().ok_or_else(Error::not_found)?
        }
    };
    if let Some(mut item) = call.node.held().post(id).map_err(Error::refused)? {
        // An error would make the app offer to send it again.
        item.text.insert_str(0, "⏳ Waiting to be sent\n\n");
        return call.show(|view| {
            Ok(entities::Status {
                visibility: Visibility::Private,
                ..view.post(call.node.account(), &item)?
            })
        });
    }
    call.show_found(|view| view.stored(view.snapshot.author_of(id)?, id))
}

fn source(call: &Call, status: &Status) -> StatusSource {
    let (text, warning) = match status {
        Status::Post(_, item) => (
            editable(polls::question(item)).0,
            item.labels.warning.clone(),
        ),
        Status::Message(with, message) => (format!("@{with} {}", message.text), None),
    };
    StatusSource {
        id: call.id.clone(),
        text,
        spoiler_text: warning.unwrap_or_default(),
    }
}

/// The user's own status in the path, and its entity.
fn own(call: &Call) -> Result<(Status, entities::Status)> {
    let status = call.status(&call.id)?;
    if let Status::Post(account, item) = &status
        && call.snapshot()?.author_of(item.id)? != *account
    {
        return Err(Error::not_found());
    }
    call.render(|view| view.status(&status))
        .map(|entity| (status, entity))
}

fn edit(call: &Call) -> Result {
    let (status, entity) = own(call)?;
    let files = entity.media_attachments.iter().map(|one| &*one.id);
    let options = entity.poll.iter().flat_map(|poll| &poll.options);
    for (name, old) in [
        ("media_ids", Vec::from_iter(files)),
        ("poll.options", options.map(|one| &*one.title).collect()),
    ] {
        if call.params.text(name).is_some() && old != call.params.all(name) {
            return Err(Error::refused(
                "An edit cannot change attachments or a poll; delete the post and write it again",
            ));
        }
    }
    if call
        .visibility()?
        .is_some_and(|visibility| entity.visibility != visibility)
    {
        return Err(Error::refused("An edit cannot change the visibility"));
    }
    match status {
        Status::Post(_, item) => {
            let (_, syntax) = editable(polls::question(&item));
            let edit = Edit {
                syntax,
                ..changes(call, &item)
            };
            statuses::done(call.node.edit(item.id, edit)?)?;
        }
        Status::Message(_, message) => {
            direct::change(call, &message, MessageChange::Edit(direct::text(call)))?
        }
    }
    statuses::show(call)
}

fn changes(call: &Call, item: &Item) -> Edit {
    let alts = call
        .params
        .objects("media_attributes")
        .into_iter()
        .filter_map(|one| {
            let index: u8 = one.get("id")?.strip_prefix(&call.id)?.parse().ok()?;
            Some((
                usize::from(index) + 1,
                (*one.get("description")?).to_owned(),
            ))
        });
    Edit {
        text: call.status_text(),
        warning: warning(call, !item.attachments.is_empty()),
        language: call.params.get("language").map(str::to_owned),
        alts: alts.collect(),
        ..Edit::default()
    }
}

fn delete(call: &Call) -> Result {
    let (status, mut entity) = own(call)?;
    entity.text = Some(source(call, &status).text);
    match &status {
        Status::Post(account, item) => {
            if item.kind != Kind::Reply
                && matches!(
                    call.snapshot()?.audience(*account, item.id)?,
                    Some(Audience::Group(_))
                )
            {
                return Err(Error::refused(
                    "This post is for some of your friends or for a community, and a redraft would not be; delete it in OurSpace itself",
                ));
            }
            // An app that asks to delete the media too is not going to redraft.
            if (item.title.is_some() || ReplyPolicy::of(item) != ReplyPolicy::Everyone)
                && !call.params.flag("delete_media")
            {
                return Err(Error::refused(
                    "A redraft would lose this post's title or reply limit; delete it in OurSpace itself",
                ));
            }
            // "Delete and redraft" attaches the files again.
            entity.media_attachments = media::keep_for_redraft(call, *account, item)?;
            call.node.delete(&[item.id])?;
        }
        Status::Message(with, message) => direct::delete(call, *with, message)?,
    }
    ok(entity)
}
