//! The pages that both of a mirror's public servers have: its front page, and those of short links.

use askama::Template;
use ourspace_node::{
    Home,
    api::{FindError, Found},
    hosting::{self, FrontPage},
};
use ourspace_protocol::{host::call::ListedUser, time::Millis};

use crate::i18n::Locale;

#[derive(Template)]
#[template(path = "mirror_front.html")]
struct Front {
    words: Locale,
    front: FrontPage,
    users: Vec<ListedUser>,
    /// The packages, on the HTTPS server. Only that has forms and websites.
    downloads: Option<Vec<String>>,
}

impl Front {
    fn title(&self) -> &str {
        Some(self.front.name.as_str())
            .filter(|name| !name.is_empty())
            .unwrap_or("OurSpace")
    }

    fn link(&self, user: &ListedUser) -> String {
        match (&self.downloads, &user.handle) {
            (Some(_), Some(handle)) => format!("/@{handle}/"),
            (Some(_), None) => format!("/@{}/", user.account),
            (None, _) => format!("/feeds/{}/", user.account),
        }
    }
}

/// The front page. It names only the users who have asked to be listed.
pub(crate) fn front(
    home: &Home,
    words: Locale,
    downloads: Option<Vec<String>>,
) -> Result<String, FindError> {
    let (front, users) = hosting::public_page(home)?;
    let page = Front {
        words,
        front,
        users,
        downloads,
    };
    Ok(page.render().unwrap_or_default())
}

#[derive(Template)]
#[template(path = "mirror_join.html")]
struct Join {
    words: Locale,
    downloads: Vec<String>,
}

/// What a short link opens on a mirror without the browser app.
pub(crate) fn join(words: Locale, downloads: Vec<String>) -> Found {
    let page = Join { words, downloads }.render().unwrap_or_default();
    Found::in_memory("index.html", page.into())
}

/// The state and the encrypted long form of the short link with an ID.
pub(crate) fn preview(home: &Home, id: &str, now: Millis) -> Result<Found, FindError> {
    let json = hosting::link_preview(home, id, now)?;
    Ok(Found::in_memory("link.json", json.into()))
}
