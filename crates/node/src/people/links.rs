//! The invitation links that this device manages, and those that its user has accepted (spec 16.11).
//!
//! The log of a group or a community decides about its links, and the rows here follow it. Links for friends exist only here,
//! and reach the user's other devices as preferences.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::HEXLOWER;
use ourspace_e2ee::{
    device::DeviceKey,
    group::{GroupId, LinkTerms},
    invitation::Ticket,
};
use ourspace_protocol::{
    account::Account,
    host::{
        Blob,
        invitation::{Denial, GRACE_PERIOD, LinkId, MAX_APPLICANTS, Version},
    },
    time::Millis,
};
use ourspace_store::{Document, Private, StoreError};
use serde::{Deserialize, Serialize};

/// The most answers that one device sends for a link. Each is a notice that mailboxes have to keep.
const MAX_ANSWERS: u32 = 200;
/// How long a refusal is shown.
const DENIAL_LIFETIME: Millis = 3 * 86_400_000;

/// A link of the user's, or of one of their groups.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ManagedLink {
    pub(crate) terms: LinkTerms,
    /// `None` if it makes friends.
    pub(crate) group: Option<GroupId>,
    /// Whether `group` is a community.
    #[serde(default)]
    pub(crate) is_community: bool,
    pub(crate) by: Account,
    pub(crate) created: Millis,
    /// Whether a friend may read earlier posts.
    pub(crate) history: bool,
    /// When this device revoked it, or learned of that.
    pub(crate) revoked: Option<Millis>,
    /// The friends whom this device has accepted through it.
    pub(crate) friends: BTreeSet<Account>,
    /// Their number on the device that made it.
    pub(crate) used: u32,
    /// Present on the device that made it.
    pub(crate) issued: Option<Issued>,
    /// Those who have sent its ticket to this device, and are neither admitted nor refused.
    pub(crate) applicants: Vec<Applicant>,
    /// The answers that have yet to be sent to such people, and the number of all so far.
    pub(crate) answers: Vec<(Applicant, Option<Denial>)>,
    pub(crate) answered: u32,
    /// Approvals (true) and refusals that its mirror has yet to be told.
    pub(crate) decisions: BTreeMap<Account, bool>,
    pub(crate) hosted: Hosted,
}

/// What only the maker of a link knows.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Issued {
    pub(crate) ticket: Ticket,
    /// The long form, and the same encrypted for the mirror.
    pub(crate) link: String,
    pub(crate) sealed: Blob,
    /// Whether the mirror has it, and its short form there.
    pub(crate) is_registered: bool,
    pub(crate) url: Option<String>,
    /// Whether the Invite page has made it, and nobody has copied or shared it yet.
    pub(crate) is_spare: bool,
}

ourspace_store::redacted_debug!(Issued);

/// Someone who has sent a link's ticket.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Applicant {
    pub(crate) account: Account,
    pub(crate) name: String,
    pub(crate) date: Millis,
    pub(crate) ticket: Ticket,
    /// Their device and its secp256k1 public key, to which an answer is encrypted.
    pub(crate) device: Account,
    pub(crate) signing_key: Blob,
}

impl Applicant {
    pub(crate) fn new(
        key: &DeviceKey,
        name: &str,
        ticket: Ticket,
        signing_key: [u8; 64],
        now: Millis,
    ) -> Self {
        Self {
            account: key.account,
            name: name.to_owned(),
            date: now,
            ticket,
            device: key.device,
            signing_key: Blob(signing_key.to_vec()),
        }
    }
}

/// A link's state on its mirror, as of the last reply.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Hosted {
    /// `None` before the first reply.
    pub(crate) version: Option<Version>,
    pub(crate) admitted: BTreeSet<Account>,
    /// Those who wait for approval, each with their name and the time of their request.
    pub(crate) applicants: Vec<(Account, String, Millis)>,
    pub(crate) is_closed: bool,
    /// Whether there is nothing more to exchange, because the link has ended or the mirror has refused it.
    pub(crate) is_final: bool,
}

impl Document for ManagedLink {
    const TABLE: &'static str = "invitation_link";

    fn id(&self) -> LinkId {
        self.terms.id
    }
}

