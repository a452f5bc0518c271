//! Image attachments are stored on publish, removed on delete, and discarded if the post is
//! rejected.

use std::{
    fs,
    io::{Cursor, Read as _},
    path::Path,
    process::Command,
};

use crate::setup::Setup;
use image::{ImageFormat, Rgb, RgbImage};
use ourspace_node::{
    publishing::{
        attach::{AttachError, Attacher, open},
        compose::{Draft, ProfileEdit, delete, edit_profile, post},
    },
    reading::read,
    recovery::status,
};
use ourspace_protocol::{
    feed::{check::forms::media_cid, model::Attachment},
    limits,
};
use ourspace_store::StoreError;
use ourspace_testkit::signing::{DAY, NOW};

/// An image with many colors.
fn picture(width: u32, height: u32, format: ImageFormat) -> Vec<u8> {
    let shade = |n: u32, of: u32| u8::try_from(n * 255 / of).unwrap();
    let image = RgbImage::from_fn(width, height, |x, y| {
        Rgb([shade(x, width), shade(y, height), shade((x ^ y) % 64, 64)])
    });
    let mut bytes = Cursor::new(Vec::new());
    image.write_to(&mut bytes, format).unwrap();
    bytes.into_inner()
}

fn draft(attachments: Vec<Attachment>) -> Draft {
    Draft {
        attachments,
        ..Draft::default()
    }
}

/// The stored bytes of a feed's media file.
fn kept(setup: &Setup, path: &str) -> Option<Vec<u8>> {
    let cid = media_cid(path).unwrap().parse().unwrap();
    let file = setup.home.store().read().unwrap().file(cid).unwrap();
    file.map(|mut file| {
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).unwrap();
        bytes
    })
}

#[test]
fn image_is_stored_with_its_post() {
    let setup = Setup::new();
    let date = NOW - 400 * DAY;
    let mut attacher = Attacher::new(&setup.home, date).unwrap();
    let jpeg = picture(2_000, 1_000, ImageFormat::Jpeg);
    let attachment = attacher
        .add(Cursor::new(&jpeg), " Many\r\ncolours ", true)
        .unwrap();
    assert_eq!(attachment.alt, "Many\ncolours");
    let draft = Draft {
        date: Some(date),
        ..draft(vec![attachment.clone()])
    };
    let posted = post(&setup.home, NOW, draft, Some(attacher.finish())).unwrap();
    let view = setup.item(posted.id).content.attachments.remove(0);
    assert_eq!(
        (view.file.width, view.file.height),
        (Some(1_600), Some(800))
    );
    assert_eq!(view.file.mime_type, "image/webp");
    assert_eq!(view.variants[0].width, Some(480));
    let original = view.original.unwrap();
    assert_eq!(
        (original.width, original.mime_type.as_str()),
        (Some(2_000), "image/jpeg")
    );
    for file in attachment.files() {
        assert!(file.path.starts_with("media/2024/10/"), "{}", file.path);
        let bytes = kept(&setup, &file.path).unwrap();
        assert_eq!(bytes.len() as u64, file.size);
        let pixels = image::load_from_memory(&bytes).unwrap();
        assert_eq!(file.pixels, Some((pixels.width(), pixels.height())));
    }
    let holdings = status::status(&setup.home, NOW).unwrap().holdings;
    let bytes: u64 = attachment.files().map(|file| file.size).sum();
    assert_eq!((holdings.media_files, holdings.media_bytes), (3, bytes));

    delete(&setup.home, NOW + 1, &[posted.id]).unwrap();
    for file in attachment.files() {
        assert_eq!(kept(&setup, &file.path), None);
    }
    assert_eq!(
        status::status(&setup.home, NOW)
            .unwrap()
            .holdings
            .media_files,
        0
    );
}

#[test]
fn shared_file_is_kept_until_last_post_is_deleted() {
    let setup = Setup::new();
    let png = picture(300, 200, ImageFormat::Png);
    let mut ids = Vec::new();
    let mut path = String::new();
    for n in 0..2 {
        let mut attacher = Attacher::new(&setup.home, NOW).unwrap();
        let attachment = attacher.add(Cursor::new(&png), "", false).unwrap();
        path.clone_from(&attachment.file.path);
        let draft = draft(vec![attachment]);
        let posted = post(&setup.home, NOW + n, draft, Some(attacher.finish())).unwrap();
        ids.push(posted.id);
    }
    delete(&setup.home, NOW + 5, &ids[..1]).unwrap();
    assert!(kept(&setup, &path).is_some());
    delete(&setup.home, NOW + 6, &ids[1..]).unwrap();
    assert!(kept(&setup, &path).is_none());
}

