//! A post that was written before this device knew the default audience. It waits, encrypted like one for friends.

use ourspace_e2ee::file::{Cipher, Decryptor};

use super::Result;
use crate::{
    api::Wake,
    handle::Gate,
    people::friends::{DefaultAudience, FriendError, default_audience},
    publishing::{
        attach::Attacher,
        clearance::{Clearance, Heard},
        compose::{self, Posted},
        publish::PublishError,
    },
    waiting::{Action, Post},
};

impl Gate<'_> {
    pub(super) fn awaits_default(self, action: &Action) -> Result<bool> {
        Ok(action.is_for_default()
            && default_audience::is_awaited(self.0.home().store().read()?.private()?)?)
    }

    /// Whether a post from the queue has turned out to be public.
    pub(super) fn is_public(self, post: &Post, clearance: Clearance) -> Result<bool> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        Ok(post.is_for_default
            && clearance.action.is_some()
            && default_audience::get(private)? == DefaultAudience::Public
            && !(post.parent()).map_or(Ok(false), |parent| private.is_private(parent))?)
    }

    pub(super) fn post_publicly(self, post: Post, clearance: Clearance) -> Result<Posted> {
        let Post {
            mut draft, keys, ..
        } = post;
        let home = self.0.home();
        let now = self.signing_time(clearance);
        let mut attacher = Attacher::new(home, now).map_err(FriendError::from)?;
        for file in draft.attachments.iter_mut().flat_map(|one| one.files_mut()) {
            let key = keys.get(&file.path).ok_or(FriendError::Unavailable)?;
            let ciphertext = home.store().read()?.file(key.cid)?;
            let cipher = Cipher {
                key: key.key.clone(),
                size: file.size,
            };
            let plaintext = Decryptor::new(ciphertext.ok_or(FriendError::Unavailable)?, cipher, 0);
            let copy = attacher.copy(plaintext, file);
            *file = copy.map_err(|error| PublishError::refused(error.to_string()))?;
        }
        self.0.add_mentions(&draft.text, &mut draft.labels.mentions);
        let stage = (!draft.attachments.is_empty()).then(|| attacher.finish());
        let posted = compose::post_then(home, now, draft, clearance.action, stage, |writer, _| {
            clearance.redeem(writer, Heard::Nothing)?;
            Ok((keys.values()).try_for_each(|file| writer.release(file.cid))?)
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(posted)
    }
}
