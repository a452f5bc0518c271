-- Small profile images: the user's own, and those that came with the replies and entries of accounts that are not
-- followed. `webp` is empty after its removal.
CREATE TABLE avatar (
  address BLOB PRIMARY KEY,
  webp    BLOB NOT NULL,
  written INTEGER NOT NULL
) STRICT;

-- Writers only
-- Finds equal or look-alike names, like `about_name`.
CREATE INDEX stranger_name ON stranger (replace(replace(replace(replace(replace(replace(replace(
  lower(name),
  ' ', ''), 'i', 'l'), '1', 'l'), '|', 'l'), '0', 'o'), 'rn', 'm'), 'vv', 'w'));
