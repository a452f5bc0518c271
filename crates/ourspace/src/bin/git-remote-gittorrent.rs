//! The program that git runs for `gittorrent://` URLs. It hands over to `ourspace`: the one beside
//! it, or else the one on the `PATH`.

use std::{
    env,
    io::{self, Write as _},
    process::{Command, ExitCode},
};

use ourspace_platform::{fs::is_program, process::replace};

fn main() -> ExitCode {
    let own = env::current_exe().and_then(|path| path.canonicalize());
    let beside = own.map(|path| path.with_file_name("ourspace")).ok();
    let program = beside.filter(|path| is_program(path));
    let mut command = Command::new(program.unwrap_or_else(|| "ourspace".into()));
    let error = replace(command.arg("--git-remote").args(env::args_os().skip(1)));
    // Nothing more can be done if standard error is closed.
    drop(writeln!(
        io::stderr(),
        "error: could not run `ourspace`: {error}"
    ));
    ExitCode::FAILURE
}
