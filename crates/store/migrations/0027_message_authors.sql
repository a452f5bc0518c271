-- Writers only

-- A removal lists the member's latest messages, and would otherwise scan the group's history for them.
CREATE INDEX message_author ON message_detail (author);
