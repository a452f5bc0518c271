//! Network simulator for sizes that one machine cannot run: thousands of nodes on a virtual clock,
//! each with the real state machines of `protocol`.
//!
//! OurSpace code runs unchanged: [`Push`](ourspace_protocol::machine::push::Push),
//! [`Rows`](ourspace_protocol::machine::rows::Rows),
//! [`Upkeep`](ourspace_protocol::machine::upkeep::Upkeep), and the DHT client with its routing table,
//! with real records and signatures. Connections ([`links`]), latency ([`world`]) and the sizes of messages
//! ([`tally`]) are modeled. The model is validated against real nodes in the same run ([`real`]). This crate is not
//! shipped.

pub mod accounts;
pub mod churn;
pub mod cover;
pub mod figures;
pub mod life;
pub mod links;
pub mod node;
pub mod push;
pub mod queries;
pub mod queue;
pub mod real;
pub mod report;
pub mod scenario;
pub mod swarm;
pub mod tally;
pub mod world;
