-- Unpublished articles, by the ID that they will have in the feed. `state` is JSON.
CREATE TABLE draft (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT;

-- Their images, as uploaded. They are not blocks, so no peer can request them.
CREATE TABLE draft_image (
  draft BLOB NOT NULL,
  name  TEXT NOT NULL,
  bytes BLOB NOT NULL,
  PRIMARY KEY (draft, name)
) STRICT;
