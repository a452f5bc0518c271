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
    ("/devices/phone", "phone#link-a-phone", ACCOUNT),
    ("/devices", "devices", ACCOUNT),
    ("/moving", "import", ACCOUNT),
    ("/settings/name", "blog#use-a-domain-name", PROFILE),
    ("/settings/contacts", "friends#find-your-contacts", PROFILE),
    ("/settings/recovery", "keep-your-account", None),
    ("/phrases", "keep-your-account", RECOVERY),
    ("/held", "keep-your-account#catching-up", RECOVERY),
    ("/settings/mirror", "start#stay-online", ADVANCED),
    ("/settings/apps", "apps", ADVANCED),
    ("/tokens", "apps", ADVANCED),
    ("/settings/chains", "payments", ADVANCED),
    ("/network", "networking", ADVANCED),
    ("/magnet", "gittorrent", None),
    ("/settings", "start#settings", None),
    ("/people", "friends#follow-someone", None),
    ("/contacts", "friends#find-your-contacts", PEOPLE),
    ("/starter-packs", "friends#follow-someone", PEOPLE),
    ("/invite", "friends#invite-someone", PEOPLE),
    ("/invitation", "friends#invite-someone", None),
    ("/friends", "friends", None),
    ("/messages", "messages", None),
    ("/chats", "messages#groups", None),
    ("/pay", "payments", None),
    ("/articles", "blog", None),
    ("/website", "blog#publish-your-website", None),
    ("/feeds", "start#lists-feeds-and-bookmarks", None),
    ("/communities", "communities", None),
    ("/events/", "post#events", Some(("/events", "events"))),
    ("/events", "post#events", None),
    ("/write", "post", None),
    ("/edit", "post#edit-or-delete", None),
    ("/search", "start#search", None),
    ("/alerts", "start#notifications", None),
    ("/bookmarks", "start#lists-feeds-and-bookmarks", None),
    ("/moves", "friends#when-an-account-moves", None),
    ("/at/", "friends#follow-someone", None),
    ("/help/", "problems", HELP),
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
            help: route.map_or("start#read", |route| route.1),
            parent: route.and_then(|route| route.2),
        }
    }
}