#[test]
fn rejected_attachments_leave_no_files() {
    let setup = Setup::new();
    let home = || files(setup.home.path());
    let before = (setup.state(), home());
    let png = picture(300, 200, ImageFormat::Png);
    let mut attacher = Attacher::new(&setup.home, NOW).unwrap();
    let attachment = attacher.add(Cursor::new(&png), "", false).unwrap();
    let many = vec![attachment; limits::ATTACHMENTS + 1];
    let error = post(&setup.home, NOW, draft(many), Some(attacher.finish())).unwrap_err();
    assert!(error.to_string().contains("33 files"), "{error}");
    assert_eq!((setup.state(), home()), before);

    let mut attacher = Attacher::new(&setup.home, NOW).unwrap();
    let alt = "x".repeat(limits::ALT_BYTES + 1);
    let long = attacher.add(Cursor::new(&png), &alt, false);
    assert!(matches!(long, Err(AttachError::Alt(4097))));
    for (bytes, words) in [
        (
            &b"<svg xmlns=\"http://www.w3.org/2000/svg\"/>"[..],
            "export it as PNG",
        ),
        (b"\0\0\0\x18ftypheic\0\0\0\0mif1heic", "JPEG"),
        (b"just text", "not supported"),
        (b"", "not supported"),
        (&png[..png.len() / 2], "PNG"),
    ] {
        let error = attacher.add(Cursor::new(bytes), "", false).unwrap_err();
        assert!(error.to_string().contains(words), "{words}: {error}");
    }
    drop(attacher);
    assert_eq!((setup.state(), home()), before);
}

#[test]
fn only_regular_files_can_be_attached() {
    let setup = Setup::new();
    let folder = setup.folder.path();
    assert!(matches!(
        open(&folder.join("none")),
        Err(AttachError::Absent(_))
    ));
    assert!(matches!(open(folder), Err(AttachError::NotAFile { .. })));
    let pipe = folder.join("pipe");
    let made = Command::new("mkfifo").arg(&pipe).status().unwrap();
    assert!(made.success());
    let error = open(&pipe).unwrap_err();
    assert!(error.to_string().contains("a pipe"), "{error}");
    let reader = ourspace_node::Home::open_reader(setup.home.path()).unwrap();
    let error = Attacher::new(&reader, NOW).unwrap_err();
    assert!(matches!(error, AttachError::Store(StoreError::ReadersOnly)));
}

#[test]
fn avatar_and_banner_can_be_set_and_cleared() {
    let setup = Setup::new();
    let png = picture(640, 480, ImageFormat::Png);
    let set = |now| {
        let mut attacher = Attacher::new(&setup.home, now).unwrap();
        let change = ProfileEdit {
            avatar: Some(Some(attacher.add_avatar(Cursor::new(&png)).unwrap())),
            banner: Some(Some(attacher.add_banner(Cursor::new(&png)).unwrap())),
            ..ProfileEdit::default()
        };
        edit_profile(&setup.home, now, change, Some(attacher.finish())).unwrap()
    };
    assert!(set(NOW).changed);
    let pictures = read::profile(&setup.home).unwrap().pictures;
    let avatar = pictures.avatar.unwrap();
    let banner = pictures.banner.unwrap();
    assert_eq!(avatar.file.width, avatar.file.height);
    assert_eq!(banner.file.width, Some(640));
    // Setting the same images in another month changes nothing.
    assert!(!set(NOW + 60 * DAY).changed);
    let clear = ProfileEdit {
        avatar: Some(None),
        ..ProfileEdit::default()
    };
    edit_profile(&setup.home, NOW + 61 * DAY, clear, None).unwrap();
    assert_eq!(kept(&setup, &avatar.file.url), None);
    assert!(kept(&setup, &banner.file.url).is_some());
}

/// Paths and contents of all files under `folder`, except the database, which any writer may touch.
fn files(folder: &Path) -> Vec<(String, Vec<u8>)> {
    let mut all = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            all.extend(files(&path));
        } else if !path.to_string_lossy().contains("store.db") {
            all.push((path.display().to_string(), fs::read(&path).unwrap()));
        }
    }
    all.sort();
    all
}
