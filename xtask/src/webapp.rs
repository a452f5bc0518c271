//! `cargo xtask webapp`: builds the browser app as a folder of static files.
//!
//! With the same Rust version, the result is the same on every machine: Zig, which compiles the C code and supplies
//! the C library, and Binaryen are pinned, and no path or date gets into the files.

mod packs;
mod references;
mod split;

use std::{
    collections::BTreeMap,
    env, fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

use anyhow::{Context as _, Result};

use self::split::Module;
use crate::{
    cross, no_arguments,
    peers::{Peers, Tier, debian},
    run::{self, command, output, succeed},
};

const TARGET: &str = "wasm32-wasip1";
const MANIFEST: &str = "SHA256SUMS";
const SERVICE_WORKER: &str = "service-worker.js";
/// What the shell shares with the app's pages.
const ASSETS: [&str; 6] = [
    "app.css",
    "icon-192.png",
    "icon-512.png",
    "icons.svg",
    "mark.svg",
    "push-worker.js",
];
const NODE_EXPORTS: [&str; 4] = [
    "ourspace_complete",
    "ourspace_sleep",
    "ourspace_start",
    "ourspace_turn",
];
const DECODER_EXPORTS: [&str; 2] = ["BrotliDecoderDecompress", "malloc"];
const ENVIRONMENT: [(&str, &str); 7] = [
    ("RUSTC_BOOTSTRAP", "1"),
    // Tokio otherwise refuses the features that axum turns on, although nothing here uses them. A panic is a bare
    // trap, which the shell reports as a crash: messages and the code that formats them would add to the download.
    (
        "RUSTFLAGS",
        "--cfg tokio_unstable -C target-feature=+simd128 -Z location-detail=none \
         -Z unstable-options -C panic=immediate-abort",
    ),
    ("CARGO_INCREMENTAL", "0"),
    ("CARGO_PROFILE_WEBAPP_TRIM_PATHS", "all"),
    ("CC_wasm32_wasip1", "wasi-cc"),
    ("AR_wasm32_wasip1", "cargo-zigbuild zig ar --"),
    // secp256k1 would emulate 128-bit multiplication, and zstd would inline much.
    (
        "CFLAGS_wasm32_wasip1",
        "-g0 -DNDEBUG -fno-sanitize=all -U_REENTRANT -no-pthread -DUSE_FORCE_WIDEMUL_INT64 \
         -DZSTD_NO_INLINE -DHUF_FORCE_DECOMPRESS_X1 -DZSTD_FORCE_DECOMPRESS_SEQUENCES_SHORT",
    ),
];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    if arguments == ["--profile"] {
        profile()?;
    } else {
        no_arguments(arguments)?;
    }
    build()?;
    Ok(ExitCode::SUCCESS)
}

/// Builds the bundle, prints its hash, and returns its folder.
pub(crate) fn build() -> Result<PathBuf> {
    let [early, rest] = node_module()?.split()?;
    let parts = [("node.bin", early), ("rest.bin", rest)];
    assemble("webapp", &parts, packs::BEST)
}

/// Finds out which functions a newcomer's first moments run.
fn profile() -> Result<()> {
    let module = node_module()?;
    let parts = [("node.bin", module.instrument()?)];
    let bundle = assemble("webapp-profile", &parts, packs::FAST)?;
    let profile = bundle.with_extension("bin");
    succeed(in_browsers("profile.mjs", &bundle)?.env("OURSPACE_PROFILE", &profile))?;
    module.record(&fs::read(profile)?)
}

fn node_module() -> Result<Module> {
    Module::read(&compile("ourspace-webapp", &NODE_EXPORTS, true)?)
}

