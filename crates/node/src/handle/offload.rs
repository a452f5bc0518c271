//! Keeps public `async` methods from blocking their caller's executor.
//!
//! They are `async` because the browser app cannot wait in any other way, but they also use the store, which blocks.
//! Each starts with [`offload!`]. The crate's own `async` functions run only inside those, or in offloaded work.

/// Unless the thread may block, makes the same call on another thread, and returns its result. The names in brackets
/// are the borrowed arguments, which are copied for that.
macro_rules! offload {
    ($node:expr, [$($borrowed:ident),*], |$copy:ident| $call:expr) => {
        if !ourspace_platform::task::may_block() {
            let $copy = $crate::handle::Node::clone($node);
            $(let $borrowed = $crate::handle::offload::Own::own($borrowed);)*
            let call = async move || $call.await;
            return ourspace_platform::task::on_thread(call).await;
        }
    };
}

pub(crate) use offload;

/// A borrowed argument that can be copied to another thread.
pub(crate) trait Own {
    type Owned;

    fn own(self) -> Self::Owned;
}

impl<T: ToOwned + ?Sized> Own for &T {
    type Owned = T::Owned;

    fn own(self) -> T::Owned {
        T::to_owned(self)
    }
}

impl Own for Option<&str> {
    type Owned = Option<String>;

    fn own(self) -> Option<String> {
        self.map(str::to_owned)
    }
}