impl ManagedLink {
    pub(crate) fn new(
        terms: LinkTerms,
        group: Option<GroupId>,
        by: Account,
        created: Millis,
    ) -> Self {
        Self {
            terms,
            group,
            is_community: false,
            by,
            created,
            history: false,
            revoked: None,
            friends: BTreeSet::new(),
            used: 0,
            issued: None,
            applicants: Vec::new(),
            answers: Vec::new(),
            answered: 0,
            decisions: BTreeMap::new(),
            hosted: Hosted::default(),
        }
    }

    /// The link for friends that a ticket belongs to.
    pub(crate) fn of_ticket(
        private: Private<'_>,
        ticket: Ticket,
    ) -> Result<Option<Self>, StoreError> {
        let link = private.document::<Self>(&ticket.short_secret().id())?;
        Ok(link.filter(|link| link.group.is_none()))
    }

    /// Changes a stored link, if it exists.
    pub(crate) fn update(
        private: Private<'_>,
        id: &LinkId,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), StoreError> {
        let Some(mut link) = private.document(id)? else {
            return Ok(());
        };
        change(&mut link);
        private.put_document(&link)
    }

    /// Marks the links of a log as revoked whose keys are no longer open.
    pub(crate) fn revoke_closed(
        private: Private<'_>,
        id: GroupId,
        is_open: impl Fn(Account) -> bool,
        now: Millis,
    ) -> Result<(), StoreError> {
        for mut row in private.documents::<Self>()? {
            if row.group == Some(id) && !is_open(row.terms.key) {
                row.revoke(now);
                private.put_document(&row)?;
            }
        }
        Ok(())
    }

    /// Adds the open links of a log to those that its moderator manages.
    pub(crate) fn track(
        private: Private<'_>,
        open: Vec<Self>,
        now: Millis,
    ) -> Result<(), StoreError> {
        for mut row in open.into_iter().filter(|row| !row.has_ended(now)) {
            // The entry is not trusted to name a mirror.
            row.terms.mirror = None;
            if private.document::<Self>(&row.terms.id)?.is_none() {
                private.put_document(&row)?;
            }
        }
        Ok(())
    }

    /// Whether it is a link for several friends, who can chat at once, but each of whom the user has to confirm.
    /// A forwarded link or a poster must not open friends-only posts.
    pub(crate) fn needs_confirmation(&self) -> bool {
        self.group.is_none() && !self.terms.approve && self.terms.limit() > 1
    }

    /// The ID that users see.
    pub(crate) fn short_id(&self) -> String {
        HEXLOWER.encode(&self.terms.id[..4])
    }

    /// Whether no acceptance can arrive any more, so that the row can go.
    pub(crate) fn has_ended(&self, now: Millis) -> bool {
        now > self.terms.expires + GRACE_PERIOD
    }

    /// Queues a ticket's sender. One who has to be approved is told so.
    pub(crate) fn present(&mut self, applicant: Applicant) {
        self.applicants
            .retain(|one| one.account != applicant.account);
        if self.revoked.is_some() {
            self.answer(applicant, Some(Denial::Revoked));
        } else if !self.terms.approve {
            self.applicants.push(applicant);
        } else if self.applicants.len() >= MAX_APPLICANTS {
            self.answer(applicant, Some(Denial::TooManyRequests));
        } else {
            self.answer(applicant.clone(), None);
            self.applicants.push(applicant);
        }
    }

    pub(crate) fn answer(&mut self, to: Applicant, denial: Option<Denial>) {
        if self.answered < MAX_ANSWERS {
            self.answered += 1;
            self.answers.push((to, denial));
        }
    }

    /// Marks it as revoked, and tells those who wait.
    pub(crate) fn revoke(&mut self, now: Millis) {
        self.revoked.get_or_insert(now);
        for applicant in std::mem::take(&mut self.applicants) {
            self.answer(applicant, Some(Denial::Revoked));
        }
    }

    /// Counts a friend, and returns whether the link had a use for them. Its mirror's admissions come first.
    pub(crate) fn take_use(&mut self, account: Account) -> bool {
        let admitted = &self.hosted.admitted;
        let taken = match admitted.contains(&account) {
            true => self.friends.len(),
            false => self.friends.union(admitted).count(),
        };
        let is_new = taken < self.terms.limit() as usize && self.friends.insert(account);
        if self.issued.is_some() {
            self.used += u32::from(is_new);
        }
        is_new
    }
}