/// Writes a bundle with these parts of the node.
fn assemble(folder: &str, parts: &[(&str, PathBuf)], quality: u8) -> Result<PathBuf> {
    let out = run::target_dir()?.join(folder);
    let decoder = compile("brotli-decompressor", &DECODER_EXPORTS, false)?;
    if out.exists() {
        fs::remove_dir_all(&out)?;
    }
    succeed(command("cp").args(["-R", "crates/webapp/static"]).arg(&out))?;
    for name in ASSETS {
        fs::copy(
            run::root().join("crates/web/assets").join(name),
            out.join(name),
        )?;
    }
    fill_in_texts(&out.join("strings.js"))?;
    // Under a name that ends in .gz, some hosts would have the browser decompress it.
    succeed(
        command("gzip")
            .arg("-9nc")
            .arg(decoder)
            .stdout(fs::File::create(out.join("brotli.bin"))?),
    )?;
    for (name, part) in parts {
        packs::compress(part, &out.join(name), quality)?;
    }
    packs::write_all(&out)?;
    let (sums, version) = write_manifest(&out)?;
    let files: BTreeMap<_, _> = sums
        .lines()
        .filter_map(|line| line.split_once("  "))
        .filter(|(_, name)| *name != SERVICE_WORKER)
        .map(|(hash, name)| (name, hash))
        .collect();
    let script = fs::read_to_string(out.join(SERVICE_WORKER))?
        .replace(
            "FILES = {}",
            &format!("FILES = {}", serde_json::to_string_pretty(&files)?),
        )
        .replace("VERSION = \"\"", &format!("VERSION = \"{version}\""));
    fs::write(out.join(SERVICE_WORKER), script)?;
    println!("{}  {}", write_manifest(&out)?.1, out.display());
    Ok(out)
}

/// Puts the shell's messages into its script.
fn fill_in_texts(script: &Path) -> Result<()> {
    let mut languages = BTreeMap::new();
    for tag in ["en", "de", "es", "ar"] {
        let source =
            fs::read_to_string(run::root().join(format!("crates/webapp/locales/{tag}.ftl")))?;
        let messages = source.lines().filter_map(|line| line.split_once(" = "));
        languages.insert(
            tag,
            BTreeMap::from_iter(messages.map(|(key, text)| (key.to_owned(), text.to_owned()))),
        );
    }
    let texts = format!("TEXTS = {}", serde_json::to_string(&languages)?);
    Ok(fs::write(
        script,
        fs::read_to_string(script)?.replace("TEXTS = {}", &texts),
    )?)
}

/// The bundle for a package: the one in `OURSPACE_WEBAPP`, or else a new one.
pub(crate) fn for_package() -> Result<PathBuf> {
    env::var_os("OURSPACE_WEBAPP").map_or_else(build, |folder| Ok(folder.into()))
}

/// The last release's commit, and the variable that names its bundle for the browser tests.
const RELEASE: &str = "8bbb0d1";
const RELEASED_VARIABLE: &str = "OURSPACE_RELEASED_WEBAPP";

/// The last release's bundle: the folder in the environment, or else one that is built once from the git history.
fn released() -> Result<PathBuf> {
    if let Some(folder) = env::var_os(RELEASED_VARIABLE) {
        return fs::canonicalize(folder)
            .with_context(|| format!("cannot find {RELEASED_VARIABLE}"));
    }
    let cache = run::cache()?.join(format!("release-{RELEASE}"));
    let bundle = cache.join("webapp");
    if bundle.exists() {
        return Ok(bundle);
    }
    let source = cache.join("source");
    let archive = cache.join("source.tar");
    fs::create_dir_all(&source)?;
    succeed(
        command("git")
            .args(["archive", RELEASE, "--output"])
            .arg(&archive),
    )
    .context("the release is not in this clone: run `git fetch --unshallow`")?;
    succeed(command("tar").arg("-xf").arg(&archive).current_dir(&source))?;
    println!("building {RELEASE} into {} (once)", bundle.display());
    let mut cargo = run::cargo();
    cargo.args(["xtask", "webapp"]).current_dir(&source);
    succeed(cargo.env("CARGO_TARGET_DIR", source.join("target")))?;
    fs::rename(source.join("target/webapp"), &bundle)?;
    fs::remove_file(archive)?;
    fs::remove_dir_all(source)?;
    Ok(bundle)
}

/// Runs the bundle's tests in real browsers, beside native nodes.
pub(crate) fn test() -> Result<()> {
    let bundle = build()?;
    succeed(in_browsers("*.test.mjs", &bundle)?.env(RELEASED_VARIABLE, released()?))
}

/// The benchmarks that drive a browser, each with its script.
pub(crate) const BENCHMARKS: [(&str, &str); 2] =
    [("browser", "bench.mjs"), ("walk", "walk/main.mjs")];

