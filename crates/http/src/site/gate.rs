//! An HTTP client paired with a policy: whether its requests may reach private networks.

use url::Url;

use crate::client::{Ask, Client, Limits};

#[derive(Clone, Debug)]
pub(super) struct Gate {
    pub(super) client: Client,
    pub(super) private: bool,
}

impl Gate {
    /// Builds a request under this gate's policy.
    pub(super) fn ask<'u>(&self, url: &'u Url, limits: Limits) -> Ask<'u> {
        Ask {
            private: self.private,
            ..Ask::new(url, limits)
        }
    }
}
