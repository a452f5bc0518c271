//! Received tips: collected from notices, and checked on chain.
//!
//! A claim is stored under its transaction and its sender, so a forged claim cannot displace the
//! real one, and repeating a claim adds nothing. Confirmed tips stay when their like is deleted.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Target},
    hash::sha256,
    notice::Reason,
    payment::{Tip, Transfer, TxHash},
    seams::TxState,
    time::Millis,
};
use ourspace_store::{PrivateNotice, Reader, StoreError, Writer};
use serde::{Deserialize, Serialize};

use super::{
    claim::Claim,
    error::PayError,
    model::{Asset, DAY, Status},
};
use crate::{
    home::Home, payments::chains::Chain, publishing::mailbox::notice_item, sync::services::Online,
};

const TIPS: &str = "tip/";
/// The arrival time of the last notice that was searched.
const COLLECTED: &str = "tips.collected";
/// Notices that are searched in one transaction.
const BATCH: usize = 200;
/// The most tips that are kept without being confirmed, since claims cost nothing.
const MAX_UNCONFIRMED: usize = 500;
/// The most tips that one pass checks on each chain.
const MAX_CHECKS: usize = 20;
/// The first delay before a tip is checked again. It grows with the tip's age.
const RETRY: Millis = 10_000;

/// The reason of the notification about a payment that is not a tip.
pub(crate) const PAYMENT: &str = "payment";

/// A tip for one of the user's posts, or another payment.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Received {
    pub(crate) from: Account,
    /// The like that claims it, or the ID of its notification.
    pub(crate) like: ItemId,
    pub(crate) post: Option<ItemId>,
    #[serde(default)]
    pub(crate) note: String,
    /// When it arrived.
    pub(crate) date: Millis,
    pub(crate) tip: Tip,
    pub(crate) status: Status,
    /// The decimals of a token that is not listed.
    pub(crate) decimals: Option<u8>,
    pub(crate) error: Option<String>,
    pub(crate) next_check: Millis,
}

impl Received {
    /// The unchecked claim of an item, if it tips a post of `own`.
    pub(crate) fn claimed(own: Account, from: Account, item: &Item, date: Millis) -> Option<Self> {
        let Target::Item(author, post) = item.about.as_ref()?.target else {
            return None;
        };
        Some(Self {
            from,
            like: item.id,
            post: Some(post),
            note: String::new(),
            date,
            tip: Tip::of(item).filter(|_| author == own)?,
            status: Status::Unconfirmed,
            decimals: None,
            error: None,
            next_check: 0,
        })
    }

    /// The claim with the result of its check.
    pub(crate) fn checked(self, reader: &Reader<'_>) -> Result<Self, StoreError> {
        Ok(match reader.setting::<Self>(&self.key())? {
            Some(stored) if stored.like == self.like => stored,
            Some(_) => self.repeated(),
            None => self,
        })
    }

    fn transaction_key(&self) -> String {
        format!("{TIPS}{}/{}/", self.tip.chain_id, self.tip.tx_hash)
    }

    fn key(&self) -> String {
        format!("{}{}", self.transaction_key(), self.from)
    }

    fn with(self, status: Status, error: &str) -> Self {
        let error = Some(error.to_owned()).filter(|error| !error.is_empty());
        Self {
            status,
            error,
            ..self
        }
    }

    fn repeated(self) -> Self {
        self.with(
            Status::Invalid,
            "the transaction was already claimed as a tip",
        )
    }

    /// Its asset. An unlisted token is named by its address, because its symbol proves nothing.
    pub(crate) fn asset(&self, chain: &Chain) -> Asset {
        let Some(token) = self.tip.token else {
            return Asset::native(chain);
        };
        Asset::listed(chain, &token.to_string()).unwrap_or_else(|| Asset {
            symbol: token.short(),
            token: Some(token),
            decimals: self.decimals.unwrap_or_default(),
        })
    }
}

pub(crate) fn all(reader: &Reader<'_>) -> Result<Vec<Received>, StoreError> {
    reader.settings_under(TIPS)
}

/// Stores the tips among the notices that have arrived since the last call. True if there were any.
pub(crate) fn collect(home: &Home) -> Result<bool, PayError> {
    let own = home.account()?;
    let mut any = false;
    loop {
        let reader = home.store().read()?;
        let notices = reader.notices_since(own, reader.setting(COLLECTED)?.unwrap_or(0), BATCH)?;
        let mut found = Vec::new();
        for notice in notices
            .iter()
            .filter(|one| matches!(one.reason, Some((Reason::Like, _))))
        {
            if let Some(item) = notice_item(&reader, notice)?.flatten() {
                found.extend(Received::claimed(own, notice.key.0, &item, notice.came));
            }
        }
        drop(reader);
        // Searching a few notices again is cheaper than a write for every like.
        let worth_storing = !found.is_empty() || notices.len() == BATCH;
        let Some(last) = notices.last().filter(|_| worth_storing) else {
            return Ok(any);
        };
        any |= !found.is_empty();
        home.write(|writer| {
            add(writer, &found)?;
            Ok::<_, PayError>(writer.put_setting(COLLECTED, &last.came)?)
        })?;
    }
}

