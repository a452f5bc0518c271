-- The thirteenth layout: the record of the last tree that came whole, which may be no head. It lay
-- among the heads, under a signer of zeros.
CREATE TABLE last_whole (
  account INTEGER PRIMARY KEY REFERENCES account,
  bytes   BLOB NOT NULL
) STRICT;
INSERT INTO last_whole SELECT account, bytes FROM record WHERE signer = zeroblob(20);
DELETE FROM record WHERE signer = zeroblob(20);
