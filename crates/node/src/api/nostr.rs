//! The earlier versions and the relays of the connected Nostr account.

use ourspace_protocol::{
    feed::markdown::excerpt,
    foreign::string,
    seams::social::{Change, Version},
    time::rfc3339,
};
use ourspace_store::{Private, StoreError};
use serde_json::Value;

use crate::{
    foreign::{ForeignError, ListKind, ListVersion, Network, connection::Connection, poll},
    handle::NostrAccount,
};

fn summary(profile: &Version) -> String {
    let parse = |text: &str| serde_json::from_str::<Value>(text).unwrap_or_default();
    let fields = parse(string(&parse(&profile.event)["content"]));
    excerpt(
        &format!("{}: {}", string(&fields["name"]), string(&fields["about"])),
        80,
    )
    .trim_matches([':', ' '])
    .to_owned()
}

pub(super) fn versions(private: Private<'_>) -> Result<Vec<ListVersion>, StoreError> {
    let mut all = Vec::new();
    let Some(connection) = Connection::of(private, Network::Nostr)? else {
        return Ok(all);
    };
    for kind in [ListKind::Follows, ListKind::Profile] {
        let kept = private.nostr_versions(&connection.session.user.id, kind as u32)?;
        all.extend(
            kept.into_iter()
                .enumerate()
                .map(|(at, version)| ListVersion {
                    summary: if kind == ListKind::Profile {
                        summary(&version)
                    } else {
                        String::new()
                    },
                    id: version.id,
                    kind,
                    date: rfc3339(version.date),
                    entries: version.entries,
                    current: at == 0,
                }),
        );
    }
    Ok(all)
}

impl NostrAccount<'_> {
    /// Publishes a kept version of the follow list or the profile again. `id` may be shortened.
    ///
    /// # Errors
    /// [`ForeignError`]; nothing is changed then.
    pub fn restore(self, id: &str) -> Result<(), ForeignError> {
        let mut client = self.0.connections().signed_in_client(Network::Nostr)?;
        let mut found = versions(self.0.home().store().read()?.private()?)?;
        found.retain(|version| id.len() >= 4 && version.id.starts_with(&id.to_lowercase()));
        let [version] = found.as_slice() else {
            return Err(ForeignError::refused(
                "that is not the ID of one kept version; see `ourspace connections versions`",
            ));
        };
        client.change(Change::Restore(&version.id))?;
        if let Err(error) = poll::follows(&mut client) {
            tracing::debug!(%error, "could not read the restored follow list");
        }
        self.0.connections().foreign_changed();
        Ok(())
    }

    /// Stops using and waiting for a relay that is gone, or uses it again.
    ///
    /// # Errors
    /// [`ForeignError`] unless it is one of the user's relays.
    pub fn skip_relay(self, url: &str, is_skipped: bool) -> Result<(), ForeignError> {
        let name = |url: &str| {
            url.trim()
                .trim_end_matches('/')
                .rsplit("://")
                .next()
                .map(str::to_lowercase)
        };
        self.0.home().write(|writer| {
            let mut connection = Connection::required(writer.private(), Network::Nostr)?;
            let session = &mut connection.session;
            let mut known = session
                .skipped_relays
                .iter()
                .chain(session.relay_problems.keys())
                .chain(&session.servers);
            let relay = known
                .find(|one| name(one) == name(url))
                .cloned()
                .ok_or_else(|| {
                    ForeignError::refused(
                        "that is not one of your relays; see `ourspace connections`",
                    )
                })?;
            session.skipped_relays.remove(&relay);
            session.skipped_relays.extend(is_skipped.then_some(relay));
            Ok::<_, ForeignError>(connection.save(writer.private())?)
        })?;
        self.0.connections().foreign_changed();
        Ok(())
    }
}
