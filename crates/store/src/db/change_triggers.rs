//! Says how each table is backed up between two full backups, and builds the triggers that log it.

use rusqlite::Connection;

use crate::error::StoreError;

/// The name under which changes are logged that only a full backup can carry.
pub(crate) const FULL: &str = "*";
/// Notes a change that calls for a full backup, but not at once.
pub(crate) const OUTDATE: &str = "UPDATE backup_round SET outdated = round WHERE outdated < round;";

/// The tables whose changed rows go into an increment, with their primary keys.
pub(crate) const BY_ROW: [(&str, &[&str]); 29] = [
    ("accepted_link", &["id"]),
    ("answered_event", &["id"]),
    ("bookmark", &["address", "id"]),
    ("chat", &["id"]),
    ("chat_context", &["entry"]),
    ("chat_entry", &["number"]),
    ("chat_member", &["address"]),
    ("chat_queue", &["chat", "recipient", "entry"]),
    ("chat_receipt", &["entry", "device"]),
    ("chat_superseded", &["entry"]),
    ("community_membership", &["id"]),
    ("connection", &["address"]),
    ("contact", &["peer"]),
    ("default_audience", &["id"]),
    ("draft", &["id"]),
    ("draft_image", &["draft", "name"]),
    ("event_answer", &["event", "address"]),
    ("event_recount", &["event"]),
    ("foreign_copy", &["id", "address", "sender"]),
    ("held_message", &["number"]),
    ("invitation_link", &["id"]),
    ("message", &["number"]),
    ("message_detail", &["number"]),
    ("message_outbox", &["recipient", "message"]),
    ("message_receipt", &["recipient", "message", "device"]),
    ("message_time", &["number"]),
    ("pending_file", &["message", "address"]),
    ("setting", &["name"]),
    ("waiting_action", &["id"]),
];

/// The tables that go into an increment whole. Their keys are secrets, which the log must not keep.
pub(crate) const WHOLE: [&str; 3] = ["address_book", "muted", "own_identifier"];

/// The changes that need a full backup: an event, and a condition.
const STRUCTURAL: [(&str, &str); 12] = [
    ("INSERT ON device_grant", "1"),
    ("UPDATE ON device_grant", "old.bytes <> new.bytes"),
    ("INSERT ON denied_cid", "1"),
    ("DELETE ON denied_cid", "1"),
    (
        "INSERT ON follow",
        "new.pinned OR new.quota IS NOT NULL OR new.text_only AND NOT new.quiet",
    ),
    (
        "UPDATE ON follow",
        "(old.pinned, old.quota) IS NOT (new.pinned, new.quota) OR old.text_only <> new.text_only AND NOT new.quiet",
    ),
    ("INSERT ON location", "1"),
    ("DELETE ON location", "1"),
    ("INSERT ON secret_key", "1"),
    ("INSERT ON vault_secret", "1"),
    ("INSERT ON web_feed", "1"),
    ("DELETE ON web_feed", "1"),
];

/// The changes after which a mirror's backup holds text that the user has deleted.
const ERASURES: [(&str, &str); 2] = [
    ("DELETE ON message", "1"),
    ("UPDATE OF text ON message", "old.text <> new.text"),
];

/// The prefixes of the settings that increments leave out. Each is about this device or this computer, is a
/// secret that no backup has, or describes stored feeds, which a restored node fetches again.
pub(crate) const UNLOGGED_SETTINGS: [&str; 35] = [
    "account.phrases/",
    "alerts.browsers",
    "alerts.problem",
    "alerts.unread",
    "apps.",
    "backup.",
    "chat.forked_prekey",
    "chat.outbox",
    "chat.pairs/",
    "compose.keys",
    "contacts.searching",
    "device.link",
    "devices.trust",
    "drafts.confirmed_times",
    "drafts.schedule",
    "feeds.items/",
    "friends.",
    "held.withdraw",
    "host.",
    "message.",
    "messages.",
    "node.",
    "preferences.",
    "site.kept",
    "store.",
    "succession.strangers",
    "tor.peers",
    "tox.",
    "vault.",
    "web.key",
    "web.neighbours",
    "web.read",
    "web.tokens",
    "web.visit",
    "website.announced",
];

/// The statement that logs a change. `row` is `old` or `new`.
fn log(name: &str, row: &str, key: &[&str], is_insert: bool) -> String {
    let columns = key.iter().map(|column| format!("{row}.{column}"));
    let key = Vec::from_iter(columns.chain(std::iter::repeat("0".to_owned())).take(3)).join(", ");
    let inserted = if is_insert { "round" } else { "0" };
    format!(
        "INSERT INTO backup_change SELECT '{name}', {key}, round, {inserted} FROM backup_round WHERE true
         ON CONFLICT DO UPDATE SET changed = excluded.changed, inserted = max(inserted, excluded.inserted);"
    )
}

