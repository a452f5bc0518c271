//! Gets and renews a certificate by ACME (RFC 8555). The TLS-ALPN-01 challenge needs no port but 443.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context as _, anyhow, bail, ensure};
use axum::{
    body::{Body, Bytes, to_bytes},
    http::Request,
};
use instant_acme::{
    Account, AuthorizationStatus, BodyWrapper, BytesResponse, CertificateIdentifier, ChallengeType,
    Error, HttpClient, Identifier, LetsEncrypt, NewAccount, NewOrder, Order, OrderStatus,
    RetryPolicy,
};
use ourspace_http::client::Client;
use ourspace_platform::{at_rest, fs::create_private_dir};
use ourspace_protocol::{backoff::Backoff, hash::sha256, seams::BoxFuture, time::Millis};
use rcgen::{CertificateParams, CustomExtension, DistinguishedName, KeyPair};
use tokio::time::{Instant, sleep};
use tokio_rustls::rustls::{
    crypto::ring::sign::any_ecdsa_type, pki_types::PrivateKeyDer, sign::CertifiedKey,
};

use super::certificate::{Certificate, Certificates};
use crate::{clock::now, error::Result, options::HttpsOptions};

const HOUR: Duration = Duration::from_hours(1);
const UNREACHABLE: Backoff = Backoff::new(Duration::from_secs(5), HOUR);
/// The backoff after a refusal. Let's Encrypt allows five failed validations an hour.
const REFUSED: Backoff = Backoff::new(Duration::from_mins(2), HOUR);
const RATE_LIMITED: Backoff = Backoff::new(HOUR, Duration::from_hours(24));
/// How often the authority is asked when to renew, unless it names another interval.
const INQUIRY_INTERVAL: Duration = Duration::from_hours(6);
/// The length limit of an authority's error text. Let's Encrypt's for a paused name has over 400 characters,
/// with a link at its end.
const MAX_DETAIL_CHARS: usize = 2_000;
const POLLING: RetryPolicy = RetryPolicy::new().timeout(Duration::from_secs(90));

struct Http(Client);

impl HttpClient for Http {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, std::result::Result<BytesResponse, Error>> {
        let client = self.0.clone();
        Box::pin(async move {
            let (parts, body) = request.into_parts();
            let body = to_bytes(Body::new(body), usize::MAX)
                .await
                .map_err(|error| Error::Other(error.into()))?;
            let response = client
                .send(Request::from_parts(parts, body), true)
                .await
                .map_err(|error| Error::Other(error.into()))?;
            Ok(response.map(Body::from).into())
        })
    }
}

pub(super) struct Acme<'a> {
    domain: &'a str,
    url: &'a str,
    /// The folder for this authority's files. Each has its own, so a staging certificate is not used with another.
    folder: PathBuf,
    certificates: &'a Certificates,
}

impl<'a> Acme<'a> {
    pub(super) fn new(
        options: &'a HttpsOptions,
        home: &Path,
        certificates: &'a Certificates,
    ) -> Self {
        let url = options
            .acme_url
            .as_deref()
            .unwrap_or(LetsEncrypt::Production.url());
        let [a, b, c, d, ..] = sha256(url.as_bytes());
        Self {
            domain: &certificates.domain,
            url,
            folder: home.join(format!("acme-{:08x}", u32::from_be_bytes([a, b, c, d]))),
            certificates,
        }
    }

    fn certificate_path(&self) -> PathBuf {
        self.folder.join(format!("{}.pem", self.domain))
    }

    fn account_path(&self) -> PathBuf {
        self.folder.join("account.json")
    }

    pub(super) fn stored(&self) -> Option<Certificate> {
        let pem = at_rest::read(&self.certificate_path()).ok()?;
        Certificate::from_pem(&pem, &pem, self.domain).ok()
    }

    pub(super) async fn run(&self, client: &Client) {
        let mut failures = 0;
        let mut next_inquiry = Instant::now();
        loop {
            if next_inquiry <= Instant::now() {
                let interval = self.ask_when_to_renew(client).await;
                let interval = interval
                    .inspect_err(|error| tracing::debug!(%error, "no renewal information"))
                    .unwrap_or(INQUIRY_INTERVAL);
                next_inquiry = Instant::now() + interval.clamp(HOUR, 24 * HOUR);
            }
            let due = self
                .certificates
                .lock()
                .certificate
                .as_ref()
                .map_or(0, Certificate::renewal_time);
            if let Some(wait) = due.checked_sub(now()) {
                failures = 0;
                // Sleeps an hour at most, because the clock may be set meanwhile.
                sleep(Duration::from_millis(wait).min(HOUR)).await;
                continue;
            }
            // Naming the old certificate exempts a renewal from rate limits, but may be refused.
            let replaces = self.suggested_for_renewal().filter(|_| failures == 0);
            let (backoff, error) = match self.order(client, replaces).await {
                Ok(certificate) => {
                    let is_due = certificate.renewal_time() < now();
                    self.certificates.update(Ok(certificate));
                    if !is_due {
                        continue;
                    }
                    (
                        RATE_LIMITED,
                        anyhow!(
                            "the new certificate is due for renewal already: check this computer's clock"
                        ),
                    )
                }
                Err(error) => self.explain(error),
            };
            self.certificates.update(Err(error));
            sleep(backoff.delay(failures)).await;
            failures += 1;
        }
    }

