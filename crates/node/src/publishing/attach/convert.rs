//! Converts formats whose decoders cannot be shipped, with programs that the user has installed.
//!
//! Only files that the user has chosen get here. The result is parsed and stripped of metadata like
//! any other file.

use std::{
    env,
    fs::{self, File},
    io::{self, Seek as _},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use ourspace_media::{Heif, MediaError, PICTURE_BYTES};
use ourspace_platform::fs::{is_program, private_temp_dir, temp_dir};
use ourspace_platform::{IN_BROWSER, SYSTEM, System};

/// The programs that may decode HEIC and AVIF, best first. libheif's was renamed in version 1.18.
const DECODERS: [&str; 3] = ["heif-dec", "heif-convert", "ffmpeg"];
const IMAGE_TIMEOUT: Duration = Duration::from_secs(120);
const VIDEO_TIMEOUT: Duration = Duration::from_secs(1800);
const POLL: Duration = Duration::from_millis(10);

const INSTALL: &str = match SYSTEM {
    _ if IN_BROWSER => "take a screenshot of it and use that, or set your camera to save JPEG",
    System::Windows => {
        "install ffmpeg or heif-convert on your PATH and try again, or export it as JPEG"
    }
    _ => {
        "install heif-convert 1.18 or later (`apt install libheif-examples`, on Ubuntu with `libheif-plugin-libde265`; `dnf install libheif-tools` or `brew install libheif`) and try again, or export it as JPEG"
    }
};
const FAILED: &str = "the installed heif-convert or ffmpeg could not decode it; photos from iOS 18 and later need libheif 1.18 or later and its HEVC decoder, `libheif-plugin-libde265` (on Debian 12, from bookworm-backports); install those, or export it as JPEG";

fn installed(program: &str) -> Option<PathBuf> {
    let path = env::var_os("PATH")?;
    let folders = env::split_paths(&path).filter(|folder| folder.is_absolute());
    folders
        .map(|folder| {
            folder
                .join(program)
                .with_extension(env::consts::EXE_EXTENSION)
        })
        .find(|file| is_program(file))
}

/// Checks that a decoder for the image is installed.
pub(super) fn check(heif: Heif) -> Result<(), MediaError> {
    heif.check()?;
    match DECODERS.iter().any(|name| installed(name).is_some()) {
        true => Ok(()),
        false => Err(refusal(heif, INSTALL)),
    }
}

fn refusal(heif: Heif, advice: &'static str) -> MediaError {
    let found = match heif.is_avif {
        true => "an AVIF image without a decoder",
        false => "a HEIC image without a decoder",
    };
    MediaError::NotTaken { found, advice }
}

/// A HEIC or AVIF image as a JPEG or, with transparency, a PNG. Any other file is unchanged.
///
/// # Errors
/// [`MediaError`], which says what to install.
pub fn decodable(bytes: Vec<u8>) -> Result<Vec<u8>, MediaError> {
    let Some(heif) = Heif::of(&bytes) else {
        return Ok(bytes);
    };
    let size = bytes.len() as u64;
    let limit = PICTURE_BYTES;
    if size > limit {
        let what = "picture";
        return Err(MediaError::TooLarge { what, size, limit });
    }
    check(heif)?;
    let folder = private_temp_dir(&temp_dir(), "ourspace-");
    let folder = folder.map_err(MediaError::Write)?;
    let input = if heif.is_avif { "in.avif" } else { "in.heic" };
    fs::write(folder.path().join(input), bytes).map_err(MediaError::Write)?;
    let programs = DECODERS.iter().filter_map(|name| installed(name));
    let mut decoded = programs.filter_map(|program| decode(&program, heif, folder.path(), input));
    decoded.next().ok_or_else(|| refusal(heif, FAILED))
}

fn decode(program: &Path, heif: Heif, folder: &Path, input: &str) -> Option<Vec<u8>> {
    let extension = if heif.has_alpha { "png" } else { "jpg" };
    let mut command = Command::new(program);
    match program.file_stem().is_some_and(|name| name == "ffmpeg") {
        true => command.args([
            "-nostdin",
            "-y",
            "-f",
            "mov",
            "-i",
            input,
            "-frames:v",
            "1",
            "-q:v",
            "2",
        ]),
        false => command.args(["-q", "92", input]),
    };
    command.arg(format!("out.{extension}")).current_dir(folder);
    run(
        command.stdin(Stdio::null()).stdout(Stdio::null()),
        IMAGE_TIMEOUT,
    )
    .ok()?;
    // The images of a burst are numbered.
    let read = |name| fs::read(folder.join(format!("{name}.{extension}"))).ok();
    let image = read("out").or_else(|| read("out-1"))?;
    match ourspace_media::dimensions(&image) {
        Ok(size) => heif.is_whole(size).then(|| heif.upright(image)),
        // The caller reports that it is too large.
        Err(MediaError::TooLarge { .. } | MediaError::TooMuchMemory { .. }) => Some(image),
        Err(_) => None,
    }
}

/// Moves the H.264 of a WebM file into a fragmented MP4, with its sound as AAC. `None` if ffmpeg is
/// missing or fails.
pub(super) fn remux(webm: &File, scratch: &Path) -> Option<File> {
    let mut command = Command::new(installed("ffmpeg")?);
    let mut mp4 = tempfile::tempfile_in(scratch).ok()?;
    command
        .args([
            "-f", "matroska", "-i", "pipe:0", "-c:v", "copy", "-c:a", "aac",
        ])
        .args([
            "-movflags",
            "frag_keyframe+delay_moov",
            "-f",
            "mp4",
            "pipe:1",
        ])
        .stdin(webm.try_clone().ok()?)
        .stdout(mp4.try_clone().ok()?);
    run(&mut command, VIDEO_TIMEOUT).ok()?;
    mp4.rewind().ok()?;
    Some(mp4)
}

fn run(command: &mut Command, timeout: Duration) -> io::Result<()> {
    // A program that the node starts must not see its password.
    command
        .env_remove("OURSPACE_PASSWORD")
        .stderr(Stdio::null());
    let mut child = command.spawn()?;
    let started = Instant::now();
    while child.try_wait()?.is_none() {
        if started.elapsed() >= timeout {
            child.kill()?;
        }
        thread::sleep(POLL);
    }
    let status = child.wait()?;
    match status.success() {
        true => Ok(()),
        false => Err(io::Error::other(status.to_string())),
    }
}
