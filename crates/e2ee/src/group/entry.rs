//! Entries: messages and operations, each signed by a device so that any member can relay it.

use std::{collections::BTreeMap, fmt};

use ourspace_protocol::{
    account::Account,
    feed::check::forms,
    grant::SignedGrant,
    hash::sha256,
    seams::Signer,
    succession::read_claim,
    time::{MAX_MILLIS, Millis},
    tox::Peer,
    verify::{KnownGrants, verify_grant, verify_succession},
};
use serde::{Deserialize, Serialize};

use super::{
    context::{Context, TAG_BYTES},
    links::LinkTerms,
};
use crate::{
    Invalid,
    chat::{MAX_FILE, MAX_TEXT, MessageId, SharedFile},
    details::{Details, MAX_TIMER},
    device, encoding,
};

/// The most members of a group, including those who are invited.
pub const MAX_MEMBERS: usize = 50;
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

/// A group's ID: the hash of its creator's account and a salt, so nobody else can sign its `create`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct GroupId(#[serde(with = "encoding::base64")] pub [u8; 32]);

impl GroupId {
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
    /// An operation of a later release. It is stored and relayed, but has no effect.
    #[serde(other)]
    Unknown,
}

/// The two kinds of entry.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Body {
    Operation(Operation),
    Message {
        text: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        file: Option<SharedFile>,
        #[serde(default)]
        details: Details,
    },
}

impl fmt::Debug for Body {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Body(..)")
    }
}

/// What a device signs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content {
    pub group: GroupId,
    /// Counts the device's entries in this group, from zero.
    pub seq: u32,
    /// The appointment that an admin acts under.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub under: Option<MessageId>,
    pub body: Body,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub context: Option<Context>,
}

/// A verified entry.
#[derive(Clone, Debug)]
pub struct Entry {
    pub id: MessageId,
    pub author: Account,
    pub device: Account,
    /// The epoch of the device's grant.
    pub epoch: u64,
    pub date: Millis,
    pub content: Content,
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

impl Content {
    pub fn sign(
        &self,
        date: Millis,
        signer: (&SignedGrant, &dyn Signer),
    ) -> Result<Vec<u8>, Invalid> {
        let (grant, device) = signer;
        device::sign(
            TYPE,
            LABEL,
            &serde_json::to_vec(self).map_err(|_| Invalid::Content)?,
            grant,
            device,
            date,
        )
    }

    /// Parses and checks what an account has signed.
    pub fn parse(json: &[u8], author: Account) -> Result<Self, Invalid> {
        let content: Self = serde_json::from_slice(json).map_err(|_| Invalid::Content)?;
        let is_valid = match &content.body {
            Body::Operation(Operation::Create { salt }) => {
                GroupId::new(author, *salt) == content.group
            }
            Body::Operation(Operation::Add { members, .. }) => members.len() <= MAX_MEMBERS,
            Body::Operation(Operation::Join { round, pass }) => {
                pass.is_none_or(|pass| pass.is_for(content.group, author, *round))
            }
            Body::Operation(Operation::Description { text }) => text.len() <= MAX_DESCRIPTION,
            Body::Operation(Operation::Link(terms)) => terms.is_valid(),
            Body::Operation(Operation::Name { name }) => {
                forms::line("name", name, MAX_NAME).is_ok()
            }
            Body::Operation(Operation::Picture { webp }) => webp.len() <= MAX_PICTURE,
            Body::Operation(Operation::Timer { seconds }) => *seconds <= MAX_TIMER,
            Body::Operation(Operation::Retire { account, proof, .. }) => {
                proves_move(proof, *account)
            }
            Body::Operation(_) => true,
            Body::Message {
                text,
                file,
                details,
            } => {
                details.is_valid()
                    && text.len() <= MAX_TEXT
                    && text.is_empty() == details.event.is_some()
                    && file
                        .as_ref()
                        .is_none_or(|file| !text.is_empty() && (1..=MAX_FILE).contains(&file.size))
            }
        };
        let has_valid_context = content.context.as_ref().is_none_or(|one| {
            one.members.0.len() <= MAX_MEMBERS * TAG_BYTES && one.original <= Some(MAX_MILLIS)
        });
        (is_valid && has_valid_context)
            .then_some(content)
            .ok_or(Invalid::Content)
    }
}

/// Whether a claim opens the commitment in one of the account's grants.
fn proves_move(claim: &[u8], account: Account) -> bool {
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
    /// Whether it can make an account a member.
    pub fn adds_members(&self) -> bool {
        matches!(self, Self::Add { .. }) || self.pass().is_some()
    }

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
        let signed = device::verify(TYPE, LABEL, payload, |json| json.len() <= MAX_CONTENT)?;
        let author = signed.account;
        let device = signed.device;
        let date = signed.created;
        let hash = sha256(
            &[
                &author.0[..],
                &device.0,
                &date.to_be_bytes(),
                &signed.public,
            ]
            .concat(),
        );
        let id = MessageId(hash.first_chunk().copied().unwrap_or_default());
        Ok(Self {
            id,
            author,
            device,
            epoch: signed.epoch,
            date,
            content: Content::parse(&signed.public, author)?,
        })
    }

    pub fn operation(&self) -> Option<SignedOperation> {
        let Body::Operation(operation) = &self.content.body else {
            return None;
        };
        Some(SignedOperation {
            id: self.id,
            author: self.author,
            date: self.date,
            under: self.content.under,
            operation: operation.clone(),
        })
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

    pub(crate) fn is_for(&self, group: GroupId, account: Account, round: u32) -> bool {
        let signed: [&[u8]; 4] = [PASS_LABEL, &group.0, &account.0, &round.to_be_bytes()];
        encoding::signer(self.signature, &signed) == Ok(self.link)
    }
}
