//! Turns what the user typed into a payment to confirm.

use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    account::Account,
    feed::state::FeedState as _,
    name::Name,
    payment::{PaymentRequest, Transfer, Units},
    seams::ChainError,
    time::Millis,
};
use ourspace_store::Reader;

use super::{
    error::PayError,
    ledger,
    model::{
        Asset, NO_ESTIMATE, PayRequest, Payment, Progress, Quote, Recipient, Status, TipPlan,
        TipStatus,
    },
    names::check::{Occasion, verify_claims},
    networks, track,
};
use crate::{
    identity::successors,
    payments::{
        chains::{self, Chain, ChainsError, NATIVE_DECIMALS},
        names::cache,
        warning::Warning,
    },
    reading::{
        item_ref,
        read::{self, ReadError},
    },
    sync::services::Online,
};

/// Fees above 0.01 of the native currency need explicit acceptance.
const HIGH_FEE: Units = Units(10_000_000_000_000_000);
/// A stored quote that is older is made again before it is shown: one minute.
const REQUOTE: Millis = 60_000;

/// The recipient, as far as it is known without the network.
#[derive(Clone, Debug)]
pub(crate) enum Payee {
    Account(Account),
    Name(Name),
    /// An `ethereum:` link, whose chain, token and amount must be respected.
    Request(PaymentRequest),
}

impl Payee {
    /// The address, unless a name has to be looked up.
    pub(crate) fn account(&self) -> Option<Account> {
        match self {
            Self::Account(account) | Self::Request(PaymentRequest { to: account, .. }) => {
                Some(*account)
            }
            Self::Name(_) => None,
        }
    }

    /// The token that the user has chosen, or else the link's; empty for the native currency.
    fn token(&self, chosen: Option<&str>) -> String {
        let linked = || Some(self.link()?.token?.to_string());
        chosen
            .map(str::to_owned)
            .or_else(linked)
            .unwrap_or_default()
    }

    fn link(&self) -> Option<&PaymentRequest> {
        match self {
            Self::Request(link) => Some(link),
            _ => None,
        }
    }
}

/// A new payment, which is not stored, or an unsettled one that is the same.
pub(crate) async fn prepare(
    online: Online<'_>,
    payee: &Payee,
    request: &PayRequest,
) -> Result<Payment, PayError> {
    Units::check(&request.amount)?;
    let post = request
        .post
        .as_deref()
        .map(|post| item_ref::item(online.home, post));
    let post = post.transpose()?;
    if let Some(post) = post
        && online.home.store().read()?.private()?.is_private(post)?
    {
        return Err(PayError::Recipient(
            "a tip would reveal a friends-only post; send a payment to its author instead"
                .to_owned(),
        ));
    }
    if let Some(account) = payee.account() {
        check_recipient(online, account)?;
    }
    chains::mark_in_use(online.home)?;
    let chain = chain_of(online, payee, request).await?;
    let asset = asset_of(online, &chain, &payee.token(request.token.as_deref())).await?;
    let amount = Units::of_asset(&request.amount, asset.decimals, &asset.symbol)?;
    let (recipient, risk) = recipient_of(online, payee, &chain, request.rpc.is_some()).await?;
    let to = recipient.account;
    let token = asset.token;
    let transfer = Transfer { to, token, amount };
    check_consistency(
        &chain,
        &asset,
        payee,
        transfer,
        post.map(|(author, _)| author),
    )?;
    let post = post.map(|(_, id)| id);
    match track::refresh_chain(online, &chain).await {
        Err(PayError::Chain(ChainsError::Rpc(error))) if is_tolerated(&error) => {}
        result => result?,
    }
    let mut same = ledger::all(&online.home.store().read()?)?;
    same.retain(|old| (old.chain.id(), old.transfer()) == (chain.id(), transfer));
    same.retain(|old| old.tip.as_ref().map(|tip| tip.post) == post);
    if let Some(earlier) = same.iter().rfind(|old| old.is_unsettled(online.now)) {
        return Ok(earlier.clone());
    }
    // Two confirmations of the same payment, as after the Back button, must not both be payable.
    let unsent = same
        .iter()
        .rfind(|old| old.progress.status == Status::Prepared);
    Ok(Payment {
        id: unsent.map_or_else(|| ledger::new_id(online.now), |old| old.id.clone()),
        quote: quote(online, &chain, transfer, recipient.name.as_ref(), risk).await?,
        recipient,
        chain,
        own_endpoint: request.rpc.is_some(),
        asset,
        amount,
        tip: post.map(|post| TipPlan {
            post,
            status: TipStatus::Waiting,
            proof: None,
        }),
        progress: Progress {
            since: online.now,
            ..Progress::default()
        },
    })
}

