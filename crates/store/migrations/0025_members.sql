-- Suggestions skip the user's own follows without reading them.
ALTER TABLE discussed ADD is_followed INTEGER NOT NULL DEFAULT 0;

-- It changes with any account's name. Random values stay unique after a rollback.
CREATE TABLE name_revision (value INTEGER NOT NULL) STRICT;
INSERT INTO name_revision VALUES (random());

-- Writers only

ALTER TABLE followed ADD is_followed INTEGER NOT NULL DEFAULT 0;
UPDATE followed SET is_followed = 1 WHERE followee IN (SELECT address FROM follow JOIN account ON number = account);
UPDATE discussed SET is_followed = 1 WHERE target IN (SELECT address FROM follow JOIN account ON number = account);
DROP INDEX followed_people;
DROP INDEX discussed_people;
CREATE INDEX followed_people ON followed (people DESC, followee) WHERE NOT is_followed;
CREATE INDEX discussed_people ON discussed (people DESC, target) WHERE NOT is_followed;

DROP TRIGGER edge_made;
CREATE TRIGGER edge_made AFTER INSERT ON edge BEGIN
  INSERT INTO followed
    VALUES (new.followee, 1, EXISTS (SELECT 1 FROM account JOIN follow ON account = number WHERE address = new.followee))
    ON CONFLICT DO UPDATE SET people = people + 1;
END;

DROP TRIGGER answer_added;
CREATE TRIGGER answer_added BEFORE INSERT ON answer
WHEN NOT EXISTS (SELECT 1 FROM answer WHERE account = new.account AND target = new.target) BEGIN
  INSERT INTO discussed
    VALUES (new.target, 1, EXISTS (SELECT 1 FROM account JOIN follow ON account = number WHERE address = new.target))
    ON CONFLICT DO UPDATE SET people = people + 1;
END;

CREATE TRIGGER suggestion_followed AFTER INSERT ON follow BEGIN
  UPDATE followed SET is_followed = 1 WHERE followee = (SELECT address FROM account WHERE number = new.account);
  UPDATE discussed SET is_followed = 1 WHERE target = (SELECT address FROM account WHERE number = new.account);
END;
CREATE TRIGGER suggestion_unfollowed AFTER DELETE ON follow BEGIN
  UPDATE followed SET is_followed = 0 WHERE followee = (SELECT address FROM account WHERE number = old.account);
  UPDATE discussed SET is_followed = 0 WHERE target = (SELECT address FROM account WHERE number = old.account);
END;

CREATE TRIGGER profile_added AFTER INSERT ON about WHEN new.what = 'profile' BEGIN UPDATE name_revision SET value = random(); END;
CREATE TRIGGER profile_changed AFTER UPDATE ON about WHEN new.what = 'profile' BEGIN UPDATE name_revision SET value = random(); END;
CREATE TRIGGER profile_removed AFTER DELETE ON about WHEN old.what = 'profile' BEGIN UPDATE name_revision SET value = random(); END;
CREATE TRIGGER stranger_added AFTER INSERT ON stranger BEGIN UPDATE name_revision SET value = random(); END;
CREATE TRIGGER stranger_changed AFTER UPDATE ON stranger BEGIN UPDATE name_revision SET value = random(); END;
CREATE TRIGGER stranger_removed AFTER DELETE ON stranger BEGIN UPDATE name_revision SET value = random(); END;

-- These cover the devices of a group without their public keys, which fill a page for every three.
CREATE INDEX device_key_summary ON device_key (address, device, expires, created);
CREATE INDEX prekey_summary ON prekey (address, device, serial, after, seen);

-- `count_posts` replaces them.
DROP TRIGGER post_added;
DROP TRIGGER post_removed;

-- The search index rewrites its words less often.
INSERT INTO search (search, rank) VALUES ('automerge', 8);
