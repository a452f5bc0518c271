//! The service under a real `systemd --user`, in namespaces and a control group of its own.

use std::process::Command;

use crate::support::{Done, Shell};

#[test]
fn the_service_starts_at_login_survives_a_crash_and_stays_stopped() {
    let shell = Shell::new();
    let home = shell.folder().join("100%h \"$HOME\"");
    std::fs::rename(shell.home(), &home).unwrap();
    let mut script = Command::new("sh");
    script.arg(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/peers/systemd.sh"
    ));
    script
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap())
        .env("HOME", shell.folder());
    script
        .env("PROGRAM", env!("CARGO_BIN_EXE_ourspace"))
        .env("OURSPACE_HOME", home);
    assert_eq!(
        Done::of(&script.output().unwrap())
            .ok()
            .lines()
            .collect::<Vec<_>>(),
        [
            "installed yes yes",
            "crashed yes yes",
            "stopped no yes",
            "opened yes yes",
            "login yes yes",
            "uninstalled no no",
            "app yes yes",
            "1"
        ]
    );
}

#[test]
fn the_mirrors_system_unit_sets_itself_up_and_survives_a_crash() {
    let shell = crate::mirrors::club::certified("localhost");
    let root = env!("CARGO_MANIFEST_DIR");
    let mut script = Command::new("sh");
    script
        .arg(format!("{root}/tests/peers/systemd_mirror.sh"))
        .current_dir(shell.folder());
    script
        .env("PROGRAM", env!("CARGO_BIN_EXE_ourspace"))
        .env("DIST", format!("{root}/../../xtask/dist"));
    assert_eq!(
        Done::of(&script.output().unwrap()).ok(),
        "1\n443\nsuccess\nourspace 700\n"
    );
}