/// Renews the fee and the warnings of a stored payment, if they are old.
pub(crate) async fn requote(online: Online<'_>, payment: Payment) -> Result<Payment, PayError> {
    if payment.progress.status != Status::Prepared || online.now < payment.quote.at + REQUOTE {
        return Ok(payment);
    }
    let chain = track::current_chain(online, &payment)?;
    let mut earlier = payment.quote.warnings.iter();
    let risk = earlier.find(|one| matches!(one, Warning::NoAddressOnChain { .. }));
    let name = payment.recipient.name.as_ref();
    let fresh = quote(online, &chain, payment.transfer(), name, risk.cloned()).await?;
    ledger::update(online.home, &payment.id, online.now, |payment| {
        if payment.progress.status == Status::Prepared {
            payment.quote = fresh;
        }
        Ok(())
    })
}

async fn chain_of(
    online: Online<'_>,
    payee: &Payee,
    request: &PayRequest,
) -> Result<Chain, ChainsError> {
    let linked = payee
        .link()
        .and_then(|link| Some(link.chain_id?.to_string()));
    let name = request.chain.as_deref().or(linked.as_deref());
    chains::select(online, name, request.rpc.as_deref()).await
}

async fn asset_of(online: Online<'_>, chain: &Chain, text: &str) -> Result<Asset, ChainsError> {
    if let Some(asset) = Asset::listed(chain, text) {
        return Ok(asset);
    }
    let token = match text.trim().starts_with("0x") {
        true => {
            online
                .call(online.ethereum().token(&chain.endpoint, text.parse()?))
                .await?
        }
        false => None,
    };
    token
        .map(Asset::from)
        .ok_or_else(|| chain.unknown_token(text))
}

/// The recipient on a network, and the warning if a name has no address for that one.
async fn recipient_of(
    online: Online<'_>,
    payee: &Payee,
    chain: &Chain,
    own_endpoint: bool,
) -> Result<(Recipient, Option<Warning>), PayError> {
    let (account, typed, risk) = match payee {
        Payee::Account(account) => (*account, None, None),
        Payee::Request(link) => (link.to, None, None),
        Payee::Name(name) => {
            let (account, risk) = networks::resolve(online, name, chain, own_endpoint).await?;
            check_recipient(online, account)?;
            (account, Some(name.clone()), risk)
        }
    };
    if let Err(error) = Box::pin(verify_claims(online, account, Occasion::Opened)).await {
        tracing::debug!(%error, "could not check the names of a payment's recipient");
    }
    let reader = online.home.store().read()?;
    let profile = reader.feed(account)?.profile().map_err(ReadError::from)?;
    let recipient = Recipient {
        account,
        name: typed.or(cache::verified(&reader, account, &profile)?),
        display_name: read::name(&reader, account)?,
    };
    Ok((recipient, risk))
}

/// Refuses an account that has moved. Payments are never redirected to its successor.
pub(crate) fn check_not_moved(reader: &Reader<'_>, account: Account) -> Result<(), PayError> {
    match successors::get(reader.private()?, account)?.filter(|moved| moved.is_active()) {
        Some(moved) => Err(PayError::Moved(moved.refusal("no payment was made"))),
        None => Ok(()),
    }
}

