"""Prints the rows of each table of a SQLite database as JSON, with blobs in hex."""

import json
import sqlite3
import sys

database = sqlite3.connect(sys.argv[1])
database.row_factory = sqlite3.Row
names = database.execute("SELECT name FROM sqlite_schema WHERE type = 'table' AND sql NOT LIKE 'CREATE VIRTUAL%'")
tables = {name: [dict(row) for row in database.execute(f'SELECT * FROM "{name}"')] for (name,) in names.fetchall()}
json.dump(tables, sys.stdout, default=bytes.hex)
