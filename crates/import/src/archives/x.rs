//! An X (Twitter) archive.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    ops::Range,
};

use ourspace_protocol::{
    foreign::{array, optional, string},
    time::Millis,
};
use serde_json::Value;

use super::read::{each, split, text};
use crate::{
    audience,
    collector::{self, Collector},
    dates,
    draft::{Draft, Excluded, Media, Reference, Text},
    error::SourceError,
};

/// From 1 May 2022 to 15 November 2023. Circle tweets can look like any other.
const CIRCLE_ERA: Range<Millis> = 1_651_363_200_000..1_700_006_400_000;
const CIRCLE: Excluded = Excluded::Uncertain(
    "from May 2022 to November 2023, and the archive does not mark Circle tweets",
);
const PROTECTED: Excluded =
    Excluded::Uncertain("the account was protected when the archive was made");
const LIMITED: Excluded = Excluded::Uncertain("it has a field that may limit who can read it");
const UNSHARED: Excluded = Excluded::Uncertain(
    "the account may be protected: neither it nor any later tweet was retweeted",
);
/// So many tweets in a row without a retweet suggest a protected account.
const UNSHARED_RUN: usize = 20;
/// The files that say more about the tweets.
const LISTS: [&str; 5] = [
    "twitter-circle-tweet",
    "community-tweet",
    "deleted-tweet",
    "protected-history",
    "note-tweet",
];

/// Whether a file is `KIND.js`, `KINDs.js` or a further part of one.
fn is_of(kind: &str, path: &str) -> bool {
    let stem = split(path)
        .1
        .strip_suffix(".js")
        .and_then(|stem| stem.split("-part").next());
    stem.is_some_and(|stem| stem.trim_end_matches('s') == kind)
}

pub(super) fn has_tweets(path: &str) -> bool {
    is_of("tweet", path)
        && path.matches('/').count() <= 2 + usize::from(path.contains(":/"))
        && !path.contains("js/")
}

fn id(value: &Value) -> Option<u64> {
    string(value).parse().ok().or(value.as_u64())
}

fn url(id: u64) -> String {
    format!("https://x.com/i/status/{id}")
}

/// A tweet whose audience and first version may depend on later ones.
struct Tweet {
    id: Option<u64>,
    parent: Option<u64>,
    date: Option<Millis>,
    draft: Option<Box<Draft>>,
}

/// What the other files say about the tweets.
#[derive(Default)]
struct Archive<'n> {
    /// Deleted, Circle and community tweets.
    private: HashMap<u64, Excluded>,
    marks_circles: bool,
    /// When the account became protected or public.
    protected: BTreeMap<Millis, bool>,
    /// The newest tweet that was retweeted, which a protected one cannot be, and all that were not.
    last_shared: u64,
    unshared: Vec<u64>,
    /// The full texts of long tweets, by date.
    notes: BTreeMap<Millis, Vec<String>>,
    files: HashMap<u64, Vec<&'n str>>,
    /// The first version of each later version of a tweet.
    originals: HashMap<u64, u64>,
    /// The fields of tweets whose names say nothing about an audience.
    harmless: HashSet<String>,
}

