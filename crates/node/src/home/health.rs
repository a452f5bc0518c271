//! The state of a running node's services, for `doctor`, the API and the app.

use ourspace_protocol::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A background service. Why it failed is only logged, because a panic message can quote private
/// data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ServiceHealth {
    /// The service's name, such as `sync`.
    pub name: String,
    /// Whether it runs.
    pub state: ServiceState,
    /// Its failures since the node started.
    pub failures: u32,
    /// The time of the last failure, in Unix milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure_timestamp: Option<Millis>,
}

/// Whether a service runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ServiceState {
    /// It works, or has nothing to do.
    #[default]
    Running,
    /// It has failed, and starts again after a delay.
    Restarting,
    /// It has failed, and stays down until the node is restarted.
    Failed,
}
