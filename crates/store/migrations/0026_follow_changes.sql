-- The row IDs of the accounts whose follow was last added, removed, or made quiet, public or served.
CREATE TABLE follow_change (revision INTEGER PRIMARY KEY, account INTEGER NOT NULL) STRICT;

-- Writers only

CREATE TRIGGER follow_change_added AFTER INSERT ON follow_change BEGIN
  DELETE FROM follow_change WHERE revision <= new.revision - 64;
END;

DROP TRIGGER follow_added;
CREATE TRIGGER follow_added AFTER INSERT ON follow BEGIN INSERT INTO follow_change VALUES (NULL, new.account); END;
DROP TRIGGER follow_removed;
CREATE TRIGGER follow_removed AFTER DELETE ON follow BEGIN INSERT INTO follow_change VALUES (NULL, old.account); END;
DROP TRIGGER follow_changed;
CREATE TRIGGER follow_changed AFTER UPDATE ON follow WHEN old.quiet <> new.quiet BEGIN INSERT INTO follow_change VALUES (NULL, new.account); END;
DROP TRIGGER shared_feed_added;
CREATE TRIGGER shared_feed_added AFTER INSERT ON shared_feed BEGIN INSERT INTO follow_change VALUES (NULL, new.account); END;
DROP TRIGGER shared_feed_removed;
CREATE TRIGGER shared_feed_removed AFTER DELETE ON shared_feed BEGIN INSERT INTO follow_change VALUES (NULL, old.account); END;
DROP TRIGGER web_feed_added;
CREATE TRIGGER web_feed_added AFTER INSERT ON web_feed BEGIN INSERT INTO follow_change VALUES (NULL, new.account); END;
DROP TRIGGER web_feed_removed;
CREATE TRIGGER web_feed_removed AFTER DELETE ON web_feed BEGIN INSERT INTO follow_change VALUES (NULL, old.account); END;
DROP TABLE follow_revision;

-- An unfollow would otherwise scan the files of all feeds.
CREATE INDEX served_file_account ON served_file (account);
