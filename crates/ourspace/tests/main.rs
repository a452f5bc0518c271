//! Integration tests of the `ourspace` program, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod chain;
mod gittorrent;
mod homes;
mod nodes;
mod observed;
mod schema;
mod served;
mod support;
mod tor;
mod tox;

// Tests. Modules named `peers_*` need third-party programs.
mod app;
mod app_accounts;
mod app_api;
mod app_guards;
mod app_invite;
mod app_mistakes;
mod app_people;
mod cli_account;
mod cli_backup;
mod cli_device;
mod cli_import;
mod cli_init_terminal;
mod cli_killed;
mod cli_read;
mod cli_refused;
mod cli_site;
mod cli_texts;
mod cli_write;
mod compat_nodes;
mod compat_release;
mod demo;
mod flooded;
mod follows;
mod gittorrent_settings;
mod kept;
mod meeting;
mod message_files;
mod messages;
mod moderation;
mod network;
mod nodes_killed;
mod notices;
mod peers_api;
mod peers_app;
mod peers_disk;
mod peers_friends;
mod peers_gittorrent;
mod peers_gittorrent_hostile;
mod peers_gittorrent_lab;
mod peers_hostile;
mod peers_http;
mod peers_init;
mod peers_internet;
mod peers_ipfs_program;
mod peers_lab;
mod peers_names;
mod peers_payments;
mod peers_payments_app;
mod peers_payments_retries;
mod peers_schemas;
mod peers_site;
mod peers_tips;
mod peers_tor;
mod peers_tor_limits;
mod peers_tor_only;
mod peers_tox;
mod peers_tox_calls;
mod returning;
mod serve;
mod tor_settings;
