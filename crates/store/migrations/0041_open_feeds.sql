-- Writers only

-- The quiet follows that every peer is served: on a mirror, the feeds that a user follows publicly.
-- The other rows of `shared_feed` are served only to peers with a right to them (spec 8.14).
CREATE TABLE open_feed (account INTEGER PRIMARY KEY) STRICT;
-- The directory blocks of these feeds are in `node` until they are closed.
INSERT INTO open_feed SELECT account FROM shared_feed;

CREATE TRIGGER open_feed_added AFTER INSERT ON open_feed BEGIN INSERT INTO follow_change VALUES (NULL, new.account); END;
CREATE TRIGGER open_feed_removed AFTER DELETE ON open_feed BEGIN INSERT INTO follow_change VALUES (NULL, old.account); END;
