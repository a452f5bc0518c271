-- The first commitment to a successor that was seen of each account (spec 6.3), with its grant. It
-- outlasts revocations and unfollows. `seen` is zero until the node has stamped it.
CREATE TABLE commitment (
    address BLOB PRIMARY KEY NOT NULL,
    hash BLOB NOT NULL,
    origin INTEGER NOT NULL,
    seen INTEGER NOT NULL,
    grant_bytes BLOB NOT NULL
) STRICT;
CREATE INDEX commitment_unstamped ON commitment (address) WHERE seen = 0;

-- The X-Wing secret of the vault, for the newest epoch in which the account key was unlocked here.
CREATE TABLE vault_secret (
    epoch INTEGER PRIMARY KEY,
    secret BLOB NOT NULL
) STRICT;

-- The time to show for a message whose `date`, which orders the conversation, is ahead of it.
CREATE TABLE message_time (
    number INTEGER PRIMARY KEY,
    shown INTEGER NOT NULL
) STRICT;
