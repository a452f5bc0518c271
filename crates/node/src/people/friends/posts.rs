//! Publishes and edits encrypted posts, replies and likes.

use ourspace_e2ee::{
    Invalid,
    file::FileKey,
    message::AudienceId,
    post::{self, FileKeys, MAX_PLAINTEXT, Post, PostId, Proof},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        check,
        model::{Item, ItemId, Kind, Target},
        set::Changes,
        state::FeedState,
    },
    time::Millis,
};
use ourspace_store::{Private, Stage};
use serde::{Deserialize, Serialize};

use super::{
    FriendError, roster,
    roster::Roster,
    session::{self, Session},
    share::{self, To},
    view,
};
use crate::{
    home::Home,
    people::avatar,
    publishing::{
        clearance::{Clearance, Heard},
        compose::{self, Draft, Edit, EditOptions, Posted, Relation},
        publish::{PublishError, Published, publish},
    },
};
use ourspace_protocol::feed::model::Stamped;
use ourspace_store::PrivateItem;

/// The readers of a new encrypted item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Readers {
    Audience(AudienceId),
    /// Those of the thread that starts with this post.
    Thread(PostId),
}

/// The readers of a draft; `None` if it is public. An item about an encrypted one is never public.
pub(crate) fn readers(
    private: Private<'_>,
    own: Account,
    audience: Option<&str>,
    relation: &Relation,
) -> Result<Option<Readers>, FriendError> {
    let name = audience.map(|name| name.trim().to_lowercase());
    if let Some(&Target::Item(account, id)) = relation.target()
        && private.is_private((account, id))?
    {
        if matches!(relation, Relation::Quote(_) | Relation::Repost(_)) {
            return Err(FriendError::NotShareable);
        }
        let parent = private
            .item((account, id))?
            .ok_or(FriendError::Unavailable)?;
        let label = view::audience_of(private, own, &parent)?
            .label()
            .to_lowercase();
        return match name.is_none_or(|name| name == label) {
            true => Ok(Some(Readers::Thread(parent.root))),
            false => Err(FriendError::AudienceOfThread),
        };
    }
    let id = match (audience, name.as_deref()) {
        (None, _) | (_, Some("public")) => return Ok(None),
        (_, Some("friends")) => AudienceId::FRIENDS,
        (Some(name), _) => {
            let group = roster::group(private, name)?;
            group
                .ok_or_else(|| FriendError::UnknownAudience(name.to_owned()))?
                .id
        }
    };
    match relation {
        Relation::Post | Relation::Quote(_) => Ok(Some(Readers::Audience(id))),
        _ => Err(FriendError::AudienceOfThread),
    }
}

/// Publishes a new item with its encrypted files. Like a public one, it is published once for each
/// idempotency key, and a like once for each emoji.
pub(crate) fn post(
    home: &Home,
    now: Millis,
    draft: Draft,
    readers: Readers,
    stage: Option<Stage<'_>>,
    files: FileKeys,
    clearance: Clearance,
) -> Result<Posted, FriendError> {
    let (key, thread) = match readers {
        Readers::Audience(_) => (draft.key, None),
        Readers::Thread((account, id)) => (draft.key, Some(Target::Item(account, id))),
    };
    let mut item = compose::new_item(now, draft, thread)?;
    let posted = session::run(home, now, stage, |session| {
        let known = compose::published_in(session.writer, key)?;
        if let Some(id) = known.map_or_else(|| same_like(session, &item), |id| Ok(Some(id)))? {
            return Ok(id);
        }
        let id = clearance.action.unwrap_or_else(|| session.new_id(false));
        item.id = id;
        if item.kind.is_post() && item.labels.language.is_none() {
            item.labels.language = session.writer.feed(session.own)?.profile()?.language.value;
        }
        seal(session, item, files, readers, clearance)?;
        compose::remember(session.writer, key, id)?;
        session.writer.outdate_backups()?;
        Ok(id)
    })?;
    finish(home, now, posted)
}

fn same_like(session: &Session<'_>, like: &Item) -> Result<Option<ItemId>, FriendError> {
    let (Kind::Like, Some(&Target::Item(account, id))) =
        (like.kind, like.about.as_ref().map(|about| &about.target))
    else {
        return Ok(None);
    };
    for (id, is_reply) in session.private.reactions((account, id))? {
        if id.0 == session.own
            && !is_reply
            && session
                .private
                .item(id)?
                .is_some_and(|old| old.item.about == like.about && old.item.more == like.more)
        {
            return Ok(Some(id.1));
        }
    }
    Ok(None)
}

/// Publishes a new version. It needs the current key as well, so removed members cannot read it.
pub(crate) fn edit(
    home: &Home,
    now: Millis,
    id: ItemId,
    edit: Edit,
    options: &EditOptions,
    clearance: Clearance,
) -> Result<Posted, FriendError> {
    let posted = session::run(home, now, None, |session| {
        let private = session.private;
        let own = session.own;
        let old = private.item((own, id))?.ok_or(FriendError::Unavailable)?;
        if let Some(new) = compose::edited(&old.item, edit, options, now)? {
            seal_version(session, new, old.root, clearance)?;
        }
        Ok(id)
    })?;
    finish(home, now, posted)
}