/// Runs one of the [`BENCHMARKS`].
pub(crate) fn bench(script: &str, is_dev: bool) -> Result<()> {
    let mut node = in_browsers(script, &for_package()?)?;
    if !is_dev {
        let build = "build --release -p ourspace --features jemalloc";
        succeed(run::cargo().args(build.split(' ')))?;
        let program = run::target_dir()?.join("release/ourspace");
        node.env("OURSPACE_PROGRAM", program);
    }
    succeed(node.env(RELEASED_VARIABLE, released()?))
}

/// The command that runs some scripts of the tests' folder, after it has built and installed what they need.
fn in_browsers(scripts: &str, bundle: &Path) -> Result<Command> {
    succeed(run::cargo().args([
        "build",
        "--locked",
        "--workspace",
        "--bin",
        "ourspace",
        "--example",
        "lab",
    ]))?;
    debian::require(debian::WEBKIT)?;
    let mut node = command("sh");
    Peers::install(Tier::Full)?.lend(&mut node)?;
    node.arg("-c").arg(format!("\"$OURSPACE_PEERS/node22/bin/node\" --test --test-concurrency=1 --test-reporter=spec crates/webapp/tests/{scripts}"));
    node.env("OURSPACE_WEBAPP", bundle);
    node.env(
        "OURSPACE_PROGRAM",
        run::target_dir()?.join("debug/ourspace"),
    );
    Ok(node)
}

/// Builds a package as a WebAssembly module.
fn compile(package: &str, exports: &[&str], keeps_symbols: bool) -> Result<PathBuf> {
    // In the usual folder, these settings would make Cargo rebuild the native program's dependencies.
    let folder = run::target_dir()?.join("webapp-build");
    let mut path = cross::path_with_zig()?;
    path.push(":");
    path.push(run::root().join("xtask/webapp"));
    cross::install_std_source(&cross::rustlib()?, TARGET)?;
    let mut cargo = run::cargo();
    cargo
        .args("rustc --locked --lib --crate-type staticlib --profile webapp".split(' '))
        .args([
            "--manifest-path=crates/webapp/Cargo.toml",
            "-p",
            package,
            "-Zbuild-std=std,panic_abort",
            "-Zbuild-std-features=optimize_for_size",
            "-Ztrim-paths",
            "--target",
            TARGET,
        ]);
    succeed(
        cargo
            .envs(ENVIRONMENT)
            .env("PATH", &path)
            .env("CARGO_TARGET_DIR", &folder),
    )?;
    let module = folder.join(format!("{package}.wasm"));
    let mut linker = command("python-zig");
    linker.env("PATH", path)
        .args("cc -target wasm32-wasi -mcpu=baseline+bulk_memory -mexec-model=reactor -O2 -Wl,-z,stack-size=4194304".split(' '))
        .args((!keeps_symbols).then_some("-s"))
        .args(exports.iter().map(|name| format!("-Wl,--export={name}")))
        .arg(folder.join(TARGET).join(format!("webapp/lib{}.a", package.replace('-', "_"))));
    succeed(linker.arg("-o").arg(&module))?;
    if keeps_symbols {
        link_with_relocations(&mut linker)?;
    }
    Ok(module)
}

/// `zig cc` refuses `--emit-relocs`, so this repeats the call of the linker that it prints.
fn link_with_relocations(zig_cc: &mut Command) -> Result<()> {
    let printed = String::from_utf8(zig_cc.env("ZIG_VERBOSE_LINK", "1").output()?.stderr)?;
    let call = printed.lines().find(|line| line.starts_with("wasm-ld "));
    let mut linker = command("python-zig");
    linker.args(
        call.context("Zig has not printed its linker's call")?
            .split(' '),
    );
    succeed(
        linker
            .arg("--emit-relocs")
            .env("PATH", cross::path_with_zig()?),
    )
}

/// Lists the files with their hashes. Returns that list and its own hash.
fn write_manifest(folder: &Path) -> Result<(String, String)> {
    let mut names = fs::read_dir(folder)?
        .map(|entry| Ok(entry?.file_name()))
        .collect::<Result<Vec<_>>>()?;
    names.retain(|name| name != MANIFEST);
    names.sort();
    let sums = output(Command::new("sha256sum").current_dir(folder).args(names))?;
    fs::write(folder.join(MANIFEST), &sums)?;
    let hash = output(Command::new("sha256sum").current_dir(folder).arg(MANIFEST))?;
    Ok((
        sums,
        hash.get(..64).context("sha256sum gave no hash")?.to_owned(),
    ))
}
