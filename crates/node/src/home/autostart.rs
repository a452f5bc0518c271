//! Starting the node at login.

pub use ourspace_platform::autostart::{Autostart, AutostartError, ServiceView};
