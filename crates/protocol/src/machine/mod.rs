//! State machines for node behavior that involves races, timeouts or retries.
//!
//! Each takes an input and the time, and returns effects. None does I/O or reads a clock, and all
//! randomness comes from a supplied seed. The same code therefore runs in production, in tests on
//! virtual time, and in a simulation of 10,000 nodes.

pub mod contact_entries;
pub mod deadlines;
pub mod density;
pub mod dht;
pub mod leases;
pub mod lookup;
pub mod mailbox;
pub mod push;
pub mod rate;
pub mod referrals;
pub mod rng;
pub mod rows;
pub mod upkeep;
