-- The user's accounts on other networks, with their tokens or keys. Every `address` below is a
-- placeholder account, except where a row is about a cross-post.
CREATE TABLE connection (
    address BLOB PRIMARY KEY NOT NULL,
    data TEXT NOT NULL
) STRICT;

CREATE TABLE foreign_person (
    address BLOB PRIMARY KEY NOT NULL,
    followed INTEGER NOT NULL,
    due INTEGER,
    data TEXT NOT NULL
) STRICT;
CREATE INDEX foreign_person_due ON foreign_person (due) WHERE due IS NOT NULL;

-- The cached items, which are in `post` and `reaction`. The lowest `rank` is evicted first.
CREATE TABLE foreign_post (
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    home INTEGER NOT NULL,
    rank INTEGER NOT NULL,
    size INTEGER NOT NULL,
    reference TEXT NOT NULL,
    PRIMARY KEY (id, address)
) STRICT;
CREATE INDEX foreign_post_rank ON foreign_post (rank, size);
CREATE INDEX foreign_post_author ON foreign_post (address);

-- The item that a remote ID stands for, and the server's counts.
CREATE TABLE foreign_id (
    remote TEXT PRIMARY KEY NOT NULL,
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    replies INTEGER NOT NULL,
    reposts INTEGER NOT NULL,
    likes INTEGER NOT NULL
) STRICT;
CREATE INDEX foreign_id_item ON foreign_id (address, id);

-- The URL behind each media path of an item or a profile.
CREATE TABLE foreign_media (
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    path TEXT NOT NULL,
    url TEXT NOT NULL,
    PRIMARY KEY (address, id, path)
) STRICT;

-- The user's items that a connected account sends or has sent. A change of the item raises
-- `revision` and makes the row due.
CREATE TABLE foreign_copy (
    sender BLOB NOT NULL,
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    revision INTEGER NOT NULL,
    due INTEGER,
    data TEXT NOT NULL,
    PRIMARY KEY (id, address, sender)
) STRICT;
CREATE INDEX foreign_copy_due ON foreign_copy (sender, due) WHERE due IS NOT NULL;
