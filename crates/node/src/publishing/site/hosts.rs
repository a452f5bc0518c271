//! Web host files that are allowed alongside a feed.
//!
//! A site may contain only the feed, so that unsigned pages cannot hide among signed ones. The
//! exceptions are files that a host needs (`spec/07-static-site.md`, 7.1).

/// Top-level names used by web hosts, crawlers or browsers. Dotfiles are allowed too.
const NAMES: [&str; 12] = [
    "404.html",
    "CNAME",
    "_headers",
    "_redirects",
    "ads.txt",
    "apple-touch-icon.png",
    "favicon.ico",
    "humans.txt",
    "netlify.toml",
    "robots.txt",
    "sitemap.xml",
    "vercel.json",
];

/// Whether a top-level entry may belong to the host.
pub(crate) fn is_of_host(name: &str) -> bool {
    // `.well-known` holds our metadata and is checked separately.
    (name.starts_with('.') && name != ".well-known") || NAMES.contains(&name)
}
