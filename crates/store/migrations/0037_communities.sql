-- The communities that the user is in, or that a mirror keeps.
CREATE TABLE community (
  number    INTEGER PRIMARY KEY,
  id        BLOB NOT NULL UNIQUE,
  name      TEXT NOT NULL DEFAULT '',
  -- Whether other people's devices may read it here.
  is_served INTEGER NOT NULL DEFAULT 0,
  -- The last position in its log, and the one up to which another node has this device's entries.
  last      INTEGER NOT NULL DEFAULT 0,
  delivered INTEGER NOT NULL DEFAULT 0,
  sum       INTEGER NOT NULL DEFAULT 0,
  -- The size of its entries and files, and the number of files that were ever stored.
  bytes     INTEGER NOT NULL DEFAULT 0,
  files     INTEGER NOT NULL DEFAULT 0
) STRICT;

CREATE TABLE community_entry (
  number    INTEGER PRIMARY KEY,
  community INTEGER NOT NULL,
  id        BLOB NOT NULL,
  position  INTEGER NOT NULL,
  -- See `EntryKind`. The state is 0.
  kind      INTEGER NOT NULL,
  author    BLOB NOT NULL,
  date      INTEGER NOT NULL,
  -- The item that it holds or erases, or the key of the link that it uses.
  target    BLOB,
  -- Shown (0), held (1) or refused (2), and since when.
  verdict   INTEGER NOT NULL,
  judged    INTEGER NOT NULL,
  -- Whether this device has signed it.
  is_local  INTEGER NOT NULL,
  payload   BLOB NOT NULL
) STRICT;

-- The checksum of each bucket.
CREATE TABLE community_sum (
  community INTEGER NOT NULL,
  bucket    INTEGER NOT NULL,
  sum       INTEGER NOT NULL,
  PRIMARY KEY (community, bucket)
) STRICT, WITHOUT ROWID;

-- The size of each author's entries.
CREATE TABLE community_author (
  community INTEGER NOT NULL,
  author    BLOB NOT NULL,
  bytes     INTEGER NOT NULL,
  PRIMARY KEY (community, author)
) STRICT, WITHOUT ROWID;

-- The files that entries name. `bytes` is null until one is stored.
CREATE TABLE community_file (
  cid       BLOB NOT NULL,
  community INTEGER NOT NULL,
  uses      INTEGER NOT NULL,
  bytes     INTEGER,
  UNIQUE (cid, community)
) STRICT;

-- The user's memberships, and how far each peer is synced. Each state is JSON.
CREATE TABLE community_membership (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE community_holder (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- On a mirror: the communities that each device has it keep.
CREATE TABLE hosted_community (
  account   BLOB NOT NULL,
  device    BLOB NOT NULL,
  community INTEGER NOT NULL,
  PRIMARY KEY (account, device, community)
) STRICT, WITHOUT ROWID;

-- Writers only: a reader of a released layout does without the rest.
CREATE UNIQUE INDEX community_entry_id ON community_entry (community, id, kind, verdict);
CREATE INDEX community_entry_log ON community_entry (community, position);
CREATE INDEX community_entry_local ON community_entry (community, position) WHERE is_local;
CREATE INDEX community_entry_date ON community_entry (community, date, id);
CREATE INDEX community_entry_kind ON community_entry (community, kind, author, verdict);
CREATE INDEX community_entry_author ON community_entry (community, author, date);
CREATE INDEX community_entry_target ON community_entry (community, target);
CREATE INDEX community_entry_hidden ON community_entry (community, verdict, judged) WHERE verdict > 0;
CREATE INDEX community_file_missing ON community_file (community) WHERE bytes IS NULL;
CREATE INDEX hosted_community_users ON hosted_community (community, account);

-- A row of `private_item` that no feed has is a community's, and its `key` is that community's ID.
CREATE INDEX private_item_community ON private_item (key, date, id, address)
  WHERE is_post AND target_id IS NULL AND NOT direct AND relay IS NULL;
DROP INDEX private_item_date;
CREATE INDEX private_item_date ON private_item (date, id, address)
  WHERE is_post AND (direct OR relay IS NOT NULL);
