//! The options of a mirror and its HTTPS server.

use std::{net::IpAddr, path::PathBuf};

use clap::Args;
use ipnet::IpNet;
use ourspace_daemon::HttpsOptions;
use ourspace_node::hosting::bundle::Bundle;

use crate::{cli::parse, failure::Failure};

#[derive(Debug, Default, PartialEq, Eq, Args)]
#[command(next_help_heading = "Mirror options")]
pub(super) struct Https {
    /// Run an always-on mirror, and set it up if the data directory is empty
    #[arg(long, value_parser = clap::builder::FalseyValueParser::new())]
    pub(super) mirror_only: bool,
    /// Serve websites over HTTPS under this name. Getting its certificate accepts the terms of Let's Encrypt
    #[arg(long, value_name = "NAME", value_parser = domain)]
    domain: Option<String>,
    /// Port for HTTPS [default: 443]
    #[arg(long, value_name = "PORT", value_parser = parse::port, requires = "domain")]
    https_port: Option<u16>,
    /// Use your own certificate chain (PEM)
    #[arg(long, value_name = "FILE", requires_all = ["domain", "tls_key"])]
    tls_cert: Option<PathBuf>,
    /// Its private key (PEM)
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// Get the certificate from this ACME directory instead
    #[arg(long, value_name = "URL", value_parser = acme_url, requires = "domain", conflicts_with = "tls_cert")]
    acme_url: Option<String>,
    /// Serve plain HTTP on this loopback port, behind a proxy such as Caddy or Tailscale Funnel
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..), requires = "domain", conflicts_with_all = ["tls_cert", "acme_url"])]
    proxy_port: Option<u16>,
    /// The address or network of that proxy, if it is not on this computer (repeatable)
    #[arg(long = "proxy-address", value_name = "IP", value_parser = network, value_delimiter = ',', requires = "proxy_port")]
    pub(super) proxies: Vec<IpNet>,
    /// Offer visitors the OurSpace packages in this folder
    #[arg(long, value_name = "DIR", requires = "domain")]
    downloads: Option<PathBuf>,
    /// Serve the browser app for phones under this second name [default with --mirror-only: app.NAME]
    #[arg(long, value_name = "NAME", value_parser = domain, requires = "domain")]
    app_domain: Option<String>,
    /// Take that app from this folder [default: the installed one]
    #[arg(long, value_name = "DIR", requires = "domain")]
    app_dir: Option<PathBuf>,
    /// Send guests to the browser app on another host instead
    #[arg(long, value_name = "URL", value_parser = app_url, requires = "domain", conflicts_with = "app_domain")]
    app_url: Option<String>,
    /// With --mirror-only: don't offer the browser app
    #[arg(long, value_parser = clap::builder::FalseyValueParser::new(), conflicts_with_all = ["app_domain", "app_dir", "app_url"])]
    no_app: bool,
}

impl Https {
    pub(super) fn options(&self) -> Result<Option<HttpsOptions>, Failure> {
        let Some(domain) = self.domain.clone() else {
            return Ok(None);
        };
        // A mirror offers the browser app if it is installed. The operator's own certificate may lack its name.
        let offers_app = self.mirror_only
            && !self.no_app
            && self.app_url.is_none()
            && (self.app_dir.is_some() || self.tls_cert.is_none() && Bundle::is_installed());
        let app_domain = self
            .app_domain
            .clone()
            .or_else(|| offers_app.then(|| format!("app.{domain}")));
        if self.app_dir.is_some() && app_domain.is_none() {
            return Err(Failure::usage(
                "--app-dir needs --app-domain or --mirror-only",
            ));
        }
        Ok(Some(HttpsOptions {
            domain,
            port: self.https_port.unwrap_or(443),
            files: self.tls_cert.clone().zip(self.tls_key.clone()),
            acme_url: self.acme_url.clone(),
            proxy_port: self.proxy_port,
            downloads: self.downloads.clone(),
            app_domain,
            app_dir: self.app_dir.clone(),
            app_url: self.app_url.clone(),
        }))
    }
}

fn network(text: &str) -> Result<IpNet, &'static str> {
    let text = text.trim();
    let network = text
        .parse()
        .or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    network.map_err(|_| "expected an IP address, or a network such as 10.88.0.0/16")
}

fn domain(text: &str) -> Result<String, &'static str> {
    let is_label = |label: &str| {
        (1..64).contains(&label.len())
            && label
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    match url::Host::parse(
        text.trim()
            .trim_start_matches("https://")
            .trim_end_matches(['/', '.']),
    ) {
        Ok(url::Host::Domain(name)) if name.len() <= 200 && name.split('.').all(is_label) => {
            Ok(name)
        }
        _ => Err("expected a domain name without a port, such as club.example.org"),
    }
}

fn app_url(text: &str) -> Result<String, &'static str> {
    ourspace_node::hosting::bundle::app_url(text).ok_or("expected an https:// URL")
}

fn acme_url(text: &str) -> Result<String, &'static str> {
    let url = url::Url::parse(text)
        .ok()
        .filter(|url| url.scheme() == "https")
        .map(String::from);
    let is_plain = |url: &String| {
        url.bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-._~:/?=&".contains(&byte))
    };
    url.filter(is_plain)
        .ok_or("expected the https:// URL of an ACME directory")
}
