//! A mirror with a domain name, and curl as its visitor.

use std::{
    fs,
    process::{Child, Command},
};

pub(crate) use ourspace_testkit::ports::free_port;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair};

use super::hosting::{code, mirror_with};
use crate::{
    chain::text,
    nodes::Node,
    owner::node,
    support::{Done, Shell},
};

/// A server that ends with the value.
pub(crate) struct Server(pub(crate) Child);

impl Drop for Server {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

pub(crate) fn options(line: &str) -> Vec<String> {
    line.split(' ').map(str::to_owned).collect()
}

/// A shell with `cert.pem` and `key.pem` for a name, with CRLF, which trusts their `authority.pem`.
pub(crate) fn certified(name: &str) -> Shell {
    let mut shell = Shell::empty();
    let [authority_key, key] = [(); 2].map(|()| KeyPair::generate().unwrap());
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
        .distinguished_name
        .push(DnType::CommonName, "Test authority");
    let authority = params.self_signed(&authority_key).unwrap();
    let certificate = CertificateParams::new([name.to_owned()])
        .unwrap()
        .signed_by(&key, &authority, &authority_key)
        .unwrap();
    for (file, pem) in [
        ("authority.pem", authority.pem()),
        ("cert.pem", certificate.pem()),
        ("key.pem", key.serialize_pem()),
    ] {
        fs::write(shell.folder().join(file), pem.replace('\n', "\r\n")).unwrap();
    }
    shell.env.push((
        "SSL_CERT_FILE",
        shell.folder().join("authority.pem").display().to_string(),
    ));
    shell
}

pub(crate) fn club() -> Node {
    let mut shell = certified("localhost");
    fs::write(shell.folder().join("ourspace_1_amd64.deb"), "a package").unwrap();
    shell.run_options = options(
        "--domain localhost --https-port 0 --tls-cert cert.pem --tls-key key.pem --downloads .",
    );
    mirror_with(shell)
}

/// A new user, and the URL of their website.
pub(crate) fn member(club: &Node, handle: &str) -> (Node, String) {
    let user = node();
    user.shell.run(&["profile", "--name", handle]).ok();
    let status = user
        .shell
        .json(&["host", "add", &code(&club.shell), "--handle", handle]);
    (user, text(&status["hosts"][0]["website"]).to_owned())
}

/// The response with its headers; empty if there is none.
pub(crate) fn curl(shell: &Shell, arguments: &[&str]) -> String {
    let mut curl = Command::new("curl");
    curl.current_dir(shell.folder()).args(options(
        "-si --path-as-is --noproxy * --max-time 30 --cacert authority.pem",
    ));
    String::from_utf8_lossy(&curl.args(arguments).output().unwrap().stdout).into_owned()
}

/// Whether one of `doctor`'s findings is good, and its text.
pub(crate) fn finding(shell: &Shell, what: &str) -> (bool, String) {
    let Done { out, .. } = shell.run(&["doctor", "--json"]);
    let report: serde_json::Value = serde_json::from_str(&out).unwrap();
    let all = report.as_array().unwrap();
    all.iter()
        .find(|one| one["what"] == what)
        .map(|one| (one["ok"] == true, text(&one["text"]).to_owned()))
        .unwrap_or_default()
}
