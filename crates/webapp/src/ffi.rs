//! The imports from `static/node.js`.
#![expect(unsafe_code, reason = "imports from JavaScript")]

/// What the worker can do, in the order of `operations` in `static/worker.js`. A handle names a request
/// or a WebSocket.
#[derive(Clone, Copy)]
#[repr(u32)]
pub(crate) enum Operation {
    /// Returns the next request's handle and head, as JSON.
    Accept,
    /// Sends a response's status and headers, as JSON.
    Respond,
    /// Opens a WebSocket to a URL, and returns its handle, as JSON.
    Connect,
    /// Returns the next bytes; none at the end.
    Read,
    /// Sends bytes, and returns when more are wanted.
    Write,
    /// Ends a response that is complete.
    Finish,
    /// Releases a handle, and aborts an unfinished response.
    Close,
    /// Makes an HTTP request, and returns a line of JSON and the body.
    Fetch,
    /// Returns when the phone has woken, or is online again.
    AwaitResume,
    /// Shows why the app cannot run.
    Fail,
}

#[link(wasm_import_module = "worker")]
unsafe extern "C" {
    fn begin_call(id: u32, operation: u32, handle: u32, data: *const u8, length: usize);
    fn copy_result(to: *mut u8, length: usize);
    fn load_text(path: *const u8, length: usize) -> usize;
}

pub(crate) fn begin(id: u32, operation: Operation, handle: u32, data: &[u8]) {
    // SAFETY: the worker copies the bytes before it returns.
    unsafe { begin_call(id, operation as u32, handle, data.as_ptr(), data.len()) }
}

/// The result of the call that is being completed, or of `load_text`.
pub(crate) fn result(length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    // SAFETY: the worker writes at most `length` bytes.
    unsafe { copy_result(bytes.as_mut_ptr(), length) };
    bytes
}

/// A text of the bundle, by its path in the repository. This blocks until its file is downloaded.
pub(crate) fn text(path: &str) -> String {
    // SAFETY: the worker only reads the path.
    let length = unsafe { load_text(path.as_ptr(), path.len()) };
    String::from_utf8_lossy(&result(length)).into_owned()
}
