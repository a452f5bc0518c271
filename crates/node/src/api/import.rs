//! Imports posts, or the subscriptions of an OPML file.

use serde::Serialize;
use url::Url;

use super::{FollowOptions, FollowTarget, FollowsError, Node};
use crate::{
    follows,
    import::{self, Contents, ImportError, Options, Progress, Report, Source},
    webfeeds,
};

/// The most subscriptions whose failure is named in a report.
const MAX_REPORTED: usize = 20;

/// The result of [`Node::import`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Imported {
    /// The counts and warnings.
    #[serde(flatten)]
    pub report: Report,
    /// Whether the counts are of subscriptions rather than posts.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub subscriptions: bool,
}

impl Node {
    /// Imports the posts of a source, or follows the feeds of an OPML file. Those follows are quiet,
    /// because a reader's subscriptions are private and their URLs may contain secrets.
    ///
    /// # Errors
    /// [`ImportError`]; nothing is changed then.
    pub fn import(
        &self,
        source: Source<'_>,
        options: Options,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<Imported, ImportError> {
        let read = |home: &_, now| import::import_or_list(home, now, source, options, progress);
        let contents = match options.dry_run {
            true => read(self.home(), self.now()),
            false => self.publish_with(read),
        };
        let (report, subscriptions) = match contents? {
            Contents::Posts(report) => (report, false),
            Contents::Subscriptions(urls) => (self.subscribe_all(&urls, options.dry_run), true),
        };
        Ok(Imported {
            report,
            subscriptions,
        })
    }

    fn subscribe_all(&self, urls: &[String], dry_run: bool) -> Report {
        let mut report = Report::default();
        for url in urls {
            let added = match target(url) {
                Some(target) => self.subscribe(&target, dry_run),
                None => {
                    Err(webfeeds::WebFeedError::Address(url.chars().take(200).collect()).into())
                }
            };
            match added {
                Ok(added) => report.added += u64::from(added),
                Err(error) if report.warnings.len() < MAX_REPORTED => {
                    report.warnings.push(format!("not followed: {error}"));
                }
                Err(_) => {}
            }
        }
        report.found = urls.len() as u64;
        report.skipped = report.found - report.added;
        report
    }

    /// Returns whether the follow is new. An existing one is left as it is.
    fn subscribe(&self, target: &FollowTarget, dry_run: bool) -> Result<bool, FollowsError> {
        let known = match target {
            FollowTarget::Account(account) => {
                *account == self.account() || follows::options_of(self.home(), *account)?.is_some()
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
    let url = match Url::parse(text) {
        Ok(_) => text.to_owned(),
        Err(_) if text.contains('.') => format!("https://{text}"),
        Err(_) => return None,
    };
    let (url, login) = webfeeds::with_login(&url)?;
    Some(FollowTarget::WebFeed(login.unwrap_or(url)))
}
