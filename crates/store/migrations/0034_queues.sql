-- The attachments that this data directory has had, for each mirror. An ID is in Base64url.
CREATE TABLE known_attachment (
  mirror TEXT NOT NULL,
  id     TEXT NOT NULL,
  PRIMARY KEY (mirror, id)
) STRICT, WITHOUT ROWID;

-- On a mirror: the delivery state of a user's alert, for each destination.
CREATE TABLE queued_alert (
  user  BLOB NOT NULL,
  url   TEXT NOT NULL,
  -- JSON.
  state TEXT NOT NULL,
  PRIMARY KEY (user, url)
) STRICT, WITHOUT ROWID;

-- Writers only

INSERT OR IGNORE INTO known_attachment
  SELECT substr(name, length('backup.attachments/') + 1), ids.value
  FROM setting, json_each(iif(json_valid(setting.value), setting.value, '[]')) AS ids
  WHERE name GLOB 'backup.attachments/*';
INSERT OR IGNORE INTO queued_alert
  SELECT unhex(substr(value ->> 'user', 3)), value ->> 'url', value
  FROM setting WHERE name GLOB 'host.alert/*' AND json_valid(value);
DELETE FROM setting WHERE name GLOB 'backup.attachments/*' OR name GLOB 'host.alert/*';
