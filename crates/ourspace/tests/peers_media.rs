//! What phones, browsers and editors produce, made and converted by the real libheif and ffmpeg.

use std::{fs, process::Command};

use image::{Rgb, RgbImage};
use serde_json::{Value, json};

use crate::{
    nodes::Node,
    schema,
    served::Guest,
    support::{Done, Place, browse, peers},
};

/// 640 x 320, blue with a red top left quarter, and rotated as an iPhone does it: by the container
/// and again in EXIF. Its EXIF names the maker `SecretCam`. Made with libheif 1.23.
const PORTRAIT: &[u8] = include_bytes!("samples/portrait.heic");

fn tool(place: &Place, line: &str) {
    let mut words = line.split(' ');
    let mut command = Command::new(words.next().unwrap());
    let output = command.args(words).current_dir(place.folder()).output();
    let output = output.unwrap();
    assert!(output.status.success(), "{output:?}");
}

fn video(place: &Place, options: &str) {
    let input = "-f lavfi -i testsrc=d=1:s=160x120:r=10 -f lavfi -i sine=d=1";
    let tags = "-metadata title=SecretCam -pix_fmt yuv420p";
    tool(place, &format!("ffmpeg -nostdin {input} {tags} {options}"));
}

fn save(place: &Place, name: &str, (width, height): (u32, u32)) {
    let image = RgbImage::from_pixel(width, height, Rgb([0, 160, 0]));
    image.save(place.folder().join(name)).unwrap();
}

fn post(place: &Place, file: &str, more: &[&str]) -> Done {
    let words = ["post", "x", "--json", "--media", file, "--alt", "A"];
    place.run(&[&words, more].concat())
}

/// The attachment of the newest post, and its bytes.
fn newest(place: &Place) -> (Value, Vec<u8>) {
    let attachment = place.json(&["timeline"])[0]["attachments"][0].clone();
    place.run(&["export", "site"]).ok();
    let site = place.folder().join("site");
    let bytes = fs::read(site.join(attachment["url"].as_str().unwrap())).unwrap();
    (attachment, bytes)
}

fn size(attachment: &Value) -> Value {
    json!([attachment["width"], attachment["height"]])
}

fn assert_no_metadata(place: &Place) {
    let mut grep = Command::new("grep");
    grep.args(["-rl", "SecretCam", "site", "home"]);
    let found = grep.current_dir(place.folder()).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}

#[test]
fn a_heic_photo_is_upright_and_loses_its_metadata() {
    let place = Place::new();
    fs::write(place.folder().join("IMG_1.HEIC"), PORTRAIT).unwrap();
    post(&place, "IMG_1.HEIC", &["--original"]).ok();
    let (attachment, bytes) = newest(&place);
    assert_eq!(size(&attachment), json!([320, 640]));
    let shown = image::load_from_memory(&bytes).unwrap().to_rgb8();
    let is_red = |x, y| shown.get_pixel(x, y).0[0] > 200;
    assert!(is_red(240, 100) && !is_red(80, 100) && !is_red(240, 500));
    assert_no_metadata(&place);
    // As an avatar too.
    place.run(&["profile", "--avatar", "IMG_1.HEIC"]).ok();
}

#[test]
fn avif_is_accepted_and_a_missing_decoder_is_named() {
    let mut place = Place::new();
    save(&place, "in.png", (200, 100));
    tool(&place, "heif-enc -A in.png -o saved.avif");
    post(&place, "saved.avif", &[]).ok();
    assert_eq!(size(&newest(&place).0), json!([200, 100]));

    fs::write(
        place.folder().join("cut.heic"),
        &PORTRAIT[..PORTRAIT.len() / 2],
    )
    .unwrap();
    let cut = post(&place, "cut.heic", &[]);
    assert!(cut.refused(1).contains("could not decode"), "{}", cut.err);

    place.env.push(("PATH", "/nonexistent".to_owned()));
    let refused = post(&place, "saved.avif", &[]);
    let advice = "apt install libheif-examples";
    assert!(refused.refused(1).contains(advice), "{}", refused.err);
    let node = Node::of(place);
    let fields: [(&str, &[u8]); 2] = [("text", b"x"), ("file", PORTRAIT)];
    let page = Guest::enter(&node.app).upload("/write", &fields).text();
    assert!(page.contains(advice), "{page}");
    assert_eq!(node.texts(&node.account).len(), 1);
}

