//! The demo accounts' profiles and posts.

use std::{
    io::Cursor,
    path::{Path, PathBuf},
    thread,
};

use ourspace_daemon::clock::now;
use ourspace_node::{
    Home, account,
    publishing::{
        attach::Attacher,
        compose::{self, Draft, ProfileEdit, Relation},
    },
    sync::follows::{self, AccountOptions},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
    time::Millis,
};
use ourspace_wallet::SecretKey;
use serde::Deserialize;

use crate::failure::Failure;

const PEOPLE: &str = include_str!("../../../../demo/people.json");
const ANSWERS: &str = include_str!("../../../../demo/answers.json");
pub(super) const PICTURES: [(&str, &[u8]); 5] = [
    ("lake.jpg", include_bytes!("../../../../demo/lake.jpg")),
    ("night.jpg", include_bytes!("../../../../demo/night.jpg")),
    ("desert.jpg", include_bytes!("../../../../demo/desert.jpg")),
    ("forest.jpg", include_bytes!("../../../../demo/forest.jpg")),
    ("dusk.jpg", include_bytes!("../../../../demo/dusk.jpg")),
];

#[derive(Debug, Deserialize)]
struct Sample {
    name: String,
    bio: String,
    follows: Vec<usize>,
    posts: Vec<SamplePost>,
}

#[derive(Debug, Deserialize)]
struct SamplePost {
    text: String,
    minutes_ago: Millis,
    media: Option<String>,
    alt: Option<String>,
}

#[derive(Debug, Deserialize)]
struct SampleAnswer {
    by: usize,
    to: (usize, usize),
    text: String,
    minutes_ago: Millis,
}

/// A demo account with a prepared data directory.
#[derive(Clone, Debug)]
pub(super) struct Person {
    pub(super) name: String,
    pub(super) account: Account,
    pub(super) home: PathBuf,
}

/// Creates the data directories in a folder.
pub(super) fn prepare(folder: &Path) -> Result<Vec<Person>, Failure> {
    let samples: Vec<Sample> = serde_json::from_str(PEOPLE)?;
    let keys = samples
        .iter()
        .map(|_| SecretKey::generate())
        .collect::<Result<Vec<_>, _>>()?;
    let accounts: &Vec<Account> = &keys.iter().map(SecretKey::address).collect();
    let homes = thread::scope(|scope| {
        let start = |((sample, key), number): (_, usize)| {
            scope.spawn(move || create(&folder.join(number.to_string()), sample, key, accounts))
        };
        let threads: Vec<_> = samples.iter().zip(&keys).zip(1..).map(start).collect();
        let done = threads.into_iter().map(|thread| {
            thread
                .join()
                .map_err(|_| Failure::refused("could not set up the demo"))?
        });
        done.collect::<Result<Vec<_>, Failure>>()
    })?;
    for answer in serde_json::from_str::<Vec<SampleAnswer>>(ANSWERS)? {
        let (author, post) = answer.to;
        let relation = Relation::Reply(Target::Item(accounts[author], homes[author].1[post]));
        compose::post(
            &homes[answer.by].0,
            now(),
            Draft {
                relation,
                ..draft(&answer.text, answer.minutes_ago)
            },
            None,
        )?;
    }
    let person = |(sample, (home, _)): (Sample, (Home, _))| {
        Ok(Person {
            name: sample.name,
            account: home.account()?,
            home: home.path().to_owned(),
        })
    };
    samples.into_iter().zip(homes).map(person).collect()
}

/// One account, and the IDs of its posts. Its photo is also its avatar and its banner.
fn create(
    path: &Path,
    sample: &Sample,
    key: &SecretKey,
    accounts: &[Account],
) -> Result<(Home, Vec<ItemId>), Failure> {
    let home = account::begin(path)?;
    let mut ids = Vec::new();
    account::disposable(&home, key, now())?;
    let mut profile = ProfileEdit {
        display_name: Some(sample.name.clone()),
        bio: Some(sample.bio.clone()),
        ..ProfileEdit::default()
    };
    for post in &sample.posts {
        let mut draft = draft(&post.text, post.minutes_ago);
        let mut attacher = Attacher::new(&home, now())?;
        if let Some((_, bytes)) = PICTURES
            .iter()
            .find(|(name, _)| Some(*name) == post.media.as_deref())
        {
            let photo = attacher.add(
                Cursor::new(bytes),
                post.alt.as_deref().unwrap_or_default(),
                false,
            )?;
            profile.avatar = Some(Some(photo.clone()));
            profile.banner = profile.avatar.clone();
            draft.attachments.push(photo);
        }
        ids.push(compose::post(&home, now(), draft, Some(attacher.finish()))?.id);
    }
    compose::edit_profile(&home, now(), profile, None)?;
    for other in &sample.follows {
        follows::follow(&home, now(), accounts[*other], AccountOptions::default())?;
    }
    Ok((home, ids))
}

fn draft(text: &str, minutes_ago: Millis) -> Draft {
    Draft {
        text: text.to_owned(),
        date: Some(now().saturating_sub(minutes_ago * 60_000)),
        ..Draft::default()
    }
}

/// The reply to the user's first post.
pub(super) fn welcome(post: Target) -> Draft {
    let text = "Welcome to OurSpace! I'm only a demo account, but your posts and replies are real and public.";
    Draft {
        text: text.to_owned(),
        relation: Relation::Reply(post),
        ..Draft::default()
    }
}
