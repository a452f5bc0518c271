-- The public posts that are events, with the time at which each is over.
CREATE TABLE event_post (
  account INTEGER NOT NULL,
  id      BLOB NOT NULL,
  ends    INTEGER NOT NULL,
  PRIMARY KEY (account, id)
) STRICT, WITHOUT ROWID;

-- The answers to the user's events.
CREATE TABLE event_answer (
  event   BLOB NOT NULL,
  address BLOB NOT NULL,
  answer  TEXT NOT NULL,
  -- The version, as claimed by its sender.
  date    INTEGER NOT NULL,
  came    INTEGER NOT NULL,
  -- Whether the user has yet to be notified of it.
  is_new  INTEGER NOT NULL,
  PRIMARY KEY (event, address)
) STRICT, WITHOUT ROWID;

-- The user's events whose counts have to be published again, or else deleted.
CREATE TABLE event_recount (
  event    BLOB PRIMARY KEY,
  is_shown INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The events that the user has answered. Each state is JSON.
CREATE TABLE answered_event (
  id    BLOB PRIMARY KEY,
  state TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- Writers only: a reader of a released layout does without the rest.
-- Has the stored posts indexed again, because an older release may have mirrored events.
DELETE FROM setting WHERE name = 'store.item_indexes';

CREATE INDEX event_post_ends ON event_post (ends);
CREATE INDEX event_answer_new ON event_answer (came) WHERE is_new;
CREATE INDEX private_item_event ON private_item (date) WHERE instr(source, '"event":"');
