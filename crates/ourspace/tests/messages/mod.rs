//! Direct messages, group chats and calls.

mod calls;
mod changes;
pub(crate) mod chats;
pub(crate) mod direct;
pub(crate) mod files;
mod group_logs;
mod internal_follows;
mod messenger;
mod peers_chats;
mod peers_outbox_slow;
mod peers_prekeys;
mod peers_tox;
mod peers_tox_calls;
mod peers_turn;
mod phone_alerts;
