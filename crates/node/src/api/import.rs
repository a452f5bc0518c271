//! Imports posts, or the subscriptions of an OPML or Mastodon list.

use std::{cell::Cell, fs::File, io::Seek as _};

use ourspace_protocol::seams::WebAsk;
use schemars::JsonSchema;
use serde::Serialize;
use url::Url;

use super::{FollowOptions, FollowTarget, FollowsError, Node, foreign_people::IMPORTED_HANDLES};
use crate::{
    foreign::Network,
    publishing::import::{
        self, Choices, Contents, ImportError, Options, Progress, Report, Review, Source,
    },
    sync::{
        follows,
        webfeeds::{self, handles},
    },
};

/// The most subscriptions whose failure is named in a report.
const MAX_REPORTED: usize = 20;
/// Failures in a row after which an import downloads no more.
const MAX_FAILED_DOWNLOADS: u32 = 10;
const DOWNLOAD_BYTES: u64 = 500_000_000;

/// What an import has added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Imported {
    /// The counts and warnings.
    #[serde(flatten)]
    pub report: Report,
    /// Present for an OPML file: `found`, `added` and `skipped` then count subscriptions, which are
    /// followed quietly.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub subscriptions: bool,
}

/// The result of [`Node::import`].
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ReviewedImport {
    /// The counts and warnings.
    #[serde(flatten)]
    pub imported: Imported,
    /// Set unless the source is an OurSpace export or a list of subscriptions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub review: Option<Review>,
}

impl Node {
    /// Imports the posts of a source, or follows the feeds of an OPML file. Those follows are quiet,
    /// because a reader's subscriptions are private and their URLs may contain secrets. Another service's
    /// archive is only previewed until the user confirms it.
    ///
    /// # Errors
    /// [`ImportError`]; nothing is changed then.
    pub fn import(
        &self,
        source: Source<'_>,
        options: Options,
        choices: &Choices,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<ReviewedImport, ImportError> {
        let failures = Cell::new(0);
        let download = |url: &str| {
            if failures.get() >= MAX_FAILED_DOWNLOADS {
                return Err("not downloaded; import again when the server is reachable".to_owned());
            }
            let result = self
                .download(url, choices.site.as_slice())
                .map_err(|error| error.to_string());
            failures.set(if result.is_ok() {
                0
            } else {
                failures.get() + 1
            });
            result?.ok_or_else(|| "the server no longer has this file".to_owned())
        };
        let read = |home: &_, now| {
            import::import_or_list(home, now, source, options, choices, &download, progress)
        };
        let contents = match options.dry_run {
            true => read(self.home(), self.now()),
            false => self.publish_with(read),
        };
        let (report, subscriptions, review) = match contents? {
            Contents::Posts(report, review) => (report, false, review.map(|review| *review)),
            Contents::Subscriptions(urls) => {
                (self.subscribe_all(&urls, options.dry_run)?, true, None)
            }
        };
        Ok(ReviewedImport {
            imported: Imported {
                report,
                subscriptions,
            },
            review,
        })
    }

    fn download(
        &self,
        url: &str,
        trusted: &[String],
    ) -> Result<Option<File>, Box<dyn std::error::Error>> {
        let mut client = self.connections().anonymous_client(Network::Bluesky)?;
        client.trusted = trusted.to_vec();
        let (url, private) = client.locate(url)?;
        let mut file = tempfile::tempfile_in(self.home().path())?;
        let ask = WebAsk {
            url: &url,
            accept: "*/*",
            etag: None,
            last_modified: None,
            limit: DOWNLOAD_BYTES,
            private,
        };
        let response = client
            .online
            .wait(client.online.services.web.fetch(ask, &mut file))??;
        file.rewind()?;
        match response.status {
            429 | 500.. => {
                Err(format!("the server responded with status {}", response.status).into())
            }
            status => Ok((status == 200).then_some(file)),
        }
    }

    fn subscribe_all(&self, urls: &[String], dry_run: bool) -> Result<Report, ImportError> {
        let mut report = Report::default();
        let mut handles = Vec::new();
        let followed = self
            .home()
            .store()
            .read()?
            .private()?
            .foreign_follows()?
            .into_iter();
        let followed: std::collections::HashSet<_> = followed
            .flat_map(|(_, one)| {
                one.alias
                    .into_iter()
                    .chain([one.reference.handle.to_lowercase()])
            })
            .collect();
        for url in urls {
            let added = match target(url) {
                _ if followed.contains(url) => Ok(false),
                Some(target) => self.subscribe(&target, dry_run),
                None => {
                    Err(webfeeds::WebFeedError::Address(url.chars().take(200).collect()).into())
                }
            };
            match added {
                Ok(added) => {
                    report.added += u64::from(added);
                    handles.extend(
                        Some(url.clone()).filter(|url| added && !dry_run && url.starts_with('@')),
                    );
                }
                Err(error) if report.warnings.len() < MAX_REPORTED => {
                    report.warnings.push(format!("not followed: {error}"));
                }
                Err(_) => {}
            }
        }
        report.found = urls.len() as u64;
        report.skipped = report.found - report.added;
        if !handles.is_empty() {
            self.home().store().write(|writer| {
                handles.extend(
                    writer
                        .setting::<Vec<String>>(IMPORTED_HANDLES)?
                        .unwrap_or_default(),
                );
                writer.put_setting(IMPORTED_HANDLES, &handles)
            })?;
        }
        Ok(report)
    }

    /// Returns whether the follow is new. An existing one is left as it is.
    fn subscribe(&self, target: &FollowTarget, dry_run: bool) -> Result<bool, FollowsError> {
        let known = match target {
            FollowTarget::Account(account) => {
                *account == self.account()
                    || follows::options_of(self.home(), *account)?.is_some()
                        && !self.is_internal_follow(*account)?
            }
            FollowTarget::WebFeed(url) => webfeeds::options_of(self.home(), url)?.is_some(),
            _ => true,
        };
        if !known && !dry_run {
            let options = FollowOptions {
                quiet: Some(true),
                ..FollowOptions::default()
            };
            self.follow(target, &options)?;
        }
        Ok(!known)
    }
}

/// An account, as OurSpace lists it, or a web feed. No name is looked up.
fn target(text: &str) -> Option<FollowTarget> {
    if let Ok(account) = text.parse() {
        return Some(FollowTarget::Account(account));
    }
    if text.starts_with('@') {
        return handles::feed_of(text).map(FollowTarget::WebFeed);
    }
    let url = match Url::parse(text) {
        Ok(_) => text.to_owned(),
        Err(_) if text.contains('.') => format!("https://{text}"),
        Err(_) => return None,
    };
    let (url, login) = webfeeds::with_login(&url)?;
    Some(FollowTarget::WebFeed(login.unwrap_or(url)))
}
