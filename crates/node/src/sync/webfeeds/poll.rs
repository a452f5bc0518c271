//! Polls web feeds for new posts.

use std::time::Duration;

use ourspace_import::web::{Episode, Fetched};
use ourspace_protocol::{
    account::Account,
    onion::Onion,
    seams::{Web, WebAnswer, WebAsk},
    time::Millis,
};
use ourspace_store::{StoreError, WebFeed};
use url::Url;

use super::{
    address::with_login_of,
    discover::discover,
    episodes::fetch as fetch_episodes,
    error::WebFeedError,
    handles,
    ingest::{Taken, take},
    person, schedule,
};
use crate::{home::Home, publishing::import::SourceError, sync::mirror::Quotas};

/// Size limit for a feed.
const FEED_BYTES: u64 = 16 << 20;
/// The `Accept` header. It includes HTML because a page may link to a feed.
const ACCEPT: &str = "application/atom+xml, application/rss+xml, application/feed+json, \
    application/xml;q=0.9, text/xml;q=0.9, application/json;q=0.8, text/html;q=0.5, */*;q=0.1";

/// The result of polling a feed.
#[derive(Debug)]
pub struct Polled {
    /// Number of new or changed posts.
    pub posts: u64,
    /// Whether the poll failed; the feed's database row has the error.
    pub failed: bool,
    feed: WebFeed,
    episodes: Vec<Episode>,
}

impl Polled {
    /// Whether the feed lists episodes that may need downloading.
    #[must_use]
    pub fn has_episodes(&self) -> bool {
        !self.episodes.is_empty()
    }
}

/// The accounts of the feeds that are due for polling.
///
/// # Errors
/// [`WebFeedError`] if the store fails.
pub fn due(home: &Home, now: Millis) -> Result<Vec<Account>, WebFeedError> {
    let due = home.store().read()?.web_feeds_due(now)?;
    Ok(due.into_iter().map(|feed| feed.account).collect())
}

/// Polls one feed, even if it is not due, and stores new posts. Media is downloaded separately by
/// [`episodes`](episodes()), which may take hours.
///
/// # Errors
/// [`WebFeedError`] if the store cannot be written; [`WebFeedError::Unknown`].
pub async fn poll(
    home: &Home,
    web: &dyn Web,
    (account, now): (Account, Millis),
) -> Result<Polled, WebFeedError> {
    let feed = home.store().read()?.web_feed(account)?;
    let feed = feed.ok_or_else(|| WebFeedError::Unknown(account.to_string()))?;
    let (mut outcome, mut came) = ask(home, web, &feed, now).await?;
    if matches!(outcome, Outcome::Failed { wait: None, .. })
        && let Some(at) = handles::profile_page(web, &feed.at, feed.private).await
    {
        let page = WebFeed {
            at,
            etag: None,
            modified: None,
            ..feed.clone()
        };
        if let found @ (Outcome::Fine { .. }, _) = ask(home, web, &page, now).await? {
            (outcome, came) = found;
        }
    }
    let feed = outcome.onto(feed, now);
    let posts = came.as_ref().map_or(0, |taken| taken.posts);
    let episodes = came.map(|taken| taken.episodes).unwrap_or_default();
    match episodes.is_empty() {
        true => note(home, &feed)?,
        // Drop the cache validators so the feed is reread until its episodes are stored, even after
        // a crash.
        false => note(
            home,
            &WebFeed {
                etag: None,
                modified: None,
                ..feed.clone()
            },
        )?,
    }
    Ok(Polled {
        posts,
        failed: feed.error.is_some(),
        feed,
        episodes,
    })
}

/// Downloads a polled feed's newest episodes within the quota. Returns the number stored.
///
/// # Errors
/// [`WebFeedError`] if the store cannot be written.
pub async fn episodes(
    home: &Home,
    web: &dyn Web,
    quotas: Quotas,
    polled: Polled,
) -> Result<u64, WebFeedError> {
    let fetched = fetch_episodes(home, web, quotas, &polled.feed, &polled.episodes).await?;
    let feed = match fetched.failed {
        true => WebFeed {
            etag: None,
            modified: None,
            error: Some(
                "an episode could not be downloaded; it is tried again at the next poll".to_owned(),
            ),
            ..polled.feed
        },
        false => polled.feed,
    };
    note(home, &feed)?;
    Ok(fetched.files)
}

fn note(home: &Home, feed: &WebFeed) -> Result<(), WebFeedError> {
    home.store().write(|writer| {
        // The feed may have been unfollowed during the poll.
        match writer.is_web_feed(feed.account)? {
            true => writer.put_web_feed(feed),
            false => Ok::<_, StoreError>(()),
        }
    })?;
    Ok(())
}

/// The outcome of a poll.
enum Outcome {
    /// The feed was read or is unchanged.
    Fine {
        at: String,
        etag: Option<String>,
        modified: Option<String>,
        hints: [Option<Duration>; 2],
    },
    Gone,
    Failed {
        why: String,
        wait: Option<Duration>,
    },
}

impl Outcome {
    /// Returns the feed's updated state.
    fn onto(self, old: WebFeed, now: Millis) -> WebFeed {
        let account = old.account;
        match self {
            Self::Fine {
                at,
                etag,
                modified,
                hints,
            } => WebFeed {
                at,
                etag,
                modified,
                next: schedule::after_answer(account, now, &hints),
                failures: 0,
                error: None,
                ..old
            },
            Self::Gone => WebFeed {
                gone: true,
                error: Some("the server says this feed was permanently removed; its existing posts are kept".to_owned()),
                ..old
            },
            Self::Failed { why, wait } => {
                let failures = old.failures.saturating_add(1);
                WebFeed {
                    next: match Onion::of_url(&old.at) {
                        Ok(Some(_)) => schedule::after_onion_failure(account, now, failures, wait),
                        _ => schedule::after_failure(account, now, failures, wait),
                    },
                    failures,
                    error: Some(why.chars().take(500).collect()),
                    ..old
                }
            }
        }
    }