    fn suggested_for_renewal(&self) -> Option<CertificateIdentifier<'static>> {
        let current = self.certificates.lock();
        let certificate = current.certificate.as_ref()?;
        certificate.suggested_renewal.and(certificate.identifier())
    }

    /// Fetches the renewal window (RFC 9773), which the authority moves forward when it revokes a certificate.
    /// Returns when to ask again.
    async fn ask_when_to_renew(&self, client: &Client) -> Result<Duration> {
        let id = (self.certificates.lock().certificate.as_ref()).and_then(Certificate::identifier);
        let id = id.context("there is no certificate")?;
        let (info, interval) = self.account(client).await?.renewal_info(&id).await?;
        let [start, end] = [info.suggested_window.start, info.suggested_window.end]
            .map(|time| Millis::try_from(time.unix_timestamp()).unwrap_or(0) * 1000);
        // Servers spread their renewals over the window.
        let [a, b, c, d, ..] = sha256(id.serial.as_bytes());
        let offset =
            Millis::from(u32::from_be_bytes([a, b, c, d])) % end.saturating_sub(start).max(1);
        if let Some(certificate) = &mut self.certificates.lock().certificate {
            certificate.suggested_renewal = Some(start + offset);
        }
        Ok(interval)
    }

    fn explain(&self, error: anyhow::Error) -> (Backoff, anyhow::Error) {
        let Self { domain, url, .. } = self;
        let problem = match error.downcast_ref() {
            Some(Error::Api(problem)) => problem,
            Some(Error::Other(cause)) => {
                return (
                    UNREACHABLE,
                    anyhow!("could not reach the certificate authority at {url}: {cause}"),
                );
            }
            _ => {
                return (
                    REFUSED,
                    error.context(format!("could not get a certificate from {url}")),
                );
            }
        };
        let detail: String = problem
            .detail
            .iter()
            .flat_map(|text| text.chars())
            .filter(|c| !c.is_control())
            .take(MAX_DETAIL_CHARS)
            .collect();
        match problem
            .r#type
            .as_deref()
            .and_then(|kind| kind.rsplit(':').next())
        {
            Some("rateLimited") => (
                RATE_LIMITED,
                anyhow!(
                    "the certificate authority's rate limit was reached, so the next attempt is in an hour or more: {detail}"
                ),
            ),
            Some("accountDoesNotExist") => {
                drop(std::fs::remove_file(self.account_path()));
                (UNREACHABLE, error)
            }
            _ => (
                REFUSED,
                anyhow!(
                    "the certificate authority refused {domain}. Check that the name points to this computer (at Cloudflare, with \"DNS only\"), and that port 443 reaches it: {detail}"
                ),
            ),
        }
    }

    async fn account(&self, client: &Client) -> Result<Account> {
        let builder = Account::builder_with_http(Box::new(Http(client.clone())));
        if let Ok(stored) = at_rest::read(&self.account_path())
            && let Ok(credentials) = serde_json::from_slice(&stored)
        {
            return Ok(builder.from_credentials(credentials).await?);
        }
        let new = NewAccount {
            contact: &[],
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let (account, credentials) = builder.create(&new, self.url.to_owned(), None).await?;
        save(&self.account_path(), &serde_json::to_vec(&credentials)?);
        Ok(account)
    }

    async fn order(
        &self,
        client: &Client,
        replaces: Option<CertificateIdentifier<'_>>,
    ) -> Result<Certificate> {
        let names = [Identifier::Dns(self.domain.to_owned())];
        let mut request = NewOrder::new(&names);
        if let Some(old) = replaces {
            request = request.replaces(old);
        }
        let mut order = self.account(client).await?.new_order(&request).await?;
        self.authorize(&mut order).await?;
        let key = KeyPair::generate()?;
        order
            .finalize_csr(self.params()?.serialize_request(&key)?.der())
            .await?;
        let pem = format!(
            "{}\n{}",
            order.poll_certificate(&POLLING).await?,
            key.serialize_pem()
        );
        let certificate = Certificate::from_pem(pem.as_bytes(), pem.as_bytes(), self.domain)?;
        save(&self.certificate_path(), pem.as_bytes());
        Ok(certificate)
    }

    fn params(&self) -> Result<CertificateParams> {
        let mut params = CertificateParams::new([self.domain.to_owned()])?;
        params.distinguished_name = DistinguishedName::new();
        Ok(params)
    }

    async fn authorize(&self, order: &mut Order) -> Result<()> {
        if let Some(mut pending) = order.authorizations().next().await.transpose()?
            && pending.status == AuthorizationStatus::Pending
        {
            let mut challenge = pending
                .challenge(ChallengeType::TlsAlpn01)
                .context("it does not offer the TLS-ALPN-01 challenge")?;
            let key = KeyPair::generate()?;
            let mut params = CertificateParams::new([self.domain.to_owned()])?;
            params
                .custom_extensions
                .push(CustomExtension::new_acme_identifier(
                    challenge.key_authorization().digest().as_ref(),
                ));
            let response = CertifiedKey::new(
                vec![params.self_signed(&key)?.into()],
                any_ecdsa_type(&PrivateKeyDer::Pkcs8(key.serialize_der().into()))?,
            );
            self.certificates.lock().challenge = Some(Arc::new(response));
            challenge.set_ready().await?;
        }
        let status = order.poll_ready(&POLLING).await?;
        if status != OrderStatus::Ready
            && let Some(mut failed) = order.authorizations().next().await.transpose()?
            && let Some(problem) = failed
                .refresh()
                .await?
                .challenges
                .iter()
                .find_map(|one| one.error.clone())
        {
            bail!(Error::Api(problem));
        }
        ensure!(status == OrderStatus::Ready, "it did not accept the order");
        Ok(())
    }
}

/// Saves a file, and only logs a failure: a full disk must not let the certificate expire.
fn save(path: &Path, bytes: &[u8]) {
    let folder = path
        .parent()
        .filter(|folder| !folder.exists())
        .map_or(Ok(()), create_private_dir);
    if let Err(error) = folder.and_then(|()| at_rest::save(path, bytes)) {
        tracing::warn!(%error, "could not save {}", path.display());
    }
}