pub(super) fn read(names: &[String], collector: &mut Collector<'_>) -> Result<(), SourceError> {
    let mut archive = Archive::default();
    for name in names {
        archive.load(name, collector)?;
    }
    check_parts(names, collector)?;
    // A reply shares the audience of a tweet that may come later, so the drafts wait for the last one.
    let (mut tweets, mut replies, mut text_bytes) = (Vec::new(), BTreeMap::new(), 0);
    for name in names.iter().filter(|name| has_tweets(name)) {
        each(collector, name, |_, entry| {
            let json = entry.get("tweet").unwrap_or(entry);
            let tweet = archive.read_tweet(json);
            replies.extend(tweet.id.zip(tweet.parent));
            text_bytes += (string(&json["full_text"]).len() + string(&json["text"]).len()) as u64;
            tweets.push(tweet);
            collector::check_size(tweets.len(), text_bytes)
        })?;
    }
    archive.hold_back_unshared();
    for (reply, parent) in replies {
        if let Some(why) = archive
            .private
            .get(&parent)
            .copied()
            .filter(|why| *why != Excluded::NotAPost)
        {
            let own = archive.private.entry(reply).or_insert(why);
            *own = if why == Excluded::Private { why } else { *own };
        }
    }
    let mut skipped = 0;
    for mut tweet in tweets {
        match archive.finish(&mut tweet) {
            Some(draft) => collector.take(draft)?,
            None => {
                skipped += 1;
                collector.skip(
                    &tweet.id.map(url).unwrap_or_default(),
                    tweet.date,
                    "it is a retweet, was deleted, or has a later version",
                )?
            }
        }
    }
    let tally = &mut collector.gathered.tally;
    if skipped > 0 {
        tally.warn(format!(
            "{skipped} skipped: retweets, deleted tweets and earlier versions of edited ones"
        ));
    }
    if archive.protected.is_empty() {
        tally.warn(
            "the archive does not say whether your account is protected; imported posts are public"
                .to_owned(),
        );
    }
    Ok(())
}

/// Reports a missing list of tweets or of their audiences: one that the manifest names, or that a
/// later part implies.
fn check_parts(names: &[String], collector: &mut Collector<'_>) -> Result<(), SourceError> {
    let files: HashSet<_> = names.iter().map(|name| split(name).1).collect();
    let mut expected = Vec::new();
    for name in names {
        let file = split(name).1;
        if file == "manifest.js" {
            let manifest = text(collector, name)?;
            let is_needed =
                |path: &&str| LISTS.iter().chain(&["tweet"]).any(|kind| is_of(kind, path));
            expected.extend(
                manifest
                    .split('"')
                    .filter(is_needed)
                    .map(|path| split(path).1.to_owned()),
            );
        } else if let Some((kind, number)) = file
            .trim_end_matches(".js")
            .split_once("-part")
            .filter(|_| has_tweets(name))
        {
            expected.extend(match number.parse::<u32>() {
                Ok(1) => Some(format!("{kind}.js")),
                Ok(number @ 2..) => Some(format!("{kind}-part{}.js", number - 1)),
                _ => None,
            });
        }
    }
    expected
        .iter()
        .filter(|file| !files.contains(file.as_str()))
        .for_each(|file| collector.lacks(file));
    Ok(())
}

fn date(tweet: &Value) -> Option<Millis> {
    let text = string(&tweet["created_at"]);
    let parsed = jiff::Timestamp::strptime("%a %b %d %H:%M:%S %z %Y", text).ok();
    parsed
        .and_then(|at| at.as_millisecond().try_into().ok())
        .or_else(|| dates::parse(text))
}

fn is_retweet(tweet: &Value) -> bool {
    ["full_text", "text"]
        .iter()
        .any(|field| string(&tweet[field]).starts_with("RT @"))
}

/// The IDs of all versions of a tweet.
fn versions(tweet: &Value) -> &[Value] {
    let edits = &tweet["edit_info"];
    array(
        &edits
            .get("initial")
            .unwrap_or(&edits["edit"]["editControlInitial"])["editTweetIds"],
    )
}

/// Replaces short links. Without `long`, it removes them.
fn expand(mut text: String, links: &Value, short: &str, long: &str) -> String {
    for link in array(links)
        .iter()
        .take(64)
        .filter(|link| !string(&link[short]).is_empty())
    {
        if link[long].is_string() || long.is_empty() {
            text = text.replacen(string(&link[short]), string(&link[long]), 1);
        }
    }
    text
}

