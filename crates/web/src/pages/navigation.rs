//! Each page's place in the app: the page above it, and its part of the manual.

/// The path of a page, and the key of its title.
type Parent = Option<(&'static str, &'static str)>;

const PROFILE: Parent = Some(("/settings", "profile"));
const ACCOUNT: Parent = Some(("/settings?tab=account", "account"));
const RECOVERY: Parent = Some(("/settings/recovery", "recovery"));
const ADVANCED: Parent = Some(("/settings?tab=advanced", "advanced"));
const PEOPLE: Parent = Some(("/people", "people"));
const HELP: Parent = Some(("/help", "help"));

/// Path prefixes, each with its page of the manual and its parent. The first match counts.
const ROUTES: &[(&str, &str, Parent)] = &[
    ("/settings/connections", "other-networks", ACCOUNT),
    ("/settings/phone", "phone", ACCOUNT),
    ("/devices", "devices", ACCOUNT),
    ("/moving", "hosting-and-import", ACCOUNT),
    ("/settings/name", "names", PROFILE),
    ("/settings/contacts", "finding-people", PROFILE),
    ("/settings/recovery", "backup-and-recovery", None),
    ("/phrases", "backup-and-recovery", RECOVERY),
    ("/held", "backup-and-recovery", RECOVERY),
    ("/settings/mirror", "mirror", ADVANCED),
    ("/settings/apps", "apps", ADVANCED),
    ("/tokens", "apps", ADVANCED),
    ("/settings/chains", "payments", ADVANCED),
    ("/network", "networking", ADVANCED),
    ("/magnet", "gittorrent", None),
    ("/settings", "getting-started#settings", None),
    ("/people", "finding-people", None),
    ("/contacts", "finding-people", PEOPLE),
    ("/starter-packs", "finding-people", PEOPLE),
    ("/invite", "getting-started#follow-and-invite", PEOPLE),
    ("/invitation", "getting-started#follow-and-invite", None),
    ("/friends", "friends", None),
    ("/messages", "messages", None),
    ("/chats", "group-chats", None),
    ("/pay", "payments", None),
    ("/articles", "blog", None),
    ("/website", "blog", None),
    ("/feeds", "feeds", None),
    ("/write", "posting", None),
    ("/edit", "posting", None),
    ("/search", "posting#search", None),
    ("/alerts", "posting#system-notifications", None),
    ("/bookmarks", "following#lists-and-bookmarks", None),
    ("/moves", "following#when-an-account-moves", None),
    ("/at/", "following", None),
    ("/help/", "troubleshooting", HELP),
];

#[derive(Clone, Copy, Debug)]
pub(super) struct Navigation {
    pub(super) help: &'static str,
    pub(super) parent: Parent,
}

impl Navigation {
    pub(super) fn of(path: &str) -> Self {
        let route = ROUTES.iter().find(|route| path.starts_with(route.0));
        Self {
            help: route.map_or("getting-started#read", |route| route.1),
            parent: route.and_then(|route| route.2),
        }
    }
}
