//! Network simulator for sizes that one machine cannot run: thousands of nodes on a virtual clock,
//! each with the real state machines of `protocol`.
//!
//! OurSpace code runs unchanged: [`Push`](ourspace_protocol::machine::push::Push),
//! [`Rows`](ourspace_protocol::machine::rows::Rows),
//! [`Lookup`](ourspace_protocol::machine::lookup::Lookup),
//! [`Upkeep`](ourspace_protocol::machine::upkeep::Upkeep) and
//! [`Density`](ourspace_protocol::machine::density::Density), with real records and signatures.
//! libp2p is modeled: routing tables ([`table`]), disjoint-path lookups ([`query`]), and
//! connections and latency ([`world`]). The model is validated against real nodes in the same run
//! ([`real`]). This crate is not shipped.

pub mod accounts;
pub mod churn;
pub mod cover;
pub mod figures;
pub mod goal;
pub mod keys;
pub mod life;
pub mod lookups;
pub mod node;
pub mod push;
pub mod query;
pub mod queue;
pub mod real;
pub mod report;
pub mod scenario;
pub mod table;
pub mod tally;
pub mod world;
