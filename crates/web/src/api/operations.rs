//! The IDs and tags of operations, which follow from their methods and paths.

/// Each tag, whether apps that signed in through OAuth may use it, and the first words of its paths.
/// Any other path has the tag `node`.
pub(super) const TAGS: [(&str, bool, &str); 11] = [
    (
        "posts",
        true,
        "timeline items search notifications bookmarks hashtags uploads events calendar",
    ),
    ("feeds", true, "feeds lists"),
    (
        "people",
        true,
        "me profile accounts follows suggestions people starter",
    ),
    ("moderation", true, "muted moderation hidden"),
    ("messages", true, "contacts messages chats"),
    (
        "friends",
        false,
        "friends audiences discovery unreadable invite invitations",
    ),
    ("communities", false, "communities"),
    ("blog", false, "drafts scheduled website export imports"),
    ("payments", false, "payments balance chains names"),
    (
        "account",
        false,
        "devices phrases moves vault guardians backups held encryption password phone logins tokens apps",
    ),
    ("node", false, ""),
];

pub(super) fn tag(path: &str) -> (&'static str, bool) {
    let first = path.split(['/', '-']).nth(1);
    let found = TAGS
        .iter()
        .find(|(.., words)| words.split(' ').any(|word| Some(word) == first));
    found.map_or(("node", false), |(tag, is_open, _)| (tag, *is_open))
}

pub(super) fn is_open_to_apps(path: &str) -> bool {
    tag(path).1
}

/// For example `create_item` for `POST /items`, and `get_item_thread` for `GET /items/{…}/thread`.
pub(super) fn id(method: &str, path: &str) -> String {
    let verb = match method {
        "post" if path.ends_with('s') => "create",
        "patch" => "update",
        other => other,
    };
    let mut words = vec![verb];
    let mut segments = path.split('/').skip(1).peekable();
    while let Some(segment) = segments.next() {
        let is_one = segments
            .peek()
            .map_or(verb == "create", |next| next.starts_with('{'));
        if !segment.starts_with('{') {
            words.push(match segment {
                "replies" if is_one => "reply",
                "communities" if is_one => "community",
                "book" if is_one => "book_entry",
                _ => segment
                    .strip_suffix('s')
                    .filter(|_| is_one)
                    .unwrap_or(segment),
            });
        }
    }
    words.join("_").replace('-', "_")
}
