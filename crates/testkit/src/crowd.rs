//! Many members of a community who have joined by one link, and their entries.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

use ourspace_e2ee::{
    Rng,
    community::{
        Body, Community, Content, Entry, KeyId, Keyring, Prekey, Recipient, Secret, public_key,
    },
    group::{GroupId, Pass},
    invitation::Invitation,
    post::FileKeys,
};
use ourspace_protocol::{
    feed::model::{Item, ItemId},
    grant::SignedGrant,
    host::community::Proof,
    seams::Signer,
    time::Millis,
};

use crate::signing::{TestKey, grant, sign_grant};

#[derive(Debug)]
struct Member {
    grant: SignedGrant,
    device: TestKey,
    pass: Pass,
}

/// The members, with the keys that their link opens.
#[derive(Debug)]
pub struct Crowd {
    id: GroupId,
    members: Vec<Member>,
    keys: Option<(KeyId, Keyring)>,
    rng: Rng,
}

impl Crowd {
    /// `link_key` is that of the invitation's ticket, and `state` has the community's state entries.
    #[must_use]
    pub fn new(
        invitation: &Invitation,
        link_key: &dyn Signer,
        state: &[Entry],
        size: usize,
    ) -> Self {
        let id = invitation.group.as_ref().unwrap().0;
        let keys = Community::of(id, state).unwrap().keys.map(|graph| {
            let secret = invitation.ticket.community_secret();
            let mut keyring = Keyring::default();
            let psk = graph.psk(&secret).unwrap();
            keyring.learn(
                &graph,
                &psk,
                &[Secret {
                    key: secret,
                    serial: None,
                }],
            );
            (*graph.heads.first().unwrap(), keyring)
        });
        Self {
            keys,
            ..Self::without_keys(invitation, link_key, size)
        }
    }

    /// The same where the link opens no keys, as in a group.
    #[must_use]
    pub fn without_keys(invitation: &Invitation, link_key: &dyn Signer, size: usize) -> Self {
        let id = invitation.group.as_ref().unwrap().0;
        let member = |number| {
            let [wallet, device] =
                ["wallet", "device"].map(|key| TestKey::named(&format!("{key} {number}")));
            Member {
                grant: sign_grant(grant(&wallet, &device), &wallet),
                pass: Pass::new(link_key, id, wallet.address(), 0).unwrap(),
                device,
            }
        };
        Self {
            id,
            members: (0..size).map(member).collect(),
            keys: None,
            rng: Rng::new([1; 32]),
        }
    }

    /// The payloads of their first prekeys in a group.
    pub fn prekeys(mut self, now: Millis) -> impl Iterator<Item = Vec<u8>> {
        (0..self.members.len()).map(move |number| {
            let Recipient { key, xwing } = Recipient::of(&self.rng.key(), true).unwrap();
            let prekey = xwing.map(|xwing| Prekey {
                serial: 0,
                xwing,
                first: true,
            });
            self.sign(
                number,
                now,
                Body::MemberKey {
                    key,
                    withdrawn: false,
                    prekey,
                },
            )
        })
    }

    /// The first member's proof for two empty peer IDs. Once a holder has that member's key, it takes the rest from them.
    #[must_use]
    pub fn proof(&self) -> Proof {
        let Member { grant, device, .. } = &self.members[0];
        Proof::sign(grant, ("", ""), |digest| device.sign(digest))
    }

    fn sign(&mut self, number: usize, date: Millis, body: Body) -> Vec<u8> {
        let number = number % self.members.len();
        let member = &self.members[number];
        let mut content = Content {
            pass: Some(member.pass),
            name: Some(format!("Member {number}")),
            ..Content::new(self.id, body)
        };
        if let Some((key, keyring)) = &self.keys {
            let author = member.grant.grant.account;
            content = keyring
                .seal(&[*key], author, content, &FileKeys::new(), &mut self.rng)
                .unwrap();
        }
        content.sign(date, &member.grant, &member.device).unwrap()
    }

    /// The payloads of their member keys, if it is private, and of posts by each in turn, one a minute until `now`.
    pub fn history(mut self, posts: usize, now: Millis) -> impl Iterator<Item = Vec<u8>> {
        let date_of = move |number: usize| now - 60_000 * (posts - number) as u64;
        let mut keys = Vec::new();
        for number in 0..self.keys.as_ref().map_or(0, |_| self.members.len()) {
            let key = public_key(&self.rng.key());
            keys.push(self.sign(number, date_of(0), Body::member_key(key)));
        }
        keys.into_iter().chain((0..posts).map(move |number| {
            let id = ItemId(*(number as u128).to_le_bytes().first_chunk().unwrap());
            let text = format!("Post {number} is about the next rehearsal and who brings what");
            let item = Box::new(Item::new(id, date_of(number), text));
            self.sign(number, date_of(number), Body::Item { item })
        }))
    }
}
