//! The IDs and passes of groups, and the signed operations of version 0.5.

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    feed::check::forms,
    hash::sha256,
    seams::Signer,
    succession::read_claim,
    time::{MAX_MILLIS, Millis},
    tox::Peer,
    verify::{KnownGrants, verify_grant, verify_succession},
};
use serde::{Deserialize, Serialize};

use super::links::LinkTerms;
use crate::{Invalid, chat::MessageId, details::MAX_TIMER, device, encoding};

/// The most members of a group, including those who are invited.
pub const MAX_MEMBERS: usize = 1_000;
/// The same in version 0.5.
pub(super) const OLD_MAX_MEMBERS: usize = 50;
/// The longest name of a group, in bytes.
pub const MAX_NAME: usize = 4 * NAME_CHARS;
/// The most characters of a name that a user enters.
pub const NAME_CHARS: usize = 80;
/// The longest description of a group, in bytes.
pub const MAX_DESCRIPTION: usize = 2_000;
/// The largest picture of a group, in bytes.
pub const MAX_PICTURE: usize = 12_000;
/// Holds the longest text even if JSON escapes all of it.
const MAX_CONTENT: usize = 17_000;
const TYPE: u8 = 11;
const LABEL: &[u8] = b"ourspace/group-entry/1";
const PASS_LABEL: &[u8] = b"ourspace/pass/1";

/// The ID of a group or a community: a hash of its creator's account and a salt, so nobody else can sign its `create`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct GroupId(#[serde(with = "encoding::base64")] pub [u8; 32]);

impl GroupId {
    /// The ID that version 0.5 gave a group.
    pub fn new(owner: Account, salt: MessageId) -> Self {
        Self(sha256(
            &[b"ourspace/group/1".as_slice(), &owner.0, &salt.0].concat(),
        ))
    }

    /// The key of its conversation.
    pub fn peer(self) -> Peer {
        Peer::Group(self.0)
    }
}

/// A change to a group. Adding someone back takes the next `round`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Operation {
    Create {
        salt: MessageId,
    },
    Add {
        members: BTreeMap<Account, u32>,
        /// The key of the link that they have used.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        link: Option<Account>,
    },
    /// Accepts an `add`. With a pass, it needs none.
    Join {
        round: u32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pass: Option<Pass>,
    },
    Remove {
        account: Account,
        round: u32,
    },
    Appoint {
        account: Account,
    },
    /// Ends an appointment. Of the operations under it, only those in `keep` still count.
    Dismiss {
        appointment: MessageId,
        keep: Vec<MessageId>,
    },
    Name {
        name: String,
    },
    /// An empty image removes the picture.
    Picture {
        #[serde(with = "encoding::base64")]
        webp: Vec<u8>,
    },
    Timer {
        seconds: u32,
    },
    /// Ends the owner's `term`, which counts from zero. Of their appointments and dismissals, only
    /// those in `keep` still count.
    Transfer {
        term: u32,
        account: Account,
        keep: Vec<MessageId>,
    },
    /// Ends the `term` of an owner who has left or is retired, and makes the author the owner. The heir signs
    /// it. `keep` is as in a transfer.
    Claim {
        term: u32,
        keep: Vec<MessageId>,
    },
    /// Removes an account that has moved to a successor. The `proof` is a claim with its grant (spec 6).
    Retire {
        account: Account,
        round: u32,
        #[serde(with = "encoding::base64")]
        proof: Vec<u8>,
    },
    /// An empty text removes the description.
    Description {
        text: String,
    },
    /// Authorizes a link.
    Link(LinkTerms),
    /// Ends the link with this key, and voids its joins that no `add` has confirmed.
    Revoke {
        link: Account,
    },
    /// Any other type has no effect.
    #[serde(other)]
    Unknown,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Body {
    Operation(Operation),
}

#[derive(Deserialize)]
struct Content {
    group: GroupId,
    under: Option<MessageId>,
    body: Body,
}

/// A verified operation with its group and its device.
#[derive(Clone, Debug)]
pub struct Entry {
    pub group: GroupId,
    pub device: Account,
    /// The epoch of the device's grant.
    pub epoch: u64,
    pub signed: SignedOperation,
}

/// The operations that a device kept in its user's feed, for a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredOperations {
    #[serde(default)]
    pub entries: Vec<Payload>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Payload(#[serde(with = "encoding::base64")] pub Vec<u8>);

impl std::fmt::Debug for Payload {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Payload(..)")
    }
}

