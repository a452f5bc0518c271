//! The command line: help, output and errors.

mod help;
mod inputs;
mod peers_manual_slow;
mod read;
mod refused;
mod texts;
mod typed;
mod write;
