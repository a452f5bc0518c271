//! The table of routes, and the parameters that several of them read.

mod accounts;
mod direct;
mod filters;
mod instance;
mod lists;
mod media;
mod notifications;
mod oauth;
mod publish;
mod relationships;
mod search;
mod statuses;
mod timelines;

use ourspace_node::publishing::compose::Key;

use crate::{
    call::Call,
    entities::Visibility,
    error::{Error, Result},
};

/// A pattern, the scope that it needs, and its handler, which may block.
///
/// A pattern is a method and a path without `/api/`. In it, `#` is a number, `*` is any segment, and `|`
/// separates alternatives.
pub(crate) type Route = (&'static str, &'static str, fn(&Call) -> Result);

/// The scope of routes that need no token. They reveal nothing about the user.
pub(crate) const OPEN: &str = "";

const ALL: [&[Route]; 13] = [
    timelines::ROUTES,
    statuses::ROUTES,
    publish::ROUTES,
    media::ROUTES,
    accounts::ROUTES,
    relationships::ROUTES,
    lists::ROUTES,
    filters::ROUTES,
    notifications::ROUTES,
    direct::ROUTES,
    search::ROUTES,
    oauth::ROUTES,
    instance::ROUTES,
];

/// The route of a request, and its variable segment.
pub(crate) fn find<'p>(method: &'p str, path: &'p str) -> Option<(&'static Route, &'p str)> {
    let path = path.strip_prefix("/api/").unwrap_or(path).trim_matches('/');
    ALL.into_iter().flatten().find_map(|route| {
        let mut parts = [method].into_iter().chain(path.split('/'));
        let mut variable = "";
        for pattern in route.0.split([' ', '/']) {
            match parts.next()? {
                part if pattern == "*" || pattern == "#" && part.parse::<u128>().is_ok() => {
                    variable = part
                }
                part if pattern.split('|').any(|one| one == part) => {}
                _ => return None,
            }
        }
        parts.next().is_none().then_some((route, variable))
    })
}

impl Call {
    /// Whether the path ends in an action such as `follow`, and not in its reverse, `unfollow`.
    fn is_on(&self) -> bool {
        !self
            .path
            .trim_end_matches('/')
            .rsplit('/')
            .next()
            .unwrap_or_default()
            .starts_with("un")
    }

    /// The requested visibility. Anything unclear is refused, because the default is the widest.
    fn visibility(&self) -> Result<Option<Visibility>> {
        let given = self.params.pairs().filter(|(name, value)| {
            name.to_lowercase().starts_with("visibility") && !value.is_empty()
        });
        match Vec::from_iter(given)[..] {
            _ if self.params.flag("local_only") => {
                Err(Error::refused("OurSpace has no local-only posts"))
            }
            [] => Ok(None),
            [("visibility", "public")] => Ok(Some(Visibility::Public)),
            [("visibility", "private")] => Ok(Some(Visibility::Private)),
            [("visibility", "direct")] => Ok(Some(Visibility::Direct)),
            [(_, "unlisted")] => Err(Error::refused(
                "OurSpace has no unlisted posts; choose public, or followers-only for your friends",
            )),
            _ => Err(Error::refused(
                "The visibility must be public, private or direct",
            )),
        }
    }

    /// The text of a status, without this server's name after mentions.
    fn status_text(&self) -> Option<String> {
        let suffix = format!("@{}", self.base.rsplit('/').next().unwrap_or_default());
        let words = self
            .params
            .text("status")?
            .split_inclusive(char::is_whitespace);
        Some(
            words
                .map(|word| {
                    if word.starts_with("@0x") {
                        word.replace(&suffix, "")
                    } else {
                        word.to_owned()
                    }
                })
                .collect(),
        )
    }

    /// The idempotency key, bound to the token.
    fn key(&self) -> Result<Option<Key>> {
        let made = self.token()?.made.to_be_bytes();
        let content = format!("{:?}", Vec::from_iter(self.params.pairs()));
        Ok(self
            .headers
            .get("idempotency-key")
            .map(|name| Key::new(&[&made, name.as_bytes()].concat(), content.as_bytes())))
    }
}
