//! JSON-RPC 2.0 calls, in batches that also check the endpoint's chain.

use std::time::Duration;

use alloy_primitives::{Address, Bytes, U64, U256};
use alloy_sol_types::SolCall;
use ourspace_protocol::{
    account::Account,
    payment::Units,
    seams::{ChainError, Endpoint, JsonHttp, JsonRequest},
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// The largest batch that the default endpoints accept.
const MAX_BATCH: usize = 10;
/// Characters of an endpoint's error message that are shown.
const MAX_MESSAGE: usize = 200;

/// The pauses before a rate-limited request is repeated.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_millis(500), Duration::from_millis(1_500)];
/// The longest `Retry-After` that is waited for.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(5);
const RATE_LIMITED: [&str; 4] = [
    "rate limit",
    "rate-limit",
    "too many requests",
    "limit exceeded",
];

/// A method and its parameters.
pub(crate) type Request = (&'static str, Value);
/// The outcome of one call.
pub(crate) type Reply = Result<Value, Fault>;

/// A JSON-RPC error object.
#[derive(Debug, Deserialize)]
pub(crate) struct Fault {
    #[serde(default)]
    message: String,
    #[serde(default)]
    data: Value,
}

impl Fault {
    /// The message, safe to print.
    pub(crate) fn text(&self) -> String {
        let printable = self.message.chars().filter(|c| matches!(c, ' '..='~'));
        printable.take(MAX_MESSAGE).collect()
    }

    /// Whether the message contains one of these lowercase phrases. Clients agree on no codes.
    pub(crate) fn mentions(&self, phrases: &[&str]) -> bool {
        let message = self.message.to_lowercase();
        phrases.iter().any(|phrase| message.contains(phrase))
    }

    /// The revert data, if a contract reverted.
    pub(crate) fn revert(&self) -> Option<Bytes> {
        let data = self.data.as_str().and_then(|hex| hex.parse().ok());
        data.or_else(|| self.mentions(&["revert"]).then(Bytes::new))
    }
}

#[derive(Deserialize)]
struct Response {
    id: Option<usize>,
    #[serde(default)]
    result: Value,
    error: Option<Fault>,
}

impl Response {
    fn reply(self) -> Reply {
        self.error.map_or(Ok(self.result), Err)
    }
}

/// One endpoint.
pub(crate) struct Rpc<'a> {
    pub(crate) http: &'a dyn JsonHttp,
    url: &'a str,
    expected_chain: Option<u64>,
}

impl<'a> Rpc<'a> {
    pub(crate) fn new(http: &'a dyn JsonHttp, url: &'a str, expected_chain: Option<u64>) -> Self {
        Self {
            http,
            url,
            expected_chain,
        }
    }

    pub(crate) async fn chain_id(&self) -> Result<u64, ChainError> {
        let id = self.single(&("eth_chainId", json!([]))).await?;
        Ok(self.value::<U64>(id)?.to())
    }

    /// Makes several calls in one round trip.
    pub(crate) async fn batch<const N: usize>(
        &self,
        requests: [Request; N],
    ) -> Result<[Reply; N], ChainError> {
        let replies = self.batch_of(requests.into()).await?;
        replies.try_into().map_err(|_| self.malformed())
    }

    /// Like [`batch`](Self::batch), for any number of calls.
    pub(crate) async fn batch_of(&self, mut all: Vec<Request>) -> Result<Vec<Reply>, ChainError> {
        all.push(("eth_chainId", json!([])));
        let mut replies = Vec::new();
        for requests in all.chunks(MAX_BATCH) {
            if let Some(batch) = self.try_batch(requests).await? {
                replies.extend(batch);
                continue;
            }
            for request in requests {
                replies.push(self.single(request).await?);
            }
        }
        let id = replies.pop().ok_or_else(|| self.malformed())?;
        let found = self.value::<U64>(id)?.to();
        match self.expected_chain.filter(|expected| *expected != found) {
            Some(expected) => Err(ChainError::WrongChain {
                host: Endpoint::host(self.url).to_owned(),
                found,
                expected,
            }),
            None => Ok(replies),
        }
    }

    /// `None` if the endpoint does not support batches.
    async fn try_batch(&self, requests: &[Request]) -> Result<Option<Vec<Reply>>, ChainError> {
        let body = requests
            .iter()
            .enumerate()
            .map(|(id, one)| envelope(id, one));
        let (_, bytes) = self.post(&body.collect()).await?;
        let Ok(mut responses) = serde_json::from_slice::<Vec<Response>>(&bytes) else {
            return Ok(None);
        };
        responses.sort_by_key(|response| response.id);
        let ids = responses.iter().map(|response| response.id);
        let complete = ids.eq((0..requests.len()).map(Some));
        Ok(complete.then(|| responses.into_iter().map(Response::reply).collect()))
    }

    /// Makes one call, without checking the chain.
    pub(crate) async fn single(&self, request: &Request) -> Result<Reply, ChainError> {
        let (status, bytes) = self.post(&envelope(0, request)).await?;
        match serde_json::from_slice::<Response>(&bytes) {
            Ok(response) if status == 200 || response.error.is_some() => Ok(response.reply()),
            _ if status == 200 => Err(self.malformed()),
            _ => Err(self.unavailable(format!("HTTP status {status}"))),
        }
    }

    /// The code at an address.
    pub(crate) async fn code(&self, at: Address) -> Result<Bytes, ChainError> {
        let [code] = self.batch([("eth_getCode", json!([at, "latest"]))]).await?;
        self.value(code)
    }

    /// Sends a request, and repeats it after a pause while the endpoint reports a rate limit.
    async fn post(&self, body: &Value) -> Result<(u16, Vec<u8>), ChainError> {
        let body = body.to_string();
        let mut pauses = RETRY_PAUSES.into_iter();
        loop {
            let sent = self.http.send(JsonRequest {
                url: self.url,
                body: Some(body.as_bytes()),
                private: true,
            });
            let sent = sent.await;
            let retry_after = sent.as_ref().err().and_then(|error| error.wait);
            if let Some(wait) = retry_after.filter(|wait| *wait <= MAX_RETRY_AFTER)
                && let Some(pause) = pauses.next()
            {
                futures_timer::Delay::new(wait.max(pause)).await;
                continue;
            }
            let (status, bytes) = sent.map_err(|error| self.unavailable(error.text))?;
            match (is_rate_limited(status, &bytes), pauses.next()) {
                (true, Some(pause)) => futures_timer::Delay::new(pause).await,
                (true, None) if status == 429 => {
                    return Err(self.unavailable("HTTP status 429 (rate limit)".to_owned()));
                }
                _ => return Ok((status, bytes)),
            }
        }
    }

    /// The result of a call that is expected to succeed.
    pub(crate) fn value<T: DeserializeOwned>(&self, reply: Reply) -> Result<T, ChainError> {
        let value = reply.map_err(|fault| self.unavailable(fault.text()))?;
        serde_json::from_value(value).map_err(|_| self.malformed())
    }

    /// The return value of a [`view`] call; `None` if it reverted, or there is no such contract.
    pub(crate) fn returned<C: SolCall>(
        &self,
        reply: Reply,
    ) -> Result<Option<C::Return>, ChainError> {
        if reply.as_ref().is_err_and(|fault| fault.revert().is_some()) {
            return Ok(None);
        }
        Ok(C::abi_decode_returns_validate(&self.value::<Bytes>(reply)?).ok())
    }

    pub(crate) fn malformed(&self) -> ChainError {
        self.unavailable("its answer is not valid Ethereum JSON-RPC".to_owned())
    }

    pub(crate) fn unavailable(&self, reason: String) -> ChainError {
        let host = Endpoint::host(self.url).to_owned();
        ChainError::Unavailable { host, reason }
    }
}

/// Endpoints report a rate limit in the HTTP status, or as the error of one or all calls.
fn is_rate_limited(status: u16, body: &[u8]) -> bool {
    let all = serde_json::from_slice::<Vec<Response>>(body)
        .or_else(|_| serde_json::from_slice(body).map(|one| vec![one]));
    let mut faults = all.into_iter().flatten().filter_map(|one| one.error);
    status == 429 || faults.any(|fault| fault.mentions(&RATE_LIMITED))
}

fn envelope(id: usize, (method, params): &Request) -> Value {
    json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params })
}

/// A read-only call of a contract.
pub(crate) fn view(contract: Address, data: Vec<u8>) -> Request {
    let call = json!({ "to": contract, "data": Bytes::from(data) });
    ("eth_call", json!([call, "latest"]))
}

pub(crate) fn address(account: Account) -> Address {
    Address::from(account.0)
}

pub(crate) fn account(address: Address) -> Account {
    Account(address.into_array())
}

/// Amounts beyond 128 bits are capped.
pub(crate) fn units(amount: U256) -> Units {
    Units(amount.saturating_to())
}
