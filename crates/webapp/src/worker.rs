//! Asynchronous calls to the worker's JavaScript.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    io,
};

use futures::{Stream, stream};
use serde::Deserialize;
use tokio::sync::oneshot;

use crate::ffi::{self, Operation};

type Outcome = io::Result<Vec<u8>>;

/// The ID of a call whose result is not wanted.
const IGNORED: u32 = 0;

thread_local! {
    static LAST_ID: Cell<u32> = const { Cell::new(IGNORED) };
    static PENDING: RefCell<BTreeMap<u32, oneshot::Sender<Outcome>>> = RefCell::default();
}

pub(crate) fn notify(operation: Operation, handle: u32, data: &[u8]) {
    ffi::begin(IGNORED, operation, handle, data);
}

pub(crate) async fn call(operation: Operation, handle: u32, data: &[u8]) -> Outcome {
    let id = LAST_ID.get().checked_add(1).unwrap_or(1);
    LAST_ID.set(id);
    let (sender, outcome) = oneshot::channel();
    PENDING.with_borrow_mut(|pending| pending.insert(id, sender));
    ffi::begin(id, operation, handle, data);
    outcome.await.map_err(io::Error::other)?
}

/// Completes a call with its result, or with the text of its error.
#[expect(unsafe_code, reason = "an export with a unique name")]
#[unsafe(no_mangle)]
extern "C" fn ourspace_complete(id: u32, has_succeeded: bool, length: usize) {
    let bytes = ffi::result(length);
    if let Some(caller) = PENDING.with_borrow_mut(|pending| pending.remove(&id)) {
        drop(caller.send(match has_succeeded {
            true => Ok(bytes),
            false => Err(io::Error::other(String::from_utf8_lossy(&bytes))),
        }));
    }
}

/// A request or a WebSocket, which is closed on drop.
#[derive(Deserialize)]
pub(crate) struct Handle(pub(crate) u32);

impl Handle {
    pub(crate) fn incoming(&self) -> impl Stream<Item = Outcome> + use<> {
        stream::try_unfold(self.0, |handle| async move {
            let bytes = call(Operation::Read, handle, &[]).await?;
            Ok((!bytes.is_empty()).then_some((bytes, handle)))
        })
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        notify(Operation::Close, self.0, &[]);
    }
}