/// Stores the claim of a payment. It is announced once it is confirmed, or at once if the node checks nothing.
pub(crate) fn add_payment(
    writer: &Writer<'_>,
    own: Account,
    from: Account,
    Claim { tip, note }: Claim,
    date: Millis,
) -> Result<(), StoreError> {
    let like = ItemId(
        sha256(format!("{}/{}", tip.chain_id, tip.tx_hash).as_bytes())
            .first_chunk()
            .copied()
            .unwrap_or_default(),
    );
    let payment = Received {
        from,
        like,
        post: None,
        note,
        date,
        tip,
        status: Status::Unconfirmed,
        decimals: None,
        error: None,
        next_check: 0,
    };
    if writer.setting::<Received>(&payment.key())?.is_none()
        && writer.setting(crate::payments::chains::USED)? != Some(true)
    {
        notify(writer, own, &payment, date)?;
    }
    add(writer, &[payment])
}

fn notify(
    writer: &Writer<'_>,
    own: Account,
    payment: &Received,
    now: Millis,
) -> Result<(), StoreError> {
    let key = (payment.from, payment.like);
    let reason = PAYMENT.to_owned();
    writer.private().delete_notice(key)?;
    match payment.status {
        Status::Invalid => Ok(()),
        _ => writer.private().put_notice(
            own,
            &PrivateNotice {
                key,
                reason,
                about: None,
                date: now,
                came: now,
            },
        ),
    }
}

fn add(writer: &Writer<'_>, tips: &[Received]) -> Result<(), StoreError> {
    for tip in tips {
        if writer.setting::<Received>(&tip.key())?.is_none() {
            writer.put_setting(&tip.key(), tip)?;
        }
    }
    let mut others: Vec<Received> = writer.settings_under(TIPS)?;
    others.retain(|tip| tip.status != Status::Confirmed);
    others.sort_by_key(|tip| (tip.status == Status::Unconfirmed, tip.date));
    let surplus = others.len().saturating_sub(MAX_UNCONFIRMED);
    others.iter().take(surplus).try_for_each(|tip| {
        writer.private().delete_notice((tip.from, tip.like))?;
        writer.remove_setting(&tip.key())
    })
}

/// The tips that wait for a check. With `due`, only those whose next check is not later.
pub(crate) fn unconfirmed(
    reader: &Reader<'_>,
    due: Option<Millis>,
) -> Result<Vec<Received>, StoreError> {
    let mut tips = all(reader)?;
    tips.retain(|tip| {
        tip.status == Status::Unconfirmed && due.is_none_or(|now| tip.next_check <= now)
    });
    tips.sort_by_key(|tip| tip.next_check);
    Ok(tips)
}

/// Checks those of the tips that are on this chain. True if the status of one has changed.
pub(crate) async fn check(
    online: Online<'_>,
    chain: &Chain,
    tips: &[Received],
) -> Result<bool, PayError> {
    let own = online.home.account()?;
    let mut changed = false;
    for tip in tips
        .iter()
        .filter(|tip| tip.tip.chain_id == chain.id())
        .take(MAX_CHECKS)
    {
        let judged = judge(online, chain, tip.clone()).await;
        let failed = judged.is_err();
        let mut tip = judged
            .unwrap_or_else(|error| tip.clone().with(Status::Unconfirmed, &error.to_string()));
        tip.next_check = online.now + online.now.saturating_sub(tip.date).clamp(RETRY, DAY / 24);
        changed |= tip.status != Status::Unconfirmed;
        online.home.write(|writer| {
            let claims: Vec<Received> = writer.settings_under(&tip.transaction_key())?;
            let tip = match claims
                .iter()
                .find(|claim| claim.status == Status::Confirmed)
            {
                Some(counted) if counted.from == tip.from => return Ok::<_, PayError>(()),
                Some(_) if tip.status == Status::Confirmed => tip.repeated(),
                _ => tip,
            };
            if tip.post.is_none() && tip.status != Status::Unconfirmed {
                notify(writer, own, &tip, online.now)?;
            }
            Ok(writer.put_setting(&tip.key(), &tip)?)
        })?;
        if failed {
            break;
        }
    }
    Ok(changed)
}

/// Compares a claim with the chain: success, recipient, asset, amount and sender.
async fn judge(
    online: Online<'_>,
    chain: &Chain,
    mut received: Received,
) -> Result<Received, PayError> {
    let Tip {
        tx_hash,
        token,
        amount,
        ..
    } = received.tip;
    let state = online
        .call(online.ethereum().transaction(&chain.endpoint, tx_hash))
        .await?;
    let TxState::Mined(mined) = state else {
        let status = match online.now > received.date + DAY {
            true => Status::Invalid,
            false => Status::Unconfirmed,
        };
        return Ok(received.with(status, "the transaction was not found on chain"));
    };
    let claimed = Transfer {
        to: online.home.account()?,
        token,
        amount,
    };
    let matching = mined
        .transfers
        .iter()
        .filter(|(_, found)| *found == claimed);
    let payers: Vec<Account> = matching.map(|(payer, _)| *payer).collect();
    if payers.is_empty() {
        return Ok(received.with(
            Status::Invalid,
            "the transaction did not pay you this amount",
        ));
    }
    if !payers
        .iter()
        .any(|payer| received.tip.is_paid_by(received.from, *payer))
    {
        return Ok(received.with(Status::Invalid, "the transaction was sent by somebody else"));
    }
    if let Some(token) = token.filter(|token| chain.token(&token.to_string()).is_none()) {
        let described = online
            .call(online.ethereum().token(&chain.endpoint, token))
            .await?;
        received.decimals = described.map(|token| token.decimals);
    }
    Ok(received.with(Status::Confirmed, ""))
}

/// The claim that a sender made of a transaction.
pub(crate) fn get(
    reader: &Reader<'_>,
    chain_id: u64,
    hash: TxHash,
    from: Account,
) -> Result<Option<Received>, StoreError> {
    reader.setting(&format!("{TIPS}{chain_id}/{hash}/{from}"))
}
