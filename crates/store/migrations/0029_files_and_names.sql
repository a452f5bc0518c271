-- Writers only

CREATE INDEX message_file ON message (peer, date, id) WHERE file_state IS NOT NULL;

-- Finds accounts with equal names. `social/known_names.rs` repeats the expression.
CREATE INDEX about_name ON about (lower(replace(iif(json_valid(source), source ->> '$.display_name.value', ''), ' ', '')))
  WHERE what = 'profile';