impl<'n> Archive<'n> {
    fn load(&mut self, name: &'n str, collector: &mut Collector<'_>) -> Result<(), SourceError> {
        let (folder, file) = split(name);
        if matches!(
            folder.rsplit('/').nth(1),
            Some("tweets_media" | "tweet_media")
        ) && let Some(id) = file.split('-').next().and_then(|id| id.parse().ok())
        {
            self.files.entry(id).or_default().push(name);
        }
        let Some(kind) = LISTS.into_iter().find(|kind| is_of(kind, name)) else {
            return Ok(());
        };
        each(collector, name, |_, entry| {
            let change = &entry["protectedHistory"];
            let note = &entry["noteTweet"];
            let why = if kind == "deleted-tweet" {
                Excluded::NotAPost
            } else {
                Excluded::Private
            };
            if let Some(id) = id(&entry.get("tweet").unwrap_or(entry)["id_str"]) {
                self.marks_circles |= kind == "twitter-circle-tweet";
                self.private.insert(id, why);
            } else if kind == "protected-history" {
                let date = dates::parse(string(&change["protectedAt"])).unwrap_or(Millis::MAX);
                self.protected.insert(
                    date,
                    !string(&change["action"]).eq_ignore_ascii_case("unprotect"),
                );
            } else if let Some(date) = dates::parse(string(&note["createdAt"])) {
                let text = expand(
                    string(&note["core"]["text"]).to_owned(),
                    &note["core"]["urls"],
                    "shortUrl",
                    "expandedUrl",
                );
                self.notes.entry(date).or_default().push(text);
            }
            Ok(())
        })
    }

    fn read_tweet(&mut self, tweet: &Value) -> Tweet {
        let own = id(&tweet["id_str"]);
        let date = date(tweet);
        if let Some(own) = own {
            self.classify(tweet, own, date);
        }
        Tweet {
            id: own,
            parent: id(&tweet["in_reply_to_status_id_str"]),
            date,
            draft: own.and_then(|own| self.draft(tweet, own, date).map(Box::new)),
        }
    }

    /// Takes a tweet's draft, and adds what is known once all tweets have been read.
    fn finish(&self, tweet: &mut Tweet) -> Option<Draft> {
        let own = tweet.id?;
        let excluded = self.private.get(&own).copied();
        let draft = tweet.draft.take()?;
        let identity = |id| Some(url(self.originals.get(&id).copied().unwrap_or(id)));
        (excluded != Some(Excluded::NotAPost)).then(|| Draft {
            identity: identity(own),
            url: Some(url(own)),
            about: tweet.parent.map(|parent| Reference {
                identity: identity(parent),
                url: Some(url(parent)),
            }),
            excluded,
            ..*draft
        })
    }

    /// Records a tweet's audience and versions.
    fn classify(&mut self, tweet: &Value, own: u64, date: Option<Millis>) {
        let before = self
            .protected
            .range(..=date.unwrap_or(0))
            .next_back()
            .map(|(_, on)| *on);
        let was_protected = before.or_else(|| self.protected.values().next().map(|on| !on));
        let why = if was_protected == Some(true) || tweet.get("community_id").is_some() {
            Some(Excluded::Private)
        } else if self.protected.values().next_back() == Some(&true) {
            Some(PROTECTED)
        } else if self.is_limited(tweet) {
            Some(LIMITED)
        } else {
            (!self.marks_circles && date.is_none_or(|date| CIRCLE_ERA.contains(&date)))
                .then_some(CIRCLE)
        };
        if let Some(why) = why {
            self.private.entry(own).or_insert(why);
        }
        match id(&tweet["retweet_count"]).filter(|_| !is_retweet(tweet)) {
            Some(0) => self.unshared.push(own),
            Some(_) => self.last_shared = self.last_shared.max(own),
            None => {}
        }
        self.originals.extend(
            versions(tweet)
                .first()
                .and_then(id)
                .filter(|first| *first != own)
                .map(|first| (own, first)),
        );
    }

