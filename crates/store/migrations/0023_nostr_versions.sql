-- The versions of a connected Nostr account's follow list and profile, so that one can be put back.
CREATE TABLE nostr_version (
  id      TEXT PRIMARY KEY NOT NULL,
  author  TEXT NOT NULL,
  kind    INTEGER NOT NULL,
  date    INTEGER NOT NULL,
  entries INTEGER NOT NULL,
  is_own  INTEGER NOT NULL,
  event   TEXT NOT NULL
) STRICT;
