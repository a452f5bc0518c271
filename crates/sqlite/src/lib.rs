//! Links SQLite3 Multiple Ciphers as the program's SQLite (decision 0059).
//!
//! A crate that uses `rusqlite`, even through a library, needs `use ourspace_sqlite as _`.
