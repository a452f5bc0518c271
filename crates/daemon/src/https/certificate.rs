//! The server's current certificate, which is replaced without a restart.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Context as _, anyhow};
use instant_acme::CertificateIdentifier;
use ourspace_protocol::time::Millis;
use tokio_rustls::rustls::{
    client::verify_server_name,
    crypto::ring,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
    server::{ClientHello, ParsedCertificate, ResolvesServerCert},
    sign::CertifiedKey,
};

use crate::error::Result;

/// The ALPN protocol of a certificate authority's validation (RFC 8737).
pub(super) const ACME_ALPN: &[u8] = b"acme-tls/1";

#[derive(Debug)]
pub(super) struct Certificate {
    key: Arc<CertifiedKey>,
    starts: Millis,
    pub(super) expires: Millis,
    /// When the authority wants the certificate renewed (RFC 9773).
    pub(super) suggested_renewal: Option<Millis>,
}

impl Certificate {
    /// Reads a chain and its key, and checks that they are for `domain`.
    pub(super) fn from_pem(chain: &[u8], key: &[u8], domain: &str) -> Result<Self> {
        let [chain, key] =
            [chain, key].map(|pem| pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem));
        let chain: Vec<_> = CertificateDer::pem_slice_iter(chain)
            .map_while(std::result::Result::ok)
            .collect();
        let leaf = chain
            .first()
            .context("no certificate in PEM format was found")?;
        verify_server_name(&ParsedCertificate::try_from(leaf)?, &domain.try_into()?)
            .map_err(|_| anyhow!("the certificate is not for {domain}"))?;
        let validity = x509_parser::parse_x509_certificate(leaf)?
            .1
            .validity()
            .clone();
        let [starts, expires] = [validity.not_before, validity.not_after]
            .map(|time| Millis::try_from(time.timestamp()).unwrap_or(0) * 1000);
        // The parser's error may quote the file.
        let key = PrivateKeyDer::from_pem_slice(key)
            .ok()
            .context("no unencrypted private key in PEM format was found")?;
        let key = CertifiedKey::from_der(chain, key, &ring::default_provider())
            .context("the key does not belong to the certificate, or its type is not supported")?;
        Ok(Self {
            key: Arc::new(key),
            starts,
            expires,
            suggested_renewal: None,
        })
    }

    /// When to renew: once a third of the lifetime is left, unless the authority suggests an earlier time.
    pub(super) fn renewal_time(&self) -> Millis {
        let by_date = self.expires - self.expires.saturating_sub(self.starts) / 3;
        by_date.min(self.suggested_renewal.unwrap_or(by_date))
    }

    /// The identifier by which the authority knows the certificate.
    pub(super) fn identifier(&self) -> Option<CertificateIdentifier<'static>> {
        let leaf = self.key.end_entity_cert().ok()?;
        Some(CertificateIdentifier::try_from(leaf).ok()?.into_owned())
    }
}

#[derive(Debug, Default)]
pub(super) struct Current {
    pub(super) certificate: Option<Certificate>,
    pub(super) challenge: Option<Arc<CertifiedKey>>,
    /// Why the last attempt to get a certificate failed.
    pub(super) problem: Option<String>,
}

/// The certificate of one name.
#[derive(Debug)]
pub(super) struct Certificates {
    pub(super) domain: String,
    current: Mutex<Current>,
}

impl Certificates {
    pub(super) fn new(domain: &str) -> Self {
        Self {
            domain: domain.to_owned(),
            current: Mutex::default(),
        }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Current> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the result of getting a certificate. After a failure, the previous one stays in use.
    pub(super) fn update(&self, result: Result<Certificate>) {
        let mut current = self.lock();
        current.challenge = None;
        let before = current.problem.take();
        match result {
            Ok(certificate) => current.certificate = Some(certificate),
            Err(error) => current.problem = Some(format!("{error:#}")),
        }
        if let Some(problem) = current
            .problem
            .as_ref()
            .filter(|_| current.problem != before)
        {
            tracing::warn!("{problem}");
        }
    }
}

/// The certificates of the server's names. Each has its own, so that a failure for one leaves the other working.
#[derive(Debug)]
pub(super) struct Names {
    pub(super) site: Certificates,
    pub(super) app: Option<Certificates>,
}

impl Names {
    pub(super) fn all(&self) -> impl Iterator<Item = &Certificates> {
        [&self.site].into_iter().chain(&self.app)
    }
}

impl ResolvesServerCert for Names {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let app = self
            .app
            .as_ref()
            .filter(|app| hello.server_name() == Some(&app.domain));
        let current = app.unwrap_or(&self.site).lock();
        match hello.alpn().is_some_and(|all| all.eq([ACME_ALPN])) {
            true => current.challenge.clone(),
            false => Some(Arc::clone(&current.certificate.as_ref()?.key)),
        }
    }
}