fn finish(
    home: &Home,
    now: Millis,
    (id, published): (ItemId, Option<Published>),
) -> Result<Posted, FriendError> {
    let unchanged = || {
        home.writable(|home| Ok::<_, FriendError>(publish(home, now, |_| Ok(Changes::default()))?))
    };
    Ok(Posted {
        account: home.account()?,
        id,
        published: published.map_or_else(unchanged, Ok)?,
    })
}

/// Encrypts a new version of one of the user's items, with the files that it has.
fn seal_version(
    session: &mut Session<'_>,
    item: Item,
    root: PostId,
    clearance: Clearance,
) -> Result<(), FriendError> {
    let own = session.own;
    let files = session.private.files((own, item.id))?.into_iter();
    let files = files.filter(|file| file.feed == own).map(|file| {
        let key = FileKey {
            cid: file.cid,
            key: file.cipher.key,
        };
        (file.path, key)
    });
    seal(
        session,
        item,
        files.collect(),
        Readers::Thread(root),
        clearance,
    )
}

/// The user's last reply or like in each friend's threads, if it has an earlier name or image of theirs.
pub(super) fn with_old_profile(
    private: Private<'_>,
    own: Account,
    name: &Stamped<String>,
) -> Result<Vec<PrivateItem>, FriendError> {
    let avatar = private.avatar(own)?;
    // Dates decide, since two devices need not make the same bytes of one image.
    let is_old = |item: &Item, proof: &Proof| {
        let lacks_avatar = proof.avatar().is_none() && item.written.is_none();
        proof.name != name.value && name.written > item.written()
            || avatar
                .as_ref()
                .is_some_and(|(_, written)| *written > item.written() || lacks_avatar)
    };
    let mut all = private.last_proven_items(own)?;
    all.retain(|row| {
        row.proof
            .as_ref()
            .is_some_and(|proof| is_old(&row.item, proof))
    });
    if !all.is_empty() {
        let roster = Roster::load(private, own)?;
        all.retain(
            |PrivateItem {
                 root: (friend, _), ..
             }| {
                roster.reads(*friend, AudienceId::direct(*friend))
                    && !roster.is_unconfirmed(*friend)
            },
        );
    }
    Ok(all)
}

/// Signs those again, so that the friends' audiences see the user as they are now. True if there were any.
pub(super) fn renew_proofs(
    home: &Home,
    now: Millis,
    clearance: Clearance,
) -> Result<bool, FriendError> {
    let renewed = session::run(home, now, None, |session| {
        let name = session.writer.feed(session.own)?.profile()?.display_name;
        for PrivateItem { mut item, root, .. } in
            with_old_profile(session.private, session.own, &name)?
        {
            item.written = Some(compose::after(item.written(), now));
            seal_version(session, item, root, clearance)?;
        }
        Ok(())
    })?;
    Ok(renewed.1.is_some())
}

/// Encrypts an item of the user's, and adds it to the change.
fn seal(
    session: &mut Session<'_>,
    item: Item,
    files: FileKeys,
    readers: Readers,
    clearance: Clearance,
) -> Result<(), FriendError> {
    let private = session.private;
    let own = session.own;
    check::item(&item).map_err(PublishError::from)?;
    if post::root(own, &item).is_none() || item.files().any(|file| !files.contains_key(&file.path))
    {
        return Err(Invalid::Content.into());
    }
    let mut post = Post {
        item,
        files,
        proof: None,
    };
    let (to, thread) = match readers {
        Readers::Audience(audience) => {
            let mut groups = private.groups()?.into_iter();
            if let Some(group) = groups.find(|one| one.id == audience && one.deleted) {
                return Err(FriendError::DeletedAudience(group.name));
            }
            (To::Audience(audience), None)
        }
        Readers::Thread(root) if root.0 == own => {
            let root = private.item(root)?.ok_or(FriendError::Unavailable)?;
            (To::Audience(root.audience), Some(root.key))
        }
        Readers::Thread((friend, _)) => {
            if !Roster::load(private, own)?.reads(friend, AudienceId::direct(friend)) {
                return Err(FriendError::NotAFriend(friend));
            }
            let name = session.writer.feed(own)?.profile()?.display_name.value;
            let grant = session.identity.grant.get();
            let device = &session.identity.device;
            let has_room = post.size() < MAX_PLAINTEXT / 2;
            let avatar = avatar::own(private, own)?.filter(|_| has_room);
            post.proof = Some(Proof::sign(&post.item, name, avatar, grant, device)?);
            (To::Friend(friend), None)
        }
    };
    if post.size() > MAX_PLAINTEXT {
        return Err(FriendError::TooLong(post.size()));
    }
    clearance.redeem(session.writer, Heard::Removals)?;
    let current = share::current_key(session, to)?;
    let keys = [&current, thread.as_ref().unwrap_or(&current)];
    let times = (post.item.date, post.item.written());
    let carrier = post.seal((own, post.item.id), times, keys, &mut session.rng)?;
    session.changes.items.push(carrier);
    Ok(())
}
