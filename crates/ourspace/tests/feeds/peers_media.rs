//! What phones, browsers and editors produce, made and converted by the real libheif and ffmpeg.

use std::{fs, process::Command};

use image::{Rgb, RgbImage};
use serde_json::{Value, json};

use crate::{
    nodes::Node,
    schema,
    served::Guest,
    support::{Done, Shell, browse, peers},
};

/// 640 x 320, blue with a red top left quarter, and rotated as an iPhone does it: by the container
/// and again in EXIF. Its EXIF names the maker `SecretCam`. Made with libheif 1.23.
const PORTRAIT: &[u8] = include_bytes!("../samples/portrait.heic");

fn tool(shell: &Shell, line: &str) {
    let mut words = line.split(' ');
    let mut command = Command::new(words.next().unwrap());
    let output = command.args(words).current_dir(shell.folder()).output();
    let output = output.unwrap();
    assert!(output.status.success(), "{output:?}");
}

fn video(shell: &Shell, options: &str) {
    let input = "-f lavfi -i testsrc=d=1:s=160x120:r=10 -f lavfi -i sine=d=1";
    let tags = "-metadata title=SecretCam -pix_fmt yuv420p";
    tool(shell, &format!("ffmpeg -nostdin {input} {tags} {options}"));
}

fn save(shell: &Shell, name: &str, width: u32, height: u32) {
    let image = RgbImage::from_pixel(width, height, Rgb([0, 160, 0]));
    image.save(shell.folder().join(name)).unwrap();
}

fn post(shell: &Shell, file: &str, more: &[&str]) -> Done {
    let words = ["post", "x", "--json", "--media", file, "--alt", "A"];
    shell.run(&[&words, more].concat())
}

/// The attachment of the newest post, and its bytes.
fn newest(shell: &Shell) -> (Value, Vec<u8>) {
    let attachment = shell.json(&["timeline"])[0]["attachments"][0].clone();
    shell.run(&["export", "site"]).ok();
    let site = shell.folder().join("site");
    let bytes = fs::read(site.join(attachment["url"].as_str().unwrap())).unwrap();
    (attachment, bytes)
}

fn size(attachment: &Value) -> Value {
    json!([attachment["width"], attachment["height"]])
}

fn assert_no_metadata(shell: &Shell) {
    let mut grep = Command::new("grep");
    grep.args(["-rl", "SecretCam", "site", "home"]);
    let found = grep.current_dir(shell.folder()).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}

#[test]
fn a_heic_photo_is_upright_and_loses_its_metadata() {
    let shell = Shell::new();
    fs::write(shell.folder().join("IMG_1.HEIC"), PORTRAIT).unwrap();
    post(&shell, "IMG_1.HEIC", &["--original"]).ok();
    let (attachment, bytes) = newest(&shell);
    assert_eq!(size(&attachment), json!([320, 640]));
    let shown = image::load_from_memory(&bytes).unwrap().to_rgb8();
    let is_red = |x, y| shown.get_pixel(x, y).0[0] > 200;
    assert!(is_red(240, 100) && !is_red(80, 100) && !is_red(240, 500));
    assert_no_metadata(&shell);
    // As an avatar too.
    shell.run(&["profile", "--avatar", "IMG_1.HEIC"]).ok();
}

#[test]
fn avif_is_accepted_and_a_missing_decoder_is_named() {
    let mut shell = Shell::new();
    save(&shell, "in.png", 200, 100);
    tool(&shell, "heif-enc -A in.png -o saved.avif");
    post(&shell, "saved.avif", &[]).ok();
    assert_eq!(size(&newest(&shell).0), json!([200, 100]));

    fs::write(
        shell.folder().join("cut.heic"),
        &PORTRAIT[..PORTRAIT.len() / 2],
    )
    .unwrap();
    let cut = post(&shell, "cut.heic", &[]);
    assert!(cut.refused(1).contains("could not decode"), "{}", cut.err);

    shell.env.push(("PATH", "/nonexistent".to_owned()));
    let refused = post(&shell, "saved.avif", &[]);
    let advice = "apt install libheif-examples";
    assert!(refused.refused(1).contains(advice), "{}", refused.err);
    let node = Node::of(shell);
    let fields: [(&str, &[u8]); 2] = [("text", b"x"), ("file", PORTRAIT)];
    let page = Guest::enter(&node.app).upload("/write", &fields).text();
    assert!(page.contains(advice), "{page}");
    assert_eq!(node.texts(&node.account).len(), 1);
}

