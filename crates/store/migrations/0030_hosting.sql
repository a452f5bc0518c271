-- The feeds that a mirror keeps for each user, including their own.
CREATE TABLE hosted_feed (
  user BLOB NOT NULL,
  feed BLOB NOT NULL,
  PRIMARY KEY (user, feed)
) STRICT, WITHOUT ROWID;

-- A user's handle has their highest number. Earlier ones stay reserved, also after the user has left.
CREATE TABLE hosted_handle (
  number   INTEGER PRIMARY KEY,
  handle   TEXT NOT NULL UNIQUE,
  skeleton TEXT NOT NULL,
  user     BLOB NOT NULL,
  redirect TEXT
) STRICT;

-- A code that has admitted a guest stays for as long as they do.
CREATE TABLE guest_code (
  hash    BLOB PRIMARY KEY,
  issuer  BLOB NOT NULL,
  sponsor BLOB NOT NULL,
  expires INTEGER NOT NULL,
  guest   BLOB UNIQUE
) STRICT, WITHOUT ROWID;

-- Visitors' reports of public pages.
CREATE TABLE page_report (
  id     INTEGER PRIMARY KEY,
  page   TEXT NOT NULL,
  reason TEXT NOT NULL,
  date   INTEGER NOT NULL
) STRICT;

-- Writers only

CREATE INDEX hosted_feed_feed ON hosted_feed (feed);
CREATE INDEX hosted_handle_user ON hosted_handle (user);
CREATE INDEX guest_code_sponsor ON guest_code (sponsor);

-- Release 0.3.0 took the carriers of a website's settings for locked ones.
UPDATE carrier SET state = 0 WHERE state = 2 AND id IN (
  x'58405290ded3bf068e67', x'fa4deba6b1c5ec8a3c32', x'9849a2e37d597ce23772',
  x'36c6bb8d9a12f1451e2b', x'bee1a5146d755de1d748', x'254f5a86f2afcd04c8cf');
