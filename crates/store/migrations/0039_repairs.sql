-- The one-time repairs that data from an earlier release still needs. Deleting a row ends that repair.
CREATE TABLE pending_repair (name TEXT PRIMARY KEY NOT NULL) STRICT, WITHOUT ROWID;

-- Writers only

INSERT INTO pending_repair
  SELECT column1 FROM (VALUES ('local'), ('successors'), ('outboxes'), ('website')), pragma_user_version
  WHERE user_version > 0;
