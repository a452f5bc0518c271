//! Always-on mirrors in words, for the app and the command line.

use ourspace_node::hosting::{
    BackupCause, HostPairing, HostState, HostView, MirrorStatus, NotBackedUp,
};
use ourspace_protocol::{host::Usage, time::parse_rfc3339};

use crate::explain::{Explain, Finding};

impl Explain {
    /// Whether it is safe to turn off the computer, and if not, why.
    #[must_use]
    pub fn host(self, state: HostState) -> Finding {
        let text = self.0.t(match state {
            HostState::Synced => "host-synced",
            HostState::Undelivered => "host-undelivered",
            HostState::Syncing => "host-syncing",
            HostState::OverQuota => "host-over-quota",
            HostState::Full => "host-full",
            HostState::WrongClock => "host-clock",
            HostState::Revoked => "host-revoked",
            HostState::Removed => "host-removed",
            HostState::Outdated => "host-outdated",
            HostState::Unreachable => "host-unreachable",
        });
        Finding {
            what: "mirror",
            ok: state <= HostState::Syncing,
            text,
        }
    }

    /// Whether it is safe to turn off the computer, and what a restore would lack.
    #[must_use]
    pub fn safety(self, host: &HostView) -> Finding {
        let mut finding = self.host(host.state);
        let has_failed = host.backup.enabled && host.backup.problem.is_some();
        match (host.state, host.not_backed_up) {
            (HostState::Synced, Some(NotBackedUp::Messages)) => {
                finding.text = self.0.t("host-synced-no-backup")
            }
            (HostState::Synced, Some(_)) => return self.host_backup(host).unwrap_or(finding),
            (HostState::Undelivered, _) if has_failed => {
                return self.host_backup(host).unwrap_or(finding);
            }
            (HostState::Unreachable, _) if host.gone => {
                finding.text = self.0.t("problem-mirror-gone")
            }
            (HostState::Removed, _) => {
                let backup = self.host_backup(host).map(|one| one.text);
                finding.text = [finding.text]
                    .into_iter()
                    .chain(backup)
                    .collect::<Vec<_>>()
                    .join(" ");
            }
            _ => {}
        }
        finding
    }

    /// The devices that would stay on a mirror if this one left it.
    #[must_use]
    pub fn host_other_devices(self, host: &HostView) -> Option<String> {
        let devices = Some(&host.other_devices)
            .filter(|all| !all.is_empty() && host.state < HostState::Revoked)?;
        let names = Vec::from_iter(devices.iter().map(ToString::to_string));
        Some(self.0.x("host-other-devices", &names.join(", ")))
    }

    /// For a mirror's operator: what to do if it is full.
    #[must_use]
    pub fn mirror_full(self, mirror: &MirrorStatus) -> Option<Finding> {
        mirror.full.then(|| Finding {
            what: "storage",
            ok: false,
            text: self.0.t("host-storage"),
        })
    }

    /// For a mirror's operator: whether it relays calls.
    #[must_use]
    pub fn mirror_calls(self, mirror: &MirrorStatus) -> String {
        match &mirror.turn {
            Some(server) => self.0.x("host-turn", server),
            None => self.0.t("host-no-turn"),
        }
    }

    /// What a mirror keeps.
    #[must_use]
    pub fn host_details(self, host: &HostView) -> Vec<String> {
        let mut all = vec![
            self.quota(host.used, host.quota, host.usage),
            self.0.n("host-accounts", host.accounts),
        ];
        all.extend((host.skipped > 0).then(|| self.0.n("host-skipped", host.skipped)));
        all.extend((!host.contacts).then(|| self.0.t("host-no-contacts")));
        all.push(self.0.n("host-guests", host.guests as usize));
        all.extend(
            (host.removed_files > 0).then(|| self.0.n("host-files-removed", host.removed_files)),
        );
        all.extend(host.moving.then(|| self.0.t("host-moving")));
        all.extend(self.host_other_devices(host).filter(|_| host.moving));
        all
    }

    /// How much of a quota is used, and by what.
    #[must_use]
    pub fn quota(self, used: u64, limit: u64, usage: Usage) -> String {
        let parts = [
            ("host-used-text", usage.text),
            ("host-used-media", usage.media),
            ("host-used-backups", usage.backups),
            (
                "host-used-others",
                usage.other_text.saturating_add(usage.other_media),
            ),
        ];
        let parts = parts
            .map(|(key, bytes)| self.0.x(key, &self.0.size(&bytes)))
            .join(", ");
        self.0.x(
            "host-used",
            &format!("{} / {} ({parts})", self.0.size(&used), self.0.size(&limit)),
        )
    }

    /// The state of this device's backup on a mirror.
    #[must_use]
    pub fn host_backup(self, host: &HostView) -> Option<Finding> {
        let backup = &host.backup;
        let text = match (
            &backup.problem,
            backup.created.as_deref().and_then(parse_rfc3339),
        ) {
            _ if let Some(until) = backup.expires.as_deref().and_then(parse_rfc3339) => {
                self.0.x("host-backup-expires", &self.0.day(until))
            }
            (Some(_), time) if host.state == HostState::Outdated => {
                let last = time.map(|time| self.0.x("host-backup-last", &self.0.day(time)));
                Vec::from_iter([self.0.t("host-backup-stopped")].into_iter().chain(last)).join(" ")
            }
            _ if backup.cause == Some(BackupCause::Stale) && !backup.pending => {
                self.0.t("host-backup-stale")
            }
            (Some(problem), _) if !backup.pending => self.0.x("host-backup-failed", problem),
            _ if backup.skipped_files > 0 => self
                .0
                .x("host-backup-skipped", &backup.skipped_files.to_string()),
            (_, None) if !backup.enabled => self.0.t("host-backup-off"),
            (_, Some(time)) if !backup.pending => self.0.x("host-backup-last", &self.0.day(time)),
            _ => self.0.t("host-backup-pending"),
        };
        Some(Finding {
            what: "mirror",
            ok: backup.problem.is_none() && backup.skipped_files == 0,
            text,
        })
    }

    /// What removing a user does.
    #[must_use]
    pub fn host_removal(self) -> String {
        self.0.t("host-remove-user-text")
    }

    /// What a backup on a mirror is.
    #[must_use]
    pub fn host_backup_disclosure(self) -> String {
        self.0.t("host-backup-text")
    }

    pub(crate) fn usage(self, used: u64, limit: u64) -> String {
        self.0.x(
            "host-usage",
            &format!("{} / {}", self.0.size(&used), self.0.size(&limit)),
        )
    }

    /// What a mirror's operator learns.
    #[must_use]
    pub fn host_disclosure(self) -> String {
        self.0.t("host-disclosure")
    }

    /// The risk of a mirror for a Tor-only account.
    #[must_use]
    pub fn host_tor_warning(self) -> String {
        self.0.t("host-tor-only")
    }

    /// What to do with a pairing code, and where it works.
    #[must_use]
    pub fn host_pairing(self, pairing: &HostPairing) -> String {
        match pairing.works_outside_lan {
            true => self.0.t("host-code-text"),
            false => format!(
                "{} {}",
                self.0.t("host-code-text"),
                self.0.t("host-code-lan")
            ),
        }
    }
}
