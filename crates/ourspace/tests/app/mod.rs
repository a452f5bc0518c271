//! The web app, and the program that serves it.

mod demo;
mod forms;
pub(crate) mod guards;
mod marks;
mod mistakes;
mod names;
mod own_pages;
mod peers_every_page;
mod peers_languages;
mod peers_launch;
mod peers_pages;
mod peers_supervisor;
mod peers_systemd_slow;
mod people;
