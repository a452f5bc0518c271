//! How a membership begins: by founding a community, or with one of its links.

use ourspace_e2ee::{
    Invalid, Rng,
    chat::MessageId,
    community::{Body, Content, check_value, community_id, member_tag, private_community_id},
    group::Pass,
    invitation::Ticket,
};
use ourspace_protocol::{
    account::Account,
    eip712::TypedData as _,
    grant::{Grant, PUBLISH, SignedGrant},
    host::Blob,
    signature::Scheme,
    time::Millis,
};
use ourspace_store::Writer;
use ourspace_wallet::SecretKey;

use super::{
    CommunityError,
    editor::{Editor, name_of},
    membership::Membership,
};
use crate::{identity::Identity, publishing::attach};

/// Gives a membership a link's pass, and the `use` entry that a holder has to accept. That is signed by a one-time
/// account, so someone who only reads stays unnamed.
pub(crate) fn use_link(
    membership: &mut Membership,
    own: Account,
    ticket: Ticket,
    rng: &mut Rng,
    now: Millis,
) -> Result<(), Invalid> {
    let key = |bytes| SecretKey::from_bytes(bytes).map_err(|_| Invalid::Format);
    let id = membership.id;
    let [link_key, account, device] = [ticket.link_key(), rng.key(), rng.key()];
    let [link_key, account, device] = [key(&link_key.0)?, key(&account.0)?, key(&device.0)?];
    let salt = *membership.shared.salt.get_or_insert(MessageId(rng.bytes()));
    let grant = Grant {
        account: account.address(),
        device: device.address(),
        encryption_key_hash: [0; 32],
        successor_hash: [0; 32],
        scope: PUBLISH.to_owned(),
        issued_at: 0,
        expires_at: 1,
        epoch: 0,
    };
    let scheme = Scheme::TypedData;
    let grant = SignedGrant {
        signature: account.sign_digest(&grant.signing_hash(scheme)),
        scheme,
        grant,
    };
    let tag = member_tag(id, own, Some(salt));
    let content = Content {
        pass: Some(Pass::new(&link_key, id, account.address(), 0)?),
        ..Content::new(id, Body::Use { tag })
    };
    membership.joining = Some(Blob(content.sign(now, &grant, &device)?));
    membership.shared.pass = Some(Pass::new(&link_key, id, own, 0)?);
    membership.shared.link_secret = Some(ticket.community_secret());
    membership.keys.owes_key = true;
    membership.denial = None;
    membership.awaits_approval = false;
    Ok(())
}

impl<'t, 'w> Editor<'t, 'w> {
    /// Founds a community.
    pub(crate) fn create(
        writer: &'t Writer<'w>,
        identity: &'t Identity,
        name: &str,
        is_private: bool,
        now: Millis,
    ) -> Result<Self, CommunityError> {
        let name = name_of(name)?;
        let mut rng = attach::rng()?;
        let salt = MessageId(rng.bytes());
        let secret = is_private.then(|| rng.key());
        let psk = secret.as_ref().map(check_value);
        let id = match psk {
            Some(psk) => private_community_id(identity.account, salt, psk),
            None => community_id(identity.account, salt),
        };
        let mut membership = Membership::new(id, &name, now);
        membership.backfill = None;
        membership.shared.psk = secret;
        membership.begin(writer.private())?;
        let mut editor = Self::open(writer, identity, id, now)?;
        editor.sign(vec![Content::new(
            id,
            Body::Create {
                salt,
                psk,
                no_history: false,
            },
        )])?;
        editor.publish_key()?;
        editor.decide(Body::Name { name })?;
        Ok(editor)
    }
}
