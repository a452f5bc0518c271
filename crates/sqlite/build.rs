//! Compiles SQLite with one cipher, ChaCha20-Poly1305.

const ENABLED: [&str; 10] = [
    "HAVE_ISNAN",
    "HAVE_USLEEP",
    "SQLITE3MC_OMIT_AES_HARDWARE_SUPPORT",
    "SQLITE_DEFAULT_FOREIGN_KEYS",
    "SQLITE_ENABLE_API_ARMOR",
    "SQLITE_ENABLE_DBPAGE_VTAB",
    "SQLITE_ENABLE_DBSTAT_VTAB",
    "SQLITE_ENABLE_FTS5",
    "SQLITE_THREADSAFE",
    "SQLITE_USE_URI",
];
const DISABLED: [&str; 7] = [
    "HAVE_CIPHER_AEGIS",
    "HAVE_CIPHER_AES_128_CBC",
    "HAVE_CIPHER_AES_256_CBC",
    "HAVE_CIPHER_ASCON128",
    "HAVE_CIPHER_RC4",
    "HAVE_CIPHER_SQLCIPHER",
    // The statistics take a global lock for every allocation.
    "SQLITE_DEFAULT_MEMSTATUS",
];

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let mut build = cc::Build::new();
    if std::env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system == "wasi") {
        println!("cargo::rerun-if-changed=src/wasi.c");
        build
            .file("src/wasi.c")
            .include(sqlite3mc_src::source_dir());
    } else {
        build.file(sqlite3mc_src::source_dir().join(sqlite3mc_src::SOURCE_FILE));
    }
    build
        .flags(ENABLED.map(|name| format!("-D{name}=1")))
        .flags(DISABLED.map(|name| format!("-D{name}=0")))
        .warnings(false)
        // `rusqlite` does not depend on this crate, so the linker may see it later.
        .link_lib_modifier("+whole-archive")
        .compile("sqlite3mc");
}
