-- The latest records of this device's key. A fork was signed by another copy of the data directory,
-- and keeps its bytes until its feed is merged.
CREATE TABLE own_record (
  number    INTEGER PRIMARY KEY,
  digest    BLOB NOT NULL,
  timestamp INTEGER NOT NULL,
  is_fork   INTEGER NOT NULL,
  unmerged  BLOB
) STRICT;
CREATE INDEX own_record_fork ON own_record (timestamp) WHERE is_fork;

-- The queued messages of a restored data directory, and their edits, until the user reviews them.
CREATE TABLE held_message (number INTEGER PRIMARY KEY) STRICT;

-- The accounts that have yet to download a large file of the user's.
CREATE TABLE pending_file (
  message INTEGER NOT NULL,
  address BLOB NOT NULL,
  queued  INTEGER NOT NULL,
  PRIMARY KEY (message, address)
) STRICT, WITHOUT ROWID;

-- The context of a group message (spec 16.4). Unless `is_signed`, this device has derived `members`
-- from its own roster.
CREATE TABLE chat_context (
  entry     INTEGER PRIMARY KEY,
  members   BLOB,
  is_signed INTEGER NOT NULL,
  after     BLOB,
  original  INTEGER
) STRICT;
CREATE INDEX chat_context_after ON chat_context (after) WHERE after IS NOT NULL;

-- The edited group messages whose payloads are erased when they leave the queue.
CREATE TABLE chat_superseded (entry INTEGER PRIMARY KEY) STRICT;

-- The devices that have a queued entry which disappears or is superseded.
CREATE TABLE chat_receipt (
  entry  INTEGER NOT NULL,
  device BLOB NOT NULL,
  PRIMARY KEY (entry, device)
) STRICT, WITHOUT ROWID;
