//! The steps of a payment that wait for a chain.

use std::time::{Duration, Instant};

use ourspace_protocol::{backoff::Backoff, payment::TxHash};

use super::{
    settings::DEMO_ACCOUNTS,
    target::{Who, payment_link},
};
use crate::handle::offload::offload;
use crate::{
    handle::{Payments, daemon::Wake},
    payments::{
        PayError, PayRequest, Payment, Status, Wallet, balances,
        chains::{self, Chain, ChainEdit, ChainsError},
        external, ledger,
        quote::{self, Payee},
        tips, track,
    },
};

type Result<T> = std::result::Result<T, PayError>;

/// The first and the longest pause between two checks of a pending payment.
const POLL: Backoff = Backoff::from_millis(2, 2_000);

impl Payments<'_> {
    /// Whether the user has used a payment feature. Until then, no endpoint is asked without their action.
    pub fn is_in_use(self) -> Result<bool> {
        Ok(chains::in_use(&self.0.home().store().read()?)?)
    }

    /// Resolves the recipient and estimates the fee. Nothing is stored or signed.
    ///
    /// If the same payment was sent before and the user has not seen its outcome, that one is
    /// returned instead; its status is then not [`Prepared`](crate::payments::Status::Prepared).
    pub async fn quote(self, request: &PayRequest) -> Result<Payment> {
        offload!(self.0, [request], |node| node.payments().quote(&request));
        let payee = match payment_link(&request.to).map_err(PayError::Recipient)? {
            Some(link) => Payee::Request(link),
            None => match request.to.parse::<Who>() {
                Ok(Who::Account(account)) => Payee::Account(account),
                Ok(Who::Name(name)) => Payee::Name(name),
                Err(error) => return Err(PayError::Recipient(error.to_string())),
            },
        };
        let demo = DEMO_ACCOUNTS.get(self.0.home())?;
        if payee
            .account()
            .is_some_and(|account| demo.contains(&account))
        {
            let why = "that is a demo account: money sent to it is lost";
            return Err(PayError::Recipient(why.to_owned()));
        }
        Box::pin(quote::prepare(self.0.online_async()?, &payee, request)).await
    }

    /// Like [`quote`](Self::quote), and stores it for a later confirmation.
    pub async fn prepare(self, request: &PayRequest) -> Result<Payment> {
        offload!(self.0, [request], |node| node.payments().prepare(&request));
        let payment = self.quote(request).await?;
        if payment.progress.status == Status::Prepared {
            ledger::add(self.0.home(), &payment, self.0.now())?;
        }
        Ok(payment)
    }

    /// A stored payment with a current fee, or with its current state on chain as far as the
    /// endpoint answers.
    pub async fn current(self, id: &str) -> Result<Payment> {
        offload!(self.0, [id], |node| node.payments().current(&id));
        let payment = self.0.payments().stored(id)?;
        match payment.progress.status {
            Status::Prepared => quote::requote(self.0.online_async()?, payment).await,
            _ => Ok(self.await_outcome(payment, Duration::ZERO).await),
        }
    }

    /// Polls a payment until it is no longer pending, or until the timeout. If the endpoint fails,
    /// it stays pending.
    pub async fn await_outcome(self, mut payment: Payment, timeout: Duration) -> Payment {
        offload!(self.0, [], |node| node
            .payments()
            .await_outcome(payment, timeout));
        let start = Instant::now();
        let mut pause = POLL.first;
        loop {
            match self.refresh(payment.clone(), pause == POLL.max).await {
                Ok(current) => payment = current,
                Err(error) => tracing::debug!(%error, "could not check a payment"),
            }
            let sleep = async { self.0.online_async()?.sleep(pause).await };
            if payment.progress.status != Status::Pending
                || start.elapsed() >= timeout
                || sleep.await.is_err()
            {
                return payment;
            }
            pause = POLL.after(pause);
        }
    }

    pub(crate) async fn refresh(self, payment: Payment, resend: bool) -> Result<Payment> {
        let online = self.0.online_async()?;
        let tip = payment.tip.clone();
        let chain = track::current_chain(online, &payment)?;
        let payment = Box::pin(track::refresh(online, &chain, payment, resend)).await?;
        if payment.tip != tip {
            self.0.daemon().wake(Wake::Changed);
        }
        Ok(payment)
    }

    /// Records the transaction with which another wallet made a payment. Unless the hash is the
    /// answer `from_wallet` to our request, it must turn out to be this transfer. `proof` is that wallet's
    /// signature of [`Tip::statement`](ourspace_protocol::payment::Tip::statement).
    pub async fn attach(
        self,
        id: &str,
        hash: TxHash,
        from_wallet: bool,
        proof: Option<&str>,
    ) -> Result<Payment> {
        offload!(self.0, [id, proof], |node| node.payments().attach(
            &id,
            hash,
            from_wallet,
            proof.as_deref()
        ));
        external::attach(self.0.online_async()?, id, hash, from_wallet, proof).await
    }

    /// The account's balances on all networks, or on the one given by name or endpoint.
    ///
    /// # Errors
    /// [`PayError`]. A network that fails has its error in the result.
    pub async fn wallet(self, chain: Option<&str>, rpc: Option<&str>) -> Result<Wallet> {
        offload!(self.0, [chain, rpc], |node| node
            .payments()
            .wallet(chain.as_deref(), rpc.as_deref()));
        let chains = self.selected_chains(chain, rpc).await?;
        Ok(Wallet {
            account: self.0.account(),
            receive_uri: self.0.payments().receive_uri(),
            chains: balances::on(self.0.online_async()?, &chains).await?,
        })
    }

    /// Checks pending payments and unconfirmed tips now: on all networks, or through one endpoint.
    /// No endpoint is called unless there is something to check.
    ///
    /// # Errors
    /// [`PayError`]. If a network fails, its payments stay as they are.
    pub async fn sync(self, rpc: Option<&str>) -> Result<()> {
        offload!(self.0, [rpc], |node| node.payments().sync(rpc.as_deref()));
        let online = self.0.online_async()?;
        let chains = self.selected_chains(None, rpc).await?;
        tips::collect(online.home)?;
        let reader = online.home.store().read()?;
        let open = ledger::open(&reader)?;
        let waiting = tips::unconfirmed(&reader, None)?;
        drop(reader);
        for chain in &chains {
            tips::check(online, chain, &waiting).await?;
        }
        if let (Some(_), Some(chain)) = (rpc, chains.first()) {
            self.0.daemon().wake(Wake::Changed);
            return Box::pin(track::refresh_chain(online, chain)).await;
        }
        for payment in open {
            if let Err(error) = self.refresh(payment, true).await {
                tracing::debug!(%error, "could not check a payment");
            }
        }
        self.0.refresh_clients();
        Ok(())
    }

    async fn selected_chains(self, name: Option<&str>, rpc: Option<&str>) -> Result<Vec<Chain>> {
        chains::mark_in_use(self.0.home())?;
        Ok(match (name, rpc) {
            (None, None) => chains::all(&self.0.home().store().read()?)?,
            _ => vec![chains::select(self.0.online_async()?, name, rpc).await?],
        })
    }

    /// Changes a network, or adds one.
    ///
    /// # Errors
    /// [`ChainsError`]; nothing is changed then.
    pub async fn edit_chain(
        self,
        name: &str,
        edit: &ChainEdit,
    ) -> std::result::Result<(), ChainsError> {
        offload!(self.0, [name, edit], |node| node
            .payments()
            .edit_chain(&name, &edit));
        let online = self.0.online_async();
        let online = online.map_err(|offline| ChainsError::Rpc(offline.into()))?;
        chains::edit(online, name, edit).await
    }
}