#[test]
fn recordings_are_accepted_and_unplayable_codecs_are_named() {
    let place = Place::new();
    for (options, mime, codec) in [
        (
            "-c:v libx264 -c:a libopus -f matroska h264.webm",
            "video/mp4",
            None,
        ),
        (
            "-c:v libvpx -c:a libopus -live 1 -f matroska vp8.mkv",
            "video/webm",
            None,
        ),
        ("-c:v libx264 -c:a aac plain.mp4", "video/mp4", None),
        (
            "-c:v mpeg4 -c:a aac old.mp4",
            "video/mp4",
            Some("MPEG-4 Part 2"),
        ),
        (
            "-c:v libx265 -tag:v hvc1 -c:a aac hevc.mp4",
            "video/mp4",
            Some("HEVC"),
        ),
        (
            "-c:v prores -c:a aac edit.mov",
            "video/quicktime",
            Some("ProRes"),
        ),
    ] {
        video(&place, options);
        let done = post(&place, options.rsplit(' ').next().unwrap(), &[]);
        let posted = done.json();
        schema::holds("post", &posted);
        let warning = posted["warnings"][0].as_str();
        assert_eq!(warning.is_some(), codec.is_some(), "{options}: {posted}");
        if let Some((warning, codec)) = warning.zip(codec) {
            assert!(
                warning.contains(codec) && warning.contains("H.264"),
                "{warning}"
            );
        }
        let (attachment, bytes) = newest(&place);
        assert_eq!(attachment["mime_type"], mime, "{options}");
        fs::write(place.folder().join("published"), bytes).unwrap();
        tool(
            &place,
            "ffmpeg -nostdin -xerror -i published -map 0:v -map 0:a -f null -",
        );
    }
    assert_no_metadata(&place);
}

#[test]
fn an_mp3_that_starts_inside_a_frame_is_accepted() {
    let place = Place::new();
    tool(
        &place,
        "ffmpeg -nostdin -f lavfi -i sine=d=2 -id3v2_version 0 whole.mp3",
    );
    let whole = fs::read(place.folder().join("whole.mp3")).unwrap();
    fs::write(place.folder().join("stream.mp3"), &whole[1_001..]).unwrap();
    post(&place, "stream.mp3", &[]).ok();
    let (attachment, bytes) = newest(&place);
    assert_eq!(attachment["mime_type"], "audio/mpeg");
    assert_eq!(bytes[0], 0xFF);
    assert!(whole.ends_with(&bytes) && bytes.len() > whole.len() - 2_000);
}

#[test]
fn a_screenshot_that_is_too_long_to_stay_readable_gets_a_warning() {
    let place = Place::new();
    save(&place, "long.png", (600, 4_000));
    assert_eq!(post(&place, "long.png", &[]).json().get("warnings"), None);
    assert_eq!(size(&newest(&place).0), json!([600, 4_000]));
    save(&place, "page.png", (1_440, 3_000));
    post(&place, "page.png", &[]).ok();
    assert_eq!(size(&newest(&place).0), json!([1_080, 2_250]));
    save(&place, "endless.png", (300, 40_000));
    let posted = post(&place, "endless.png", &[]).json();
    assert!(
        posted["warnings"][0].to_string().contains("--original"),
        "{posted}"
    );
}

#[test]
fn the_browser_converts_avif_and_shows_warnings() {
    let mut place = Place::new();
    save(&place, "in.png", (200, 100));
    tool(&place, "heif-enc -A in.png -o saved.avif");
    video(&place, "-c:v mpeg4 -c:a aac old.mp4");
    fs::write(place.folder().join("phone.heic"), PORTRAIT).unwrap();
    // The node has no decoder.
    place.env.push(("PATH", "/nonexistent".to_owned()));
    let node = Node::of(place);
    let modules = peers().join("node/node_modules");
    let job = json!({ "modules": modules, "app": node.app, "folder": node.place.folder() });
    let report = browse(include_str!("peers/media.mjs"), &job);
    assert!(
        report["warning"].to_string().contains("MPEG-4 Part 2"),
        "{report}"
    );
    assert!(
        report["refusal"].to_string().contains("heif-convert"),
        "{report}"
    );
    let photo = &node.place.json(&["timeline"])[1]["attachments"][0];
    assert_eq!(size(photo), json!([200, 100]));
}