/// Refuses addresses that nobody has the key of, or a thief.
fn check_recipient(online: Online<'_>, account: Account) -> Result<(), PayError> {
    successors::search(online.home, account, online.now)?;
    check_not_moved(&online.home.store().read()?, account)?;
    let why = if account.0.starts_with(&[0; 18]) {
        "that is the zero address or a reserved one: money sent to it is lost"
    } else if ourspace_protocol::foreign::Network::of(account).is_some() {
        "that is an account on another service, which has no wallet: money sent to it is lost"
    } else if online.home.store().read()?.web_feed(account)?.is_some() {
        "that is a web feed, not an account: money sent to it is lost"
    } else if chains::is_token(&online.home.store().read()?, account)? {
        "that is a token's contract: money sent to it is lost"
    } else {
        return Ok(());
    };
    Err(PayError::Recipient(why.to_owned()))
}

fn check_consistency(
    chain: &Chain,
    asset: &Asset,
    payee: &Payee,
    transfer: Transfer,
    author: Option<Account>,
) -> Result<(), PayError> {
    let to = transfer.to;
    let contradicts = |link: &PaymentRequest| {
        let names_asset = link.token.is_some() || link.amount.is_some();
        link.chain_id.is_some_and(|id| id != chain.id())
            || names_asset && link.token != transfer.token
            || link.amount.is_some_and(|amount| amount != transfer.amount)
    };
    Err(PayError::Recipient(match (payee, author) {
        _ if transfer.token == Some(to) => {
            format!("{to} is a token's contract: money sent to it is lost")
        }
        (_, Some(author)) if author != to => {
            format!("that post is by {author}, not by {to}: a tip goes to the post's author")
        }
        (Payee::Request(link), _) if contradicts(link) => format!(
            "that link asks for another blockchain or amount ({}): choose those, or use the address {to}",
            asked_for(link, asset)
        ),
        _ => return Ok(()),
    }))
}

fn asked_for(link: &PaymentRequest, chosen: &Asset) -> String {
    let chain = link.chain_id.map(|id| format!("chain ID {id}"));
    let decimals = match link.token {
        None => Some(NATIVE_DECIMALS),
        token => (token == chosen.token).then_some(chosen.decimals),
    };
    let amount = link.amount.zip(decimals);
    let amount = amount.map(|(amount, decimals)| format!("amount {}", amount.format(decimals)));
    let token = link.token.map(|token| format!("token {token}"));
    [chain, amount, token]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join(", ")
}

/// The browser app leaves signing and the fee to a wallet, so it can do without the endpoint.
fn is_tolerated(error: &ChainError) -> bool {
    IN_BROWSER && matches!(error, ChainError::Unavailable { .. })
}

async fn quote(
    online: Online<'_>,
    chain: &Chain,
    transfer: Transfer,
    name: Option<&Name>,
    risk: Option<Warning>,
) -> Result<Quote, PayError> {
    let own = online.home.account()?;
    let to = transfer.to;
    let estimate = online.ethereum().estimate(&chain.endpoint, own, transfer);
    let estimate = match online.call(estimate).await {
        Err(error) if is_tolerated(&error) => NO_ESTIMATE,
        estimate => estimate?,
    };
    let elsewhere = networks::is_contract_elsewhere(online, chain, to).await?;
    let reader = online.home.store().read()?;
    let mut warnings = cache::warnings(&reader, own, to)?;
    // An account that lost a name is still the one that the user means.
    warnings.retain(|one| !matches!(one, Warning::NameMoved { account, .. } if *account != to));
    if let Some(name) = name
        && !cache::is_claimed(&reader, to, name)?
    {
        warnings.push(Warning::UnverifiedName { name: name.clone() });
    }
    warnings.extend(
        elsewhere
            .then_some(Warning::ContractElsewhere)
            .into_iter()
            .chain(risk),
    );
    let unlisted = transfer
        .token
        .filter(|token| chain.token(&token.to_string()).is_none());
    warnings.extend(unlisted.map(|token| Warning::UnlistedToken { token }));
    let replaced = ledger::open(&reader)?.into_iter().any(|old| {
        (old.progress.status, old.chain.id(), old.transfer())
            == (Status::Replaced, chain.id(), transfer)
    });
    warnings.extend(replaced.then_some(Warning::MaybePaid));
    warnings.extend((estimate.fee.max() > HIGH_FEE).then_some(Warning::HighFee));
    Ok(Quote {
        at: online.now,
        estimate,
        warnings,
    })
}
