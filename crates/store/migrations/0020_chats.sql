-- The newest prekey of each device (spec 16.1). A device that was not among the first that were
-- seen of its account gets only the group messages with an entry number above `after`.
CREATE TABLE prekey (
  address BLOB NOT NULL,
  device  BLOB NOT NULL,
  serial  INTEGER NOT NULL,
  seen    INTEGER NOT NULL,
  after   INTEGER NOT NULL,
  public  BLOB NOT NULL,
  PRIMARY KEY (address, device)
) STRICT, WITHOUT ROWID;

-- An event is a message with an empty text, and has a `target` while it counts. `expires` is set
-- when the `timer` starts. `details` is JSON.
CREATE TABLE message_detail (
  number  INTEGER PRIMARY KEY,
  author  BLOB NOT NULL,
  target  BLOB,
  timer   INTEGER,
  expires INTEGER,
  details TEXT NOT NULL
) STRICT;
CREATE INDEX message_target ON message_detail (target) WHERE target IS NOT NULL;
CREATE INDEX message_timer ON message_detail (expires) WHERE timer IS NOT NULL;

-- The signed entries of groups. Deleting a message erases its `payload`. `operation` is JSON.
CREATE TABLE chat_entry (
  number    INTEGER PRIMARY KEY,
  chat      BLOB NOT NULL,
  id        BLOB NOT NULL UNIQUE,
  device    BLOB NOT NULL,
  seq       INTEGER NOT NULL,
  date      INTEGER NOT NULL,
  operation TEXT,
  payload   BLOB
) STRICT;
CREATE INDEX chat_entry_seq ON chat_entry (chat, device, seq);
CREATE INDEX chat_operation ON chat_entry (chat) WHERE operation IS NOT NULL;

-- The entries for the outbox. The zero `recipient` is every member; any other is one device.
CREATE TABLE chat_queue (
  chat      BLOB NOT NULL,
  recipient BLOB NOT NULL,
  entry     INTEGER NOT NULL,
  queued    INTEGER NOT NULL,
  PRIMARY KEY (chat, recipient, entry)
) STRICT, WITHOUT ROWID;

-- The accounts whose feeds are read because they share a group with the user.
CREATE TABLE chat_member (address BLOB PRIMARY KEY NOT NULL) STRICT, WITHOUT ROWID;
