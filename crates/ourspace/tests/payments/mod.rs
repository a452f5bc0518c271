//! Payments and tips.

mod peers_payments;
mod peers_payments_app;
mod peers_payments_networks;
mod peers_payments_retries;
mod peers_tips;
