//! The files of the browser app, as a mirror serves them and as `ourspace verify URL` checks them.

use std::{
    collections::BTreeMap,
    env, fs, io,
    path::{Path, PathBuf},
};

use bytes::Bytes;
use data_encoding::HEXLOWER;
use ourspace_protocol::{
    hash::sha256,
    seams::{Web, WebAsk},
};
use schemars::JsonSchema;
use serde::Serialize;
use url::Url;

/// Lists the other files, as `sha256sum` does. Its hash is that of the bundle.
const MANIFEST: &str = "SHA256SUMS";
/// The bundle's places in the packages, relative to the program's folder.
const PLACES: [&str; 2] = ["../share/ourspace-webapp", "webapp"];
const URL_BYTES: usize = 300;

#[derive(Debug, thiserror::Error)]
pub enum BundleError {
    #[error(
        "this installation lacks the browser app: install a package, or build it with `cargo xtask webapp` and name its folder with --app-dir"
    )]
    NotInstalled,
    #[error("could not read the browser app's {}: {}", .0.display(), .1)]
    Read(PathBuf, io::Error),
    #[error("{} does not match {MANIFEST}: install or build the browser app again", .0.display())]
    Damaged(PathBuf),
    #[error("could not download {0}: {1}")]
    Download(String, String),
}

/// The result of comparing a hosted browser app with the installed one.
#[derive(Debug, Serialize, JsonSchema)]
pub struct BundleReport {
    /// Whether every file is identical.
    pub valid: bool,
    /// The SHA-256 hash of the installed bundle.
    pub hash: String,
    /// The URLs that differ or are missing.
    pub different: Vec<String>,
}

pub struct Bundle {
    hash: String,
    files: BTreeMap<String, Bytes>,
}

ourspace_store::redacted_debug!(Bundle);

/// The URL of the folder of a browser app, from any link to it; `None` unless it is HTTPS.
#[must_use]
pub fn app_url(text: &str) -> Option<String> {
    let url = Url::parse(text)
        .ok()
        .filter(|url| url.scheme() == "https")?;
    let folder = url
        .path()
        .trim_end_matches("/index.html")
        .trim_end_matches('/');
    Some(format!("{}{folder}/", url.origin().ascii_serialization()))
        .filter(|url| url.len() <= URL_BYTES)
}

impl Bundle {
    fn installed() -> Option<PathBuf> {
        let program = env::current_exe().ok()?;
        PLACES
            .iter()
            .map(|place| program.with_file_name(place))
            .find(|place| place.join(MANIFEST).exists())
    }

    /// Whether this installation has the browser app.
    #[must_use]
    pub fn is_installed() -> bool {
        Self::installed().is_some()
    }

    /// Reads and checks the bundle in a folder, or else the installed one.
    pub fn load(folder: Option<&Path>) -> Result<Self, BundleError> {
        let folder = folder
            .map(Path::to_owned)
            .or_else(Self::installed)
            .ok_or(BundleError::NotInstalled)?;
        let read = |name: &str| {
            fs::read(folder.join(name))
                .map(Bytes::from)
                .map_err(|error| BundleError::Read(folder.join(name), error))
        };
        let manifest = read(MANIFEST)?;
        let mut files = BTreeMap::new();
        for (hash, name) in String::from_utf8_lossy(&manifest)
            .lines()
            .filter_map(|line| line.split_once("  "))
        {
            let bytes = read(name)?;
            if HEXLOWER.encode(&sha256(&bytes)) != hash {
                return Err(BundleError::Damaged(folder.join(name)));
            }
            files.insert(name.to_owned(), bytes);
        }
        // Browsers open the folder's own URL.
        let index = files
            .get("index.html")
            .ok_or_else(|| BundleError::Damaged(folder.clone()))?;
        files.insert(String::new(), index.clone());
        let hash = HEXLOWER.encode(&sha256(&manifest));
        files.insert(MANIFEST.to_owned(), manifest);
        Ok(Self { hash, files })
    }

    /// A file's media type and content.
    #[must_use]
    pub fn file(&self, name: &str) -> Option<(&'static str, Bytes)> {
        let kind = match name.rsplit('.').next()? {
            "" | "html" => "text/html; charset=utf-8",
            "js" => "text/javascript",
            "css" => "text/css",
            "json" => "application/json",
            "png" => "image/png",
            "svg" => "image/svg+xml",
            _ => "application/octet-stream",
        };
        Some((kind, self.files.get(name)?.clone()))
    }

    /// Downloads every file from an [`app_url`], and compares it.
    pub async fn compare(&self, web: &dyn Web, folder: &str) -> Result<BundleReport, BundleError> {
        let mut different = Vec::new();
        for (name, expected) in &self.files {
            let url = format!("{folder}{name}");
            let mut body = Vec::new();
            let request = WebAsk {
                url: &url,
                accept: "*/*",
                etag: None,
                last_modified: None,
                limit: 2 * expected.len() as u64,
                private: true,
            };
            match web.fetch(request, &mut body).await {
                Ok(_) if *expected == body => {}
                Err(error) if !error.too_large => {
                    return Err(BundleError::Download(url, error.text));
                }
                _ => different.push(url),
            }
        }
        Ok(BundleReport {
            valid: different.is_empty(),
            hash: self.hash.clone(),
            different,
        })
    }
}
