//! Confinement of a process that runs untrusted C code. It has an effect on Linux only.

use std::io;

/// Denies this thread, and those it starts, all files but the open ones and those that name
/// lookups read. Newer kernels also deny signals and abstract sockets. Without Landlock it does nothing.
pub fn deny_files() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    restrict().map_err(io::Error::other)?;
    Ok(())
}

#[cfg(target_os = "linux")]
fn restrict() -> Result<landlock::RestrictionStatus, landlock::RulesetError> {
    use landlock::{
        ABI, Access as _, AccessFs, Ruleset, RulesetAttr as _, RulesetCreatedAttr as _, Scope,
        path_beneath_rules,
    };

    const READABLE: [&str; 9] = [
        "/etc",
        "/lib",
        "/lib64",
        "/usr/lib",
        "/usr/lib64",
        "/nix/store",
        "/run/systemd/resolve",
        "/run/NetworkManager",
        "/run/resolvconf",
    ];
    Ruleset::default()
        .handle_access(AccessFs::from_all(ABI::V6))?
        .scope(Scope::from_all(ABI::V6))?
        .create()?
        .add_rules(path_beneath_rules(READABLE, AccessFs::ReadFile))?
        .restrict_self()
}

/// Binds the process's UDP sockets to the loopback interface, for a library that always listens on
/// all addresses. Call it before starting a thread.
pub fn confine_to_loopback() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    for entry in std::fs::read_dir("/proc/self/fd")? {
        let name = entry?.file_name();
        let Some(number) = name.to_str().and_then(|name| name.parse().ok()) else {
            continue;
        };
        // SAFETY: the descriptor is open, and no other thread runs yet that could close it.
        #[expect(unsafe_code, reason = "the library does not expose its socket")]
        let descriptor = unsafe { std::os::fd::BorrowedFd::borrow_raw(number) };
        let socket = socket2::SockRef::from(&descriptor);
        if socket
            .protocol()
            .is_ok_and(|protocol| protocol == Some(socket2::Protocol::UDP))
        {
            socket.bind_device(Some(b"lo"))?;
        }
    }
    Ok(())
}