/// The preference for a link that makes friends. Its revocation is another one, which no later version undoes.
#[derive(Serialize, Deserialize)]
struct Shared {
    terms: LinkTerms,
    created: Millis,
    history: bool,
    used: u32,
}

/// The preferences that tell the user's other devices of their links for friends.
pub(crate) fn preferences(private: Private<'_>) -> Result<Vec<(String, String)>, StoreError> {
    let mut all = Vec::new();
    for link in private.documents::<ManagedLink>()? {
        if link.group.is_some() {
            continue;
        }
        let id = HEXLOWER.encode(&link.terms.id);
        let shared = Shared {
            terms: link.terms,
            created: link.created,
            history: link.history,
            used: link.used,
        };
        let value = serde_json::to_string(&shared).unwrap_or_default();
        // The revocation repeats the link, because the two can arrive in either order.
        all.extend(
            link.revoked
                .map(|_| (format!("invitation-revoked/{id}"), value.clone())),
        );
        all.push((format!("invitation/{id}"), value));
    }
    Ok(all)
}

/// Applies the value of such a preference. `revoked` is the time, if that is a revocation.
pub(crate) fn apply_shared(
    private: Private<'_>,
    own: Account,
    value: &str,
    revoked: Option<Millis>,
) -> Result<(), StoreError> {
    let shared = serde_json::from_str::<Shared>(value).ok();
    let Some(shared) = shared.filter(|one| one.terms.is_valid()) else {
        return Ok(());
    };
    let known = private.document(&shared.terms.id)?;
    let mut link = known.unwrap_or(ManagedLink::new(shared.terms, None, own, shared.created));
    link.history = shared.history;
    link.used = link.used.max(shared.used);
    revoked.into_iter().for_each(|now| link.revoke(now));
    private.put_document(&link)
}

/// A whole ID, in hexadecimal.
pub(crate) fn parse_id(text: &str) -> Option<LinkId> {
    HEXLOWER.decode(text.as_bytes()).ok()?.try_into().ok()
}

/// A link that the user has accepted, and that has not admitted them yet.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct AcceptedLink {
    pub(crate) id: LinkId,
    /// Its long form.
    pub(crate) link: String,
    pub(crate) inviter: Account,
    pub(crate) group: Option<GroupId>,
    /// The peers that may be its mirror, each with its addresses.
    pub(crate) mirrors: BTreeMap<String, Vec<String>>,
    /// Whether the user becomes a guest of its mirror, unless they have one.
    pub(crate) takes_place: bool,
    /// Whether its ticket goes to the inviter, as it does when no mirror answers.
    pub(crate) is_presented: bool,
    pub(crate) awaits_approval: bool,
    /// Its version on the mirror that keeps the request for approval.
    pub(crate) version: Option<Version>,
    pub(crate) denial: Option<Denial>,
    /// When the row is deleted.
    pub(crate) ends: Millis,
}

ourspace_store::redacted_debug!(AcceptedLink);

impl Document for AcceptedLink {
    const TABLE: &'static str = "accepted_link";

    fn id(&self) -> LinkId {
        self.id
    }
}

impl AcceptedLink {
    /// Applies an inviter's answer to the user's ticket. Without a denial, the user has to wait for approval.
    pub(crate) fn note_answer(
        private: Private<'_>,
        now: Millis,
        from: Account,
        ticket: Ticket,
        denial: Option<Denial>,
    ) -> Result<(), StoreError> {
        let link = private.document::<Self>(&ticket.short_secret().id())?;
        let Some(mut link) = link.filter(|link| link.inviter == from && link.denial.is_none())
        else {
            return Ok(());
        };
        match denial {
            Some(denial) => link.deny(denial, now),
            None => link.awaits_approval = true,
        }
        private.put_document(&link)
    }

    pub(crate) fn deny(&mut self, denial: Denial, now: Millis) {
        self.mirrors.clear();
        self.awaits_approval = false;
        self.denial = Some(denial);
        self.ends = now + DENIAL_LIFETIME;
    }
}
