//! Checks across networks. An address may be controlled on one network and not on another, and a
//! wallet may pay on another network than the one that it was asked for.

use ourspace_protocol::{
    account::Account,
    name::Name,
    payment::{Transfer, TxHash},
    seams::TxState,
};

use super::{
    error::PayError,
    model::{Asset, Payment},
};
use crate::{
    payments::{
        chains::{self, Chain, ETHEREUM},
        names::{
            LookupError, Source, cache, check,
            sources::{self, Lookup},
        },
        warning::Warning,
    },
    sync::services::Online,
};

/// The address that a name has on a network, with a warning if ENS has none for that network.
pub(super) async fn resolve(
    online: Online<'_>,
    name: &Name,
    chain: &Chain,
    own_endpoint: bool,
) -> Result<(Account, Option<Warning>), PayError> {
    let via = own_endpoint.then_some(chain);
    let found = match check::resolve(online, name, Lookup { quick: false, via }).await {
        Ok((account, sources)) if !sources.contains(&Source::Ens) => return Ok((account, None)),
        Ok((account, _)) => Ok(account),
        // ENS also holds DNS names.
        Err(error @ LookupError::NotFound(_)) if !name.is_ens() => {
            sources::ens(online, name, via).await?.account.ok_or(error)
        }
        Err(error @ LookupError::NotFound(_)) => Err(error),
        Err(error) => return Err(error.into()),
    };
    let reader = online.home.store().read()?;
    let all = chains::all(&reader)?;
    let is_listed = all.iter().any(|one| one.id() == chain.id());
    // A signed profile proves that the address has a key, which works on every network.
    let has_key = match &found {
        Ok(account) => cache::is_claimed(&reader, *account, name)?,
        Err(_) => false,
    };
    drop(reader);
    let other = chains::with_ens(&all).filter(|_| is_listed && !chain.has_ens() && !has_key);
    let Some(ens) = other else {
        return Ok((found?, None));
    };
    let call =
        online
            .ethereum()
            .resolve_ens_for(&ens.endpoint, ens.ens_registry, (name, chain.id()));
    match (online.call(call).await, found) {
        (Ok(Some(account)), _) => Ok((account, None)),
        (_, Err(error)) => Err(error.into()),
        (Err(error), _) => Err(error.into()),
        (Ok(None), Ok(account)) => Ok((
            account,
            Some(Warning::NoAddressOnChain { name: name.clone() }),
        )),
    }
}

/// Whether an address is a contract on Ethereum but not on this network. False if Ethereum's
/// endpoint does not answer. It is not asked about an account with a stored feed, which has a key.
pub(super) async fn is_contract_elsewhere(
    online: Online<'_>,
    chain: &Chain,
    address: Account,
) -> Result<bool, PayError> {
    let reader = online.home.store().read()?;
    let has_key = !reader.heads(address)?.is_empty();
    let ethereum = chains::all(&reader)?
        .into_iter()
        .find(|one| one.id() == ETHEREUM);
    drop(reader);
    let Some(ethereum) = ethereum.filter(|_| chain.id() != ETHEREUM && !has_key) else {
        return Ok(false);
    };
    let there = online.ethereum().is_contract(&ethereum.endpoint, address);
    let here = online.ethereum().is_contract(&chain.endpoint, address);
    Ok(online.call(there).await.unwrap_or(false) && !online.call(here).await?)
}

/// The other network on which a transaction has paid the recipient the same amount, and the asset
/// there. Endpoints that do not answer are skipped.
pub(super) async fn paid_elsewhere(
    online: Online<'_>,
    payment: &Payment,
    hash: TxHash,
) -> Result<Option<(Chain, Asset)>, PayError> {
    let all = chains::all(&online.home.store().read()?)?;
    for chain in all.into_iter().filter(|one| one.id() != payment.chain.id()) {
        let state = online
            .call(online.ethereum().transaction(&chain.endpoint, hash))
            .await;
        let Ok(TxState::Mined(mined)) = state else {
            continue;
        };
        let asset = Asset::listed(&chain, &payment.asset.symbol).filter(|asset| {
            let wanted = Transfer {
                token: asset.token,
                ..payment.transfer()
            };
            asset.decimals == payment.asset.decimals
                && mined.transfers.iter().any(|(_, found)| *found == wanted)
        });
        return match asset {
            Some(asset) => Ok(Some((chain, asset))),
            None => Err(PayError::Recipient(format!(
                "that transaction is on {}, not on {}, and does not pay this amount to the recipient",
                chain.name, payment.chain.name
            ))),
        };
    }
    Ok(None)
}
