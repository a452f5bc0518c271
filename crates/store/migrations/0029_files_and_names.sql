-- Writers only

CREATE INDEX message_file ON message (peer, date, id) WHERE file_state IS NOT NULL;

-- Finds accounts with equal or look-alike names. `social/known_names.rs` repeats the expression.
CREATE INDEX about_name ON about (replace(replace(replace(replace(replace(replace(replace(
  lower(iif(json_valid(source), source ->> '$.display_name.value', '')),
  ' ', ''), 'i', 'l'), '1', 'l'), '|', 'l'), '0', 'o'), 'rn', 'm'), 'vv', 'w'))
  WHERE what = 'profile';
