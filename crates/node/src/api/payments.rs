//! Payments, balances and networks.
//!
//! All of this works on a data directory that is open for reading only: the write lock is taken for
//! each change, and never held while waiting for a chain.

use ourspace_platform::task::block_on;
use ourspace_protocol::{
    account::Account,
    payment::{PaymentRequest, Transfer, Units},
};
use ourspace_wallet::SecretKey;

use super::{public::PublicFiles, target::payment_link};
use crate::{
    handle::{Payments, snapshot::Snapshot},
    payments::{
        Approval, Asset, PayError, PayRequest, Payment, PaymentView, RequestView,
        chains::{self, Chain, ChainsError},
        external, ledger, quote,
        replace::{self, Replacement},
        send, view,
    },
    reading::read::ReadError,
};

impl Payments<'_> {
    /// A payment as it is stored.
    ///
    /// # Errors
    /// [`PayError::Unknown`].
    pub fn stored(self, id: &str) -> Result<Payment, PayError> {
        ledger::get(&self.0.home().store().read()?, id)
    }

    /// Signs a payment with the account key, stores it and broadcasts it. Sending it again changes
    /// nothing.
    ///
    /// # Errors
    /// [`PayError`]; nothing was signed then.
    pub fn send(self, payment: &Payment, approval: Approval<'_>) -> Result<Payment, PayError> {
        block_on(send::send(self.0.online()?, payment, approval))
    }

    /// The highest fee for canceling or speeding up a pending payment that was signed here.
    pub fn quote_replacement(self, id: &str, kind: Replacement) -> Result<Units, PayError> {
        block_on(replace::fee_limit(self.0.online()?, id, kind))
    }

    /// Signs a transaction that takes the place of a pending payment's, for a fee of at most
    /// `limit`. Whichever of them is mined first decides the outcome.
    ///
    /// # Errors
    /// [`PayError`]; the payment is still pending then.
    pub fn replace(
        self,
        id: &str,
        (kind, limit): (Replacement, Units),
        key: &SecretKey,
    ) -> Result<Payment, PayError> {
        block_on(replace::replace(self.0.online()?, id, kind, limit, key))
    }

    /// Notes that the user has seen a payment's outcome, so that the same one can be made again.
    pub fn acknowledge(self, shown: &Payment) -> Result<(), PayError> {
        ledger::acknowledge(self.0.home(), shown, self.0.now())
    }

    /// Notes that a browser wallet is about to be asked for a payment, or that it has declined.
    ///
    /// # Errors
    /// [`PayError::Sent`] if a wallet was already asked, or there is a transaction.
    pub fn set_awaiting_wallet(self, id: &str, awaiting: bool) -> Result<Payment, PayError> {
        external::set_awaiting(self.0.home(), id, self.0.now(), awaiting)
    }

    /// Deletes a payment that has no transaction, or notes that another wallet has canceled it.
    ///
    /// # Errors
    /// [`PayError::Sent`], [`PayError::Unknown`].
    pub fn discard(self, id: &str) -> Result<(), PayError> {
        ledger::discard(self.0.home(), id, self.0.now())
    }

    /// A transfer in the forms that wallets take. It needs no network.
    ///
    /// # Errors
    /// [`PayError`] if the node has no adapters.
    pub fn wallet_request(
        self,
        chain_id: u64,
        transfer: Transfer,
    ) -> Result<RequestView, PayError> {
        Ok(RequestView {
            uri: PaymentRequest::new(chain_id, transfer).to_string(),
            transaction: self
                .0
                .online_async()?
                .ethereum()
                .wallet_request(chain_id, transfer),
        })
    }

    /// The link that a wallet pays this account with, on any network.
    #[must_use]
    pub fn receive_uri(self) -> String {
        format!("ethereum:{}", self.0.account())
    }

    /// Removes a network.
    pub fn remove_chain(self, name: &str) -> Result<(), ChainsError> {
        chains::remove(self.0.home(), name)
    }

    /// Restores the built-in networks.
    pub fn reset_chains(self) -> Result<(), ChainsError> {
        chains::reset(self.0.home())
    }
}

impl PublicFiles {
    /// The networks that visitors are offered for paying: the user's.
    ///
    /// # Errors
    /// [`PayError`] if the store cannot be read.
    pub fn chains(&self) -> Result<Vec<Chain>, PayError> {
        Ok(chains::all(&self.home().store().read()?)?)
    }

    /// A visitor's payment of a listed asset, with its amount as text. No endpoint is called.
    ///
    /// # Errors
    /// [`PayError`], also if the account is known to have moved.
    pub fn payment_request(
        &self,
        request: &PayRequest,
    ) -> Result<(PaymentRequest, String), PayError> {
        let to = request
            .to
            .parse::<Account>()
            .map_err(|error| PayError::Recipient(error.to_string()))?;
        quote::check_not_moved(&self.home().store().read()?, to)?;
        let chain = chains::find(self.chains()?, request.chain.as_deref())?;
        let symbol = request.token.as_deref().unwrap_or_default();
        let asset = Asset::listed(&chain, symbol).ok_or_else(|| chain.unknown_token(symbol))?;
        let token = asset.token;
        let amount = Units::of_asset(&request.amount, asset.decimals, &asset.symbol)?;
        Ok((
            PaymentRequest::new(chain.id(), Transfer { to, token, amount }),
            asset.format(amount),
        ))
    }
}

impl Snapshot<'_> {
    /// The user's networks. The first is the default.
    pub fn chains(&self) -> Result<Vec<Chain>, ReadError> {
        Ok(chains::all(&self.reader)?)
    }

    /// Payments made here and tips received, newest first.
    pub fn payments(&self, limit: usize) -> Result<Vec<PaymentView>, ReadError> {
        view::history(&self.reader, self.own, limit)
    }
}

impl PayRequest {
    /// Drops the network and the asset if the recipient is a link that names them. This is for a
    /// form, whose fields always have a value.
    #[must_use]
    pub fn preferring_link(mut self) -> Self {
        if let Ok(Some(link)) = payment_link(&self.to) {
            self.chain = self.chain.filter(|_| link.chain_id.is_none());
            self.token = self
                .token
                .filter(|_| link.token.is_none() && link.amount.is_none());
        }
        self
    }
}
