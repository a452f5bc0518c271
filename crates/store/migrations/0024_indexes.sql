-- Counts and indexes that spare everyday actions a scan. Triggers keep the counts.
CREATE TABLE item_count (
  account   INTEGER PRIMARY KEY,
  post      INTEGER NOT NULL DEFAULT 0,
  reaction  INTEGER NOT NULL DEFAULT 0,
  tombstone INTEGER NOT NULL DEFAULT 0
) STRICT;
INSERT INTO item_count SELECT number, (SELECT count(*) FROM post WHERE account = number),
  (SELECT count(*) FROM reaction WHERE account = number), (SELECT count(*) FROM tombstone WHERE account = number) FROM account;

-- The number of stored feeds that refer to an account's items.
CREATE TABLE discussed (target BLOB PRIMARY KEY NOT NULL, people INTEGER NOT NULL) STRICT, WITHOUT ROWID;
CREATE INDEX discussed_people ON discussed (people DESC, target);
INSERT INTO discussed SELECT target, count(DISTINCT account) FROM answer GROUP BY target;

-- The posts with attachments.
CREATE TABLE media_post (
  date    INTEGER NOT NULL,
  id      BLOB NOT NULL,
  account INTEGER NOT NULL,
  PRIMARY KEY (date, id, account)
) STRICT, WITHOUT ROWID;

-- Likes and reposts of web pages, by a hash of the URL.
CREATE TABLE web_answer (
  account INTEGER NOT NULL,
  url     BLOB NOT NULL,
  id      BLOB NOT NULL,
  PRIMARY KEY (account, url, id)
) STRICT, WITHOUT ROWID;

-- The accounts with an outbox that is read again when a group's roster changes.
CREATE TABLE early_sender (address BLOB PRIMARY KEY NOT NULL) STRICT, WITHOUT ROWID;
INSERT INTO early_sender SELECT DISTINCT address FROM carrier WHERE state = 4;

-- One random number, which changes with the set of follows and with which of them are quiet or served.
CREATE TABLE follow_revision (value INTEGER NOT NULL) STRICT;
INSERT INTO follow_revision VALUES (random());

-- Writers only: a reader of a released layout does without the rest.

-- Without row IDs, SQLite reads a whole row to compare its key, and these rows can be large.
CREATE TABLE about_new (
  account INTEGER NOT NULL REFERENCES account,
  what    TEXT NOT NULL,
  source  TEXT NOT NULL,
  PRIMARY KEY (account, what)
) STRICT;
INSERT INTO about_new SELECT * FROM about;
DROP TABLE about;
ALTER TABLE about_new RENAME TO about;

CREATE INDEX answer_author ON answer (account, target);
CREATE INDEX follow_since ON follow (since);
CREATE INDEX follow_quiet ON follow (account) WHERE quiet;
CREATE INDEX mirror_unsettled ON mirror (account) WHERE state <> 2;
CREATE INDEX account_awaited ON account (address) WHERE root IS NULL;

CREATE TRIGGER post_added AFTER INSERT ON post BEGIN
  INSERT INTO item_count (account, post) VALUES (new.account, 1) ON CONFLICT DO UPDATE SET post = post + 1;
END;
CREATE TRIGGER post_removed AFTER DELETE ON post BEGIN
  UPDATE item_count SET post = post - 1 WHERE account = old.account;
END;
CREATE TRIGGER reaction_added AFTER INSERT ON reaction BEGIN
  INSERT INTO item_count (account, reaction) VALUES (new.account, 1) ON CONFLICT DO UPDATE SET reaction = reaction + 1;
END;
CREATE TRIGGER reaction_removed AFTER DELETE ON reaction BEGIN
  UPDATE item_count SET reaction = reaction - 1 WHERE account = old.account;
END;
CREATE TRIGGER tombstone_added AFTER INSERT ON tombstone BEGIN
  INSERT INTO item_count (account, tombstone) VALUES (new.account, 1) ON CONFLICT DO UPDATE SET tombstone = tombstone + 1;
END;
CREATE TRIGGER tombstone_removed AFTER DELETE ON tombstone BEGIN
  UPDATE item_count SET tombstone = tombstone - 1 WHERE account = old.account;
END;

CREATE TRIGGER answer_added BEFORE INSERT ON answer
WHEN NOT EXISTS (SELECT 1 FROM answer WHERE account = new.account AND target = new.target) BEGIN
  INSERT INTO discussed VALUES (new.target, 1) ON CONFLICT DO UPDATE SET people = people + 1;
END;
CREATE TRIGGER answer_removed AFTER DELETE ON answer
WHEN NOT EXISTS (SELECT 1 FROM answer WHERE account = old.account AND target = old.target) BEGIN
  UPDATE discussed SET people = people - 1 WHERE target = old.target;
  DELETE FROM discussed WHERE target = old.target AND people = 0;
END;

CREATE TRIGGER follow_added AFTER INSERT ON follow BEGIN UPDATE follow_revision SET value = random(); END;
CREATE TRIGGER follow_removed AFTER DELETE ON follow BEGIN UPDATE follow_revision SET value = random(); END;
CREATE TRIGGER shared_feed_added AFTER INSERT ON shared_feed BEGIN UPDATE follow_revision SET value = random(); END;
CREATE TRIGGER shared_feed_removed AFTER DELETE ON shared_feed BEGIN UPDATE follow_revision SET value = random(); END;
CREATE TRIGGER web_feed_added AFTER INSERT ON web_feed BEGIN UPDATE follow_revision SET value = random(); END;
CREATE TRIGGER web_feed_removed AFTER DELETE ON web_feed BEGIN UPDATE follow_revision SET value = random(); END;
CREATE TRIGGER follow_changed AFTER UPDATE ON follow WHEN old.quiet <> new.quiet BEGIN UPDATE follow_revision SET value = random(); END;
