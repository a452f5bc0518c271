-- The invitation links that this device manages, and those that its user has accepted. Each state is JSON.
CREATE TABLE invitation_link (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE accepted_link (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- On a mirror: its users' links.
CREATE TABLE hosted_link (
  id     BLOB PRIMARY KEY,
  issuer BLOB NOT NULL,
  -- When the link and its log are deleted.
  ends   INTEGER NOT NULL,
  -- The size of its log.
  bytes  INTEGER NOT NULL,
  state  TEXT NOT NULL
) STRICT;
CREATE INDEX hosted_link_issuer ON hosted_link (issuer);

-- The encrypted operations of a link's group, numbered from 0.
CREATE TABLE hosted_link_record (
  link   BLOB NOT NULL REFERENCES hosted_link ON DELETE CASCADE,
  number INTEGER NOT NULL,
  hash   BLOB NOT NULL,
  bytes  BLOB NOT NULL,
  PRIMARY KEY (link, number),
  UNIQUE (link, hash)
) STRICT;

-- On a mirror: its front page, in one row, and the visitors who have asked to join.
CREATE TABLE front_page (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE join_request (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;
