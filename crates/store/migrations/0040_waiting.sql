-- What the user has asked for, until this device has heard from a source. Each state is JSON.
CREATE TABLE waiting_action (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- The audience of a post or event that does not specify one. It has at most one row.
CREATE TABLE default_audience (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;
