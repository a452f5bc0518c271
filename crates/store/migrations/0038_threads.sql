-- The latest 256 changes of the names that a search knows. A random tag tells rows apart after a rollback.
CREATE TABLE name_change (
  number  INTEGER PRIMARY KEY,
  tag     INTEGER NOT NULL DEFAULT (random()),
  address BLOB
) STRICT;
INSERT INTO name_change DEFAULT VALUES;

-- Writers only

DROP TRIGGER profile_added;
DROP TRIGGER profile_changed;
DROP TRIGGER profile_removed;
DROP TRIGGER stranger_added;
DROP TRIGGER stranger_changed;
DROP TRIGGER stranger_removed;
DROP TABLE name_revision;

CREATE TRIGGER name_change_added AFTER INSERT ON name_change BEGIN DELETE FROM name_change WHERE number <= new.number - 256; END;
CREATE TRIGGER profile_added AFTER INSERT ON about WHEN new.what = 'profile' BEGIN
  INSERT INTO name_change (address) SELECT address FROM account WHERE number = new.account;
END;
CREATE TRIGGER profile_changed AFTER UPDATE ON about WHEN new.what = 'profile' BEGIN
  INSERT INTO name_change (address) SELECT address FROM account WHERE number = new.account;
END;
CREATE TRIGGER profile_removed AFTER DELETE ON about WHEN old.what = 'profile' BEGIN
  INSERT INTO name_change (address) SELECT address FROM account WHERE number = old.account;
END;
CREATE TRIGGER name_followed AFTER INSERT ON follow BEGIN
  INSERT INTO name_change (address) SELECT address FROM account WHERE number = new.account;
END;
CREATE TRIGGER name_unfollowed AFTER DELETE ON follow BEGIN
  INSERT INTO name_change (address) SELECT address FROM account WHERE number = old.account;
END;
CREATE TRIGGER name_feed_added AFTER INSERT ON web_feed BEGIN
  INSERT INTO name_change (address) SELECT address FROM account WHERE number = new.account;
END;
CREATE TRIGGER name_feed_removed AFTER DELETE ON web_feed BEGIN
  INSERT INTO name_change (address) SELECT address FROM account WHERE number = old.account;
END;
CREATE TRIGGER stranger_added AFTER INSERT ON stranger BEGIN INSERT INTO name_change (address) VALUES (new.address); END;
CREATE TRIGGER stranger_changed AFTER UPDATE ON stranger BEGIN INSERT INTO name_change (address) VALUES (new.address); END;
CREATE TRIGGER stranger_removed AFTER DELETE ON stranger BEGIN INSERT INTO name_change (address) VALUES (old.address); END;

-- For syncing threads. A `standing` of 7 or 8 is that of a notice in a post's archive.
CREATE INDEX notice_came ON notice (target, came);
CREATE INDEX notice_mark ON notice (target, mark);
DROP INDEX IF EXISTS notice_about;
CREATE INDEX notice_about ON notice (target, about, standing, reason);

-- For finding an item by its ID alone.
CREATE INDEX post_any_id ON post (id);
CREATE INDEX reaction_any_id ON reaction (id);
CREATE INDEX notice_any_item ON notice (item);
