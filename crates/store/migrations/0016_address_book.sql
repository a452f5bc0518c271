-- Contact discovery (spec 14). An identifier is a canonical mailto: or tel: URI.

-- Several contacts can share an identifier, such as a landline.
CREATE TABLE address_book (
    identifier TEXT NOT NULL,
    name TEXT NOT NULL,
    PRIMARY KEY (identifier, name)
) STRICT, WITHOUT ROWID;

CREATE TABLE own_identifier (
    identifier TEXT PRIMARY KEY NOT NULL,
    anyone INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- One row for each contact key. With `other` empty, it publishes a public entry; with `own` empty,
-- it looks for those of a contact; with both, it does both for a pair.
-- `key` is the slow hash, once computed. `issued` dates the newest entry that was signed, and `held`
-- says whether another node has stored one. `pending` lasts until the next answered lookup.
CREATE TABLE contact_topic (
    own TEXT NOT NULL,
    other TEXT NOT NULL,
    key BLOB,
    issued INTEGER NOT NULL DEFAULT 0,
    held INTEGER NOT NULL DEFAULT 0,
    pending INTEGER NOT NULL DEFAULT 1,
    due INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (own, other)
) STRICT, WITHOUT ROWID;
CREATE INDEX contact_topic_due ON contact_topic (due) WHERE key IS NOT NULL;
CREATE INDEX contact_topic_unhashed ON contact_topic (own = '', other) WHERE key IS NULL;

-- The newest entry of each owner that has claimed `other`. `account` is NULL after a withdrawal, so
-- that a replayed entry does not bring the match back.
CREATE TABLE contact_claim (
    own TEXT NOT NULL,
    other TEXT NOT NULL,
    owner BLOB NOT NULL,
    issued INTEGER NOT NULL,
    account BLOB,
    PRIMARY KEY (own, other, owner),
    FOREIGN KEY (own, other) REFERENCES contact_topic ON DELETE CASCADE
) STRICT, WITHOUT ROWID;

-- Entries to overwrite in the DHT. `owner` is the secret key that signed them.
CREATE TABLE contact_withdrawal (
    owner BLOB PRIMARY KEY NOT NULL,
    location BLOB NOT NULL,
    issued INTEGER NOT NULL,
    held INTEGER NOT NULL,
    due INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX contact_withdrawal_due ON contact_withdrawal (due);
