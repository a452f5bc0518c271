//! Safe wrappers around the Win32 calls that the standard library lacks.
#![expect(unsafe_code, reason = "calls into Windows")]

// SAFETY (all functions): each handle is borrowed from its owner or is a pseudo handle, each string
// ends with a NUL, and each buffer has the stated size and outlives the call.

use std::{
    ffi::{OsStr, c_void},
    fs::File,
    io,
    os::windows::{
        ffi::OsStrExt as _,
        io::{AsRawHandle as _, FromRawHandle as _, OwnedHandle},
    },
    path::Path,
    ptr::null_mut,
};

use tokio::net::windows::named_pipe::{NamedPipeServer, ServerOptions};
use windows_sys::Win32::{
    Foundation::{ERROR_LOCK_VIOLATION, HANDLE_FLAG_INHERIT, LocalFree, SetHandleInformation},
    Security::{
        Authorization::{
            ConvertSidToStringSidW, ConvertStringSecurityDescriptorToSecurityDescriptorW,
            SDDL_REVISION_1,
        },
        DACL_SECURITY_INFORMATION, GetTokenInformation, SECURITY_ATTRIBUTES, SetFileSecurityW,
        TOKEN_QUERY, TOKEN_USER, TokenUser,
    },
    Storage::FileSystem::LockFileEx,
    System::{
        IO::OVERLAPPED,
        Pipes::PeekNamedPipe,
        Threading::{
            GetCurrentProcess, GetCurrentThread, OpenProcess, OpenProcessToken, PROCESS_TERMINATE,
            SetThreadPriority, THREAD_PRIORITY_LOWEST, TerminateProcess,
        },
    },
    UI::WindowsAndMessaging::{MB_ICONERROR, MessageBoxW},
};

fn check(result: i32) -> io::Result<()> {
    match result {
        0 => Err(io::Error::last_os_error()),
        _ => Ok(()),
    }
}

fn wide(text: impl AsRef<OsStr>) -> Vec<u16> {
    text.as_ref().encode_wide().chain([0]).collect()
}

/// Whether an error has one of these Win32 codes.
pub(super) fn is(error: &io::Error, codes: &[u32]) -> bool {
    error
        .raw_os_error()
        .is_some_and(|code| codes.contains(&code.cast_unsigned()))
}

/// Memory that Windows has allocated.
struct Local(*mut c_void);

impl Drop for Local {
    fn drop(&mut self) {
        unsafe { LocalFree(self.0) };
    }
}

fn user_sid() -> io::Result<String> {
    // A SID has at most 68 bytes.
    let mut token = null_mut();
    let mut user = [0_u64; 16];
    let mut length = 0;
    let mut text = null_mut();
    unsafe {
        check(OpenProcessToken(
            GetCurrentProcess(),
            TOKEN_QUERY,
            &mut token,
        ))?;
        let _token = OwnedHandle::from_raw_handle(token);
        let size = size_of_val(&user) as u32;
        check(GetTokenInformation(
            token,
            TokenUser,
            user.as_mut_ptr().cast(),
            size,
            &mut length,
        ))?;
        check(ConvertSidToStringSidW(
            (*user.as_ptr().cast::<TOKEN_USER>()).User.Sid,
            &mut text,
        ))?;
        let _text = Local(text.cast());
        let units: Vec<u16> = (0..)
            .map(|at| *text.add(at))
            .take_while(|unit| *unit != 0)
            .collect();
        Ok(String::from_utf16_lossy(&units))
    }
}

/// A security descriptor that admits only this user and the system, and that children inherit.
fn private_descriptor() -> io::Result<Local> {
    let text = wide(format!("D:P(A;OICI;FA;;;{})(A;OICI;FA;;;SY)", user_sid()?));
    let mut descriptor = null_mut();
    check(unsafe {
        ConvertStringSecurityDescriptorToSecurityDescriptorW(
            text.as_ptr(),
            SDDL_REVISION_1,
            &mut descriptor,
            null_mut(),
        )
    })?;
    Ok(Local(descriptor))
}

pub(super) fn restrict_to_user(path: &Path) -> io::Result<()> {
    // A canonical path may exceed 260 characters.
    let path = wide(path.canonicalize()?);
    let descriptor = private_descriptor()?;
    check(unsafe { SetFileSecurityW(path.as_ptr(), DACL_SECURITY_INFORMATION, descriptor.0) })
}

/// An instance of a pipe that only this user can open, and only on this computer.
pub(super) fn private_pipe(name: &str, is_first: bool) -> io::Result<NamedPipeServer> {
    let descriptor = private_descriptor()?;
    let mut attributes = SECURITY_ATTRIBUTES {
        nLength: size_of::<SECURITY_ATTRIBUTES>() as u32,
        lpSecurityDescriptor: descriptor.0,
        bInheritHandle: 0,
    };
    let mut options = ServerOptions::new();
    options
        .first_pipe_instance(is_first)
        .reject_remote_clients(true);
    unsafe { options.create_with_security_attributes_raw(name, (&raw mut attributes).cast()) }
}

/// Whether a read from a pipe would block.
pub(super) fn is_empty(pipe: &File) -> bool {
    let mut available = 0;
    let is_open = unsafe {
        PeekNamedPipe(
            pipe.as_raw_handle(),
            null_mut(),
            0,
            null_mut(),
            &mut available,
            null_mut(),
        )
    };
    is_open != 0 && available == 0
}

/// Locks the byte at offset 2^62 of a synchronous file. Returns false if another handle has it.
pub(super) fn lock(file: &File, flags: u32) -> io::Result<bool> {
    let mut position = OVERLAPPED::default();
    position.Anonymous.Anonymous.OffsetHigh = 1 << 30;
    match check(unsafe { LockFileEx(file.as_raw_handle(), flags, 0, 1, 0, &mut position) }) {
        Err(error) if is(&error, &[ERROR_LOCK_VIOLATION]) => Ok(false),
        result => result.map(|()| true),
    }
}

/// A child inherits every inheritable handle, so it would hold the pipes of this process open.
pub(super) fn stop_inheriting_stdio() {
    for handle in [
        io::stdin().as_raw_handle(),
        io::stdout().as_raw_handle(),
        io::stderr().as_raw_handle(),
    ] {
        unsafe { SetHandleInformation(handle, HANDLE_FLAG_INHERIT, 0) };
    }
}

/// Ends a process at once: Windows cannot ask one that has no window.
pub fn terminate(process: u32) -> io::Result<()> {
    unsafe {
        let handle = OpenProcess(PROCESS_TERMINATE, 0, process);
        check((!handle.is_null()).into())?;
        let _handle = OwnedHandle::from_raw_handle(handle);
        check(TerminateProcess(handle, 0))
    }
}

/// Lets other threads run first.
pub fn lower_thread_priority() -> io::Result<()> {
    check(unsafe { SetThreadPriority(GetCurrentThread(), THREAD_PRIORITY_LOWEST) })
}

pub(super) fn show_error(text: &str) {
    let text = wide(text);
    let title = wide("OurSpace");
    unsafe { MessageBoxW(null_mut(), text.as_ptr(), title.as_ptr(), MB_ICONERROR) };
}
