//! The throughput and the memory of file encryption, from a cached file to nowhere.

use std::{
    fs::File,
    io::{self, Read as _},
    path::Path,
};

use anyhow::{Result, ensure};
use ourspace_bench::{Cost, Goal, line, median, memory};
use ourspace_e2ee::{
    Key,
    file::{Cipher, Decryptor, Encryptor},
};

use crate::{age::Age, kilobytes, millis};

const SIZE: u64 = 500_000_000;

pub(crate) fn measure(folder: &Path, age: &Age) -> Result<()> {
    let plain = folder.join("video");
    let sealed = folder.join("video.sealed");
    let key = Key([1; 32]);
    io::copy(&mut io::repeat(7).take(SIZE), &mut File::create(&plain)?)?;
    let before = memory().1;
    let encryptor = || File::open(&plain).map(|file| Encryptor::new(file, key.clone()));
    io::copy(&mut encryptor()?, &mut File::create(&sealed)?)?;
    age.time(1, &["-R", "one", "-o", "video.age", "video"])?;
    let mut times: [Vec<f64>; 4] = Default::default();
    for _ in 0..5 {
        let (_, cost) = Cost::of(|| io::copy(&mut encryptor()?, &mut io::sink()))?;
        times[0].push(millis(cost.wall));
        times[1].push(age.time(1, &["-R", "one", "video"])?);
        let cipher = Cipher {
            key: key.clone(),
            size: SIZE,
        };
        let mut decryptor = Decryptor::new(File::open(&sealed)?, cipher, 0);
        let (size, cost) = Cost::of(|| io::copy(&mut decryptor, &mut io::sink()))?;
        ensure!(size == SIZE, "the plaintext has {size} bytes");
        times[2].push(millis(cost.wall));
        times[3].push(age.time(1, &["-d", "-i", "identity", "video.age"])?);
    }
    let goal = Some(Goal::AtLeast(500.0));
    let lines = [
        ("encrypting media", goal),
        ("age", None),
        ("decrypting media", goal),
        ("age", None),
    ];
    for ((what, goal), times) in lines.into_iter().zip(times) {
        line(what, kilobytes(SIZE) / median(times), "MB/s", goal);
    }
    line(
        "growth of peak memory",
        kilobytes(memory().1 - before),
        "KB",
        None,
    );
    Ok(())
}