    fn failed(why: &SourceError) -> Self {
        Self::Failed {
            why: of_feed(&why.to_string()),
            wait: None,
        }
    }
}

/// Fetches and ingests a feed, using autodiscovery if the URL is a web page.
async fn ask(
    home: &Home,
    web: &dyn Web,
    feed: &WebFeed,
    now: Millis,
) -> Result<(Outcome, Option<Taken>), WebFeedError> {
    let known = (feed.etag.as_deref(), feed.modified.as_deref());
    let (mut answer, mut body) = match fetch(web, &feed.at, known, feed.private).await {
        Ok(came) => came,
        Err(outcome) => return Ok((outcome, None)),
    };
    if answer.status == 304 {
        let hints = [answer.fresh_for, None];
        let fine = Outcome::Fine {
            at: answer.moved.unwrap_or_else(|| feed.at.clone()),
            etag: answer.etag.or_else(|| feed.etag.clone()),
            modified: answer.last_modified.or_else(|| feed.modified.clone()),
            hints,
        };
        return Ok((fine, None));
    }
    let at = answer.moved.clone().unwrap_or_else(|| feed.at.clone());
    let why = match read(home, web, feed, now, at, &answer, &body).await? {
        Ok(read) => return Ok(read),
        Err(why) => why,
    };
    let Some(at) = named(&body, &answer.url).map(|at| with_login_of(&feed.at, &at)) else {
        return Ok((Outcome::failed(&why), None));
    };
    (answer, body) = match fetch(web, &at, (None, None), feed.private).await {
        Ok(came) => came,
        Err(outcome) => return Ok((outcome, None)),
    };
    let read = read(home, web, feed, now, at, &answer, &body).await?;
    Ok(read.unwrap_or_else(|why| (Outcome::failed(&why), None)))
}

/// Ingests a response if it is a feed. For an OurSpace feed, follows its account instead.
async fn read(
    home: &Home,
    web: &dyn Web,
    feed: &WebFeed,
    now: Millis,
    at: String,
    answer: &WebAnswer,
    body: &[u8],
) -> Result<Result<(Outcome, Option<Taken>), SourceError>, WebFeedError> {
    let fine = |ttl| Outcome::Fine {
        at,
        etag: answer.etag.clone(),
        modified: answer.last_modified.clone(),
        hints: [answer.fresh_for, ttl],
    };
    // Only this node could find a feed on a private network. An established web feed is never
    // converted, or its host could make the user publicly follow any account.
    let new = home
        .store()
        .read()?
        .timeline(feed.account, None, 1)?
        .is_empty();
    if new
        && !feed.private
        && let Some((account, base)) = person::whose(web, &answer.url, body, now).await
    {
        let outcome = match person::follow_instead(home, feed, account, base, now)? {
            Ok(()) => fine(None),
            Err(why) => Outcome::Failed {
                why: why.to_string(),
                wait: None,
            },
        };
        return Ok(Ok((outcome, None)));
    }
    let fetched = Fetched {
        bytes: body,
        url: &answer.url,
        charset: answer.charset.as_deref(),
    };
    Ok(take(home, feed, now, fetched)?.map(|taken| (fine(taken.ttl), Some(taken))))
}

/// The first feed that a page links to.
fn named(page: &[u8], url: &str) -> Option<String> {
    let base = Url::parse(url).ok()?;
    let feed = discover(page, &base).into_iter().next()?;
    (feed != base).then(|| feed.into())
}

type Known<'k> = (Option<&'k str>, Option<&'k str>);

/// Returns a 200 or 304 response and its body, or the failure.
async fn fetch(
    web: &dyn Web,
    url: &str,
    (etag, last_modified): Known<'_>,
    private: bool,
) -> Result<(WebAnswer, Vec<u8>), Outcome> {
    let ask = WebAsk {
        url,
        accept: ACCEPT,
        etag,
        last_modified,
        limit: FEED_BYTES,
        private,
    };
    let mut body = Vec::new();
    let answer = web.fetch(ask, &mut body).await;
    let answer = answer.map_err(|error| Outcome::Failed {
        why: error.text,
        wait: error.wait,
    })?;
    match answer.status {
        200 | 304 => Ok((answer, body)),
        401 => Err(Outcome::Failed {
            why: "the server needs a user name and password (status 401): follow https://USER:PASSWORD@HOST/PATH".to_owned(),
            wait: None,
        }),
        403 if answer.url.starts_with("https://bsky.app/") => Err(Outcome::Failed {
            why: "this Bluesky account is only shown to people who are signed in (status 403): connect a Bluesky account, then unfollow and follow it again".to_owned(),
            wait: None,
        }),
        410 => Err(Outcome::Gone),
        status => Err(Outcome::Failed {
            why: format!("the server responded with status {status}"),
            wait: answer.retry_after,
        }),
    }
}

/// Strips the wording specific to file imports from an error message.
fn of_feed(why: &str) -> String {
    let said = why.split_once("nothing was imported");
    let said = said.map_or(why, |(said, _)| said);
    said.trim_end_matches(['(', ';', ' ']).to_owned()
}
