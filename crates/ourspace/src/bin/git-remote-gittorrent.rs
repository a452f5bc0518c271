//! The program that git runs for `gittorrent://` URLs. It hands over to `ourspace`: the one beside
//! it, or else the one on the `PATH`.

use std::{
    env,
    io::{self, Write as _},
    os::unix::process::CommandExt as _,
    process::{Command, ExitCode},
};

fn main() -> ExitCode {
    let own = env::current_exe().and_then(|path| path.canonicalize());
    let beside = own.map(|path| path.with_file_name("ourspace")).ok();
    let program = beside.filter(|path| path.exists());
    let mut command = Command::new(program.unwrap_or_else(|| "ourspace".into()));
    let error = command
        .arg("--git-remote")
        .args(env::args_os().skip(1))
        .exec();
    // Nothing more can be done if standard error is closed.
    drop(writeln!(
        io::stderr(),
        "error: could not run `ourspace`: {error}"
    ));
    ExitCode::FAILURE
}
