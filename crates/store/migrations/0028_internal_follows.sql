-- The quiet follows that the user has not chosen: a contact's feed carries their messages.
CREATE TABLE internal_follow (address BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;

-- The last display names of former contacts and group members, whose feeds are no longer stored.
CREATE TABLE former_name (address BLOB PRIMARY KEY, name TEXT NOT NULL) STRICT, WITHOUT ROWID;

-- Writers only

CREATE TRIGGER internal_follow_removed AFTER DELETE ON follow BEGIN
  DELETE FROM internal_follow WHERE address = (SELECT address FROM account WHERE number = old.account);
END;
CREATE TRIGGER internal_follow_published AFTER UPDATE ON follow WHEN old.quiet AND NOT new.quiet BEGIN
  DELETE FROM internal_follow WHERE address = (SELECT address FROM account WHERE number = old.account);
END;