    /// An archive lists only changes of protection. Without any, retweets are the only evidence.
    fn hold_back_unshared(&mut self) {
        self.unshared.retain(|id| *id > self.last_shared);
        if self.protected.is_empty() && self.unshared.len() >= UNSHARED_RUN {
            for id in &self.unshared {
                self.private.entry(*id).or_insert(UNSHARED);
            }
        }
    }

    fn is_limited(&mut self, tweet: &Value) -> bool {
        let Some(fields) = tweet
            .as_object()
            .filter(|all| !all.keys().all(|name| self.harmless.contains(name)))
        else {
            return false;
        };
        let is_limit = |name: &str| ["limited_actions", "scopes"].contains(&name);
        self.harmless.extend(
            fields
                .keys()
                .filter(|name| !is_limit(name) && audience::of_field(name, "*").is_none())
                .take(64_usize.saturating_sub(self.harmless.len()))
                .cloned(),
        );
        audience::of_json(fields, "").is_some()
            || fields
                .iter()
                .any(|(name, value)| is_limit(name) && value != "limited_replies")
    }

    fn draft(&self, tweet: &Value, own: u64, published: Option<Millis>) -> Option<Draft> {
        let short =
            optional(&tweet["full_text"]).unwrap_or_else(|| string(&tweet["text"]).to_owned());
        let is_replaced = versions(tweet)
            .last()
            .and_then(id)
            .is_some_and(|last| last != own);
        if is_retweet(tweet) || is_replaced {
            return None;
        }
        let media = tweet["extended_entities"]
            .get("media")
            .unwrap_or(&tweet["entities"]["media"]);
        let text = short
            .replace("&lt;", "<")
            .replace("&gt;", ">")
            .replace("&amp;", "&");
        let text = expand(
            expand(text, media, "url", ""),
            &tweet["entities"]["urls"],
            "url",
            "expanded_url",
        );
        Some(Draft {
            published,
            body: Some(Text::Plain(
                published
                    .and_then(|date| self.long_text(&text, date))
                    .unwrap_or(text),
            )),
            language: optional(&tweet["lang"]).filter(|code| code.len() == 2),
            tags: array(&tweet["entities"]["hashtags"])
                .iter()
                .filter_map(|tag| optional(&tag["text"]))
                .collect(),
            warning: (tweet["possibly_sensitive"] == true).then(|| "Sensitive content".to_owned()),
            media: array(media)
                .iter()
                .take(32)
                .map(|one| self.media(own, one))
                .collect(),
            ..Draft::default()
        })
    }

    /// Notes do not name their tweets, so they are matched by date and by their first words.
    fn long_text(&self, text: &str, date: Millis) -> Option<String> {
        let mut near = self
            .notes
            .range(date.saturating_sub(2000)..date + 2000)
            .flat_map(|(_, notes)| notes);
        let shown = text.rsplit_once('…')?.0.trim_end();
        let words = shown
            .split_inclusive(' ')
            .skip_while(|word| word.starts_with('@'));
        let start: String = words.flat_map(str::chars).take(100).collect();
        near.find(|note| !start.is_empty() && note.contains(&start))
            .cloned()
    }

    /// Files are named after their tweet and the last part of their URL.
    fn media(&self, tweet: u64, entity: &Value) -> Media {
        let image = string(&entity["media_url_https"]);
        let urls = array(&entity["video_info"]["variants"])
            .iter()
            .map(|variant| string(&variant["url"]))
            .chain([image]);
        let mut names = urls
            .filter_map(|url| split(url).1.split('?').next())
            .filter(|name| !name.is_empty());
        let local = names.find_map(|name| {
            self.files
                .get(&tweet)?
                .iter()
                .find(|path| path.ends_with(name))
        });
        Media {
            url: image.to_owned(),
            local: local.map(|path| (*path).to_owned()),
            alt: string(&entity["ext_alt_text"]).to_owned(),
            ..Media::default()
        }
    }
}