/// The parts of a verified entry that the roster depends on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedOperation {
    pub id: MessageId,
    pub author: Account,
    pub date: Millis,
    pub under: Option<MessageId>,
    pub operation: Operation,
}

/// Whether a claim opens the commitment in one of the account's grants.
pub(crate) fn proves_move(claim: &[u8], account: Account) -> bool {
    let Ok((statement, Some(signed))) = read_claim(claim) else {
        return false;
    };
    signed.grant.account == account
        && verify_grant(&signed.to_bytes(), &mut KnownGrants::new()).is_ok()
        && verify_succession(
            &statement.to_bytes(),
            &account,
            &signed.grant.successor_hash,
            MAX_MILLIS,
        )
        .is_ok()
}

impl Operation {
    /// The pass of a `join`.
    pub fn pass(&self) -> Option<Pass> {
        match self {
            Self::Join { pass, .. } => *pass,
            _ => None,
        }
    }

    /// The account that the operation removes, if it is a removal.
    pub fn removed(&self) -> Option<Account> {
        match self {
            Self::Remove { account, .. } | Self::Retire { account, .. } => Some(*account),
            _ => None,
        }
    }
}

impl Entry {
    pub fn verify(payload: &[u8]) -> Result<Self, Invalid> {
        let entry = Self::new(&device::verify(TYPE, LABEL, payload, |json| {
            json.len() <= MAX_CONTENT
        })?)?;
        entry.is_valid().then_some(entry).ok_or(Invalid::Content)
    }

    /// Reads a payload that was verified before it was stored.
    pub fn of_stored(payload: &[u8]) -> Result<Self, Invalid> {
        Self::new(&device::read(TYPE, payload)?)
    }

    fn new(signed: &device::DeviceKey) -> Result<Self, Invalid> {
        let Content {
            group,
            under,
            body: Body::Operation(operation),
        } = serde_json::from_slice(&signed.public).map_err(|_| Invalid::Content)?;
        let hash = sha256(
            &[
                &signed.account.0[..],
                &signed.device.0,
                &signed.created.to_be_bytes(),
                &signed.public,
            ]
            .concat(),
        );
        Ok(Self {
            group,
            device: signed.device,
            epoch: signed.epoch,
            signed: SignedOperation {
                id: MessageId(hash.first_chunk().copied().unwrap_or_default()),
                author: signed.account,
                date: signed.created,
                under,
                operation,
            },
        })
    }

    fn is_valid(&self) -> bool {
        let author = self.signed.author;
        match &self.signed.operation {
            Operation::Create { salt } => GroupId::new(author, *salt) == self.group,
            Operation::Add { members, .. } => members.len() <= OLD_MAX_MEMBERS,
            Operation::Join { round, pass } => {
                pass.is_none_or(|pass| pass.is_for(self.group, author, *round))
            }
            Operation::Description { text } => text.len() <= MAX_DESCRIPTION,
            Operation::Link(terms) => terms.is_valid(),
            Operation::Name { name } => forms::line("name", name, MAX_NAME).is_ok(),
            Operation::Picture { webp } => webp.len() <= MAX_PICTURE,
            Operation::Timer { seconds } => *seconds <= MAX_TIMER,
            Operation::Retire { account, proof, .. } => proves_move(proof, *account),
            _ => true,
        }
    }
}

/// A link key's signature, with which an account joins in one round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pass {
    /// The address of the link key.
    pub link: Account,
    #[serde(with = "encoding::base64")]
    pub signature: [u8; 64],
}

impl Pass {
    pub fn new(
        link_key: &dyn Signer,
        group: GroupId,
        account: Account,
        round: u32,
    ) -> Result<Self, Invalid> {
        let signed: [&[u8]; 4] = [PASS_LABEL, &group.0, &account.0, &round.to_be_bytes()];
        let signature = encoding::sign(link_key, &signed)?;
        Ok(Self {
            link: encoding::signer(signature, &signed)?,
            signature,
        })
    }

    pub fn is_for(&self, group: GroupId, account: Account, round: u32) -> bool {
        let signed: [&[u8]; 4] = [PASS_LABEL, &group.0, &account.0, &round.to_be_bytes()];
        encoding::signer(self.signature, &signed) == Ok(self.link)
    }
}
