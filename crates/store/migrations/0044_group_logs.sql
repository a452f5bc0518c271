-- The user's groups as their conversations show them. Each state is JSON.
CREATE TABLE chat (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT;

-- This device's prekeys and message keys of each group. No backup has them.
CREATE TABLE chat_secret (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT;

-- The large files of messages that this node serves, with their senders. They do not count toward a log's size.
CREATE TABLE large_file (
  cid       BLOB NOT NULL,
  community INTEGER NOT NULL,
  sender    BLOB NOT NULL,
  bytes     INTEGER NOT NULL,
  PRIMARY KEY (cid, community)
) STRICT, WITHOUT ROWID;

-- Writers only
DROP TABLE hosted_link_record;
DROP TABLE early_sender;
CREATE INDEX community_entry_messages ON community_entry (community, date) WHERE kind = 8;
