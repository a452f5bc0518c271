//! Sentences about contacts and suggestions that the web app and the command line share.

use ourspace_node::{
    api::SuggestedAccount,
    people::contacts::{ContactStatus, SearchState},
};

use crate::explain::Explain;

impl Explain {
    /// The warning before an identifier is made findable by anyone.
    #[must_use]
    pub fn findable_warning(self) -> String {
        self.0.t("findable-warning")
    }

    /// The note that a match is only a claim, and how to confirm it.
    #[must_use]
    pub fn match_caveat(self) -> String {
        self.0.t("contacts-caveat")
    }

    /// The work that contact discovery has left, and what holds it up.
    #[must_use]
    pub fn contact_progress(self, status: &ContactStatus) -> Vec<String> {
        let words = self.0;
        let left = status.total - status.done;
        let mut lines = Vec::new();
        if left > 0 {
            lines.push(words.x(
                "contacts-progress",
                &format!("{}/{}", status.done, status.total),
            ));
        } else if status.unpublished > 0 {
            lines.push(words.n("contacts-unpublished", status.unpublished));
        }
        if status.withdrawing > 0 {
            lines.push(words.t("contacts-withdrawing"));
        }
        let obstacle = match status.state {
            SearchState::Stopped => Some(words.t("contacts-stopped")),
            SearchState::Offline => Some(words.t("contacts-offline")),
            SearchState::LowMemory => Some(words.t("contacts-low-memory")),
            SearchState::Running => None,
        };
        lines.extend(obstacle.filter(|_| !lines.is_empty()));
        lines
    }

    /// The reasons for suggesting an account.
    #[must_use]
    pub fn suggestion(self, one: &SuggestedAccount) -> String {
        let words = self.0;
        let names = one
            .followed_by
            .iter()
            .map(|follower| match follower.display_name.trim() {
                "" => follower.account.short(),
                name => name.to_owned(),
            });
        let names = names.collect::<Vec<_>>().join(", ");
        let reasons = [
            one.follows_you.then(|| words.t("follows-you")),
            match one.followers {
                0 => None,
                1 | 2 => Some(words.x("followed-by", &names)),
                many => Some(format!("{}: {names}", words.n("followed-by-some", many))),
            },
            (one.followers == 0 && one.talked_about_by > 0)
                .then(|| words.n("spoken-of-why", one.talked_about_by)),
        ];
        reasons
            .into_iter()
            .flatten()
            .collect::<Vec<_>>()
            .join(" · ")
    }
}
