//! The ports and the certificate of the HTTPS server, and the checks that `doctor` makes of them.

use std::{
    fs,
    io::ErrorKind,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use axum::http::Request;
use futures::future::try_join_all;
use ourspace_node::{
    Home,
    hosting::{HttpsCheck, HttpsStatus, bundle::Bundle},
};
use ourspace_protocol::{seams::Dial, time::rfc3339};

use super::{
    acme::Acme,
    certificate::{Certificate, Certificates, Names},
};
use crate::{
    adapters::http_client,
    clock::now,
    egress::{Egress, Purpose},
    error::Result,
    net::{Listener, Net},
    options::{HttpsOptions, Options},
};

/// The path at which the server names its [`Https::instance`].
pub(super) const INSTANCE_PATH: &str = "/.well-known/ourspace/instance";
/// How often the operator's own certificate is read again.
const RELOAD_INTERVAL: Duration = Duration::from_mins(1);

pub(crate) struct Https {
    pub(super) options: HttpsOptions,
    pub(super) proxies: Vec<ipnet::IpNet>,
    pub(super) listeners: Vec<Listener>,
    pub(super) certificates: Arc<Names>,
    /// The browser app, if it has a name here.
    pub(super) bundle: Option<Bundle>,
    /// A random number that tells this server from any other.
    pub(super) instance: String,
    home: PathBuf,
}

/// Why one of the server's names does not lead to it.
enum Unreachable {
    Name(String),
    Port(String),
}

fn read_files(chain: &Path, key: &Path, domain: &str) -> Result<Certificate> {
    let read =
        |path: &Path| fs::read(path).with_context(|| format!("could not read {}", path.display()));
    Certificate::from_pem(&read(chain)?, &read(key)?, domain)
        .context("--tls-cert and --tls-key cannot be used")
}

/// Listens on at least one of the addresses. Binding IPv4 fails where the IPv6 socket covers it too.
async fn listen(hosts: &[IpAddr], port: &mut u16) -> Result<Vec<Listener>> {
    let mut listeners = Vec::new();
    for host in hosts {
        match Net.listen((*host, *port).into()).await {
            Ok(listener) => {
                *port = listener.local_addr()?.port();
                listeners.push(listener);
            }
            Err(error) if error.kind() == ErrorKind::PermissionDenied => bail!(
                "this user may not listen on port {port}: use the systemd unit, or choose another port with --https-port"
            ),
            Err(error) if listeners.is_empty() && host.is_ipv4() => bail!(
                "could not listen on port {port}: {error}. If a web server has port 443, put the mirror behind it with --proxy-port"
            ),
            Err(_) => {}
        }
    }
    Ok(listeners)
}

impl Https {
    /// Opens the port that the options ask for, so that a taken one or a bad certificate fails the start.
    pub(crate) async fn bind(home: &Home, all: &Options) -> Result<Option<Arc<Self>>> {
        let Some(mut options) = all.https.clone() else {
            return Ok(None);
        };
        ensure!(
            !home.is_tor_only()?,
            "--domain cannot be used, because this data directory is Tor-only"
        );
        let own = format!("{}/", options.origin());
        ensure!(
            options.app_domain.as_ref() != Some(&options.domain)
                && !options
                    .app_url
                    .as_ref()
                    .is_some_and(|url| url.starts_with(&own)),
            "the browser app needs a name other than --domain, because users' pages there could reach its keys"
        );
        let bundle = options
            .app_domain
            .as_ref()
            .map(|_| Bundle::load(options.app_dir.as_deref()))
            .transpose()?;
        let certificates = Arc::new(Names {
            site: Certificates::new(&options.domain),
            app: options.app_domain.as_deref().map(Certificates::new),
        });
        for name in certificates.all() {
            name.lock().certificate = match &options.files {
                _ if options.proxy_port.is_some() => None,
                Some((chain, key)) => Some(read_files(chain, key, &name.domain)?),
                None => Acme::new(&options, home.path(), name).stored(),
            };
        }
        let hosts = match all.local || options.proxy_port.is_some() && all.proxies.is_empty() {
            true => vec![Ipv4Addr::LOCALHOST.into()],
            false => vec![Ipv6Addr::UNSPECIFIED.into(), Ipv4Addr::UNSPECIFIED.into()],
        };
        Ok(Some(Arc::new(Self {
            listeners: listen(
                &hosts,
                options.proxy_port.as_mut().unwrap_or(&mut options.port),
            )
            .await?,
            options,
            proxies: all.proxies.clone(),
            certificates,
            bundle,
            instance: getrandom::u64().map_err(anyhow::Error::msg)?.to_string(),
            home: home.path().to_owned(),
        })))
    }

    pub(crate) async fn keep_certificate(&self, egress: &Egress) -> Result<()> {
        try_join_all(self.certificates.all().map(|name| self.renew(name, egress)))
            .await
            .map(drop)
    }

    async fn renew(&self, name: &Certificates, egress: &Egress) -> Result<()> {
        match &self.options.files {
            _ if self.options.proxy_port.is_some() => std::future::pending().await,
            Some((chain, key)) => loop {
                tokio::time::sleep(RELOAD_INTERVAL).await;
                name.update(read_files(chain, key, &name.domain));
            },
            None => {
                let client = http_client(egress, Purpose::Services)?.without_backoff();
                Box::pin(Acme::new(&self.options, &self.home, name).run(&client)).await;
            }
        }
        Ok(())
    }

    pub(crate) fn multiaddr(&self, peer: &str) -> String {
        let HttpsOptions { domain, port, .. } = &self.options;
        format!("/dns/{domain}/tcp/{port}/tls/ws/p2p/{peer}")
    }

    pub(crate) fn status(&self) -> HttpsStatus {
        let current = self.certificates.site.lock();
        let expires = current.certificate.as_ref().map(|one| one.expires);
        let problem = current.problem.clone().or_else(|| match expires {
            None if self.options.proxy_port.is_none() => Some(HttpsStatus::ISSUING.to_owned()),
            Some(time) if time < now() => {
                Some(format!("the certificate expired on {}", rfc3339(time)))
            }
            _ => None,
        });
        let app = self.certificates.app.as_ref();
        let ready =
            app.filter(|app| self.options.proxy_port.is_some() || app.lock().certificate.is_some());
        let app_problem = || {
            let problem = app?.lock().problem.clone();
            problem.or_else(|| ready.is_none().then(|| HttpsStatus::ISSUING.to_owned()))
        };
        HttpsStatus {
            origin: self.options.origin(),
            app: ready
                .map(|app| format!("{}/", self.options.origin_of(&app.domain)))
                .or_else(|| self.options.app_url.clone()),
            expires: expires.map(rfc3339),
            problem: problem.or_else(app_problem),
        }
    }

    async fn dial(&self, egress: &Egress, domain: &str) -> std::result::Result<(), Unreachable> {
        let port = self.options.port;
        let target = Dial {
            host: domain,
            port,
            private: true,
        };
        let Err(error) = egress.net(Purpose::Services).dial(target).await else {
            return Ok(());
        };
        Err(match error.kind() {
            ErrorKind::ConnectionRefused | ErrorKind::TimedOut | ErrorKind::HostUnreachable => {
                Unreachable::Port(format!(
                    "Port {port} of {domain} does not answer: {error}. Check that the name points here, and open or forward the port. Some routers forward it only for visitors from outside."
                ))
            }
            _ => Unreachable::Name(format!(
                "{domain} was not found: {error}. Point its DNS record to this computer."
            )),
        })
    }

    /// Whether phones can open the browser app, in words.
    async fn check_app(&self, egress: &Egress) -> Result<std::result::Result<String, String>> {
        let (Some(domain), Some(bundle)) = (&self.options.app_domain, &self.bundle) else {
            return Ok(match &self.options.app_url {
                Some(url) => Ok(format!("Phones are sent to the browser app at {url}.")),
                None if Bundle::is_installed() => Ok("The browser app is off, so phones cannot join. --app-domain turns it on.".to_owned()),
                None => Ok("This installation lacks the browser app, so phones cannot join. Install a package, or name its folder with --app-dir.".to_owned()),
            });
        };
        if let Err(Unreachable::Name(problem) | Unreachable::Port(problem)) =
            self.dial(egress, domain).await
        {
            return Ok(Err(format!("The browser app's name: {problem}")));
        }
        let origin = self.options.origin_of(domain);
        let request = Request::get(format!("{origin}/manifest.json")).body(Default::default())?;
        let own = bundle
            .file("manifest.json")
            .map(|(_, bytes)| bytes)
            .unwrap_or_default();
        Ok(
            match http_client(egress, Purpose::Services)?
                .send(request, true)
                .await
            {
                Ok(response) if *response.body() == own => {
                    Ok(format!("{origin} serves the browser app."))
                }
                Ok(_) => Err(format!(
                    "{origin} leads to another server. Point the name, or your proxy, to this mirror."
                )),
                Err(error) => Err(format!(
                    "No secure connection to {origin}: {error}. Check the certificate, and that the name points here."
                )),
            },
        )
    }

    /// Connects to the server's own name, as a visitor would.
    pub(crate) async fn check(&self, egress: &Egress) -> Result<HttpsCheck> {
        let HttpsOptions { domain, port, .. } = &self.options;
        let HttpsStatus {
            origin,
            expires,
            problem,
            ..
        } = self.status();
        let mut check = HttpsCheck {
            certificate: problem.map(Err),
            app: Some(self.check_app(egress).await?),
            ..HttpsCheck::default()
        };
        match self.dial(egress, domain).await {
            Err(Unreachable::Port(problem)) => check.port = Some(Err(problem)),
            Err(Unreachable::Name(problem)) => check.name = Some(Err(problem)),
            Ok(()) => {}
        }
        if check.port.is_some() || check.name.is_some() {
            return Ok(check);
        }
        check.port = Some(Ok(format!("Port {port} of {domain} answers.")));
        let request = Request::get(format!("{origin}{INSTANCE_PATH}")).body(Default::default())?;
        let certificate = match http_client(egress, Purpose::Services)?
            .send(request, true)
            .await
        {
            Ok(response)
                if response
                    .headers()
                    .get("server")
                    .is_some_and(|name| name == "cloudflare")
                    && (self.options.proxy_port.is_none() || *response.body() != self.instance) =>
            {
                check.name = Some(Err(format!(
                    "{origin} leads to Cloudflare's proxy, behind which the mirror gets no certificate and phones cannot open the app. Set both DNS records to \"DNS only\"."
                )));
                return Ok(check);
            }
            Ok(response) if *response.body() == self.instance => {
                check.name = Some(Ok(format!("{origin} leads to this mirror.")));
                Ok(expires.map_or_else(
                    || "The proxy's certificate is valid.".to_owned(),
                    |date| format!("Valid until {date}."),
                ))
            }
            Ok(_) => {
                check.name = Some(Err(format!(
                    "{origin} leads to another server. Point the name, or your proxy, to this mirror."
                )));
                return Ok(check);
            }
            Err(error) => Err(format!(
                "No secure connection to {origin}: {error}. Check the certificate, and that the name points here."
            )),
        };
        check.certificate.get_or_insert(certificate);
        Ok(check)
    }
}
