-- Writers only

-- The events that a conversation shows as lines between its messages.
CREATE INDEX message_shown_event ON message_detail (number) WHERE details ->> '$.event.type' IN ('delete', 'timer');
