-- A version of a followed feed that a newer one has replaced without including all of it.
CREATE TABLE lost_version (
  account INTEGER PRIMARY KEY REFERENCES account,
  record  BLOB NOT NULL,
  -- JSON: the entries that no later version has had so far.
  missing TEXT NOT NULL
) STRICT;

-- The peer IDs of the user's devices.
CREATE TABLE device_peer (
  device BLOB PRIMARY KEY,
  peer   TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- It has one row after a restore: when the backup was made, and when it was restored.
CREATE TABLE last_restore (
  saved    INTEGER NOT NULL,
  restored INTEGER NOT NULL
) STRICT;

-- It has one row while changes are logged for backups.
CREATE TABLE backup_round (
  round    INTEGER NOT NULL,
  -- The last round with a change that calls for a full backup, but not at once.
  outdated INTEGER NOT NULL
) STRICT;

-- The rows that have changed, by table and primary key.
CREATE TABLE backup_change (
  name     TEXT NOT NULL,
  key1     ANY NOT NULL,
  key2     ANY NOT NULL,
  key3     ANY NOT NULL,
  changed  INTEGER NOT NULL,
  -- The round in which the row was inserted, or 0 if that is no longer logged.
  inserted INTEGER NOT NULL,
  PRIMARY KEY (name, key1, key2, key3)
) STRICT, WITHOUT ROWID;

-- For each mirror: the last full backup, and the increments that it has acknowledged since.
CREATE TABLE backup_chain (
  mirror     TEXT PRIMARY KEY,
  hash       BLOB NOT NULL,
  full_round INTEGER NOT NULL,
  increments INTEGER NOT NULL,
  bytes      INTEGER NOT NULL,
  round      INTEGER NOT NULL,
  holds_acks INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Writers only

CREATE INDEX backup_change_by_round ON backup_change (changed);
CREATE INDEX own_record_unmerged ON own_record (timestamp) WHERE unmerged IS NOT NULL;
