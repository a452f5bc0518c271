//! Creating an account, its devices and its secrets.

pub(crate) mod app_accounts;
mod app_sign_in;
mod cli_account;
mod cli_device;
pub(crate) mod cli_init_terminal;
mod cli_killed_slow;
mod cli_setup_slow;
mod display_names;
mod first_run;
mod lost_secrets;
mod peers_cookie;
mod peers_handles;
mod peers_init;
mod peers_keyring;
mod peers_names;
mod peers_phone;
pub(crate) mod peers_phone_link;
