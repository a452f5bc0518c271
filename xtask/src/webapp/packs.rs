//! The bundle's compressed files, since not every host compresses what it serves.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::Result;

use crate::{
    cross,
    run::{self, command, succeed},
};

pub(super) const BEST: u8 = 11;
pub(super) const FAST: u8 = 1;
/// Writes the size as four little-endian bytes, and then the Brotli stream.
const COMPRESS: &str = "import brotli, sys; data = sys.stdin.buffer.read(); \
    packed = brotli.compress(data, quality=int(sys.argv[1]), lgwin=24); \
    sys.stdout.buffer.write(len(data).to_bytes(4, 'little') + packed)";
const HELP: [&str; 3] = ["docs/guide", "docs/how-to", "docs/reference"];
/// The worker's modules. It starts only under the service worker, which unpacks them.
const WORKER_MODULES: [&str; 10] = [
    "blocks.js",
    "channels.js",
    "disk.js",
    "fetch.js",
    "files.js",
    "journal.js",
    "memory.js",
    "node.js",
    "parts.js",
    "storage.js",
];

pub(super) fn compress(from: &Path, to: &Path, quality: u8) -> Result<()> {
    succeed(
        command("python3")
            .env("PATH", cross::path_with_zig()?)
            .args(["-c", COMPRESS, &quality.to_string()])
            .stdin(fs::File::open(from)?)
            .stdout(fs::File::create(to)?),
    )
}

/// Writes the scripts and styles, the help, and each language but English.
pub(super) fn write_all(out: &Path) -> Result<()> {
    let mut assets = list(&["crates/web/assets"], &["js", "css"])?;
    assets.push("crates/web/assets/reader/ethereum.js".to_owned());
    assets.retain(|path| !super::ASSETS.iter().any(|name| path.ends_with(name)));
    for name in WORKER_MODULES {
        fs::remove_file(out.join(name))?;
        assets.push(format!("crates/webapp/static/{name}"));
    }
    write(&out.join("assets.bin"), assets)?;
    write(&out.join("help.bin"), list(&HELP, &["md"])?)?;
    for tag in ["de", "es", "ar"] {
        let source = format!("crates/web/locales/{tag}.ftl");
        write(&out.join(format!("{tag}.bin")), vec![source])?;
    }
    Ok(())
}

/// The paths in the repository of some folders' files.
fn list(folders: &[&str], extensions: &[&str]) -> Result<Vec<String>> {
    let mut paths = Vec::new();
    for folder in folders {
        for entry in fs::read_dir(run::root().join(folder))? {
            let name = entry?.file_name();
            let extension = Path::new(&name).extension().unwrap_or_default();
            if extensions.iter().any(|wanted| extension == *wanted) {
                paths.push(format!("{folder}/{}", name.display()));
            }
        }
    }
    Ok(paths)
}

/// A pack is a JSON object of texts, by their paths in the repository.
fn write(pack: &Path, paths: Vec<String>) -> Result<()> {
    let mut texts = BTreeMap::new();
    for path in paths {
        let text = fs::read_to_string(run::root().join(&path))?;
        texts.insert(path, text);
    }
    let json = tempfile::NamedTempFile::new()?;
    fs::write(&json, serde_json::to_vec(&texts)?)?;
    compress(json.path(), pack, BEST)
}
