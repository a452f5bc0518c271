//! Runs `ourspace` on Windows without a console window, for the Start menu and at login.
#![windows_subsystem = "windows"]

fn main() -> std::process::ExitCode {
    ourspace_platform::autostart::launcher()
}
