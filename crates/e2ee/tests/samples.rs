//! Accounts and payloads that are the same in every run.

use ourspace_e2ee::{
    Key, Rng,
    chat::MessageId,
    message::{AudienceId, AudienceKey},
    post::{Post, PostId, Proof},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{About, Item, ItemId, Kind, Target},
    grant::SignedGrant,
};
use ourspace_testkit::signing::{NOW, TestKey, grant, sign_grant};

pub(crate) const ACCOUNT: Account = Account([1; 20]);
pub(crate) const MESSAGE: MessageId = MessageId([2; 16]);
pub(crate) const ID: ItemId = ItemId([7; 10]);

pub(crate) struct Person {
    pub(crate) account: Account,
    pub(crate) device: TestKey,
    pub(crate) grant: SignedGrant,
    pub(crate) secret: Key,
}

pub(crate) fn person(name: &str) -> Person {
    let wallet = TestKey::named(name);
    let device = TestKey::named(&format!("{name}'s device"));
    Person {
        account: wallet.address(),
        grant: sign_grant(grant(&wallet, &device), &wallet),
        device,
        secret: Key(ourspace_protocol::hash::sha256(name.as_bytes())),
    }
}

pub(crate) fn rng() -> Rng {
    Rng::new([1; 32])
}

pub(crate) fn audience_key(owner: Account, byte: u8) -> AudienceKey {
    AudienceKey {
        owner,
        audience: AudienceId::FRIENDS,
        created: NOW,
        key: Key([byte; 32]),
    }
}

pub(crate) fn plain(item: Item) -> Post {
    Post {
        item,
        files: [].into(),
        proof: None,
    }
}

/// A signed reply to a post.
pub(crate) fn reply(by: &Person, (account, id): PostId) -> Post {
    let mut item = Item::new(ItemId([8; 10]), NOW, "Grüße!");
    item.kind = Kind::Reply;
    item.about = Some(About {
        target: Target::Item(account, id),
        thread: None,
        value: None,
    });
    let proof = Proof::sign(&item, "Bea".to_owned(), None, &by.grant, &by.device).unwrap();
    Post {
        proof: Some(proof),
        ..plain(item)
    }
}
