-- Direct messages (spec 12). A peer is an account (20 bytes) or a Tox key (32 bytes).

-- `read` is the number of the last message that the user has seen.
CREATE TABLE contact (
    peer BLOB PRIMARY KEY NOT NULL,
    state INTEGER NOT NULL,
    name TEXT NOT NULL,
    note TEXT NOT NULL,
    tox_id BLOB,
    confirmed INTEGER NOT NULL,
    since INTEGER NOT NULL,
    read INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The Tox IDs of devices in their account's current epoch.
CREATE TABLE tox_device (
    address BLOB NOT NULL,
    device BLOB NOT NULL,
    epoch INTEGER NOT NULL,
    expires INTEGER NOT NULL,
    created INTEGER NOT NULL,
    tox_id BLOB NOT NULL,
    UNIQUE (address, device)
) STRICT;

-- A deleted message stays with an empty text, so that a second copy does not bring it back.
CREATE TABLE message (
    number INTEGER PRIMARY KEY,
    peer BLOB NOT NULL,
    id BLOB NOT NULL,
    outgoing INTEGER NOT NULL,
    date INTEGER NOT NULL,
    via_tox INTEGER NOT NULL,
    status INTEGER NOT NULL,
    text TEXT NOT NULL,
    -- With a file, the text is its name. The CID is that of its ciphertext.
    file_size INTEGER,
    file_state INTEGER,
    file_cid BLOB,
    file_key BLOB,
    -- The outcome of a call; 0 if it was missed.
    call INTEGER,
    call_seconds INTEGER,
    UNIQUE (id, peer, outgoing)
) STRICT;
CREATE INDEX message_date ON message (peer, date, id) WHERE text <> '';
CREATE INDEX message_unread ON message (peer, number) WHERE text <> '' AND NOT outgoing;
CREATE INDEX message_wanted_file ON message (number) WHERE file_state = 1;
CREATE INDEX message_stored_file ON message (file_cid) WHERE file_state = 2;

-- The messages that a device of `recipient` still lacks. The user's own account is a recipient too.
CREATE TABLE message_outbox (
    recipient BLOB NOT NULL,
    message INTEGER NOT NULL,
    queued INTEGER NOT NULL,
    PRIMARY KEY (recipient, message)
) STRICT, WITHOUT ROWID;

-- The devices that have acknowledged an entry of the outbox.
CREATE TABLE message_receipt (
    recipient BLOB NOT NULL,
    message INTEGER NOT NULL,
    device BLOB NOT NULL,
    PRIMARY KEY (recipient, message, device),
    FOREIGN KEY (recipient, message) REFERENCES message_outbox ON DELETE CASCADE
) STRICT, WITHOUT ROWID;

-- The messages for this device in each outbox carrier. They are acknowledged while they are there.
CREATE TABLE message_ack (
    address BLOB NOT NULL,
    carrier BLOB NOT NULL,
    id BLOB NOT NULL,
    PRIMARY KEY (address, carrier, id)
) STRICT, WITHOUT ROWID;
