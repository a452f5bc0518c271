-- For each feed, a version that a revocation has dropped (spec 2.9).
CREATE TABLE late_version (
  address BLOB PRIMARY KEY,
  record  BLOB NOT NULL,
  is_done INTEGER NOT NULL
) STRICT;

-- The blocks of its newest pages. It has none until they are fetched, and after its review.
CREATE TABLE late_block (
  cid     BLOB NOT NULL,
  address BLOB NOT NULL,
  body    BLOB NOT NULL,
  UNIQUE (cid, address)
) STRICT;
