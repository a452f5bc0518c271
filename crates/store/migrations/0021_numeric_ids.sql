-- The numeric IDs of the Mastodon API. A post has its author's address and its item ID. Anything else
-- has an empty address, and JSON as its item.
CREATE TABLE numeric_id (
  number  INTEGER PRIMARY KEY,
  address BLOB NOT NULL,
  item    BLOB NOT NULL
) STRICT;
CREATE UNIQUE INDEX numeric_id_item ON numeric_id (item, address);
CREATE INDEX numeric_id_author ON numeric_id (address);

-- The posts that have arrived and have no ID yet. `written` is the date of an imported one.
CREATE TABLE unnumbered (
  date    INTEGER NOT NULL,
  address BLOB NOT NULL,
  item    BLOB NOT NULL,
  written INTEGER NOT NULL,
  PRIMARY KEY (date, address, item)
) STRICT, WITHOUT ROWID;
