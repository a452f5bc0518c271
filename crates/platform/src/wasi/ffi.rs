//! The worker's additions to WASI.
#![expect(unsafe_code, reason = "imports from JavaScript")]

// SAFETY: they take and return only numbers.
#[link(wasm_import_module = "platform")]
unsafe extern "C" {
    /// Locks a file until this descriptor is closed; false if another one has the lock.
    pub(super) safe fn try_lock(fd: i32) -> bool;
    /// Whether another descriptor has the lock.
    pub(super) safe fn is_locked(fd: i32) -> bool;
    pub(super) safe fn available_bytes() -> u64;
    pub(super) safe fn total_bytes() -> u64;
}
