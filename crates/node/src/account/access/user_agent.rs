//! Names for logins. They come from fixed lists, so no text of the browser's is stored.

/// Tokens and their names. The first match counts, because browsers include each other's tokens.
type Names = [(&'static str, &'static str); 7];

const BROWSERS: Names = [
    ("Edg", "Edge"),
    ("SamsungBrowser", "Samsung Internet"),
    ("Firefox", "Firefox"),
    ("FxiOS", "Firefox"),
    ("Chrome", "Chrome"),
    ("CriOS", "Chrome"),
    ("Safari", "Safari"),
];
const SYSTEMS: Names = [
    ("iPhone", "iPhone"),
    ("iPad", "iPad"),
    ("Android", "Android"),
    ("CrOS", "ChromeOS"),
    ("Windows", "Windows"),
    ("Macintosh", "Mac"),
    ("Linux", "Linux"),
];

pub(super) fn name(user_agent: &str) -> String {
    let find = |names: Names| {
        names
            .into_iter()
            .find_map(|(token, name)| user_agent.contains(token).then_some(name))
    };
    let browser = find(BROWSERS).unwrap_or("Browser");
    find(SYSTEMS).map_or_else(
        || browser.to_owned(),
        |system| format!("{browser} ({system})"),
    )
}
