//! Packages for other systems. `cargo xtask platforms` runs these tests.

mod linux;
mod windows;