fn is_logged_setting(row: &str) -> String {
    let tests = UNLOGGED_SETTINGS.map(|prefix| format!("{row}.name NOT GLOB '{prefix}*'"));
    tests.join(" AND ")
}

/// Creates all triggers.
fn sql() -> String {
    let mut all = Vec::new();
    let whole = WHOLE.map(|table| (table, &[][..]));
    for (table, key) in BY_ROW.into_iter().chain(whole) {
        let [inserted, updated, deleted] = match table {
            "setting" => [
                is_logged_setting("new"),
                format!("{} AND old.value <> new.value", is_logged_setting("new")),
                is_logged_setting("old"),
            ],
            _ => ["1"; 3].map(str::to_owned),
        };
        let old = log(table, "old", key, false);
        let moved = old.clone() + &log(table, "new", key, false);
        all.extend([
            (
                format!("INSERT ON {table}"),
                inserted,
                log(table, "new", key, true),
            ),
            (format!("UPDATE ON {table}"), updated, moved),
            (format!("DELETE ON {table}"), deleted, old),
        ]);
    }
    let full = log(FULL, "", &[], false);
    for (body, events) in [(&*full, &STRUCTURAL[..]), (OUTDATE, &ERASURES)] {
        let trigger = |(event, condition): &(&str, &str)| {
            (
                (*event).to_owned(),
                (*condition).to_owned(),
                body.to_owned(),
            )
        };
        all.extend(events.iter().map(trigger));
    }
    let create = |(number, (event, condition, body))| {
        format!(
            "CREATE TEMP TRIGGER IF NOT EXISTS log_{number} AFTER {event} WHEN {condition} BEGIN {body} END;"
        )
    };
    all.into_iter().enumerate().map(create).collect()
}

/// Installs the triggers on a write connection, if changes are being logged.
pub(crate) fn attach(conn: &Connection) -> Result<(), StoreError> {
    if conn.prepare("SELECT 1 FROM backup_round")?.exists([])? {
        conn.execute_batch(&sql())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Store;

    /// The tables that a restored node fills again from feeds, mailboxes and other networks, or that only a
    /// mirror uses. Blocks and quiet follows come back from the vault.
    const REBUILT: &str = "about account alerted_envelope answer audience_key authored avatar backup_chain \
        backup_change backup_round block carrier commitment community community_author community_entry \
        community_file community_holder community_sum hosted_community contact_claim contact_topic contact_withdrawal \
        denied_account device_key device_peer dictionary discussed early edge event_post fetched file_use \
        follow_change follow_revision followed foreign_file foreign_id foreign_media foreign_person foreign_post \
        former_name friend_group friend_status front_page guest_code hosted_change hosted_feed hosted_handle hosted_limit \
        hosted_link chat_secret large_file hosted_size internal_follow item_count join_request \
        known_attachment last_restore last_whole late_block late_version lost_version media_post membership \
        message_ack mirror name_change node node_quiet nostr_version notice numeric_id open_feed outbox own_record page page_report pair_key \
        pending_repair post prekey private_file private_id private_item private_notice queued_alert reaction record sending_key served \
        served_file shared_feed stranger tombstone tox_device unindexed unnumbered version volume web_answer";

    #[test]
    fn every_table_says_how_it_is_backed_up() {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(folder.path()).unwrap();
        let reader = store.read().unwrap();
        let conn = reader.conn().unwrap();
        let texts = |sql: &str| -> Vec<String> {
            let mut find = conn.prepare(sql).unwrap();
            let rows = find.query_map([], |row| row.get(0)).unwrap();
            rows.map(Result::unwrap).collect()
        };
        let mut unknown = texts(
            "SELECT name FROM pragma_table_list WHERE type = 'table' AND name NOT LIKE 'sqlite%'",
        );
        unknown.retain(|table| {
            !REBUILT.split_whitespace().any(|one| one == table)
                && !WHOLE.contains(&table.as_str())
                && BY_ROW.iter().all(|(one, _)| one != table)
                && STRUCTURAL
                    .iter()
                    .all(|(event, _)| !event.ends_with(&format!(" {table}")))
        });
        assert_eq!(unknown, [""; 0]);
        for (table, key) in BY_ROW {
            let sql = format!("SELECT name FROM pragma_table_info('{table}') WHERE pk ORDER BY pk");
            assert_eq!(texts(&sql), key, "{table}");
        }
    }
}
