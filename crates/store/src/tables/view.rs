//! Read context for item queries: a database connection and the item codec.

use rusqlite::Connection;

use crate::tables::codec::Codec;

/// The connection and codec of a snapshot or transaction.
#[derive(Debug, Clone, Copy)]
pub(crate) struct View<'v> {
    pub(crate) conn: &'v Connection,
    pub(crate) codec: &'v Codec,
}
