//! Events and calendars.

pub(crate) mod answers;
mod peers_calendars;
