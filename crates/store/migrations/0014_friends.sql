-- Friends-only posts (spec 11). Nothing in these tables is served to peers.

-- The carriers of all stored feeds, and how far each has been processed.
CREATE TABLE carrier (
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    date INTEGER NOT NULL,
    state INTEGER NOT NULL,
    has_files INTEGER NOT NULL,
    PRIMARY KEY (address, id)
) STRICT, WITHOUT ROWID;
CREATE INDEX carrier_state ON carrier (state, date);
CREATE INDEX carrier_files ON carrier (address, date, id) WHERE has_files;

-- The user's decisions. The zero audience is that of all friends.
CREATE TABLE membership (
    audience BLOB NOT NULL,
    address BLOB NOT NULL,
    active INTEGER NOT NULL,
    history INTEGER NOT NULL,
    since INTEGER NOT NULL,
    changed INTEGER NOT NULL,
    ended INTEGER NOT NULL,
    devices BLOB NOT NULL,
    PRIMARY KEY (address, audience)
) STRICT, WITHOUT ROWID;

-- What other accounts have said about their friendship with the user.
CREATE TABLE friend_status (
    address BLOB PRIMARY KEY NOT NULL,
    since INTEGER NOT NULL,
    ack INTEGER NOT NULL,
    active INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The feeds of friends, which are served to peers even if they are followed quietly.
CREATE TABLE shared_feed (account INTEGER PRIMARY KEY) STRICT;

CREATE TABLE friend_group (
    id BLOB PRIMARY KEY NOT NULL,
    name TEXT NOT NULL,
    deleted INTEGER NOT NULL,
    changed INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- This data directory's X-Wing secret keys. Older ones still open what was sent to them.
CREATE TABLE secret_key (
    device BLOB NOT NULL,
    epoch INTEGER NOT NULL,
    secret BLOB NOT NULL,
    UNIQUE (device, epoch)
) STRICT;

-- The public keys of devices in their account's current epoch. `pair` is the pair key that was sent
-- to one, and `shared` a hash of the memberships for which it has been sent the audience keys.
CREATE TABLE device_key (
    address BLOB NOT NULL,
    device BLOB NOT NULL,
    epoch INTEGER NOT NULL,
    expires INTEGER NOT NULL,
    created INTEGER NOT NULL,
    pair BLOB,
    shared BLOB,
    public BLOB NOT NULL,
    UNIQUE (address, device)
) STRICT;

-- Pair keys that were received from an account.
CREATE TABLE pair_key (
    address BLOB NOT NULL,
    key BLOB NOT NULL,
    UNIQUE (address, key)
) STRICT;

CREATE TABLE audience_key (
    address BLOB NOT NULL,
    key BLOB NOT NULL,
    audience BLOB NOT NULL,
    created INTEGER NOT NULL,
    PRIMARY KEY (address, key)
) STRICT, WITHOUT ROWID;

-- The key that this device posts with. It is reused without a check until `generation` is outdated
-- or the first recipient's grant `expires`.
CREATE TABLE sending_key (
    audience BLOB PRIMARY KEY NOT NULL,
    key BLOB NOT NULL,
    recipients BLOB NOT NULL,
    generation INTEGER NOT NULL,
    expires INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Decrypted items. `label` is a row of the search index that no public post has. An item is
-- `direct` if its author's feed has it, and has a `relay` if the feed of the thread's author does.
CREATE TABLE private_item (
    label INTEGER PRIMARY KEY,
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    date INTEGER NOT NULL,
    is_post INTEGER NOT NULL,
    root_address BLOB NOT NULL,
    root_id BLOB NOT NULL,
    target_address BLOB,
    target_id BLOB,
    audience BLOB NOT NULL,
    key BLOB NOT NULL,
    direct INTEGER NOT NULL,
    relay BLOB,
    relayed INTEGER NOT NULL,
    relay_due INTEGER NOT NULL,
    proof TEXT,
    source TEXT NOT NULL
) STRICT;
CREATE UNIQUE INDEX private_item_id ON private_item (id, address);
CREATE INDEX private_item_date ON private_item (date, id, address) WHERE is_post;
CREATE INDEX private_item_author ON private_item (address, date, id);
CREATE INDEX private_item_root ON private_item (root_address, root_id);
CREATE INDEX private_item_target ON private_item (target_address, target_id);
CREATE INDEX private_item_relay ON private_item (relay) WHERE relay IS NOT NULL;
CREATE INDEX private_item_due ON private_item (date) WHERE relay_due;

-- The files of decrypted items, once for each feed that has a ciphertext of them.
CREATE TABLE private_file (
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    feed BLOB NOT NULL,
    path TEXT NOT NULL,
    name BLOB NOT NULL,
    size INTEGER NOT NULL,
    cid BLOB NOT NULL,
    key BLOB NOT NULL,
    PRIMARY KEY (address, id, feed, path)
) STRICT, WITHOUT ROWID;
CREATE INDEX private_file_name ON private_file (name);

-- Every item that was ever decrypted, so that a reply to a deleted one is never made public.
CREATE TABLE private_id (
    address BLOB NOT NULL,
    id BLOB NOT NULL,
    PRIMARY KEY (address, id)
) STRICT, WITHOUT ROWID;

CREATE TABLE private_notice (
    sender BLOB NOT NULL,
    item BLOB NOT NULL,
    reason TEXT NOT NULL,
    about BLOB,
    date INTEGER NOT NULL,
    came INTEGER NOT NULL,
    PRIMARY KEY (sender, item)
) STRICT, WITHOUT ROWID;
CREATE INDEX private_notice_date ON private_notice (date);
CREATE INDEX private_notice_came ON private_notice (came);
