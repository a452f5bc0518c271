-- On a mirror: the feeds and mailboxes that have changed since they were measured and checked for alerts.
CREATE TABLE hosted_change (feed BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;

CREATE TABLE hosted_size (
  feed  BLOB PRIMARY KEY,
  text  INTEGER NOT NULL,
  media INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- What a user's quota leaves: for more text, and for the media of each other feed.
CREATE TABLE hosted_limit (
  user  BLOB PRIMARY KEY,
  text  INTEGER NOT NULL,
  cache INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The envelopes that have caused alerts.
CREATE TABLE alerted_envelope (
  number INTEGER PRIMARY KEY,
  salt   BLOB NOT NULL UNIQUE
) STRICT;

-- Writers only

INSERT INTO hosted_change SELECT DISTINCT feed FROM hosted_feed;

CREATE TRIGGER hosted_feed_added AFTER INSERT ON hosted_feed BEGIN
  INSERT INTO hosted_change VALUES (new.feed) ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER hosted_root_changed AFTER UPDATE OF root ON account BEGIN
  INSERT INTO hosted_change SELECT feed FROM hosted_size WHERE feed = new.address ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER hosted_notice_added AFTER INSERT ON notice BEGIN
  INSERT INTO hosted_change SELECT user FROM hosted_limit WHERE user = new.target ON CONFLICT DO NOTHING;
END;
