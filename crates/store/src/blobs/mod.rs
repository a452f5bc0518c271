//! Media files on disk: volumes, packs, and staging before a commit.

pub(crate) mod changes;
pub(crate) mod incoming;
pub(crate) mod kept;
pub(crate) mod pack;
pub(crate) mod partial;
pub(crate) mod piece;
pub(crate) mod stage;
pub(crate) mod volume;
pub(crate) mod whole;
