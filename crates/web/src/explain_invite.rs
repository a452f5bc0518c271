//! The text of an invitation.

use ourspace_node::{api::Node, reading::read::ReadError};

use crate::explain::Explain;

impl Explain {
    /// That a link can admit more people than the mirror has places for.
    #[must_use]
    pub fn invite_places(self, places: u32) -> String {
        self.0.n("invite-places", places)
    }

    /// A message with the user's name, how to install OurSpace, and their invite link.
    pub fn invitation(self, node: &Node, link: &str) -> Result<String, ReadError> {
        let name = node.snapshot()?.profile(node.account())?.display_name.value;
        let name = if name.is_empty() {
            node.account().short()
        } else {
            name
        };
        // The page of a web link explains the rest.
        if link.starts_with("http") {
            return Ok(format!("{} \n{link}", self.0.x("invitation", &name)));
        }
        let lines = [
            self.0.x("invitation", &name),
            self.0.t("invitation-install"),
            self.0.t("invitation-open"),
        ];
        // The space survives pasting into a field that drops line breaks.
        Ok(format!("{} \n{link}", lines.join("\n")))
    }
}