#[test]
fn recordings_are_accepted_and_unplayable_codecs_are_named() {
    let shell = Shell::new();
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
        video(&shell, options);
        let done = post(&shell, options.rsplit(' ').next().unwrap(), &[]);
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
        let (attachment, bytes) = newest(&shell);
        assert_eq!(attachment["mime_type"], mime, "{options}");
        fs::write(shell.folder().join("published"), bytes).unwrap();
        tool(
            &shell,
            "ffmpeg -nostdin -xerror -i published -map 0:v -map 0:a -f null -",
        );
    }
    assert_no_metadata(&shell);
}

#[test]
fn an_mp3_that_starts_inside_a_frame_is_accepted() {
    let shell = Shell::new();
    tool(
        &shell,
        "ffmpeg -nostdin -f lavfi -i sine=d=2 -id3v2_version 0 whole.mp3",
    );
    let whole = fs::read(shell.folder().join("whole.mp3")).unwrap();
    fs::write(shell.folder().join("stream.mp3"), &whole[1_001..]).unwrap();
    post(&shell, "stream.mp3", &[]).ok();
    let (attachment, bytes) = newest(&shell);
    assert_eq!(attachment["mime_type"], "audio/mpeg");
    assert_eq!(bytes[0], 0xFF);
    assert!(whole.ends_with(&bytes) && bytes.len() > whole.len() - 2_000);
}

#[test]
fn the_browser_converts_avif_and_shows_warnings() {
    let mut shell = Shell::new();
    save(&shell, "in.png", 200, 100);
    tool(&shell, "heif-enc -A in.png -o saved.avif");
    video(&shell, "-c:v mpeg4 -c:a aac old.mp4");
    fs::write(shell.folder().join("phone.heic"), PORTRAIT).unwrap();
    // The node has no decoder.
    shell.env.push(("PATH", "/nonexistent".to_owned()));
    let node = Node::of(shell);
    let modules = peers().join("node/node_modules");
    let job = json!({ "modules": modules, "app": node.app, "folder": node.shell.folder() });
    let report = browse(include_str!("../peers/media.mjs"), &job);
    assert!(
        report["warning"].to_string().contains("MPEG-4 Part 2"),
        "{report}"
    );
    assert!(
        report["refusal"].to_string().contains("heif-convert"),
        "{report}"
    );
    let photo = &node.shell.json(&["timeline"])[1]["attachments"][0];
    assert_eq!(size(photo), json!([200, 100]));
}

mod slow {
    use super::*;

    #[test]
    fn a_screenshot_that_is_too_long_to_stay_readable_gets_a_warning() {
        let shell = Shell::new();
        save(&shell, "long.png", 600, 4_000);
        assert_eq!(post(&shell, "long.png", &[]).json().get("warnings"), None);
        assert_eq!(size(&newest(&shell).0), json!([600, 4_000]));
        save(&shell, "page.png", 1_440, 3_000);
        post(&shell, "page.png", &[]).ok();
        assert_eq!(size(&newest(&shell).0), json!([1_080, 2_250]));
        save(&shell, "endless.png", 300, 40_000);
        let posted = post(&shell, "endless.png", &[]).json();
        assert!(
            posted["warnings"][0].to_string().contains("--original"),
            "{posted}"
        );
    }
}
