//! A mirror's podcast feed in feedparser and gPodder, and the images of its link previews.

use std::{fs, process::Command};

use crate::{
    mirrors::club::{club, curl, member},
    nodes::{sound, until},
    served::after,
    support::{Done, peers},
};

const PHOTO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/demo/lake.jpg");
const READ_FEED: &str = "import feedparser, sys, urllib.request as r\n\
    d = feedparser.parse(sys.argv[1])\n\
    [episode] = [one for one in d.entries if one.enclosures]\n\
    types = [r.urlopen(u).headers['content-type'] for u in (d.feed.image.href, episode.enclosures[0].href)]\n\
    print(d.bozo, episode.title, d.feed.tags[0].term, types[0], types[1][:5])";

#[test]
fn link_previews_are_jpeg_and_an_encoded_handle_is_found() {
    let club = club();
    let (ada, website) = member(&club, "ada");
    ada.shell.run(&["profile", "--avatar", PHOTO]).ok();
    let id = ada.post(&["A lake", "--media", PHOTO]);
    let hidden = ada.post(&["A lake", "--media", PHOTO, "--warning", "Water"]);
    ada.shell.run(&["host", "wait"]).ok();
    let image_of = |path: &str| {
        let page = curl(&club.shell, &[&format!("{website}{path}")]);
        after(&page, "og:image\" content=\"").to_owned()
    };
    let images = [image_of(""), image_of(&format!("posts/{id}/"))];
    assert_ne!(images[0], images[1]);
    for url in &images {
        let response = curl(&club.shell, &[url]);
        assert!(response.contains("image/jpeg") && response.contains("JFIF"));
    }
    assert_eq!(image_of(&format!("posts/{hidden}/")), images[0]);
    let guessed = curl(&club.shell, &[&images[1].replace(&id, &hidden)]);
    assert!(!guessed.contains("JFIF"));
    let encoded = curl(&club.shell, &["-L", &website.replace('@', "%40")]);
    assert!(encoded.contains("A lake"), "{encoded}");
}

mod slow {
    use super::*;

    #[test]
    fn podcast_apps_get_an_episode_that_short_posts_have_pushed_out_of_the_feed() {
        let club = club();
        let (ada, website) = member(&club, "ada");
        ada.shell.run(&["profile", "--avatar", PHOTO]).ok();
        assert!(!curl(&club.shell, &[&website]).contains("podcast.xml"));
        fs::write(ada.shell.folder().join("one.wav"), sound(1)).unwrap();
        ada.post(&["Listen", "--title", "Episode 1", "--media", "one.wav"]);
        for number in 0..30 {
            ada.post(&[&format!("Note {number}")]);
        }
        let feed = format!("{website}podcast.xml");
        until("the feed", || {
            curl(&club.shell, &[&feed]).contains("Note 29")
        });
        ada.shell.run(&["host", "wait"]).ok();
        assert!(curl(&club.shell, &[&website]).contains("href=\"podcast.xml\""));
        let folder = club.shell.folder();
        let run = |mut command: Command, arguments: &[&str]| {
            for name in ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE"] {
                command.env(name, folder.join("authority.pem"));
            }
            for name in ["HOME", "GPODDER_HOME", "GPODDER_DOWNLOAD_DIR"] {
                command.env(name, folder.join("gpodder"));
            }
            let output = command.env("no_proxy", "*").args(arguments).output();
            Done::of(&output.unwrap()).ok().trim().to_owned()
        };
        let python = Command::new(peers().join("venv/bin/python"));
        assert_eq!(
            run(python, &["-c", READ_FEED, &feed]),
            "False Episode 1 Society & Culture image/jpeg audio"
        );
        run(Command::new("gpo"), &["subscribe", &feed, "Ada"]);
        let report = run(Command::new("gpo"), &["download", &feed]);
        let files = fs::read_dir(folder.join("gpodder/Ada")).unwrap().flatten();
        let mut contents = files.map(|file| fs::read(file.path()).unwrap());
        assert!(contents.any(|file| file.starts_with(b"RIFF")), "{report}");
    }
}
