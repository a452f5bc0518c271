//! Always-on mirrors.

mod attachments;
pub(crate) mod backups;
pub(crate) mod club;
mod guests;
pub(crate) mod hosting;
pub(crate) mod operator;
mod peers_certificates;
mod peers_changes;
mod peers_club;
mod peers_gone;
mod peers_hosting;
mod peers_https;
mod peers_https_app;
mod peers_push;
mod quotas;
