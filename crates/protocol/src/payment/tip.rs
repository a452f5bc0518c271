//! Tips: likes that claim a payment to the post's author (spec 9.2).

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use super::{amount::Units, transfer::TxHash};
use crate::{
    account::Account,
    eip712::personal_hash,
    feed::model::{Item, Kind},
    signature::Signature,
};

/// The keys in a like's `more`.
const CLAIM: &str = "tip";
const PROOF: &str = "tip_proof";

/// The claim of a tip. It means nothing until it has been checked on chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tip {
    /// The chain.
    pub chain_id: u64,
    /// The transaction.
    pub tx_hash: TxHash,
    /// The amount.
    pub amount: Units,
    /// The token's contract; `None` for the native currency.
    pub token: Option<Account>,
    /// If another wallet paid, its signature of the [`statement`](Self::statement): 64 bytes in
    /// hex (EIP-2098).
    pub proof: Option<String>,
}

impl Tip {
    /// The tip that an item claims. A like with a malformed claim is an ordinary like.
    #[must_use]
    pub fn of(item: &Item) -> Option<Self> {
        let claim = item.more.get(CLAIM).filter(|_| item.kind == Kind::Like)?;
        let mut parts = claim.splitn(4, ':');
        Some(Self {
            chain_id: parts.next()?.parse().ok()?,
            tx_hash: parts.next()?.parse().ok()?,
            amount: Units(parts.next()?.parse().ok().filter(|units| *units > 0)?),
            token: parts.next().map(str::parse).transpose().ok()?,
            proof: item.more.get(PROOF).filter(|hex| hex.len() == 128).cloned(),
        })
    }

    /// The `more` of a like that claims this tip.
    #[must_use]
    pub fn to_more(&self) -> BTreeMap<String, String> {
        let token = self.token.map(|token| format!(":{token}"));
        let chain = self.chain_id;
        let hash = self.tx_hash;
        let amount = self.amount;
        let claim = format!("{chain}:{hash}:{amount}{}", token.unwrap_or_default());
        let proof = self.proof.clone().map(|proof| (PROOF.to_owned(), proof));
        proof
            .into_iter()
            .chain([(CLAIM.to_owned(), claim)])
            .collect()
    }

    /// What a wallet signs (EIP-191) so that its transaction counts as a tip from `tipper`.
    #[must_use]
    pub fn statement(tipper: Account, chain_id: u64, tx_hash: TxHash) -> String {
        format!("OurSpace tip\nAccount: {tipper}\nChain: {chain_id}\nTransaction: {tx_hash}")
    }

    /// Whether `tipper` may claim a transfer that `payer` made: it is the same address, or it
    /// signed the proof.
    #[must_use]
    pub fn is_paid_by(&self, tipper: Account, payer: Account) -> bool {
        payer == tipper || self.signer(tipper) == Some(payer)
    }

    fn signer(&self, tipper: Account) -> Option<Account> {
        let bytes = HEXLOWER.decode(self.proof.as_ref()?.as_bytes()).ok()?;
        let hash = personal_hash(&Self::statement(tipper, self.chain_id, self.tx_hash));
        Signature(bytes.try_into().ok()?).signer(&hash).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::feed::{
        check,
        model::{About, ItemId, Target},
    };

    fn like(more: BTreeMap<String, String>) -> Item {
        let mut item = Item::new(ItemId([1; 10]), 1, "");
        item.kind = Kind::Like;
        item.about = Some(About {
            target: Target::Item(Account([2; 20]), ItemId([3; 10])),
            thread: None,
            value: None,
        });
        item.more = more;
        item
    }

    #[test]
    fn a_tip_is_a_valid_like() {
        for token in [None, Some(Account([7; 20]))] {
            let tip = Tip {
                chain_id: 8453,
                tx_hash: TxHash([9; 32]),
                amount: Units(5),
                token,
                proof: token.map(|_| "ab".repeat(64)),
            };
            let item = like(tip.to_more());
            check::item(&item).unwrap();
            assert_eq!(Tip::of(&item).as_ref(), Some(&tip));
            assert!(tip.is_paid_by(Account([1; 20]), Account([1; 20])));
            assert!(!tip.is_paid_by(Account([1; 20]), Account([2; 20])));
        }
    }

    #[test]
    fn a_malformed_claim_is_no_tip() {
        for claim in ["", "1:H", "1:H:0", "1:H:-1", "1:H:5:USDC", "1:0x12:5"] {
            let claim = claim.replace('H', &TxHash([9; 32]).to_string());
            let item = like([(CLAIM.to_owned(), claim.clone())].into());
            assert_eq!(Tip::of(&item), None, "{claim}");
        }
    }
}
