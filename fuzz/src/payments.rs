//! The parsers of payments and names.

use std::sync::Arc;

use futures::FutureExt as _;
use ourspace_protocol::{
    account::Account,
    feed::{
        check::forms,
        model::{Item, ItemId, Kind},
    },
    name::{self, Name},
    payment::{MAX_DECIMALS, PaymentRequest, Tip, Transfer, TxHash, Units, handle::SERVICES},
    seams::{BoxFuture, Endpoint, Ethereum as _, JsonHttp, JsonRequest, WebError},
};

const ACCOUNT: Account = Account([1; 20]);

/// Amounts: an accepted one is positive, and is formatted exactly.
pub fn amount(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    for decimals in [0, 6, MAX_DECIMALS] {
        if let Ok(units) = Units::parse(&text, decimals) {
            assert!(units > Units(0));
            assert_eq!(Units::parse(&units.format(decimals), decimals), Ok(units));
        }
    }
}

/// EIP-681 requests, and the handles of other services.
pub fn request(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    if let Ok(request) = text.parse::<PaymentRequest>() {
        assert_eq!(request.to_string().parse(), Ok(request));
    }
    for handle in SERVICES.iter().filter_map(|service| service.handle(&text)) {
        assert!(forms::payment_address(handle).is_ok() && !handle.contains(['/', '.', ':']));
    }
}

/// A like's claim and, after a line feed, its proof.
pub fn tip(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let mut like = Item::new(ItemId([0; 10]), 0, "");
    like.kind = Kind::Like;
    like.more = ["tip", "tip_proof"]
        .into_iter()
        .zip(text.lines())
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .collect();
    if let Some(tip) = Tip::of(&like) {
        assert!(!tip.is_paid_by(ACCOUNT, Account([2; 20])));
        like.more = tip.to_more();
        assert_eq!(Tip::of(&like), Some(tip));
    }
}

/// Names and their TXT records: an accepted name is canonical, and safe in a page or a URL.
pub fn name(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    if let Some(Ok(account)) = name::parse_record(&text) {
        assert_eq!(
            name::parse_record(&name::record(account)),
            Some(Ok(account))
        );
    }
    if let Ok(name) = text.parse::<Name>() {
        assert_eq!(name.as_str().parse().as_ref(), Ok(&name));
        assert!(forms::name(&name.display()).is_ok() || name.display().len() > 253);
        assert!(!name.looks_like(&name));
    }
}

/// A domain's home page.
pub fn homepage(bytes: &[u8]) {
    assert!(ourspace_node::payments::names::linked_accounts(bytes).len() <= 8);
}

/// Answers every request with the same bytes.
struct Canned(Vec<u8>);

impl JsonHttp for Canned {
    fn send<'a>(&'a self, _: JsonRequest<'a>) -> BoxFuture<'a, Result<(u16, Vec<u8>), WebError>> {
        Box::pin(async { Ok((200, self.0.clone())) })
    }
}

/// An RPC endpoint's response, to every kind of call. Each call ends.
pub fn rpc(bytes: &[u8]) {
    let client = ourspace_chain::Client::new(Arc::new(Canned(bytes.to_vec())));
    let at = Endpoint {
        url: String::new(),
        chain_id: 1,
    };
    let transfer = Transfer {
        to: ACCOUNT,
        token: None,
        amount: Units(1),
    };
    assert!(
        client
            .transaction(&at, TxHash([0; 32]))
            .now_or_never()
            .is_some()
    );
    assert!(client.token(&at, ACCOUNT).now_or_never().is_some());
    assert!(
        client
            .balances(&at, ACCOUNT, &[ACCOUNT])
            .now_or_never()
            .is_some()
    );
    assert!(
        client
            .estimate(&at, ACCOUNT, transfer)
            .now_or_never()
            .is_some()
    );
    if let Ok(name) = "ada.eth".parse() {
        assert!(
            client
                .resolve_ens(&at, None, &name)
                .now_or_never()
                .is_some()
        );
    }
}
